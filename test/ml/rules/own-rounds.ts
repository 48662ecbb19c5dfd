/** The merges of a user's rule without a network, from the words of a scenario to the committee's task. */
import * as Schema from 'effect/Schema';
import type { BlobRef } from '../../../src/kernel/storage/blobs.ts';
import { registerModule } from '../../../src/kernel/user-code/modules.ts';
import { bytesOfFloats, floatsOfBytes } from '../../../src/ml/floats.ts';
import { mergeTask } from '../../../src/ml/tasks/merging-tasks.ts';
import type { NextModel } from '../../../src/ml/tasks/server-step.ts';
import { trainingSection, type TrainingConfig } from '../../../src/protocols/learning/training/options.ts';
import { mergeFields } from '../../../src/protocols/learning/training/strategy.ts';
import { contextOf, makeStore, runTask } from '../federation.ts';

const rows = Array.from({ length: 90 }, (_, row) => `${(row * 7) % 11},${(row % 3) + (row % 13) / 9},${row % 3}`);
const table = new TextEncoder().encode(`x,y,label\n${rows.join('\n')}\n`);

/** A softmax regression with two inputs and three classes. */
export const onTable = { dataset: 'csv:table.csv', model: 'softmax' };

let modules = 0;

export class OwnRounds {
  readonly store = makeStore();
  readonly options: TrainingConfig;
  latest: NextModel;
  round = 1;

  /** `exports` are those of the rule's file. The model is the quadratic one with two weights, unless `words` name one. */
  constructor(exports: Record<string, unknown>, words: object = {}) {
    const model = 'model' in words ? {} : { model: 'bowl', dimensions: 2 };
    const section = Schema.decodeUnknownSync(trainingSection.schema)({ ...model, aggregate: './mine.ts', ...words });
    this.options = trainingSection.prepare!(section as never, {
      files: new Map([['table.csv', table]]),
      counts: { bootstrap: 1, aggregator: 1, worker: 8, client: 1 },
      gunzip: (bytes) => bytes,
      write: (bytes) => this.store.put(bytes),
      module: (path) => registerModule(path, `own-rule-${(modules += 1)}`, exports),
    }) as unknown as TrainingConfig;
    this.latest = runTask(this.store, 'first-weights', { model: this.options.model, seed: 1 });
  }

  read(ref: BlobRef = this.latest.weights): number[] {
    return [...floatsOfBytes(this.store.get(ref))];
  }

  /** Merges the updates of these workers. `more` is added to the task's context. */
  merge(byWorker: Readonly<Record<string, ArrayLike<number>>>, more: object = {}): this {
    const { options, round, latest } = this;
    const updates = Object.entries(byWorker).map(([worker, numbers]) => ({
      worker,
      samples: 1,
      update: this.store.put(bytesOfFloats(Float32Array.from(numbers))),
    }));
    const input = { model: options.model, weights: latest.weights, before: null, rule: options.aggregate, updates };
    const fields = mergeFields(options, { round, state: latest.state ?? null });
    this.latest = mergeTask.run({ ...input, ...fields } as never, { ...contextOf(this.store), ...more }) as NextModel;
    this.round += 1;
    return this;
  }
}
