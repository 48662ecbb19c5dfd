/**
 * How a validator catches up. Peers claim heights, and it asks one at a time to prove its claim by blocks or by a
 * snapshot.
 *
 * Validators whose stake has unbonded can forge a fork at no cost. So a validator that has just started, or has stood
 * still, makes nothing final while a peer may yet prove a height an unbonding period ahead. If one does, it needs a
 * newer checkpoint from outside.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import { isExpired, type Checkpoint } from '../../../protocols/chain/heads.ts';
import type { Block, Ledger } from '../../../protocols/chain/ledger/blocks.ts';
import { executeBlock, ledgerOf } from '../../../protocols/chain/ledger/execution.ts';
import { treeOf } from '../../../protocols/chain/ledger/state-tree.ts';
import { emptyMempool } from '../../../protocols/chain/mempool.ts';
import type {
  BlocksGiven,
  ChainStatus,
  CheckpointGiven,
  HeadGiven,
  SnapshotGiven,
} from '../../../protocols/chain/messages.ts';
import { certified } from '../../../protocols/chain/simplex/messages.ts';
import { totalPower, type ValidatorSet } from '../../../protocols/chain/simplex/votes.ts';
import {
  checkHeadFrom,
  openSnapshot,
  readBlocks,
  type FinalBlocks,
  type OpenedSnapshot,
  type Snapshot,
} from '../../../protocols/chain/validator-acts.ts';
import { slotNumber } from '../../../protocols/chain/vote-log.ts';
import { newestSnapshot, snapshotPeriod, store, type ToStore } from './archive.ts';
import type { Claim, Sync } from './context.ts';
import { commit, halt, moveTip } from './finality.ts';
import { compareWithLog, statusFor } from './greeting.ts';
import type { Branch } from './pending-blocks.ts';
import type { Continuation, ValidatorStep } from './step.ts';
import { certificatesOfView } from './voting.ts';

const requestTicks = 3;
/**
 * Failures halve in this time, or a peer that answers slowly would be the only one asked after each honest one has
 * failed once.
 */
const forgivingTicks = 4;
/** A peer has this time to prove a far height, once. So a false claim cannot hold a validator up for longer. */
const provingTicks = 6;
/** Up to this distance, consensus usually closes the gap by itself. */
export const nearBlocks = 3;
/** While the disk does not take blocks, the tip stops after so many records. */
const writesMax = 1_000;

function change({ context }: ValidatorStep, fields: Partial<Sync>): void {
  context.sync = { ...context.sync, ...fields };
}

function changeClaim(step: ValidatorStep, peer: NodeId, fields: Partial<Claim>): void {
  const { claims } = step.context.sync;
  const before = claims[peer] ?? { height: 0, slot: null, failures: 0, isAsked: false, provesUntil: null };
  change(step, { claims: { ...claims, [peer]: { ...before, ...fields } } });
}

function latestTrustedSet({ context: { sync, tip } }: ValidatorStep): {
  readonly height: number;
  readonly set: ValidatorSet;
} {
  return sync.checkpoint ?? { height: tip.header.height, set: tip.set };
}

const isFar = (step: ValidatorStep, height: number): boolean =>
  isExpired(latestTrustedSet(step).height, height, step.context.profile.unbondingBlocks);

function isInDoubt(step: ValidatorStep): boolean {
  const { sync, isHalted, writes, isGreeted, tick } = step.context;
  if (isHalted || !sync.hasListened || sync.isExpired || writes.length > writesMax) return true;
  if (isGreeted && tick - sync.movedTick < requestTicks) return false;
  return Object.values(sync.claims).some(({ height, provesUntil }) => tick < (provesUntil ?? 0) && isFar(step, height));
}

/**
 * Then an honest validator is among them, or the set is not to be trusted anyway. This works where the handovers are
 * pruned.
 */
function doesAThirdClaimFar(step: ValidatorStep): boolean {
  const { set } = latestTrustedSet(step);
  const { claims } = step.context.sync;
  return (
    3 * totalPower({ ...set, members: set.members.filter(({ node }) => isFar(step, claims[node]?.height ?? 0)) }) >
    totalPower(set)
  );
}

export const mayCommit = (step: ValidatorStep): boolean => step.context.sync.checkpoint === null && !isInDoubt(step);

