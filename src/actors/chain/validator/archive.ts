/**
 * A validator's records: final blocks, snapshots and handovers, each a blob. It announces a block only when the disk
 * has it.
 *
 * A restart replays blocks from the newest snapshot that it can read. Blocks are kept back to the older of two
 * snapshots, so that one damaged snapshot loses nothing.
 */
import type { Value } from '../../../kernel/codec.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { handoversMax } from '../../../protocols/chain/heads.ts';
import type { LedgerEvent } from '../../../protocols/chain/ledger/blocks.ts';
import { batchBlocksMax } from '../../../protocols/chain/messages.ts';
import { writeBlobs } from '../../../protocols/chain/validator-acts.ts';
import type { BlockRecord, Stored, Write } from './context.ts';
import type { Continuation, ValidatorStep } from './step.ts';

/** The usual batch of a sync. It is longer only where none of these blocks has a finalization of its own. */
const batchBlocks = 64;

/**
 * A finalization and the next proposal arrive together. The vote has to reach the disk first, because peers wait for
 * it: on links of 20 ms that takes 2 ms off each block.
 */
const saveAfterUs = 1_000;

/** A batch of full blocks has more events than one step may have commands. */
const announcementsMax = 16_384;

export const blockKey = (height: number): string => `block/${height}`;
const handoverKey = (epoch: number): string => `handover/${epoch}`;

function keyOf(stored: Stored): string {
  if (stored.what === 'block') return blockKey(stored.record.height);
  return stored.what === 'handover' ? handoverKey(stored.record.epoch) : `snapshot/${stored.record.place}`;
}

export type ToStore = Stored & {
  readonly value: Value;
  readonly announces?: readonly LedgerEvent[];
  readonly finalSlot?: number;
};

export function store(step: ValidatorStep, items: readonly ToStore[]): void {
  const { context } = step;
  const first = context.nextWrite;
  const writes = items.map(({ what, record, announces = [], finalSlot = 0 }, index): Write => ({
    ...({ what, record } as Stored),
    id: first + index,
    ref: null,
    stage: 'waiting',
    announces,
    finalSlot,
  }));
  context.nextWrite += items.length;
  context.writes = [...context.writes, ...writes];
  step.ask(writingBlobs, first, writeBlobs.call({ values: items.map(({ value }) => value) }));
}

function beginSave(step: ValidatorStep, write: Write): Write {
  step.save(keyOf(write), { ...write.record, ref: write.ref }, String(write.id));
  return { ...write, stage: 'saving' };
}

const writingBlobs: Continuation<number> = {
  name: 'writingBlobs',
  done(step, first, [refs]) {
    if (!step.context.writes.some(({ stage, ref }) => stage === 'waiting' && ref !== null)) {
      step.arm('save', saveAfterUs);
    }
    step.context.writes = step.context.writes.map((write) => {
      const ref = (refs as readonly BlobRef[])[write.id - first];
      return ref === undefined ? write : { ...write, ref };
    });
  },
};

export function beginSaves(step: ValidatorStep, stage: 'waiting' | 'failed'): void {
  step.context.writes = step.context.writes.map((write) =>
    write.stage === stage && write.ref !== null ? beginSave(step, write) : write,
  );
}

export function saveEnded(step: ValidatorStep, ticket: string, stage: 'saved' | 'failed'): void {
  const { context } = step;
  context.writes = context.writes.map((write) => (String(write.id) === ticket ? { ...write, stage } : write));
  while (context.writes[0]?.stage === 'saved') {
    const write = context.writes[0];
    context.writes = context.writes.slice(1);
    file(step, write, write.ref!);
    if (write.announces.length > 0) context.announcements = context.announcements.concat(write.announces);
  }
  announce(step);
}

export function announce(step: ValidatorStep): void {
  const { announcements } = step.context;
  if (announcements.length === 0) return;
  for (const { kind, data } of announcements.slice(0, announcementsMax)) step.observe(kind, data);
  step.context.announcements = announcements.slice(announcementsMax);
  if (announcements.length > announcementsMax) step.arm('announce', 0);
}

function file(step: ValidatorStep, write: Write, ref: BlobRef): void {
  const { context } = step;
  const archive = { ...context.archive, finalSlot: Math.max(context.archive.finalSlot, write.finalSlot) };
  if (write.what === 'handover') {
    const handovers = [
      ...archive.handovers.filter(({ epoch }) => epoch < write.record.epoch),
      { ...write.record, ref },
    ];
    for (const { epoch } of handovers.slice(0, -handoversMax)) step.save(handoverKey(epoch), null);
    context.archive = { ...archive, handovers: handovers.slice(-handoversMax) };
  } else if (write.what === 'block') {
    const { record } = write;
    const height = record.isCertified ? record.height : archive.height;
    context.archive = { ...archive, height, blocks: [...archive.blocks, { ...record, ref }] };
  } else {
    const { height, place } = write.record;
    const older = archive.snapshots.filter((snapshot) => snapshot.place !== place);
    context.archive = {
      ...archive,
      height: Math.max(height, archive.height),
      snapshots: [{ ...write.record, ref }, ...older],
    };
    prune(
      step,
      write.what === 'synced'
        ? height + 1
        : Math.min(height - context.profile.options.keepBlocks, older[0]?.height ?? 0) + 1,
    );
  }
}

function prune(step: ValidatorStep, below: number): void {
  const { archive } = step.context;
  const gone = archive.blocks.filter(({ height }) => height < below);
  if (gone.length === 0) return;
  for (const { height } of gone) step.save(blockKey(height), null);
  step.context.archive = { ...archive, blocks: archive.blocks.slice(gone.length) };
  step.observe('blocks-pruned', { below });
}

/** A snapshot is itself a checkpoint, so it has to be much younger than the unbonding period. */
export const snapshotPeriod = ({ context: { profile } }: ValidatorStep): number =>
  Math.min(profile.options.snapshotEvery, Math.ceil(profile.unbondingBlocks / 4));

/** The newest snapshot, on the disk or on its way. */
export function newestSnapshot({ context }: ValidatorStep): {
  readonly height: number;
  readonly epoch: number;
  readonly place: number;
} {
  for (const write of context.writes.toReversed()) {
    if (write.what === 'snapshot' || write.what === 'synced') return write.record;
  }
  return context.archive.snapshots[0] ?? { height: 0, epoch: 0, place: 1 };
}

/**
 * Of consecutive blocks, those after a height up to one with a finalization, within one epoch; none if there is no such
 * batch.
 */
export function batchAfter(blocks: readonly BlockRecord[], height: number): readonly BlockRecord[] {
  const start = height + 1 - (blocks[0]?.height ?? Infinity);
  const following = start < 0 ? [] : blocks.slice(start, start + batchBlocksMax);
  let length = 0;
  for (const [index, { isCertified, endsEpoch }] of following.entries()) {
    if (index >= batchBlocks && length > 0) break;
    if (isCertified) length = index + 1;
    if (endsEpoch) break;
  }
  return following.slice(0, length);
}

/** The handovers that lead from one epoch to another; undefined if one is missing. */
export function handoversBetween({ context }: ValidatorStep, from: number, to: number): readonly BlobRef[] | undefined {
  if (from >= to) return [];
  const found = context.archive.handovers.filter(({ epoch }) => epoch >= from && epoch < to);
  return found.length === to - from ? found.map(({ ref }) => ref) : undefined;
}

export const archiveContinuations: readonly Continuation[] = [writingBlobs];
