/** Candidates, and the election of each epoch's validators. */
import { compareNodeIds, compareText } from '../../../kernel/ids.ts';
import { compareUnsigned, type Unsigned } from '../../../kernel/numbers/integers.ts';
import type { SchemeName } from '../simplex/signatures.ts';
import { epochMax, powerMax, type Member, type ValidatorSet } from '../simplex/votes.ts';
import { isLess, least, shareOf } from './amounts.ts';
import type { Draft, Refusal } from './draft.ts';
import {
  candidatesKey,
  chainKey,
  epochEndKey,
  ownerKey,
  setKey,
  turnsKey,
  validatorKey,
  type Term,
} from './entries.ts';
import type { Parameters } from './parameters.ts';
import { beginUnbonding, stakeOf } from './stakes.ts';
import type { ActionOf } from './transactions.ts';
import { noWork, turnsOf, type UsefulWork } from './turns.ts';
import { mayReplaceKeys, replaceVoteKey } from './vote-keys.ts';

export const candidatesMax = 256;
export const termsMax = 32;
/** In one block. Each costs every validator the check of a vote key, which takes BLS tens of milliseconds. */
const registrationsMax = 4;

/** In hexadecimal digits. */
export const voteKeyLengths: Readonly<Record<SchemeName, number>> = { ed25519: 64, bls: 96 };

/** 0 for a stake that is too small to be elected. */
export const powerOf = (stake: Unsigned, { minimumStake, stakePerPower }: Parameters): number =>
  isLess(stake, minimumStake) ? 0 : (least(shareOf(stake, 1, stakePerPower), powerMax) as number);

export const inSetOrder = (members: readonly Member[]): Member[] =>
  members.toSorted((a, b) => compareNodeIds(a.node, b.node) || compareText(a.account, b.account));

const hasPower = (draft: Draft, account: string): boolean =>
  powerOf(stakeOf(draft, account).bonded, draft.parameters) > 0;

/** The candidates that could be elected now, largest stake first. */
export function ranking(draft: Draft): string[] {
  return draft
    .need(candidatesKey)
    .filter((account) => hasPower(draft, account))
    .map((account) => ({ account, bonded: stakeOf(draft, account).bonded }))
    .sort((a, b) => compareUnsigned(b.bonded, a.bonded) || compareText(a.account, b.account))
    .map(({ account }) => account);
}

/**
 * Lists or unlists an account after a change of its stake or standing, and returns whether it is a candidate.
 * In a full list it replaces the smallest stake, if its own is larger.
 */
export function reviewCandidate(draft: Draft, account: string): boolean {
  const validator = draft.get(validatorKey(account));
  if (validator === undefined) return false;
  const isEligible = !validator.isTombstoned && validator.jailedUntil === null && hasPower(draft, account);
  const listed = draft.need(candidatesKey);
  if (listed.includes(account) === isEligible) return isEligible;
  let leaving = account;
  if (isEligible && listed.length >= candidatesMax) {
    const isSmaller = (a: string, b: string): boolean => isLess(stakeOf(draft, a).bonded, stakeOf(draft, b).bonded);
    leaving = listed.reduce((smallest, other) => (isSmaller(other, smallest) ? other : smallest), account);
    if (leaving === account) return false;
  }
  draft.set(candidatesKey, [...listed.filter((other) => other !== leaving), ...(isEligible ? [account] : [])]);
  return isEligible;
}

const registrationKinds: ReadonlySet<string> = new Set(['validator-registered', 'vote-key-replaced']);

/** Makes an account a candidate. An account that has registered before replaces its key, if the rules allow that. */
export function register(draft: Draft, account: string, { node, key }: ActionOf<'register'>): Refusal {
  if (key.length !== voteKeyLengths[draft.need(chainKey).signatures]) return 'wrongKeyLength';
  const registered = draft.get(validatorKey(account));
  if (registered !== undefined && !mayReplaceKeys(draft)) return 'alreadyRegistered';
  if (registered?.isTombstoned === true) return 'tombstoned';
  if (draft.get(ownerKey(key)) !== undefined) return 'keyTaken';
  if (!hasPower(draft, account)) return 'stakeTooSmall';
  if (draft.events.filter(({ kind }) => registrationKinds.has(kind)).length >= registrationsMax) return 'blockFull';
  if (registered !== undefined) return void replaceVoteKey(draft, account, node, key);

  draft.set(validatorKey(account), { node, key, jailedUntil: null, isTombstoned: false, turns: '', terms: [] });
  draft.set(ownerKey(key), account);
  draft.emit('validator-registered', { account, node, key });
  return reviewCandidate(draft, account) ? undefined : 'candidatesFull';
}

