/** Checkpoints of a training: what they hold, and what continuing from one refuses. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { SectionRefused, type PrepareInput } from '../../../../src/authoring/protocols/define.ts';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import { concatBytes } from '../../../../src/kernel/encoding/bytes.ts';
import type { Observation } from '../../../../src/kernel/properties.ts';
import { BlobStore, type BlobRef } from '../../../../src/kernel/storage/blobs.ts';
import { bytesOfFloats } from '../../../../src/ml/floats.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import { parseCheckpointFile } from '../../../../src/protocols/learning/training/checkpoint-file.ts';
import { trainingCheckpoints } from '../../../../src/protocols/learning/training/checkpoints.ts';
import { notesOnResume, resumeFiles, withResumed } from '../../../../src/protocols/learning/training/resume.ts';
import { resumedStateOf, withoutResumedWorkers } from '../../../../src/protocols/learning/training/resumed.ts';

const strategy = { name: 'scaffold', stateVectors: 1, personal: [] };
const section = { model: { name: 'bowl', dimensions: 2 }, start: null, rounds: 6, saveEvery: 2, strategy };
const store = new BlobStore(sha256Node);
const vector = (value: number): BlobRef => store.put(bytesOfFloats(Float32Array.of(value, value)));
const watch = trainingCheckpoints.watch(section, (name) => store.named(name));

/** The store frees every blob right after the observation that names it. */
function see(node: string, kind: string, data: ValueMap, honest = true): boolean {
  const isDue = watch.observe({ node, kind, data, honest } as Observation);
  store.collect([]);
  return isDue;
}
const close = (round: number, honest = true): boolean =>
  see(
    'aggregator-00',
    'round-closed',
    { round, weights: vector(round).blob, carried: { state: vector(10 + round) } },
    honest,
  );
const keep = (node: string, round: number): boolean =>
  see(node, 'worker-state-kept', { round, kept: { own: vector(20 + round) } });

function closeWith(round: number, worker: string): boolean {
  see('aggregator-00', 'round-proposed', { round, updates: [{ worker }] });
  return close(round);
}

const due = [
  keep('worker-00', 1),
  closeWith(1, 'worker-00'),
  keep('worker-01', 2),
  closeWith(2, 'worker-01'),
  close(2),
  keep('worker-01', 3),
  close(4, false),
];
const { pieces, modelFile } = watch.latest()!;
const checkpoint = concatBytes(...pieces);

function resume(files: Readonly<Record<string, Uint8Array>>, words: ValueMap = {}): ValueMap {
  const input = { files: new Map(Object.entries(files)), write: (bytes: Uint8Array) => store.put(bytes) };
  return withResumed({ ...section, resume: '.', ...words }, input as unknown as PrepareInput, (name) =>
    store.named(name),
  );
}

it('holds the last round that an honest member closed, and no later state of a worker', () => {
  expect(due).toEqual([false, false, false, true, false, false, false]);
  const training = resume({ checkpoint });
  expect(concatBytes(...trainingCheckpoints.watch(training, (name) => store.named(name)).latest()!.pieces)).toEqual(
    checkpoint,
  );
  expect(training).toMatchObject({
    start: vector(2),
    resumed: { round: 2, modelBefore: vector(1), carried: { state: vector(12) } },
  });
  expect(['worker-00', 'worker-01', 'worker-02'].map((worker) => resumedStateOf({ training }, worker))).toEqual([
    { own: vector(21) },
    { own: vector(22) },
    undefined,
  ]);
  expect(withoutResumedWorkers(training)).not.toHaveProperty('resumedWorkers');
});

