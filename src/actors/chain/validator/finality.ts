/** What follows from a finalization: the tip moves, blocks are stored, and an epoch may end. */
import { trustSet } from '../../../protocols/chain/acts.ts';
import type { Head } from '../../../protocols/chain/heads.ts';
import { auditOf } from '../../../protocols/chain/ledger/audit.ts';
import { blockDigest, type Ledger, type LedgerEvent } from '../../../protocols/chain/ledger/blocks.ts';
import { pausesOf } from '../../../protocols/chain/ledger/clock.ts';
import { evidenceRefusal, nonceOf } from '../../../protocols/chain/ledger/execution.ts';
import { entriesOf } from '../../../protocols/chain/ledger/state-tree.ts';
import { withoutStale } from '../../../protocols/chain/mempool.ts';
import { batchBlocksMax } from '../../../protocols/chain/messages.ts';
import { certified } from '../../../protocols/chain/simplex/messages.ts';
import { firstVoter, withOwnVote } from '../../../protocols/chain/simplex/rules.ts';
import { leaderOf, quorumOf, type Certificate } from '../../../protocols/chain/simplex/votes.ts';
import { slotNumber } from '../../../protocols/chain/vote-log.ts';
import { newestSnapshot, snapshotPeriod, store, type ToStore } from './archive.ts';
import { noticeVotes, suspendSigning } from './greeting.ts';
import { branchTo, holdBlock, type Branch } from './pending-blocks.ts';
import { tellFollowers } from './serving.ts';
import type { ValidatorStep } from './step.ts';
import { acceptCertificate, keepCertificate, newestFinalization, publishVote } from './voting.ts';

/** Blocks stay in memory for so many views after they are final, for peers that missed the proposal. */
const viewsOfFinalBlocks = 4;

/** S7: makes the finalized block and its ancestors final, once all are there. */
export function advanceTip(step: ValidatorStep): void {
  const certificate = newestFinalization(step);
  if (certificate === undefined || certificate.ballot.digest === step.context.tip.digest) return;
  const branch = branchTo(step, certificate.ballot.digest);
  if (typeof branch === 'string') halt(step, branch);
  else if (branch !== undefined) commit(step, branch, certificate);
}

/** More than a third of the power has lied, or this validator's code differs from theirs. An operator has to look. */
export function halt(step: ValidatorStep, reason: string): void {
  step.context.isHalted = true;
  step.observe('chain-halted', { height: step.context.tip.header.height + 1, reason });
}

export function commit(step: ValidatorStep, branch: Branch, certificate: Certificate): void {
  const { context } = step;
  const tip = branch.at(-1)!.executed;
  const { header } = tip;
  const head = { header, certificate, next: header.next === null ? null : tip.set };
  const announces = branch.flatMap((one) => announcementsOf(step, one));
  const final = { announces, finalSlot: slotNumber(certificate.ballot) };
  // A restart cannot replay a longer branch, so that counts only with the snapshot after it.
  const isReplayable = branch.length <= batchBlocksMax;
  const items = branch.map(({ block }, index): ToStore => {
    const isLast = index === branch.length - 1;
    const record = { height: block.header.height, isCertified: isLast, endsEpoch: block.header.next !== null };
    const value = { block, certificate: isLast ? certificate : null };
    return { what: 'block', record, value, ...(isLast && isReplayable ? final : {}) };
  });
  if (head.next !== null) {
    items.unshift({ what: 'handover', record: { epoch: header.epoch }, value: head });
    step.broadcast(certified(certificate));
  }
  // Each epoch has a snapshot, because a newcomer can verify only what the set of its checkpoint, or a later one, has
  // signed.
  const before = newestSnapshot(step);
  if (header.height - before.height >= snapshotPeriod(step) || header.epoch > before.epoch) {
    const audit = auditOf(tip);
    const record = { height: header.height, epoch: header.epoch, place: 1 - before.place };
    const audited = { kind: audit.kind, data: { ...audit.data, height: header.height } };
    const done = isReplayable ? { announces: [audited] } : { ...final, announces: [...announces, audited] };
    items.push({ what: 'snapshot', record, value: { head, entries: entriesOf(tip.state) }, ...done });
  }
  store(step, items);
  // A proposal is its leader's vote.
  for (const { block } of branch) noticeVotes(step, block.header, [leaderOf(step.set, block.header.view)]);
  const senders = branch.flatMap(({ block }) => block.transactions.map(({ from }) => from));
  if (senders.length > 0) {
    context.mempool = withoutStale(context.mempool, new Set(senders), (account) => nonceOf(tip, account));
  }
  moveTip(step, tip, head);
}

