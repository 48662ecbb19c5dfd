/** A validator's start: from the genesis, through its newest snapshot and the blocks after it, to its log of votes. */
import * as Schema from 'effect/Schema';
import { BlobRefSchema, CountSchema } from '../../../authoring/protocols/message-definitions.ts';
import { makeValidator } from '../../../authoring/protocols/schemas/acceptance.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { trustSet, type Opened } from '../../../protocols/chain/acts.ts';
import type { Head } from '../../../protocols/chain/heads.ts';
import type { Ledger } from '../../../protocols/chain/ledger/blocks.ts';
import type { GenesisPlan } from '../../../protocols/chain/ledger/plan.ts';
import { treeOf } from '../../../protocols/chain/ledger/state-tree.ts';
import { emptyMempool } from '../../../protocols/chain/mempool.ts';
import type { ChainOptions } from '../../../protocols/chain/options.ts';
import type { SimplexOptions } from '../../../protocols/chain/simplex/options.ts';
import { firstVoter } from '../../../protocols/chain/simplex/rules.ts';
import {
  openSnapshot,
  readBlocks,
  type FinalBlocks,
  type OpenedSnapshot,
} from '../../../protocols/chain/validator-acts.ts';
import { slotNumber, type OpenedLog } from '../../../protocols/chain/vote-log.ts';
import { batchAfter, blockKey } from './archive.ts';
import type { BlockRecord, HandoverRecord, SnapshotRecord, ValidatorContext } from './context.ts';
import { enterEpoch } from './finality.ts';
import { statusFor } from './greeting.ts';
import type { Continuation, ValidatorStep } from './step.ts';
import { executeAll, ledgerIn } from './syncing.ts';

/** The context until the vault has opened the chain. */
export type Opening = {
  readonly self: NodeId;
  readonly peers: readonly NodeId[];
  readonly plan: GenesisPlan;
  readonly simplex: SimplexOptions;
  readonly options: ChainOptions;
  readonly records: ValueMap;
  /** Whether its folder shows an earlier start. */
  readonly hasRun: boolean;
  /** Whether its host has counted an earlier start. */
  readonly isRestart: boolean;
};

/** The record that names the chain of a validator's folder, with the version of its records. */
export const chainRecord = 'chain';
const recordsVersion = 1;

function recordsOf<Found>(records: ValueMap, prefix: string, fields: Schema.Struct.Fields): Found[] {
  const accepts = makeValidator(Schema.Struct({ ...fields, ref: BlobRefSchema }));
  return Object.keys(records)
    .filter((key) => key.startsWith(prefix) && accepts(records[key]))
    .map((key) => records[key] as Found);
}

export function firstContext(
  { self, peers, plan, simplex, options, records }: Opening,
  opened: Opened,
  log: OpenedLog,
): ValidatorContext {
  const { chain, header, set, unbondingBlocks } = opened;
  const height = CountSchema;
  const epoch = CountSchema;
  const place = CountSchema;
  const blocks = recordsOf<BlockRecord>(records, 'block/', {
    height,
    isCertified: Schema.Boolean,
    endsEpoch: Schema.Boolean,
  });
  return {
    profile: { self, peers, simplex, options, chain, signatures: plan.signatures, key: log.key, unbondingBlocks },
    tip: { header, digest: chain, state: treeOf(opened.entries), set },
    head: null,
    isHalted: false,
    voter: firstVoter(0, { view: 0, digest: chain }),
    seat: -1,
    quorum: 0,
    timedView: 0,
    hasWaited: false,
    tallies: [],
    proposals: [],
    certificates: [],
    ownVotes: [],
    toForward: [],
    signer: log.signer,
    isGreeted: false,
    lastLoggedSlot: Math.max(0, ...log.entries.filter(({ votes }) => votes.length > 0).map(slotNumber)),
    toSign: [],
    unlogged: [],
    isSigningPaused: false,
    log: log.entries,
    blocks: {},
    asked: [],
    wantedBlocks: [],
    mempool: emptyMempool,
    evidence: [],
    archive: {
      height: 0,
      finalSlot: 0,
      blocks: blocks.sort((a, b) => a.height - b.height),
      snapshots: recordsOf<SnapshotRecord>(records, 'snapshot/', { height, epoch, place }).sort(
        (a, b) => b.height - a.height,
      ),
      handovers: recordsOf<HandoverRecord>(records, 'handover/', { epoch }).sort((a, b) => a.epoch - b.epoch),
    },
    writes: [],
    nextWrite: 0,
    sync: {
      claims: {},
      request: null,
      overdueHeight: 0,
      hasListened: peers.length === 0,
      movedTick: 0,
      isExpired: false,
      checkpoint: null,
    },
    announcements: [],
    tick: 0,
    heard: {},
    spent: {},
    muted: {},
    followers: {},
  };
}