it('takes model and round of a folder without a checkpoint, and says so', () => {
  const files = { 'model.safetensors': modelFile, 'measures.csv': Buffer.from('round,at\n1,5\n3,8\n2,9\n') };
  expect(resume(files)).toMatchObject({ start: vector(2), resumed: { round: 3, modelBefore: null } });
  expect(resumeFiles({ resume: './a/' })).toEqual([
    'a/checkpoint',
    'a/model.safetensors',
    'a/measures.csv',
    'a/artifact.json',
  ]);
  expect(notesOnResume({ resume: 'a' }, { files: new Map() })).toEqual([expect.stringContaining('has no checkpoint')]);
});

it.each<[RegExp, Record<string, Uint8Array>, ValueMap?]>([
  [/neither checkpoint nor model.safetensors/u, {}],
  [/measures.csv is missing/u, { 'model.safetensors': modelFile }],
  [/is not an Orrery checkpoint/u, { checkpoint: modelFile }],
  [/has format 2, and this version of Orrery reads format 1/u, { checkpoint: checkpoint.with(18, 0x32) }],
  [/ends before its header/u, { checkpoint: checkpoint.slice(0, 22) }],
  [/header cannot be read/u, { checkpoint: checkpoint.with(90, 0) }],
  [/bytes, and its header says/u, { checkpoint: checkpoint.slice(0, -1) }],
  [/does not match its checksums/u, { checkpoint: checkpoint.with(checkpoint.length - 1, 0) }],
  [/does not hold the scenario's model/u, { checkpoint }, { model: { name: 'bowl', dimensions: 3 } }],
  [/state of scaffold .* the scenario has fedavgm/u, { checkpoint }, { strategy: { ...strategy, name: 'fedavgm' } }],
  [/reached round 2 already.* set it to 4 for 2 more/u, { checkpoint }, { rounds: 2 }],
])('refuses: %s', (message, files, words) => {
  expect(() => resume(files, words)).toThrow(message);
});

/** The bits, as "byte.bit", among the bytes from `start` up to `end`, whose flip `isRefused` lets pass. */
function listUnnoticedFlips(start: number, end: number, isRefused: (file: Uint8Array) => boolean): string[] {
  const unnoticed: string[] = [];
  for (let at = start; at < end; at += 1) {
    // The lowest bit turns a digit or a letter into its neighbour, which leaves most values well-formed.
    for (const bit of new Set([0, at % 8])) {
      if (!isRefused(checkpoint.with(at, checkpoint[at]! ^ (1 << bit)))) unnoticed.push(`${at}.${bit}`);
    }
  }
  return unnoticed;
}

const isUnreadable = (file: Uint8Array): boolean => typeof parseCheckpointFile(file) === 'string';

function isResumeRefused(file: Uint8Array): boolean {
  try {
    resume({ checkpoint: file });
    return false;
  } catch (error) {
    if (error instanceof SectionRefused) return true;
    throw error;
  }
}

const modelStart = Buffer.from(checkpoint).indexOf(modelFile);

it('refuses a flipped bit in any byte up to the end of the header', () => {
  expect(modelStart).toBeGreaterThan(200);
  expect(isUnreadable(checkpoint)).toBe(false);
  expect(listUnnoticedFlips(0, modelStart, isUnreadable)).toEqual([]);
});

it('refuses a flipped bit in any byte of the model and of the states', () => {
  expect(isResumeRefused(checkpoint)).toBe(false);
  expect(listUnnoticedFlips(modelStart, checkpoint.length, isResumeRefused)).toEqual([]);
});

it('refuses a file that is cut anywhere, or that goes on after its end', () => {
  expect([...checkpoint.keys()].filter((length) => !isUnreadable(checkpoint.slice(0, length)))).toEqual([]);
  expect(isUnreadable(concatBytes(checkpoint, Uint8Array.of(0)))).toBe(true);
});

it("opens a checkpoint that has no checksum of its model's metadata, as those of 0.5.0 have none", () => {
  const stored = readFileSync(new URL('../../../compatibility/stored/tied-tensors/checkpoint', import.meta.url));
  expect(stored.includes('modelHeaderDigest')).toBe(false);
  expect(isUnreadable(stored)).toBe(false);
});
