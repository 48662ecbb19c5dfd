/** Gives a member the operations by which its user watches it and makes it leave. */
import type { RoleDefinition } from '../../../authoring/actors/define.ts';
import { accountKey } from '../../../protocols/chain/ledger/entries.ts';
import { memberOperations } from '../../../protocols/market/exchange/party-operations.ts';
import { serving, type Happened, type Own, type ServedOperations } from '../../chain/client/part.ts';
import { read } from '../../chain/client/reader.ts';
import type { Step } from '../../chain/client/step.ts';
import { accountOf } from '../../chain/client/wallet.ts';
import { isOnRoster, memberWish, type Bond, type Membership } from './membership.ts';
import { partyRole, type Conduct } from './role.ts';
import { signing, type Wish } from './state.ts';

export const leavingRecord = 'member/leaving';

/** Each call asks for a new proof of the balance, which the next call shows. */
function showStanding(step: Step, { state }: Own<Bond>, call: string): void {
  const { account, member, memberAt, isLeaving = false } = state;
  const { entry } = accountOf(step, step.profile.self);
  if (entry === null || memberAt === 0) return step.decline(call, 'starting');
  read(step, accountKey(account));
  const { standing = 'none', stake = 0, paid: paidLeases = 0, freeAt = null } = member ?? {};
  step.answer(call, { account, balance: entry.balance, standing, stake, paidLeases, freeAt, isLeaving });
}

const intending =
  (isLeaving: boolean) =>
  (step: Step, own: Own<Bond>, call: string): void => {
    if (own.state.savingIntent) return step.decline(call, 'busy');
    if ((own.state.isLeaving ?? false) === isLeaving) return step.answer(call, { isLeaving });
    own.set({ savingIntent: { call, isLeaving } });
    step.save(leavingRecord, isLeaving);
  };

/** Answers `market.leave` or `market.join` once `leavingRecord` is written. */
export function intentSaved(step: Step, own: Own<Bond>, { type }: Happened<'saved' | 'saveFailed'>): void {
  const { call, isLeaving } = own.state.savingIntent!;
  own.set({ savingIntent: null });
  if (type === 'saveFailed') return step.decline(call, 'saveFailed');
  own.set({ isLeaving });
  step.answer(call, { isLeaving });
}

export const bondOperations: ServedOperations<Bond> = {
  'market.standing': serving(memberOperations['market.standing'], showStanding),
  'market.leave': serving(memberOperations['market.leave'], intending(true)),
  'market.join': serving(memberOperations['market.join'], intending(false)),
};

const departureOf = (state: Membership): Wish | undefined =>
  isOnRoster(state) ? memberWish(state, 'leave', signing({ type: 'leave' })) : undefined;

export function memberRole<State extends Membership>(about: string, conduct: Conduct<State>): RoleDefinition {
  return partyRole<State>(about, {
    ...conduct,
    start(own, keys, records) {
      if (records[leavingRecord] === true) (own as Own<Bond>).set({ isLeaving: true });
      conduct.start?.(own, keys, records);
    },
    wishes(step, own) {
      const wishes = conduct.wishes(step, own);
      if (own.state.isLeaving !== true) return wishes;
      return [departureOf(own.state), ...wishes.filter((wish) => wish?.name !== 'update')];
    },
    saved(step, own, event) {
      if (event.key === leavingRecord) intentSaved(step, own, event);
      else conduct.saved?.(step, own, event);
    },
    operations: {
      ...conduct.operations,
      ...bondOperations,
    },
  });
}
