/**
 * A holder: it cuts and saves its share, announces it, drops what a complete checkpoint replaces, and serves peers that
 * fetch.
 */
import * as Schema from 'effect/Schema';
import { between, BlobRefSchema, CountSchema, DigestSchema } from '../../../authoring/protocols/define.ts';
import { acceptanceOf } from '../../../authoring/protocols/schemas/acceptance.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import { inIdOrder, type NodeId } from '../../../kernel/ids.ts';
import { holdersMax, keptMax, type CheckpointShareSaved, type Offer } from './messages.ts';
import { compareCheckpoints, quorumOf, type CheckpointName } from './rules.ts';
import {
  change,
  note,
  refuse,
  say,
  shareTicksOf,
  without,
  type Checkpoints,
  type Held,
  type Share,
  type Turn,
} from './state.ts';
import { cutTask, storedVersion, type Cut, type CutInput } from './tasks.ts';

export const recordPrefix = 'shared-checkpoint/';
/**
 * Names the last complete checkpoint. A share's own record is never written twice, because a torn write would destroy
 * it.
 */
const completeKey = `${recordPrefix}complete`;

const version = Schema.Literal(storedVersion);
const ShareRecord = Schema.Struct({
  version,
  step: CountSchema,
  holders: between(1, holdersMax),
  manifest: BlobRefSchema,
  share: BlobRefSchema,
});
const CompleteRecord = Schema.Struct({ version, step: CountSchema, id: DigestSchema });
const acceptsShare = acceptanceOf(ShareRecord, 'refused');
const acceptsComplete = acceptanceOf(CompleteRecord, 'refused');
const isShareRecord = (value: Value | undefined): value is typeof ShareRecord.Type => acceptsShare(value);
const isCompleteRecord = (value: Value | undefined): value is typeof CompleteRecord.Type => acceptsComplete(value);

function store(turn: Turn, key: string, value: Value, ticket = ''): void {
  turn.commands.push({ type: 'save', key, value, ticket });
}

const heldOf = ({ held }: Checkpoints, id: string): Held | undefined => held.find((one) => one.id === id);

function update(turn: Turn, id: string, fields: Partial<Held>): void {
  change(turn, { held: turn.state.held.map((one) => (one.id === id ? { ...one, ...fields } : one)) });
}

function drop(turn: Turn, { step, id }: Held, reason: 'replaced' | 'evicted' | 'unsaved'): void {
  change(turn, { held: turn.state.held.filter((one) => one.id !== id) });
  if (reason !== 'unsaved') store(turn, recordPrefix + id, null);
  note(turn, 'checkpoint-share-dropped', { step, id, reason });
}

function dropOlder(turn: Turn, complete: CheckpointName): void {
  for (const one of turn.state.held) if (compareCheckpoints(one, complete) < 0) drop(turn, one, 'replaced');
}

export function restore(turn: Turn, records: ValueMap, damaged: readonly string[]): void {
  const mark = records[completeKey];
  const complete = isCompleteRecord(mark) ? mark : undefined;
  const held: Held[] = [];
  for (const key of Object.keys(records)
    .filter((name) => name.startsWith(recordPrefix))
    .sort()) {
    const record = records[key];
    if (isShareRecord(record)) {
      const { step, holders, manifest, share } = record;
      const id = manifest.blob;
      const isComplete = manifest.blob === complete?.id;
      held.push({
        step,
        id,
        holders,
        manifest,
        share,
        isComplete,
        isSaved: true,
        others: [],
        confirmed: [],
        ticksLeft: 0,
      });
      // A save may reach the disk although a crash takes its `saved`.
      note(turn, 'checkpoint-share-saved', { step, id, holders });
    } else if (!isCompleteRecord(record)) {
      refuse(
        turn,
        'unreadableShare',
        `the record ${key} is not of version ${storedVersion}, and stays as it is: use a later release`,
      );
      change(turn, { wasDamaged: true });
    }
  }
  for (const key of damaged.filter((name) => name.startsWith(recordPrefix))) {
    refuse(turn, 'damagedShare', `the record ${key} is damaged, and is removed`);
    store(turn, key, null);
    change(turn, { wasDamaged: true });
  }
  change(turn, { held: held.sort(compareCheckpoints) });
  if (complete !== undefined) dropOlder(turn, complete);
}

function startCut(turn: Turn): void {
  const [input] = turn.state.cuts;
  if (input !== undefined) {
    turn.commands.push({ type: 'compute', task: cutTask.name, key: `step ${input.step}`, input });
  }
}

/** Of a larger group, the first peers in id order are the holders. */
export function keepState(turn: Turn, { step, state, holders: group }: CutInput): void {
  const { self, options, last, cuts } = turn.state;
  const holders = inIdOrder(new Set(group)).slice(0, holdersMax);
  // If this peer missed a step, its return changes the group for the others.
  const isDue = step % options.every === 0 || last?.step !== step - 1 || holders.join() !== last.holders.join();
  change(turn, { last: { step, holders } });
  if (!isDue || !holders.includes(self)) return;
  change(turn, { cuts: [...cuts.slice(0, 1), { step, state, holders }] });
  if (cuts.length === 0) startCut(turn);
}

/**
 * Makes room by the share whose checkpoint is least likely to be complete. For that checkpoint, this peer is one of the
 * lost third.
 */
function evict(turn: Turn): void {
  const worth = ({ isComplete, confirmed, holders }: Held): number => (isComplete ? 1 : confirmed.length / holders);
  while (turn.state.held.length >= turn.state.options.keep) {
    drop(
      turn,
      turn.state.held.reduce((least, one) => (worth(one) < worth(least) ? one : least)),
      'evicted',
    );
  }
}

