/**
 * Rounds of a strategy without a network: from the words of a scenario to the tasks that workers and the committee ask
 * for.
 */
import * as Schema from 'effect/Schema';
import type { PrepareInput } from '../../../src/authoring/protocols/define.ts';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import type { BlobRef } from '../../../src/kernel/storage/blobs.ts';
import { registerModule } from '../../../src/kernel/user-code/modules.ts';
import { decodeDataset, encodeDataset, selectSamples } from '../../../src/ml/data/dataset.ts';
import { bytesOfFloats, floatsOfBytes } from '../../../src/ml/floats.ts';
import { hyperparametersOf } from '../../../src/ml/strategies/schedules.ts';
import type { Kept, TrainResult } from '../../../src/ml/tasks/local-training.ts';
import type { NextModel } from '../../../src/ml/tasks/server-step.ts';
import { trainingSection, type TrainingConfig } from '../../../src/protocols/learning/training/options.ts';
import { mergeFields } from '../../../src/protocols/learning/training/strategy.ts';
import { makeStore, runTask } from '../federation.ts';

const rows = Array.from(
  { length: 60 },
  (_, row) => `${(row * 7) % 11},${((row * row) % 13) + row / 8},${'abc'[Math.floor(row / 20)]}`,
);
const table = new TextEncoder().encode(`x,y,label\n${rows.join('\n')}\n`);
/** A network on 48 samples in the order of their classes. */
export const onTable = { dataset: 'csv:table.csv', model: 'mlp', hidden: 4 };
const shardEnds = [0, 6, 16, 30, 48];
export const everyWorker = [0, 1, 2, 3];

let modules = 0;

export class Rounds {
  readonly store = makeStore();
  readonly options: TrainingConfig;
  readonly shards: readonly (BlobRef | null)[];
  readonly kept = new Map<number, Kept>();
  latest: NextModel;
  round = 1;

  /** `own` is what the file of the strategy "mine" exports by default. */
  constructor(words: object, own?: unknown) {
    const mine = own === undefined ? {} : { strategies: { mine: './mine.ts' }, strategy: 'mine' };
    const section = Schema.decodeUnknownSync(trainingSection.schema)({
      model: 'bowl',
      dimensions: 2,
      ...mine,
      ...words,
    }) as ValueMap;
    const input: PrepareInput = {
      files: new Map([['table.csv', table]]),
      counts: { bootstrap: 1, aggregator: 1, worker: everyWorker.length, client: 1 },
      gunzip: (bytes) => bytes,
      write: (bytes) => this.store.put(bytes),
      module: (path) => registerModule(path, `strategy-${(modules += 1)}`, { default: own }),
    };
    this.options = trainingSection.prepare!(section, input) as unknown as TrainingConfig;
    const data = this.options.train && decodeDataset(this.store.get(this.options.train), 'table');
    this.shards = everyWorker.map(
      (worker) =>
        data &&
        this.store.put(
          encodeDataset(selectSamples(data, [...data.labels.keys()].slice(shardEnds[worker], shardEnds[worker + 1]))),
        ),
    );
    this.latest = this.run('first-weights', { seed: 1 });
  }

  run<Result>(task: string, input: object): Result {
    return runTask<Result>(this.store, task, { model: this.options.model, ...input });
  }

  read(ref: BlobRef = this.latest.weights): number[] {
    return [...floatsOfBytes(this.store.get(ref))];
  }

  write(numbers: readonly number[]): BlobRef {
    return this.store.put(bytesOfFloats(Float32Array.from(numbers)));
  }

  train(worker: number, more: object = {}): TrainResult {
    const {
      options,
      options: { strategy },
      round,
      latest: { weights, broadcast },
    } = this;
    const kept = this.kept.get(worker);
    const result = this.run<TrainResult>('train', {
      weights,
      round,
      seed: 1,
      worker: `worker-0${worker}`,
      shard: this.shards[worker],
      ...hyperparametersOf(options, round),
      ...(strategy && { strategy }),
      ...(kept && { kept }),
      ...(broadcast && { broadcast }),
      ...more,
    });
    if (result.kept !== undefined) this.kept.set(worker, result.kept);
    return result;
  }

  merge(results: readonly Pick<TrainResult, 'update' | 'samples'>[]): this {
    const {
      options,
      round,
      latest: { weights, state = null },
    } = this;
    const updates = results.map(({ update, samples }, place) => ({ update, samples, worker: `worker-0${place}` }));
    this.latest = this.run('merge', {
      weights,
      updates,
      before: null,
      rule: options.aggregate,
      ...mergeFields(options, { round, state }),
    });
    this.round += 1;
    return this;
  }

  play(rounds: number, workersOf: (round: number) => readonly number[] = () => everyWorker): this {
    for (let played = 0; played < rounds; played += 1) {
      this.merge(workersOf(this.round).map((worker) => this.train(worker)));
    }
    return this;
  }
}

export const distance = (a: readonly number[], b: readonly number[]): number =>
  Math.hypot(...a.map((value, index) => value - b[index]!));