export function unjail(draft: Draft, account: string): Refusal {
  const validator = draft.get(validatorKey(account));
  if (validator === undefined) return 'notRegistered';
  if (validator.isTombstoned) return 'tombstoned';
  if (validator.jailedUntil === null) return 'notJailed';
  if (draft.height < validator.jailedUntil) return 'stillJailed';
  if (!hasPower(draft, account)) return 'stakeTooSmall';
  draft.set(validatorKey(account), { ...validator, jailedUntil: null });
  draft.emit('validator-unjailed', { account, node: validator.node });
  return reviewCandidate(draft, account) ? undefined : 'candidatesFull';
}

/** Ends the current term, and begins one of `power` unless that is 0. */
function changeTerm(draft: Draft, account: string, epoch: number, power: number): void {
  const validator = draft.need(validatorKey(account));
  const { oldestEpoch } = draft.need(chainKey);
  const terms: Term[] = validator.terms
    .map((term) => ({ ...term, to: term.to ?? epoch - 1 }))
    .filter(({ to }) => to >= oldestEpoch);
  if (power > 0) terms.push({ from: epoch, to: null, power });
  if (terms.length > termsMax) {
    // The larger power stays, so that frequent changes of stake cannot lessen a slash.
    const [first, second] = terms as [Term, Term];
    terms.splice(0, 2, { from: first.from, to: second.to, power: Math.max(first.power, second.power) });
  }
  draft.set(validatorKey(account), { ...validator, terms });
}

const powersOf = (members: readonly Member[]) => new Map(members.map(({ account, power }) => [account, power]));

/**
 * The set of the next epoch, if this block ends its own. Without a candidate the validators stay, and so does their
 * stake.
 */
export function elect(draft: Draft, takeWork: (draft: Draft) => UsefulWork = () => noWork): ValidatorSet | undefined {
  const {
    parent: { set: old },
    parameters,
    height,
  } = draft;
  if (height % parameters.epochBlocks !== 0 || old.epoch === epochMax) return undefined;
  const members = inSetOrder(
    ranking(draft)
      .slice(0, parameters.setSizeMax)
      .map((account) => {
        const { node, key } = draft.need(validatorKey(account));
        return { account, node, key, power: powerOf(stakeOf(draft, account).bonded, parameters) };
      }),
  );
  if (members.length === 0) return undefined;
  for (const { account } of old.members) beginUnbonding(draft, account);
  const before = powersOf(old.members);
  const after = powersOf(members);
  const changed = [...new Set([...before.keys(), ...after.keys()])].filter(
    (account) => before.get(account) !== after.get(account),
  );
  const rules = draft.get(turnsKey);
  const turns = rules && turnsOf(members, takeWork(draft), rules);
  const hasNewKey = members.some(({ key }) => old.members.every((member) => member.key !== key));
  if (changed.length === 0 && !hasNewKey && turns?.join() === old.turns?.join()) return undefined;
  const set: ValidatorSet = { epoch: old.epoch + 1, members, leaders: [], ...(turns && { turns }) };
  for (const account of changed) changeTerm(draft, account, set.epoch, after.get(account) ?? 0);
  draft.set(epochEndKey(old.epoch), height);
  draft.set(setKey, set);
  draft.emit('validators-changed', {
    epoch: set.epoch,
    nodes: members.map(({ node }) => node),
    powers: members.map(({ power }) => power),
    joined: members.filter(({ account }) => !before.has(account)).map(({ node }) => node),
    left: old.members.filter(({ account }) => !after.has(account)).map(({ node }) => node),
  });
  if (turns) draft.emit('turns-shared', { epoch: set.epoch, nodes: members.map(({ node }) => node), turns });
  return set;
}

/**
 * Offences of an epoch expire in the block that releases the last stake that voted in it. A block ends one epoch at
 * most.
 */
export function expireEpoch(draft: Draft): void {
  const chain = draft.need(chainKey);
  const end = draft.get(epochEndKey(chain.oldestEpoch));
  if (end === undefined || draft.height < end + draft.parameters.unbondingBlocks) return;
  draft.set(epochEndKey(chain.oldestEpoch), null);
  draft.set(chainKey, { ...chain, oldestEpoch: chain.oldestEpoch + 1 });
}
