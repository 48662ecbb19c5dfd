/** Serves `market.standing`, `market.leave` and `market.join`, and adds them to the role of a staked member. */
import type { RoleDefinition } from '../../../authoring/actors/define.ts';
import { accountKey } from '../../../protocols/chain/ledger/entries.ts';
import { memberOperations } from '../../../protocols/market/exchange/party-operations.ts';
import { serving, type Happened, type Own, type ServedOperations } from '../../chain/client/part.ts';
import { read } from '../../chain/client/reader.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { accountOf } from '../../chain/client/wallet.ts';
import { isOnRoster, memberTransaction, type Bond, type MemberState } from './membership.ts';
import { partyRole, type PartyBehaviour } from './role.ts';
import { signerFor, type PendingTransaction } from './state.ts';

/** The key of the record that says whether the node's user has told it to leave the market. */
export const leavingRecord = 'member/leaving';

/** Answers with the last proved balance, and asks for a new proof, which the next call will show. */
function showStanding(step: ChainStep, { state }: Own<Bond>, call: string): void {
  const { account, member, memberAt, isLeaving = false } = state;
  const { entry } = accountOf(step, step.profile.self);
  if (entry === null || memberAt === 0) return step.decline(call, 'starting');
  read(step, accountKey(account));
  const { standing = 'none', stake = 0, paid: paidLeases = 0, freeAt = null } = member ?? {};
  step.answer(call, { account, balance: entry.balance, standing, stake, paidLeases, freeAt, isLeaving });
}

/** The handler of `market.leave` or `market.join`. It saves the user's intent before the member acts on it. */
const intentHandler =
  (isLeaving: boolean) =>
  (step: ChainStep, own: Own<Bond>, call: string): void => {
    if (own.state.savingIntent) return step.decline(call, 'busy');
    if ((own.state.isLeaving ?? false) === isLeaving) return step.answer(call, { isLeaving });
    own.set({ savingIntent: { call, isLeaving } });
    step.save(leavingRecord, isLeaving);
  };

/** Answers `market.leave` or `market.join` once `leavingRecord` is written. */
export function finishIntentSave(step: ChainStep, own: Own<Bond>, { type }: Happened<'saved' | 'saveFailed'>): void {
  const { call, isLeaving } = own.state.savingIntent!;
  own.set({ savingIntent: null });
  if (type === 'saveFailed') return step.decline(call, 'saveFailed');
  own.set({ isLeaving });
  step.answer(call, { isLeaving });
}

/** The operations with which a user inspects a membership, ends it, or starts it again. */
export const bondOperations: ServedOperations<Bond> = {
  'market.standing': serving(memberOperations['market.standing'], showStanding),
  'market.leave': serving(memberOperations['market.leave'], intentHandler(true)),
  'market.join': serving(memberOperations['market.join'], intentHandler(false)),
};

const departureOf = (state: MemberState): PendingTransaction | undefined =>
  isOnRoster(state) ? memberTransaction(state, 'leave', signerFor({ type: 'leave' })) : undefined;

/** A `partyRole` that leaves the market, and stays out, when its user says so. */
export function memberRole<State extends MemberState>(about: string, behaviour: PartyBehaviour<State>): RoleDefinition {
  return partyRole<State>(about, {
    ...behaviour,
    start(own, keys, records) {
      if (records[leavingRecord] === true) (own as Own<Bond>).set({ isLeaving: true });
      behaviour.start?.(own, keys, records);
    },
    wishes(step, own) {
      const due = behaviour.wishes(step, own);
      if (own.state.isLeaving !== true) return due;
      return [departureOf(own.state), ...due.filter((transaction) => transaction?.name !== 'update')];
    },
    saved(step, own, event) {
      if (event.key === leavingRecord) finishIntentSave(step, own, event);
      else behaviour.saved?.(step, own, event);
    },
    operations: {
      ...behaviour.operations,
      ...bondOperations,
    },
  });
}
