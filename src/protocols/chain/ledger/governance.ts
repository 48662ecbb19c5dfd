/**
 * Proposals, the timelock and the council, after Governor, GovernorPreventLateQuorum and TimelockController of
 * OpenZeppelin Contracts.
 *
 *   propose → active → defeated          The end of a block makes each later move, so no account has to send a transaction for it.
 *               ↓
 *   schedule → queued → executed
 *               ↓
 *            cancelled
 */
import type { Digest } from '../simplex/votes.ts';
import { isLess, plus, shareOf } from './amounts.ts';
import type { Draft, Refusal, Sender } from './draft.ts';
import {
  councilKey,
  openProposalsKey,
  proposalKey,
  stakeKey,
  supplyKey,
  type Poll,
  type ProposalEntry,
} from './entries.ts';
import { changeRefusal, governedFields, type ParameterChange } from './parameters.ts';
import { pauseOrResume } from './pause.ts';
import { activeProposals, bondedAt, stakeOf } from './stakes.ts';
import type { ActionOf, GoverningOrderSchema } from './transactions.ts';

export const openProposalsMax = 16;
/** Places beyond those, so that spam cannot block the council. */
export const councilPlaces = 4;

const hasQuorum = (poll: Poll): boolean => !isLess(plus(poll.for, poll.abstain), poll.quorum);

function changesRefusal(draft: Draft, changes: readonly ParameterChange[]): Refusal {
  if (changes.length === 0) return 'noChanges';
  if (new Set(changes.map(({ parameter }) => parameter)).size < changes.length) return 'duplicateParameter';
  // A fee that no account can pay would also stop the proposal that lowers it.
  const feeMax = shareOf(draft.need(supplyKey).minted, 1, 1_000);
  if (changes.some(({ parameter, value }) => parameter === 'minimumFee' && isLess(feeMax, value))) return 'outOfRange';
  const refusal = changes.map(changeRefusal).find((one) => one !== undefined);
  if (refusal !== undefined) return refusal;

  const places = changes.map(({ parameter }) => governedFields.get(parameter)!);
  const isFixed = places.some(({ key, field, unset, max }) => {
    const value = draft.get(key)?.[field] ?? unset;
    return value === undefined || (max !== null && isLess(max, value));
  });
  return isFixed ? 'fixedParameter' : undefined;
}

/** The only place where a proposal gets a status. */
function move(draft: Draft, id: Digest, proposal: ProposalEntry): void {
  const from = draft.get(proposalKey(id))?.status ?? null;
  const { title, status: to, poll, executesAt } = proposal;
  const open = draft.need(openProposalsKey);
  if (from === null) draft.set(openProposalsKey, [...open, id]);
  else if (to !== 'queued') {
    draft.set(
      openProposalsKey,
      open.filter((other) => other !== id),
    );
  }
  draft.set(proposalKey(id), proposal);
  draft.emit('proposal-moved', {
    proposal: id,
    title,
    from,
    to,
    poll,
    executesAt,
    timelock: draft.parameters.timelockBlocks,
  });
}

const queue = (draft: Draft, id: Digest, proposal: Omit<ProposalEntry, 'status' | 'executesAt'>): void =>
  move(draft, id, { ...proposal, status: 'queued', executesAt: draft.height + draft.parameters.timelockBlocks });

/** The snapshot is the parent block, so stake that is bought in this block or later does not count. */
export function propose(draft: Draft, { from, id }: Sender, { title, changes }: ActionOf<'propose'>): Refusal {
  const { proposalThreshold, proposalDeposit: deposit, votingBlocks, quorumBps } = draft.parameters;
  const snapshot = draft.height - 1;
  if (isLess(bondedAt(stakeOf(draft, from), snapshot), proposalThreshold)) return 'belowThreshold';
  if (activeProposals(draft).some(({ proposer }) => proposer === from)) return 'alreadyProposing';
  if (draft.need(openProposalsKey).length >= openProposalsMax) return 'tooManyProposals';
  const refusal = changesRefusal(draft, changes) ?? draft.debit(from, deposit);
  if (refusal !== undefined) return refusal;
  const quorum = shareOf(draft.before(supplyKey)!.staked, quorumBps);
  const poll = {
    snapshot,
    deadline: draft.height + votingBlocks,
    quorum: quorum === 0 ? 1 : quorum,
    for: 0,
    against: 0,
    abstain: 0,
  };
  move(draft, id, { proposer: from, title, changes, status: 'active', deposit, poll, executesAt: null });
  draft.emit('lock-opened', { lock: id, purpose: 'deposit', account: from, amount: deposit });
  return undefined;
}

