/**
 * A group of members that runs the module in virtual time, with seeded delays and with messages that a test may alter.
 */
import { createHash } from 'node:crypto';
import * as Schema from 'effect/Schema';
import type { ComputeCommand, RejectCommand } from '../../../../src/kernel/contract.ts';
import { seedKey } from '../../../../src/kernel/draws.ts';
import { makeNodeId } from '../../../../src/kernel/ids.ts';
import { TaskRefused } from '../../../../src/kernel/node/tasks.ts';
import { BlobStore, type BlobRef } from '../../../../src/kernel/storage/blobs.ts';
import type { Compression } from '../../../../src/ml/compression/compression.ts';
import { bytesOfFloats, floatsOfBytes } from '../../../../src/ml/floats.ts';
import { streamOf } from '../../../../src/ml/streams.ts';
import {
  allReduceWakeUs,
  idleAllReduce,
  stepAllReduce,
  type AllReduceInput,
  type AllReduceState,
} from '../../../../src/protocols/swarm/all-reduce/all-reduce.ts';
import { allReduceMessages, type AllReduceMessage } from '../../../../src/protocols/swarm/all-reduce/messages.ts';
import {
  allReduceSettingsOf,
  allReduceWords,
  type AllReduceSettings,
} from '../../../../src/protocols/swarm/all-reduce/options.ts';
import type { AllReduceOutcome, Reduced } from '../../../../src/protocols/swarm/all-reduce/session.ts';
import { allReduceTasks } from '../../../../src/protocols/swarm/all-reduce/tasks.ts';

const blobs = new BlobStore((bytes) => createHash('sha256').update(bytes).digest());
export const put = (values: ArrayLike<number>): BlobRef => blobs.put(bytesOfFloats(Float32Array.from(values)));
export const putBytes = (bytes: Uint8Array): BlobRef => blobs.put(bytes);
export const bytesOf = (ref: BlobRef): Uint8Array => blobs.get(ref);
export const floats = (ref: BlobRef): number[] => [...floatsOfBytes(bytesOf(ref))];
export const peer = (place: number): string => makeNodeId('peer', place);

const decodeWords = Schema.decodeUnknownSync(Schema.Struct(allReduceWords));

export const settingsOf = (
  words: object,
  length: number,
  compression: Compression | null = null,
  peers = 64,
): AllReduceSettings => allReduceSettingsOf(decodeWords(words), { compression, length, peers });

/** Vectors round a common centre. */
export function vectorsOf(count: number, length: number, seed: number, noise = 1): number[][] {
  const stream = streamOf(seedKey(seed, 1));
  const centre = Array.from({ length }, () => 2 * stream() - 1);
  return Array.from({ length: count }, () => centre.map((value) => Math.fround(value + noise * (2 * stream() - 1))));
}

export function answerTo({ task, key, input }: ComputeCommand): AllReduceInput {
  try {
    const result = allReduceTasks.find(({ name }) => name === task)!.run(input, { read: bytesOf, write: putBytes });
    return { type: 'computed', key, result };
  } catch (error) {
    if (error instanceof TaskRefused) return { type: 'computeFailed', key, reason: error.message };
    throw error;
  }
}

export type Sent = { readonly from: number; readonly to: number; readonly message: AllReduceMessage };

export interface Trial {
  readonly settings: AllReduceSettings;
  readonly vectors: readonly (readonly number[])[];
  readonly weights?: readonly number[];
  readonly rates?: readonly number[];
  readonly seed?: number;
  /** Seeds the delays, and the members' secrets. */
  readonly order?: number;
  /** The messages that arrive in place of one that was sent. */
  readonly network?: (sent: Sent) => readonly AllReduceMessage[];
  readonly step?: typeof stepAllReduce;
  /** The group before this one. */
  readonly after?: Ended;
}

export interface Ended {
  readonly round: number;
  readonly states: readonly AllReduceState[];
  readonly outcomes: readonly AllReduceOutcome[];
  readonly endedUs: readonly number[];
  readonly sent: readonly Sent[];
  readonly rejects: readonly RejectCommand[];
}