export function takeStatus(step: ValidatorStep, from: NodeId, { height, epoch, view, asks, yours }: ChainStatus): void {
  const { context } = step;
  if (!step.affords(from, 'status')) return;
  const before = context.sync.claims[from];
  const slot = slotNumber({ epoch, view });
  const first = before?.slot ?? null;
  if (first === null && yours !== null) compareWithLog(step, yours);
  // A peer that restarts may fall back to the last view in which it voted.
  changeClaim(step, from, { height, slot: Math.min(first ?? slot, slot) });
  if (isFar(step, height) && (from === context.profile.options.checkpointFrom || doesAThirdClaimFar(step))) {
    expire(step, height);
  }
  if (isFar(step, height) && !context.sync.isExpired) {
    changeClaim(step, from, { provesUntil: before?.provesUntil ?? context.tick + provingTicks });
    step.send(from, { kind: 'HeadWanted', epoch: latestTrustedSet(step).set.epoch, follows: false });
  }
  if (!context.sync.hasListened) {
    change(step, { hasListened: context.profile.peers.every((peer) => peer in context.sync.claims) });
  }
  if (asks) step.send(from, statusFor(step, from, { asks: false }));
  if (epoch !== context.voter.epoch || view >= context.voter.view) return;
  for (const one of certificatesOfView(step)) step.send(from, certified(one));
}

export function syncTicked(step: ValidatorStep): void {
  const { context } = step;
  const {
    sync,
    profile: {
      peers,
      options: { checkpointFrom },
    },
  } = context;
  if (sync.request !== null && sync.request.untilTick <= context.tick) recordPeerFailure(step, sync.request.peer);
  if (context.tick % forgivingTicks === 0) {
    for (const [peer, { failures }] of Object.entries(context.sync.claims)) {
      changeClaim(step, peer, { failures: failures >> 1 });
    }
  }
  change(step, {
    hasListened: true,
    overdueHeight: Math.max(0, ...Object.values(sync.claims).map(({ height }) => height)),
  });
  for (const peer of context.isGreeted ? [step.pick(peers)] : peers) {
    if (peer !== undefined) step.send(peer, statusFor(step, peer, { asks: true }));
  }
  if (sync.isExpired && peers.includes(checkpointFrom!)) step.send(checkpointFrom!, { kind: 'CheckpointWanted' });
}

function recordPeerFailure(step: ValidatorStep, peer: NodeId): void {
  changeClaim(step, peer, { failures: step.context.sync.claims[peer]!.failures + 1 });
  if (step.context.sync.request?.peer === peer) change(step, { request: null });
}

/** Asks a peer that is ahead, at random among those that have failed least. */
export function advanceSync(step: ValidatorStep): void {
  const { context } = step;
  const {
    sync,
    tip: {
      header: { height },
    },
  } = context;
  if (sync.request !== null) return;
  const near = context.isGreeted && height >= sync.overdueHeight ? nearBlocks : 0;
  const ahead: NodeId[] = [];
  for (const peer in sync.claims) {
    const claimed = sync.claims[peer]!.height;
    if (claimed > height + near && !isFar(step, claimed)) ahead.push(peer);
  }
  if (ahead.length === 0 || isInDoubt(step)) return;
  const fewest = Math.min(...ahead.map((peer) => sync.claims[peer]!.failures));
  const peer = step.pick(ahead.filter((one) => sync.claims[one]!.failures === fewest).sort())!;
  const { epoch } = latestTrustedSet(step).set;
  changeClaim(step, peer, { isAsked: true });
  change(step, { request: { peer, untilTick: context.tick + requestTicks } });
  step.send(peer, { kind: 'HistoryWanted', height: sync.checkpoint === null ? height : null, epoch });
}

/** A late answer counts too, because a snapshot may take long. Each request allows one. */
function isAnswer(step: ValidatorStep, from: NodeId): boolean {
  const isAsked = step.context.sync.claims[from]?.isAsked === true;
  if (isAsked) changeClaim(step, from, { isAsked: false });
  else step.reject('notAskedFor', from);
  return isAsked;
}

function recordPeerSuccess(step: ValidatorStep, peer: NodeId): void {
  changeClaim(step, peer, { failures: 0 });
  if (step.context.sync.request?.peer === peer) change(step, { request: null });
}

/** An honest answer may be overtaken by the end of an epoch. */
function refuse(step: ValidatorStep, from: NodeId, reason: string): void {
  if (reason === 'otherEpoch' || reason === 'wrongEpoch') step.reject(reason, from);
  else step.blame(from, reason);
}

function refuseFalseAnswer(step: ValidatorStep, from: NodeId, reason: string): void {
  refuse(step, from, reason);
  recordPeerFailure(step, from);
}

export function takeBlocks(step: ValidatorStep, from: NodeId, { blocks }: BlocksGiven): void {
  if (isAnswer(step, from)) step.ask(readingBlocks, from, readBlocks.call({ refs: blocks }));
}

