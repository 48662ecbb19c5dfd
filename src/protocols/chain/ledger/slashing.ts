/** Double votes and downtime. Slashed stake is burned, so an offender gains nothing by reporting itself. */
import { areConflicting, isWellFormed, leaderOf, type Evidence, type Member } from '../simplex/votes.ts';
import { least, minus, plus, shareOf, sumOf } from './amounts.ts';
import type { Draft, Refusal } from './draft.ts';
import { ranking, reviewCandidate } from './elections.ts';
import { chainKey, ownerKey, replacedKey, stakeKey, validatorKey } from './entries.ts';
import type { Offence } from './events.ts';
import { moveReputation } from './reputation.ts';
import { setBonded, stakeOf } from './stakes.ts';
import { holderOfKey, rulesOf, unseatingRules } from './vote-keys.ts';

/**
 * Takes a share of the stake that voted with `power`: from bonded stake first, then from unbonding stake, newest first.
 */
function slash(draft: Draft, { account, node, power }: Member, offence: Offence, epoch: number, view: number): void {
  const { stakePerPower, doubleVoteSlashBps, downtimeSlashBps } = draft.parameters;
  const stakeEntry = stakeOf(draft, account);
  const stake = shareOf(stakePerPower, power, 1);
  const rateBps = offence === 'doubleVote' ? doubleVoteSlashBps : downtimeSlashBps;
  const unbonding = sumOf(stakeEntry.unbonding.map((entry) => entry.amount));
  const amount = least(shareOf(stake, rateBps), plus(stakeEntry.bonded, unbonding));
  const takenFromBonded = least(amount, stakeEntry.bonded);
  let stillToTake = minus(amount, takenFromBonded);
  const slashedUnbonding = stakeEntry.unbonding.toReversed().map((lock) => {
    const takenFromLock = least(stillToTake, lock.amount);
    stillToTake = minus(stillToTake, takenFromLock);
    return { ...lock, amount: minus(lock.amount, takenFromLock), slashed: plus(lock.slashed, takenFromLock) };
  });
  draft.emit('validator-slashed', {
    account,
    node,
    offence,
    epoch,
    view,
    stake,
    rateBps,
    bonded: stakeEntry.bonded,
    unbonding,
    amount,
  });
  draft.set(stakeKey(account), { ...stakeEntry, unbonding: slashedUnbonding.toReversed() });
  if (takenFromBonded !== 0) setBonded(draft, account, minus(stakeEntry.bonded, takenFromBonded));
  draft.addTo('burned', amount);
  moveReputation(draft, account, -1, amount);
  reviewCandidate(draft, account);
}

/**
 * Punishes a double vote: the account loses a share of its stake, and is barred from the validator set for ever.
 *
 * If the account has replaced the offending key, and that key has left the set, the account is jailed in place of the
 * bar, once for each such key. Votes carry no date, so the thief of a replaced key can still sign a double vote for one
 * of that key's epochs, and the ledger cannot tell the thief from the owner. The jail lasts `unbondingBlocks`, which a
 * barred owner needs to unstake and register from another account. So a real offender gains nothing by replacing its
 * key before the evidence reaches a block, and the victim of a theft keeps its account. Rules 2 take only the share.
 */
export function punishDoubleVote(draft: Draft, { key, first, second }: Evidence): Refusal {
  if (!isWellFormed(first.ballot) || !isWellFormed(second.ballot)) return 'malformedBallot';
  if (!areConflicting(first.ballot, second.ballot)) return 'noConflict';
  const account = draft.get(ownerKey(key));
  if (account === undefined) return 'unknownKey';
  const validator = draft.need(validatorKey(account));
  const replacedKeyEntry = draft.get(replacedKey(key));
  if (validator.isTombstoned || replacedKeyEntry?.isSlashed === true) return 'alreadySlashed';
  const { epoch, view } = first.ballot;
  if (epoch < draft.need(chainKey).oldestEpoch) return 'evidenceExpired';
  const term = validator.terms.find(({ from, to }) => from <= epoch && epoch <= (to ?? draft.parent.set.epoch));
  const node = holderOfKey(draft, validator, key, epoch);
  if (term === undefined || node === undefined) return 'notInEpoch';
  if (replacedKeyEntry !== undefined && draft.parent.set.members.every((member) => member.key !== key)) {
    draft.set(replacedKey(key), { ...replacedKeyEntry, isSlashed: true });
    if (rulesOf(draft) >= unseatingRules) {
      const until = Math.max(draft.height + draft.parameters.unbondingBlocks, validator.jailedUntil ?? 0);
      draft.set(validatorKey(account), { ...validator, turns: '', jailedUntil: until });
      draft.emit('validator-jailed', { account, node: validator.node, until });
    }
  } else {
    draft.set(validatorKey(account), { ...validator, isTombstoned: true });
  }
  slash(draft, { account, node, key, power: term.power }, 'doubleVote', epoch, view);
  return undefined;
}

function noteTurn(draft: Draft, member: Member, view: number, turn: 'x' | '.'): void {
  const { account, node } = member;
  const { downtimeWindowTurns, downtimeMissesMax, setSizeMin, jailBlocks } = draft.parameters;
  const validator = draft.need(validatorKey(account));
  if (validator.isTombstoned || validator.jailedUntil !== null) return;
  const turns = (validator.turns + turn).slice(-downtimeWindowTurns).replace(/^\.+/u, '');
  const isDown = turn === 'x' && turns.replaceAll('.', '').length > downtimeMissesMax;
  if (isDown && ranking(draft).filter((other) => other !== account).length >= setSizeMin) {
    const until = draft.height + jailBlocks;
    draft.set(validatorKey(account), { ...validator, turns: '', jailedUntil: until });
    slash(draft, member, 'downtime', draft.parent.set.epoch, view);
    draft.emit('validator-jailed', { account, node, until });
  } else if (turns !== validator.turns) {
    draft.set(validatorKey(account), { ...validator, turns });
  }
}

/**
 * Records which leaders have missed their turns. A certificate holds only the fastest quorum, so downtime is judged by
 * the views that a block skips. One block charges a leader with at most one miss, because a long gap is an outage of
 * the network, and so that the work stays bounded.
 */
export function judgeTurns(draft: Draft, view: number): void {
  const { header, set } = draft.parent;
  const firstView = Math.max(header.epoch === set.epoch ? header.view + 1 : 1, view - set.members.length);
  const missedViewByLeader = new Map<number, number>();
  for (let skippedView = firstView; skippedView < view; skippedView += 1) {
    missedViewByLeader.set(leaderOf(set, skippedView), skippedView);
  }
  const proposer = leaderOf(set, view);
  for (const [leader, skippedView] of missedViewByLeader) {
    if (leader !== proposer) noteTurn(draft, set.members[leader]!, skippedView, 'x');
  }
  noteTurn(draft, set.members[proposer]!, view, '.');
}