export function reducedOf(outcome: AllReduceOutcome | undefined): Reduced {
  if (outcome?.kind !== 'reduced') throw new Error(`no result: ${JSON.stringify(outcome)}`);
  return outcome;
}

export function beginningOf(
  { vectors, weights, rates, order = 0, seed = 0, after }: Trial,
  place: number,
): AllReduceInput {
  return {
    type: 'begin',
    group: `g${(after?.round ?? 0) + 1}`,
    vector: put(vectors[place]!),
    weight: weights?.[place] ?? 1,
    seed,
    members: vectors.map((_, member) => ({ node: peer(member), bitsPerSecond: rates?.[member] ?? 1e7 })),
    residual: after === undefined ? null : reducedOf(after.outcomes[place]).residual,
    secret: 1_000 * order + place,
  };
}

/** Members begin up to 200 ms apart, and each message and task takes up to 50 ms. */
export function runGroup(trial: Trial): Ended {
  const { settings, vectors, order = 0, network = ({ message }) => [message], step = stepAllReduce, after } = trial;
  const stream = streamOf(seedKey(order, 2));
  const states = vectors.map((_, place) => after?.states[place] ?? idleAllReduce);
  const [outcomes, endedUs, sent, rejects]: [AllReduceOutcome[], number[], Sent[], RejectCommand[]] = [[], [], [], []];
  const queue = vectors.map((_, place) => ({
    place,
    atUs: Math.floor(200_000 * stream()),
    input: beginningOf(trial, place),
  }));
  for (;;) {
    const wakes = states.map((state, place) => ({
      place,
      atUs: allReduceWakeUs(state) ?? Infinity,
      input: { type: 'wake' } as const,
    }));
    const next = [...queue, ...wakes].reduce((first, other) => (other.atUs < first.atUs ? other : first));
    const { place, atUs, input } = next;
    if (atUs === Infinity) return { round: (after?.round ?? 0) + 1, states, outcomes, endedUs, sent, rejects };
    if (input.type !== 'wake') queue.splice(queue.indexOf(next), 1);
    const { state, commands, outcome } = step(states[place]!, input, { self: peer(place), settings, nowUs: atUs });
    states[place] = state;
    if ((allReduceWakeUs(state) ?? Infinity) <= atUs && input.type === 'wake') throw new Error('a deadline stays due');
    if (outcome !== null && outcomes[place] !== undefined) throw new Error('a second outcome');
    if (outcome !== null) [outcomes[place], endedUs[place]] = [outcome, atUs];
    const later = (to: number, given: AllReduceInput) =>
      queue.push({ place: to, atUs: atUs + Math.ceil(50_000 * stream()), input: given });
    for (const command of commands) {
      if (command.type === 'reject') rejects.push(command);
      if (command.type === 'compute') later(place, answerTo(command));
      if (command.type !== 'send') continue;
      const definition = allReduceMessages.find(({ kind }) => kind === command.message.kind)!;
      if (!definition.accepts(command.message)) {
        throw new Error(`its schema refuses ${JSON.stringify(command.message)}`);
      }
      const one = { from: place, to: Number(command.to.slice(-2)), message: command.message as AllReduceMessage };
      sent.push(one);
      for (const message of network(one)) later(one.to, { type: 'message', from: peer(place), message });
    }
  }
}

/** The plain weighted mean of one coordinate over some members. */
export function meanAt({ vectors, weights }: Trial, members: readonly number[], index: number): number {
  const weightOf = (member: number): number => weights?.[member] ?? 1;
  return (
    members.reduce((sum, member) => sum + weightOf(member) * vectors[member]![index]!, 0) /
    members.reduce((sum, member) => sum + weightOf(member), 0)
  );
}

/** A network in which one member's messages with float32 values are altered. */
export const altering =
  (member: number, kinds: readonly string[], alter: (values: number[], sent: Sent) => number[]) =>
  (sent: Sent): AllReduceMessage[] => {
    const { from, message } = sent;
    if (from !== member || !kinds.includes(message.kind) || !('values' in message) || message.values === null) {
      return [message];
    }
    return [{ ...message, values: put(alter(floats(message.values), sent)) }];
  };
