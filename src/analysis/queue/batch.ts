/**
 * A batch: some seeds of one scenario, with all that a worker on another machine needs to run them.
 *
 * The batch contains the scenario's text. A role file is code, and a worker has the same checkout, so roles are named
 * by path and digest. Everything that comes out of a queue passes `decodeBatch`: any program with the queue's password
 * may have put it there.
 */
import * as Schema from 'effect/Schema';
import { encode } from '../../kernel/codec.ts';
import { toHex } from '../../kernel/encoding/bytes.ts';
import { limits } from '../../kernel/limits.ts';
import { truncated } from '../../kernel/text/plain-words.ts';
import { sha256Node } from '../../platform/sha256.ts';

/** Maximum seeds per batch. */
export const seedsPerBatchMax = 1_000;

const Digest = Schema.String.check(Schema.isPattern(/^[0-9a-f]{64}$/u));
const Seed = Schema.Int.check(Schema.isGreaterThanOrEqualTo(0));
const Path = Schema.String.check(Schema.isMinLength(1), Schema.isMaxLength(1_000));
const text = (lettersMax: number) => Schema.String.check(Schema.isMaxLength(lettersMax));

/**
 * What all batches of one scenario in one hunt share: a `HuntScenario` without what only its planner's machine knows.
 */
export const QueuedWork = Schema.Struct({
  /** Digest of the code, `codeId` of scenario/identity. */
  code: Digest,
  /** `HuntScenario.digest`: the scenario part of the runs' keys, which covers parameters, roles and data. */
  scenario: Digest,
  name: text(1_000),
  /** The scenario file as seen from the working folder, with slashes; role files are found from there. */
  file: Path,
  text: text(limits.scenarioBytesMax),
  /** Values of the --set flags, in their order. */
  overrides: Schema.Array(text(limits.scenarioBytesMax)).check(Schema.isMaxLength(limits.scenarioKeysMax)),
  /** Role files, as the scenario names them. */
  roleFiles: Schema.Array(Schema.Struct({ written: Path, digest: Digest })).check(
    Schema.isMaxLength(limits.scenarioKeysMax),
  ),
  /** SHA-256 of each data file by name. */
  data: Schema.Record(Path, Digest),
});
export type QueuedWork = typeof QueuedWork.Type;

/** One lane of a guided search. */
const GuidedLane = Schema.Struct({
  /** The id of the search in its table. */
  search: text(200),
  lane: Seed,
  lanes: Schema.optionalKey(Schema.Int.check(Schema.isGreaterThan(0))),
  runsMax: Schema.NullOr(Schema.Int.check(Schema.isGreaterThan(0))),
  version: text(1_000),
  corpora: Schema.Array(text(limits.corpusBytesMax)),
});

const Batch = Schema.Struct({
  version: Schema.Literal(1),
  work: QueuedWork,
  /** Whether these are repeats for comparison: a seed is run even if its result is already stored. */
  repeats: Schema.Boolean,
  seeds: Schema.Array(Seed).check(Schema.isMinLength(1), Schema.isMaxLength(seedsPerBatchMax)),
  /** Only in the queue of lanes, where `seeds` has the seed of the search. */
  guided: Schema.optionalKey(GuidedLane),
});
export type Batch = typeof Batch.Type;

const decode = Schema.decodeUnknownSync(Batch, { onExcessProperty: 'error' });

/** The batch of a job's data, or what is wrong with it, as the end of a sentence. */
export function decodeBatch(data: unknown): Batch | string {
  try {
    return decode(data);
  } catch (error) {
    return `cannot be read: ${truncated((error as Error).message.replaceAll(/\s+/gu, ' '), 200)}`;
  }
}

/** Names the work of a batch: 64 hexadecimal digits. */
export function workDigest(work: QueuedWork): string {
  return toHex(sha256Node(encode(work)));
}

/**
 * Names a batch by its content, in the form of a UUID, so that sending it twice changes nothing: version 8 of RFC 9562,
 * whose bits are application-defined.
 */
export function batchId({ work, repeats, seeds, guided }: Batch): string {
  const lane = guided === undefined ? [] : [guided.search, guided.lane];
  const hex = toHex(sha256Node(encode([workDigest(work), repeats, seeds, ...lane])));
  const variant = '89ab'[Number.parseInt(hex[16]!, 16) % 4]!;
  return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-8${hex.slice(13, 16)}-${variant}${hex.slice(17, 20)}-${hex.slice(20, 32)}`;
}

/** How seeds are cut into batches. */
export interface Cutting {
  readonly repeats: boolean;
  readonly seedsPerBatch: number;
}

/** Cuts seeds into batches, in their order. */
export function batchesOf(work: QueuedWork, seeds: readonly number[], { repeats, seedsPerBatch }: Cutting): Batch[] {
  const count = Math.ceil(seeds.length / seedsPerBatch);
  return Array.from({ length: count }, (_, index) => ({
    version: 1 as const,
    work,
    repeats,
    seeds: seeds.slice(index * seedsPerBatch, (index + 1) * seedsPerBatch),
  }));
}