export function vote(draft: Draft, account: string, { proposal: id, choice }: ActionOf<'vote'>): Refusal {
  const proposal = draft.get(proposalKey(id));
  if (proposal === undefined) return 'unknownProposal';
  if (proposal.status !== 'active') return 'votingClosed';
  const before = proposal.poll!;
  const stake = stakeOf(draft, account);
  if (stake.voted.includes(id)) return 'alreadyVoted';
  const weight = bondedAt(stake, before.snapshot);
  if (weight === 0) return 'noVotingStake';
  const active = new Set(activeProposals(draft).map((one) => one.id));
  draft.set(stakeKey(account), { ...stake, voted: [...stake.voted.filter((other) => active.has(other)), id] });
  draft.emit('proposal-voted', { proposal: id, account, choice, weight });
  let poll: Poll = { ...before, [choice]: plus(before[choice], weight) };
  const deadline = draft.height + draft.parameters.lateQuorumBlocks;
  // Votes are never taken back, so a poll reaches its quorum once.
  if (!hasQuorum(before) && hasQuorum(poll) && deadline > poll.deadline) {
    poll = { ...poll, deadline };
    draft.emit('proposal-extended', { proposal: id, before: before.deadline, deadline });
  }
  draft.set(proposalKey(id), { ...proposal, poll });
  return undefined;
}

function obey(draft: Draft, { from, id }: Sender, order: typeof GoverningOrderSchema.Type): Refusal {
  if (order.type === 'cancel') {
    const proposal = draft.get(proposalKey(order.proposal));
    if (proposal?.status !== 'queued') return proposal === undefined ? 'unknownProposal' : 'notQueued';
    move(draft, order.proposal, { ...proposal, status: 'cancelled' });
  } else if (order.type === 'schedule') {
    if (draft.need(openProposalsKey).length >= openProposalsMax + councilPlaces) return 'tooManyProposals';
    const refusal = changesRefusal(draft, order.changes);
    if (refusal !== undefined) return refusal;
    queue(draft, id, { proposer: from, title: order.title, changes: order.changes, deposit: 0, poll: null });
  } else {
    const { members, threshold } = order;
    if (new Set(members).size < members.length) return 'duplicateMember';
    if (threshold < 1 || threshold > members.length) return 'unreachableThreshold';
    draft.set(councilKey, { ...draft.need(councilKey), members, threshold });
  }
  return undefined;
}

export function actAsCouncil(draft: Draft, sender: Sender, { nonce, order, approvals }: ActionOf<'council'>): Refusal {
  const council = draft.need(councilKey);
  const signers = approvals.map(({ signer }) => signer);
  if (nonce !== council.nonce) return 'wrongCouncilNonce';
  if (new Set(signers).size < signers.length) return 'duplicateSigner';
  if (signers.some((signer) => !council.members.includes(signer))) return 'notCouncillor';
  if (signers.length < council.threshold) return 'tooFewApprovals';
  draft.set(councilKey, { ...council, nonce: nonce + 1 });
  if (order.type === 'pause' || order.type === 'resume') {
    return pauseOrResume(draft, order.type, { nonce, signers, threshold: council.threshold });
  }
  const proposal = order.type === 'cancel' ? order.proposal : order.type === 'schedule' ? sender.id : null;
  draft.emit('council-acted', { order: order.type, nonce, signers, threshold: council.threshold, proposal });
  return obey(draft, sender, order);
}

/** A tie fails. The deposit is lost if the voters ignored the proposal, not if they rejected it. */
function closePoll(draft: Draft, id: Digest, proposal: ProposalEntry, poll: Poll): void {
  const { proposer: account, deposit } = proposal;
  const isHeeded = !isLess(plus(plus(poll.for, poll.abstain), poll.against), poll.quorum);
  const [returned, spent] = isHeeded ? [deposit, 0] : [0, deposit];
  draft.credit(account, returned);
  draft.addTo('treasury', spent);
  draft.emit('lock-ended', { lock: id, purpose: 'deposit', account, returned, spent });
  if (hasQuorum(poll) && isLess(poll.against, poll.for)) queue(draft, id, { ...proposal, deposit: 0 });
  else move(draft, id, { ...proposal, deposit: 0, status: 'defeated' });
}

function execute(draft: Draft, id: Digest, proposal: ProposalEntry): void {
  move(draft, id, { ...proposal, status: 'executed' });
  for (const { parameter, value } of proposal.changes) {
    const { key, field, unset } = governedFields.get(parameter)!;
    const entry = draft.need(key);
    draft.set(key, { ...entry, [field]: value });
    draft.emit('parameter-changed', { proposal: id, parameter, before: entry[field] ?? unset!, value });
  }
}

export function advanceProposals(draft: Draft): void {
  for (const id of draft.need(openProposalsKey)) {
    const proposal = draft.need(proposalKey(id));
    if (proposal.status === 'active' && proposal.poll?.deadline === draft.height) {
      closePoll(draft, id, proposal, proposal.poll);
    } else if (proposal.executesAt === draft.height) execute(draft, id, proposal);
  }
}
