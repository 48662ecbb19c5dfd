import { existsSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, test } from 'vitest';
import { WarmCommandLine } from '../../../end-to-end/warm-command-line.ts';
import { orreryHere } from '../../../support/orrery-here.ts';
import { folderWith, range } from '../data/own-data.ts';

const root = join(import.meta.dirname, '../../../..');

const model = `import * as tf from '@tensorflow/tfjs-layers';
import { tfjsTrainable } from 'orrery/ml';

export default await tfjsTrainable(({ inputShape, outputs }) => {
  const model = tf.sequential();
  model.add(tf.layers.dense({ inputShape, units: 16, activation: 'relu' }));
  model.add(tf.layers.dropout({ rate: 0.1 }));
  model.add(tf.layers.dense({ units: outputs, activation: 'softmax' }));
  model.compile({ loss: 'categoricalCrossentropy', optimizer: 'sgd' });
  return model;
});`;

const rows = range(400).map((row) => [row % 20, Math.floor(row / 20), row % 20 < 10 === row < 200]);

/** It notes when any thread or child process loads TensorFlow.js, which then makes this global. */
const probe = `import { writeFileSync } from 'node:fs';
Object.defineProperty(globalThis, '_tfGlobals', {
  configurable: true,
  set(value) {
    writeFileSync(new URL('loaded', import.meta.url), '');
    Object.defineProperty(globalThis, '_tfGlobals', { value });
  },
});`;

const quarters = `name: quarters
nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
training: { dataset: "csv:quarters.csv", model: ./model.ts, rounds: 8, rate: 0.1 }
expect: [eventually: { accuracy: ">= 0.9" }]`;

const guide = readFileSync(join(root, 'test/docs/further-cases/algorithms.md'), 'utf8');
const [, jobOfGuide] = /## In TensorFlow\.js.*?```ts\n(.*?)```/su.exec(guide)!;

const plainJob = `import { job, Vector } from 'orrery/ml';

export const adapt = job('adapted', {
  on: 'train',
  takes: { weights: Vector },
  gives: { weights: Vector },
  run: ({ weights }, { minimize, modelGradients }) => ({ weights: minimize(weights, modelGradients).weights }),
});`;

/** A role that runs the job of the file `NAME-job.ts`, and the scenario `NAME.yaml`. */
const makeLonerFiles = (name: string, job: string) => ({
  [`${name}-job.ts`]: job,
  [`${name}-loner.ts`]: `import { protocol, role } from 'orrery';
import { deliver, learning } from 'orrery/ml';
import { adapt } from './${name}-job.ts';

export const loner = role('loner', {
  protocol: learning(protocol('alone', { messages: {} }), { learners: 'loner', jobs: [adapt] }),
  concludes: true,
  start: (node) => adapt(node, { round: 1, weights: node.options.training.firstWeights, localEpochs: 20 }),
  on: {
    adapted: ({ round, weights }, node) => deliver(node, { round, weights }),
    delivered: (_, node) => node.finish(),
  },
});`,
  [`${name}.yaml`]: `name: ${name}
roles: { loner: ./${name}-loner.ts }
nodes: { loner: 1 }
training: { dataset: "csv:quarters.csv", model: mlp, hidden: 16, rounds: 1, rate: 0.1 }
expect: [sometimes: job-done, atEnd: { accuracy: ">= 0.9" }]`,
});

const otherProcess = new WarmCommandLine();

test("only a run that needs TensorFlow.js loads it; a model and the guide's job learn, and repeat in another process", async () => {
  const folder = folderWith({
    ...makeLonerFiles('plain', plainJob),
    ...makeLonerFiles('guide', jobOfGuide!),
    'model.ts': model,
    'quarters.yaml': quarters,
    'probe.mjs': probe,
    'package.json': '{"type":"module"}',
    'quarters.csv': `x,y,label\n${rows.join('\n')}`,
  });
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
  const environment = { ...process.env, NODE_OPTIONS: `--import ${pathToFileURL(join(folder, 'probe.mjs'))}` };
  const hasLoadedTfjs = () => existsSync(join(folder, 'loaded'));

  const plain = await otherProcess.run({ words: ['run', 'plain.yaml', '--no-report'], folder, environment });
  expect(plain.stdout, plain.stderr).toContain('verdict=pass');
  expect(hasLoadedTfjs()).toBe(false);

  for (const name of ['guide', 'quarters']) {
    const run = await orreryHere(['run', `${name}.yaml`, '--no-report', '--threads', '1'], { folder });
    expect(run.exitCode, run.stderr).toBe(0);
    const replay = await otherProcess.run({ words: ['replay', 'runs/latest'], folder, environment });
    expect(replay.exitCode, replay.stderr).toBe(0);
    expect(replay.stdout).toContain(/trace=([\da-f]{8})/u.exec(run.stdout)![1]!);
    expect(hasLoadedTfjs()).toBe(true);
  }
});
