/**
 * A data lease is a request to train on a data owner's product. If the owner's policy requires approval, each lease
 * waits until the person who runs the owner's node approves it.
 */
import { isOpen, type DataLease } from '../../../protocols/market/data-leases/entries.ts';
import type { InputOf } from '../../../protocols/market/home/operations.ts';
import type { Own } from '../../chain/client/part.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { giveUpLease, isTurnEnding, provedLease, storeRun } from './runs.ts';
import { answerWhenSaved, idsOf, runPrefix, tryBeginWork, type OwnerState } from './state.ts';

const idDigitsMin = 8;
/** The approval command shows this many digits of an id, too many for a requester to match with a second lease. */
const idDigitsShown = 32;

/** Whether the policy keeps a planned lease from going on. */
export const lacksApproval = ({ options, runs }: OwnerState, { id }: DataLease): boolean =>
  options.policy?.approval === 'required' && runs[id]?.isApproved !== true;

/** The leases of a product that the owner would train. */
export const listPlanned = (state: OwnerState, product: string): DataLease[] =>
  idsOf(state.leases)
    .map((id) => provedLease(state, id).entry)
    .filter(({ id, name, status }) => name === product && isOpen(status) && state.runs[id]?.plan && !state.stops[id]);

/** Who wants to train what, and how to approve it. */
export function describeRequest({ runs }: OwnerState, { id, name, node, requester, deadline }: DataLease): string {
  const { model, rounds, epsilon, delta, start, joint } = runs[id]!.training;
  const weights = (start ?? joint) === undefined ? '' : ', from weights that it gives';
  const terms = `model ${JSON.stringify(model)}, rounds ${rounds}, ε = ${epsilon}, δ = ${delta}${weights}`;
  const command = `orrery market offer ${name} --approve ${id.slice(0, idDigitsShown)}`;
  return `${node} (account ${requester}) asks for ${terms}. Well before block ${deadline}, allow it with: ${command}`;
}

/**
 * Asks the user for approval, once in each incarnation. Gives up the lease shortly before its deadline, because the
 * ledger would otherwise blame the owner for the delay.
 */
export function awaitApproval(step: ChainStep, own: Own<OwnerState>, lease: DataLease): void {
  if (isTurnEnding(step, lease)) return giveUpLease(step, own, lease.id, 'notApproved');
  if (!tryBeginWork(step, own, `approve ${lease.id}`)) return;
  step.observe('lease-awaits-approval', { lease: lease.id, warning: describeRequest(own.state, lease) });
}

/** Serves `market.approve`. A call by id can be repeated. */
export function approveDataLease(
  step: ChainStep,
  own: Own<OwnerState>,
  call: string,
  input: InputOf<'market.approve'>,
): void {
  const hasId = ({ id }: DataLease): boolean => input.lease.length >= idDigitsMin && id.startsWith(input.lease);
  const [lease, ...others] = listPlanned(own.state, input.product).filter(
    (one) => hasId(one) || (one.node === input.lease && lacksApproval(own.state, one)),
  );
  if (lease === undefined || others.length > 0) return step.decline(call, 'notAwaited');
  storeRun(own, lease.id, { ...own.state.runs[lease.id]!, isApproved: true });
  answerWhenSaved(own, call, runPrefix + lease.id, { lease: lease.id });
}