function saveShare(turn: Turn, { step, holders }: CutInput, { manifest, digest, shares }: Cut): void {
  const { self, early, options } = turn.state;
  const id = manifest.blob;
  const share = shares[holders.indexOf(self)]!;
  const others = without(holders, self);
  if (heldOf(turn.state, id) !== undefined) return;
  evict(turn);
  const confirmed = others.filter((node) => early[node]?.includes(id));
  const record = { step, holders: holders.length, manifest, share };
  const held = { ...record, id, isComplete: false, isSaved: false, others, confirmed, ticksLeft: options.attempts };
  change(turn, { held: [...turn.state.held, held] });
  note(turn, 'checkpoint-share-cut', { step, id, digest });
  store(turn, recordPrefix + id, { version: storedVersion, ...record }, id);
}

/** `result` is the reason if the task failed. */
export function finishCut(turn: Turn, result: Cut | string): void {
  const [input, ...cuts] = turn.state.cuts;
  if (input === undefined) return;
  change(turn, { cuts });
  if (typeof result === 'string') {
    refuse(turn, 'checkpointNotCut', `step ${input.step} gets no share from this peer: ${result}`);
  } else saveShare(turn, input, result);
  startCut(turn);
}

function completeIfConfirmed(turn: Turn, id: string): void {
  const { step, holders, confirmed, isSaved, isComplete, share } = heldOf(turn.state, id)!;
  if (isComplete || !isSaved || confirmed.length + 1 < quorumOf(holders)) return;
  update(turn, id, { isComplete: true, ticksLeft: 0 });
  note(turn, 'checkpoint-complete', { step, id, holders, shareBytes: share.bytes });
  store(turn, completeKey, { version: storedVersion, step, id });
  dropOlder(turn, { step, id });
}

export function finishSave(turn: Turn, id: string, failure: string | null): void {
  const held = heldOf(turn.state, id);
  if (held === undefined || held.isSaved) return;
  if (failure !== null) {
    refuse(turn, 'shareNotSaved', `the share of step ${held.step} was not saved: ${failure}`);
    return drop(turn, held, 'unsaved');
  }
  update(turn, id, { isSaved: true });
  note(turn, 'checkpoint-share-saved', { step: held.step, id, holders: held.holders });
  say(turn, held.others, { kind: 'CheckpointShareSaved', id, asks: false });
  completeIfConfirmed(turn, id);
}

export function hearSaved(turn: Turn, from: NodeId, { id, asks }: CheckpointShareSaved): void {
  const { early } = turn.state;
  const held = heldOf(turn.state, id);
  if (held === undefined) return change(turn, { early: { ...early, [from]: [...(early[from] ?? []).slice(-1), id] } });
  if (asks && held.isSaved) say(turn, [from], { kind: 'CheckpointShareSaved', id, asks: false });
  if (!held.others.includes(from) || held.confirmed.includes(from)) return;
  update(turn, id, { confirmed: [...held.confirmed, from] });
  completeIfConfirmed(turn, id);
}

export function tickHolder(turn: Turn): void {
  for (const { id, isSaved, ticksLeft, others, confirmed } of turn.state.held) {
    if (!isSaved || ticksLeft === 0) continue;
    // The first tick may come at once after the announcement.
    if (ticksLeft < turn.state.options.attempts) {
      say(turn, without(others, ...confirmed), { kind: 'CheckpointShareSaved', id, asks: true });
    }
    update(turn, id, { ticksLeft: ticksLeft - 1 });
  }
  const lent = turn.state.lent.flatMap((one) => (one.ticksLeft > 1 ? [{ ...one, ticksLeft: one.ticksLeft - 1 }] : []));
  change(turn, { lent, served: {} });
}

/** The shares that this peer can give. */
export function sharesOf({ held, lent }: Checkpoints): Share[] {
  const saved = held.filter(({ isSaved }) => isSaved);
  return [...lent.filter(({ id }) => !saved.some((one) => one.id === id)), ...saved];
}

/** Offers the saved shares, and keeps them in memory for as long as a first attempt to fetch them lasts. */
export function lend(turn: Turn): Offer[] {
  const { held, options } = turn.state;
  const ticksLeft = 2 * shareTicksOf(options) + options.attempts + 1;
  const isHeld = (id: string): boolean => held.some((one) => one.id === id);
  const shares = sharesOf(turn.state).slice(-keptMax);
  const renewed = shares
    .filter(({ id }) => isHeld(id))
    .map(({ step, id, holders, isComplete, manifest, share }) => {
      return { step, id, holders, isComplete, manifest, share, ticksLeft };
    });
  change(turn, { lent: [...turn.state.lent.filter(({ id }) => !isHeld(id)), ...renewed].slice(-keptMax) });
  return shares.map(({ step, id, holders, isComplete }) => ({ step, id, holders, isComplete }));
}

/** A small request brings a large answer, so a peer gets at most so many shares between two ticks. */
const servedMax = 4;

export function giveShare(turn: Turn, to: NodeId, id: string): void {
  const found = sharesOf(turn.state).find((one) => one.id === id);
  if (found === undefined) return say(turn, [to], { kind: 'CheckpointShareGone', id });
  const count = (turn.state.served[to] ?? 0) + 1;
  if (count > servedMax) {
    return refuse(turn, 'tooManyShareRequests', `${to} asked for more than ${servedMax} shares within retryAfter`);
  }
  change(turn, { served: { ...turn.state.served, [to]: count } });
  say(turn, [to], { kind: 'CheckpointShareGiven', id, manifest: found.manifest, share: found.share });
}