function announcementsOf(step: ValidatorStep, { block, executed: { digest, events } }: Branch[number]): LedgerEvent[] {
  const { height, epoch, view, parent, state } = block.header;
  const data = {
    height,
    epoch,
    view,
    digest,
    parent,
    state,
    transactions: block.transactions.length,
    proposer: step.leaderOf(view),
    ...pausesOf(block.header),
  };
  return [
    { kind: 'block-finalized', data },
    ...events.map((event) => ({ kind: event.kind, data: { ...event.data, height } })),
  ];
}

export function moveTip(step: ValidatorStep, { header, digest, state, set }: Ledger, head: Head): void {
  const { context } = step;
  const endsEpoch = set.epoch !== step.set.epoch;
  context.tip = { header, digest, state, set };
  context.head = head;
  context.sync = { ...context.sync, movedTick: context.tick };
  context.evidence = context.evidence.filter((one) => evidenceRefusal(context.tip, one) === undefined);
  const oldest = slotNumber(head.certificate.ballot) - viewsOfFinalBlocks;
  context.blocks = Object.fromEntries(Object.entries(context.blocks).filter(([, { slot }]) => slot >= oldest));
  tellFollowers(step);
  if (!endsEpoch) return keepCertificate(step, head.certificate);
  step.tell(trustSet.call({ set }));
  enterEpoch(step);
}

/** Begins to vote, or to follow, after the tip. Votes and certificates of the log count again. */
export function enterEpoch(step: ValidatorStep): void {
  const { context, set } = step;
  const {
    head,
    tip,
    signer: { abstainedUntil },
  } = context;
  const finalization = head === null || head.next !== null ? undefined : head.certificate;
  Object.assign(context, {
    voter: firstVoter(set.epoch, { view: finalization?.ballot.view ?? 0, digest: tip.digest }),
    seat: set.members.findIndex(({ key }) => key === context.profile.key),
    quorum: quorumOf(set),
    timedView: 0,
    tallies: [],
    proposals: [],
    certificates: finalization === undefined ? [] : [finalization],
    ownVotes: [],
    toSign: [],
  } satisfies Partial<typeof context>);
  step.observe('epoch-entered', { epoch: set.epoch, members: set.members.map(({ node, power }) => ({ node, power })) });
  // Before it lost its log, it may have seen this epoch begin, and have voted in it.
  if (head?.next && abstainedUntil?.epoch === tip.header.epoch && tip.header.view <= abstainedUntil.view) {
    suspendSigning(step);
  }
  const entries = context.log.filter(({ epoch, view }) => epoch === set.epoch && view > context.voter.final.view);
  context.log = context.log.filter(({ epoch }) => epoch > set.epoch);
  const votes = entries.flatMap((entry) => entry.votes);
  for (const entry of entries) {
    if (entry.block !== null) holdBlock(step, blockDigest(entry.block)!, entry.block, slotNumber(entry));
  }
  for (const { ballot } of votes) context.voter = withOwnVote(context.voter, ballot);
  for (const certificate of entries.flatMap((entry) => entry.certificates)) acceptCertificate(step, certificate);
  if (context.seat >= 0) {
    for (const vote of votes) publishVote(step, vote);
  }
}