/** Executes the blocks that follow a ledger; or says why one of them does not. */
export function executeAll(start: Ledger, blocks: readonly Block[]): Branch | string {
  const branch: Branch[number][] = [];
  for (const block of blocks) {
    const executed = executeBlock(branch.at(-1)?.executed ?? start, block);
    if ('refusal' in executed) return executed.refusal;
    branch.push({ block, executed });
  }
  return branch;
}

const readingBlocks: Continuation<NodeId> = {
  name: 'readingBlocks',
  done(step, from, [result]) {
    const { blocks, certificate } = result as FinalBlocks;
    const { tip } = step.context;
    const fresh = blocks.filter(({ header }) => header.height > tip.header.height);
    if (fresh[0]?.header.height !== tip.header.height + 1 || !mayCommit(step)) return recordPeerFailure(step, from);
    const branch = executeAll(tip, fresh);
    if (typeof branch === 'string') return halt(step, branch);
    recordPeerSuccess(step, from);
    step.observe('blocks-synced', { from, height: fresh.at(-1)!.header.height, blocks: fresh.length });
    commit(step, branch, certificate);
  },
  refused: refuseFalseAnswer,
};

export function takeSnapshot(step: ValidatorStep, from: NodeId, { snapshot: ref, handovers }: SnapshotGiven): void {
  if (isAnswer(step, from)) {
    step.ask(openingSnapshot, from, openSnapshot.call({ ref, handovers, trusted: latestTrustedSet(step).set }));
  }
}

export const ledgerIn = ({ head, entries }: Snapshot): Ledger => ledgerOf(head.header, treeOf(entries));

const openingSnapshot: Continuation<NodeId> = {
  name: 'openingSnapshot',
  done(step, from, [result]) {
    const { snapshot, handovers } = result as OpenedSnapshot;
    const { context } = step;
    const {
      head,
      head: {
        header: { height, epoch },
      },
    } = snapshot;
    if (isFar(step, height)) return expire(step, height);
    if (height <= context.tip.header.height || isInDoubt(step)) return recordPeerFailure(step, from);
    const ledger = ledgerIn(snapshot);
    recordPeerSuccess(step, from);
    change(step, { checkpoint: null });
    context.mempool = emptyMempool;
    const announces = [{ kind: 'state-synced', data: { height, digest: ledger.digest, from } }];
    const record = { height, epoch, place: 1 - newestSnapshot(step).place };
    const ends = head.next === null ? handovers : [...handovers, head];
    store(step, [
      ...ends.map((value): ToStore => ({ what: 'handover', record: { epoch: value.header.epoch }, value })),
      { what: 'synced', record, value: snapshot, announces, finalSlot: slotNumber(head.certificate.ballot) },
    ]);
    moveTip(step, ledger, head);
  },
  refused: refuseFalseAnswer,
};

export function takeHead(step: ValidatorStep, from: NodeId, { handovers, head }: HeadGiven): void {
  if (!isFar(step, head.header.height) || step.context.sync.isExpired || !step.affords(from, 'snapshot')) return;
  step.ask(
    checkingHead,
    { from, height: head.header.height },
    checkHeadFrom.call({ trusted: latestTrustedSet(step).set, handovers, head }),
  );
}

const checkingHead: Continuation<{ from: NodeId; height: number }> = {
  name: 'checkingHead',
  done: (step, { height }) => (isFar(step, height) ? expire(step, height) : undefined),
  refused: (step, { from }, reason) => refuse(step, from, reason),
};

function expire(step: ValidatorStep, height: number): void {
  if (!step.context.sync.isExpired) {
    step.observe('checkpoint-expired', { trusted: latestTrustedSet(step).height, height });
  }
  change(step, { isExpired: true, request: null });
}

export function takeCheckpoint(step: ValidatorStep, from: NodeId, { checkpoint }: CheckpointGiven): void {
  const { profile, sync } = step.context;
  const refusal = from === profile.options.checkpointFrom && sync.isExpired ? trust(step, checkpoint) : 'notAskedFor';
  if (refusal !== undefined) step.reject(refusal, from);
}

/** Gives the reason if the checkpoint is of no use. */
export function trust(step: ValidatorStep, checkpoint: Checkpoint): string | undefined {
  const { height, digest, chain } = checkpoint;
  if (chain !== step.context.profile.chain) return 'otherChain';
  // Otherwise peers might have no snapshot that lies after the tip.
  if (height <= step.context.tip.header.height + snapshotPeriod(step)) return 'notAhead';
  change(step, { checkpoint, isExpired: false, request: null });
  for (const peer of Object.keys(step.context.sync.claims)) changeClaim(step, peer, { provesUntil: null });
  step.observe('checkpoint-trusted', { height, digest });
  return undefined;
}

export const syncingContinuations: readonly Continuation[] = [readingBlocks, openingSnapshot, checkingHead];
