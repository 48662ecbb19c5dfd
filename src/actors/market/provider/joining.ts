/** How a provider becomes a member, and returns from a pause. */
import type { CallOf } from '../../../protocols/market/calls.ts';
import { slotsOf } from '../../../protocols/market/economy/strategies.ts';
import { ticketTask, type Solved } from '../../../protocols/market/exchange/tasks.ts';
import { ticketChallenge, ticketTarget } from '../../../protocols/market/members/admission.ts';
import { meetsTarget, ticketGas, workOfTarget } from '../../../protocols/market/work-proof/difficulty.ts';
import type { Happened, Own } from '../../chain/client/part.ts';
import type { Step } from '../../chain/client/step.ts';
import { mayJoin, memberWish, missingStake } from '../party/membership.ts';
import { signing, spend, type Wish } from '../party/state.ts';
import type { State } from './state.ts';

/** A task is charged for all its tries, so it has an eighth of the expected ones, and at most these. */
const triesMax = 4_096n;

const settingsOf = ({ player, workload }: State) => ({
  slots: slotsOf(player, workload.slots),
  priceMin: Math.ceil(workload.cost),
  commitment: null,
});

const targetOf = ({ admission, admissionAt, parameters }: State): bigint =>
  ticketTarget(admission!, parameters, admissionAt + 1);

/** Whether the ticket that it found is too weak by now, because others have joined first. */
export const isWeak = (state: State, { seed, nonce }: NonNullable<CallOf<'join'>['ticket']>): boolean =>
  state.admission !== null &&
  state.search !== null &&
  (state.search.seed !== seed || state.search.found?.nonce !== nonce);

export function joiningOf(step: Step, own: Own<State>): Wish | undefined {
  const { admission, search: before, account, stake } = own.state;
  if (!mayJoin(own.state) || admission === null || (before !== null && before.tries > 0)) return undefined;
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
    return memberWish(own.state, 'join', signing(call));
  }
  if (own.state.failedIn === step.context.ticks) return undefined;
  const wanted = 1n + workOfTarget(target) / 8n;
  const tries = Number(wanted < triesMax ? wanted : triesMax);
  own.set({ search: { seed, next, tries, found: null } });
  const puzzle = { challenge: ticketChallenge(seed, account), target: target.toString(16), first: next, tries };
  step.compute(ticketTask.name, 'ticket', puzzle);
  return undefined;
}

export function ticketEnded(step: Step, own: Own<State>, event: Happened<'computed' | 'computeFailed'>): void {
  const { seed, next, tries } = own.state.search!;
  const found = event.type === 'computed' ? (event.result as Solved | null) : null;
  const after = found === null ? next + tries : found.nonce + 1;
  spend(step, own.state, { on: 'ticket', gas: (after - next) * ticketGas });
  own.set({ search: { seed, next: after, tries: 0, found } });
}

export const returnOf = (step: Step, state: State): Wish | undefined =>
  state.member?.standing === 'paused'
    ? memberWish(state, 'update', signing({ type: 'update', stake: missingStake(step, state), ...settingsOf(state) }))
    : undefined;

/** A validator that the provider's wallet has named stays. */
export function creditingOf(state: State): Wish | undefined {
  const { member, creditedKey: validator } = state;
  if (validator === null || member === null || member.credits !== undefined) return undefined;
  return memberWish(state, 'credit', signing({ type: 'credit', validator }));
}
