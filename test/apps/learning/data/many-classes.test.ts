import { expect, it } from 'vitest';
import { joinDatasets, selectSamples } from '../../../../src/ml/data/dataset.ts';
import { writeSafetensors } from '../../../../src/ml/models/safetensors.ts';
import { orreryHere } from '../../../support/orrery-here.ts';
import { folderWith, range, read, valuesOf } from './own-data.ts';

it.each([256, 257, 5_001])('each of %i classes stays with its samples', async (classes) => {
  const values = Float32Array.from(range(3 * classes), (row) => row % classes);
  const folder = folderWith({
    'a.csv': `x,label\n${Array.from(values, (value) => `${value},${value}`).join('\n')}`,
    'a.safetensors': writeSafetensors([
      { name: 'x', shape: [values.length, 1], values },
      { name: 'y', shape: [values.length], values },
    ]),
  });
  for (const dataset of ['csv:a.csv', 'safetensors:a.safetensors']) {
    const { train, test } = await read({ dataset, features: 'raw' }, folder);
    const joined = joinDatasets([train, selectSamples(test, range(classes).toReversed())], 'both');
    expect([joined.classes, ...joined.labels]).toEqual([classes, ...valuesOf(joined)]);
  }
});

it.each(['model: softmax, rate: 2', 'model: { layers: [dense 400] }, rate: 2'])(
  '%s learns 400 classes',
  async (model) => {
    const rows = range(2_000).map((row) => [...range(9).map((bit) => ((row % 400) >> bit) & 1), `c${row % 400}`]);
    const folder = folderWith({
      'codes.csv': `a,b,c,d,e,f,g,h,i,label\n${rows.join('\n')}`,
      'codes.yaml': `name: codes
nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
training: { dataset: "csv:codes.csv", ${model}, rounds: 3 }
expect: [eventually: { accuracy: ">= 0.9" }]`,
    });
    const { exitCode, stdout, stderr } = await orreryHere(['run', 'codes.yaml'], { folder });
    expect(exitCode, stdout + stderr).toBe(0);
  },
);