/** Why the records are not this chain's; undefined if they are, or if there are none. */
export function foreignRecords({ records }: Opening, chain: string): string | undefined {
  const found = records[chainRecord] as { readonly chain?: string; readonly version?: number } | undefined;
  if (found === undefined || (found.chain === chain && found.version === recordsVersion)) return undefined;
  return found.version === recordsVersion ? 'recordsOfAnotherChain' : 'recordsOfAnotherVersion';
}

export function restore(step: ValidatorStep): void {
  const [snapshot] = step.context.archive.snapshots;
  if (snapshot === undefined) return replay(step);
  step.ask(restoringSnapshot, null, openSnapshot.call({ ref: snapshot.ref, handovers: [], trusted: null }));
}

function skipSnapshot(step: ValidatorStep): void {
  const { archive } = step.context;
  step.context.archive = { ...archive, snapshots: archive.snapshots.slice(1) };
  restore(step);
}

function restoreTip(step: ValidatorStep, { header, digest, state, set }: Ledger, head: Head): void {
  if (set.epoch !== step.set.epoch) step.tell(trustSet.call({ set }));
  step.context.tip = { header, digest, state, set };
  step.context.head = head;
  replay(step);
}

const restoringSnapshot: Continuation<null> = {
  name: 'restoringSnapshot',
  done(step, _, [result]) {
    const { snapshot } = result as OpenedSnapshot;
    restoreTip(step, ledgerIn(snapshot), snapshot.head);
  },
  refused: skipSnapshot,
};

function replay(step: ValidatorStep): void {
  const {
    tip: {
      header: { height },
    },
    archive,
  } = step.context;
  const following = archive.blocks
    .filter((block) => block.height > height)
    .filter((block, index) => block.height === height + 1 + index);
  const batch = batchAfter(following, height);
  if (batch.length === 0) begin(step);
  else step.ask(replayingBlocks, null, readBlocks.call({ refs: batch.map(({ ref }) => ref) }));
}

const replayingBlocks: Continuation<null> = {
  name: 'replayingBlocks',
  done(step, _, [result]) {
    const { blocks, certificate } = result as FinalBlocks;
    const branch = executeAll(step.context.tip, blocks);
    if (typeof branch === 'string') return begin(step);
    const { executed } = branch.at(-1)!;
    restoreTip(step, executed, {
      header: executed.header,
      certificate,
      next: executed.header.next === null ? null : executed.set,
    });
  },
  refused: (step) => begin(step),
};

/** Keeps the blocks that lead to the tip without a gap. Peers have those beyond a damaged record. */
function begin(step: ValidatorStep): void {
  const { context } = step;
  const {
    tip: {
      header: { height },
      digest,
    },
    head,
    archive,
    profile,
  } = context;
  const blocks = archive.blocks
    .filter((block) => block.height <= height)
    .filter((block, index, all) => block.height === height - (all.length - 1 - index));
  for (const block of archive.blocks) if (!blocks.includes(block)) step.save(blockKey(block.height), null);
  context.archive = { ...archive, height, blocks, finalSlot: head === null ? 0 : slotNumber(head.certificate.ballot) };
  step.save(chainRecord, { chain: profile.chain, version: recordsVersion });
  step.observe('chain-restored', { height, digest });
  if (context.signer.isSuspended) step.observe('signing-suspended', {});
  enterEpoch(step);
  for (const peer of profile.peers) step.send(peer, statusFor(step, peer, { asks: true }));
  step.arm('tick', profile.options.statusEvery);
}

/** `enterEpoch` sets the quorum. */
export const isRestored = ({ quorum }: ValidatorContext): boolean => quorum > 0;

export const restoringContinuations: readonly Continuation[] = [restoringSnapshot, replayingBlocks];
