/** How a provider joins the market with a ticket, which is a proof of work, and how it resumes after a pause. */
import type { CallOf } from '../../../protocols/market/calls.ts';
import { slotsOf } from '../../../protocols/market/economy/strategies.ts';
import { ticketTask, type Solved } from '../../../protocols/market/exchange/tasks.ts';
import { ticketChallenge, ticketTarget } from '../../../protocols/market/members/admission.ts';
import { meetsTarget, ticketGas, workOfTarget } from '../../../protocols/market/work-proof/difficulty.ts';
import type { Happened, Own } from '../../chain/client/part.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { mayJoin, memberTransaction, missingStake } from '../party/membership.ts';
import { observeEffort, signerFor, type PendingTransaction } from '../party/state.ts';
import type { ProviderState } from './state.ts';

/**
 * The most nonces that one task tries. A task's simulated duration counts all its nonces, even if an early one meets
 * the target. To waste little time, each task also tries only an eighth of the nonces that a ticket takes on average.
 */
const triesMax = 4_096n;

const settingsOf = ({ player, workload }: ProviderState) => ({
  slots: slotsOf(player, workload.slots),
  priceMin: Math.ceil(workload.cost),
  commitment: null,
});

const targetOf = ({ admission, admissionAt, parameters }: ProviderState): bigint =>
  ticketTarget(admission!, parameters, admissionAt + 1);

/** Whether the provider has given up the ticket that it sent, because others joined first and raised the difficulty. */
export const isTicketOutdated = (
  state: ProviderState,
  { seed, nonce }: NonNullable<CallOf<'join'>['ticket']>,
): boolean =>
  state.admission !== null &&
  state.search !== null &&
  (state.search.seed !== seed || state.search.found?.nonce !== nonce);

/** Searches for a ticket, one task at a time, and returns `join` once a ticket meets the present target. */
export function prepareJoin(step: ChainStep, own: Own<ProviderState>): PendingTransaction | undefined {
  const { admission, search: before, account, stake } = own.state;
  const isSearching = before !== null && before.tries > 0;
  if (!mayJoin(own.state) || admission === null || isSearching) return undefined;
  const search =
    before !== null && admission.seeds.includes(before.seed)
      ? before
      : { seed: admission.seeds[0]!, next: 0, found: null };
  const { seed, next, found } = search;
  const target = targetOf(own.state);
  if (found !== null && meetsTarget(found.digest, target)) {
    const ticket = { seed, nonce: found.nonce };
    const call = {
      type: 'join',
      role: 'worker',
      node: step.profile.self,
      stake,
      ...settingsOf(own.state),
      ticket,
    } as const;
    return memberTransaction(own.state, 'join', signerFor(call));
  }
  if (own.state.failedIn === step.context.ticks) return undefined;
  const wanted = 1n + workOfTarget(target) / 8n;
  const tries = Number(wanted < triesMax ? wanted : triesMax);
  own.set({ search: { seed, next, tries, found: null } });
  const puzzle = { challenge: ticketChallenge(seed, account), target: target.toString(16), first: next, tries };
  step.compute(ticketTask.name, 'ticket', puzzle);
  return undefined;
}

export function finishTicketTask(
  step: ChainStep,
  own: Own<ProviderState>,
  event: Happened<'computed' | 'computeFailed'>,
): void {
  const { seed, next, tries } = own.state.search!;
  const found = event.type === 'computed' ? (event.result as Solved | null) : null;
  const after = found === null ? next + tries : found.nonce + 1;
  observeEffort(step, own.state, { on: 'ticket', gas: (after - next) * ticketGas });
  own.set({ search: { seed, next: after, tries: 0, found } });
}

/** The `update` by which a paused provider restores its stake and becomes active again. */
export const resumptionOf = (step: ChainStep, state: ProviderState): PendingTransaction | undefined =>
  state.member?.standing === 'paused'
    ? memberTransaction(
        state,
        'update',
        signerFor({ type: 'update', stake: missingStake(step, state), ...settingsOf(state) }),
      )
    : undefined;

/** The `credit` that names the validator for which this provider's work earns turns, unless the ledger names one. */
export function creditingOf(state: ProviderState): PendingTransaction | undefined {
  const { member, creditedKey: validator } = state;
  if (validator === null || member === null || member.credits !== undefined) return undefined;
  return memberTransaction(state, 'credit', signerFor({ type: 'credit', validator }));
}
