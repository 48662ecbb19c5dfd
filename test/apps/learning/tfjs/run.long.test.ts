import { execFileSync } from 'node:child_process';
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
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

test('a model of TensorFlow.js learns in a run, which another process repeats bit for bit', () => {
  const rows = range(400).map((row) => [row % 20, Math.floor(row / 20), row % 20 < 10 === row < 200]);
  const folder = folderWith({
    'model.ts': model,
    'package.json': '{"type":"module"}',
    'quarters.csv': `x,y,label\n${rows.join('\n')}`,
    'quarters.yaml': `name: quarters
nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
training: { dataset: "csv:quarters.csv", model: ./model.ts, rounds: 8, rate: 0.1 }
expect: [eventually: { accuracy: ">= 0.9" }]`,
  });
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
  const orrery = (...words: string[]) =>
    execFileSync(process.execPath, [join(root, 'bin/orrery.mjs'), ...words], { cwd: folder, encoding: 'utf8' });
  const [, trace] = /trace=([\da-f]{8})/u.exec(orrery('run', 'quarters.yaml'))!;
  expect(orrery('replay', 'runs/latest')).toContain(trace);
});
