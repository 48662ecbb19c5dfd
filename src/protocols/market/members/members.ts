/** Workers, auditors and owners of data: how they join, change their settings, and leave. */
import type { Unsigned } from '../../../kernel/numbers/integers.ts';
import { isLess, plus } from '../../chain/ledger/amounts.ts';
import type { Refusal } from '../../chain/ledger/draft.ts';
import type { Books, Handler } from '../books.ts';
import type { CallOf } from '../calls.ts';
import { beaconKey, candidatesKey, memberKey, rosterKey, type Member } from '../entries.ts';
import { hasRules4, type MarketParameters } from '../parameters.ts';
import { admit } from './admission.ts';

export const rosterMax = { worker: 256, auditor: 64, owner: 256 } as const;

/** The ledger assigns work to workers and auditors. Requesters choose an owner themselves, and see its stake. */
const stakeMinOf = (role: Member['role'], { workerStakeMin, auditorStakeMin }: MarketParameters): number =>
  ({ worker: workerStakeMin, auditor: auditorStakeMin, owner: 1 })[role];

function settingsRefusal(
  { parameters }: Books,
  role: Member['role'],
  stake: Unsigned,
  call: CallOf<'join'> | CallOf<'update'>,
): Refusal {
  if (isLess(stake, stakeMinOf(role, parameters))) return 'stakeTooLow';
  if (role === 'worker') return call.slots > 0 && call.commitment === null ? undefined : 'wrongSettings';
  const isCommitmentRight = role === 'auditor' ? call.commitment !== null : call.commitment === null;
  return call.slots === 0 && call.priceMin === 0 && isCommitmentRight ? undefined : 'wrongSettings';
}

/** A full roster gives the place of a paused member, or else of one with less stake. */
function makeRoom(books: Books, role: Member['role'], stake: Unsigned): Refusal {
  const roster = books.list(rosterKey(role)).map((account) => ({ ...books.member(account), account }));
  if (roster.length < rosterMax[role]) return undefined;
  const poorest = roster.reduce((least, one) => (isLess(one.stake, least.stake) ? one : least));
  const leaving =
    roster.find(({ standing }) => standing === 'paused') ?? (isLess(poorest.stake, stake) ? poorest : undefined);
  if (leaving === undefined) return 'rosterFull';
  books.setStanding(leaving.account, 'left');
  return undefined;
}

/** Whether the open round of the beacon may still slash the account, or draw it for a panel. */
const isInRound = (books: Books, account: string): boolean =>
  books.list(candidatesKey).some((one) => one.account === account);

const hasDuties = (books: Books, account: string, { jobs }: Member): boolean =>
  jobs.length > 0 || isInRound(books, account);

export const join: Handler<'join'> = (books, from, call) => {
  const { draft, parameters } = books;
  const { role, node, stake, slots, priceMin, commitment } = call;
  if (role === 'owner' && !hasRules4(parameters)) return 'needsNewerRules';
  const former = draft.get(memberKey(from));
  if (former?.standing === 'banned') return 'banned';
  if (former !== undefined && (former.standing !== 'left' || former.stake !== 0)) return 'alreadyMember';
  if (former !== undefined && hasDuties(books, from, former)) return 'dutiesOpen';
  // An owner can raise its reputation by leasing its own products, which must not win it jobs.
  if (former?.role === 'owner' && role !== 'owner') return 'alreadyMember';
  const refusal = settingsRefusal(books, role, stake, call) ?? draft.debit(from, stake);
  if (refusal !== undefined) return refusal;
  const admitted = role === 'worker' ? admit(books, from, call.ticket) : { ticket: null, target: null };
  if (typeof admitted === 'string') return admitted;
  const full = makeRoom(books, role, stake);
  if (full !== undefined) return full;
  draft.set(memberKey(from), {
    role,
    node,
    standing: 'active',
    stake,
    locked: 0,
    freeAt: null,
    jobs: [],
    slots,
    priceMin,
    speed: parameters.newcomerSpeed,
    paid: 0,
    commitment,
    commitments: (former?.commitments ?? 0) + 1,
  });
  books.append(rosterKey(role), from);
  // The frozen schema of `member-joined` has only two roles.
  if (role === 'owner') draft.emit('owner-joined', { account: from, node, stake });
  else draft.emit('member-joined', { account: from, node, role, stake, ...admitted });
  return undefined;
};

/** The member, if it is active or paused; otherwise the reason. */
function memberOf({ draft }: Books, account: string): Member | string {
  const member = draft.get(memberKey(account));
  if (member?.standing === 'banned') return 'banned';
  return member === undefined || member.standing === 'left' ? 'notMember' : member;
}

export const update: Handler<'update'> = (books, from, call) => {
  const member = memberOf(books, from);
  if (typeof member === 'string') return member;
  // A new commitment would let it choose its secret after it has seen the others.
  const isRenewed = call.commitment !== member.commitment;
  if (isRenewed && books.draft.need(beaconKey).open?.members.includes(from) === true) return 'beaconOpen';
  // The secret of a round that it missed may have been seen in a mempool.
  if (!isRenewed && member.role === 'auditor' && member.standing === 'paused') return 'secretRepeated';
  const refusal =
    books.draft.debit(from, call.stake) ?? settingsRefusal(books, member.role, plus(member.stake, call.stake), call);
  if (refusal !== undefined) return refusal;
  const { slots, priceMin, commitment } = call;
  const commitments = member.commitments + (isRenewed ? 1 : 0);
  books.changeMember(from, { stake: plus(member.stake, call.stake), slots, priceMin, commitment, commitments });
  if (call.stake !== 0) books.draft.emit('member-staked', { account: from, amount: call.stake });
  books.setStanding(from, 'active');
  return undefined;
};

export const leave: Handler<'leave'> = (books, from) => {
  const member = memberOf(books, from);
  if (typeof member === 'string') return member;
  books.setStanding(from, 'left');
  return undefined;
};

export const withdraw: Handler<'withdraw'> = (books, from) => {
  const member = books.draft.get(memberKey(from));
  if (member === undefined) return 'notMember';
  if (member.freeAt === null || books.height < member.freeAt) return 'stillBonded';
  if (hasDuties(books, from, member)) return 'dutiesOpen';
  if (member.stake === 0) return 'zeroAmount';
  books.changeMember(from, { stake: 0 });
  books.draft.credit(from, member.stake);
  books.draft.emit('member-withdrew', { account: from, amount: member.stake });
  return undefined;
};
