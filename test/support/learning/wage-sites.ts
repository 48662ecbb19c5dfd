/** Sites whose rows follow one linear rule, to which each site adds its own level. */
import { childKey, seedKey } from '../../../src/kernel/draws.ts';
import { streamOf } from '../../../src/ml/streams.ts';

const features = ['a', 'b', 'c', 'd', 'e', 'f'];

/** The wage is the sum of the features and `level`, with noise of variance 1/12. */
export function wages(rows: number, level: number = 0): string {
  const random = streamOf(childKey(seedKey(rows, 0), `wages at ${level}`));
  const lines = Array.from({ length: rows }, () => {
    const values = features.map(() => Number((2 * random() - 1).toFixed(2)));
    return [...values, values.reduce((sum, value) => sum + value, level + random() - 0.5).toFixed(3)].join();
  });
  return [[...features, 'wage'].join(), ...lines].join('\n');
}

export const wageShape = {
  columns: Object.fromEntries(features.map((name) => [name, 'number'])),
  targets: { wage: 'number' },
};

/** Keys with which any way of training learns the rule in a few rounds, whatever the defaults are. */
export const wageTraining = {
  trainer: undefined,
  model: 'softmax',
  sites: wageShape,
  rounds: 6,
  rate: 0.05,
  batch: 16,
};

/** A linear regression by gradient descent that reads only `rate` and `epochs`. With `broken`, it fails alone. */
export const linearTrainer = `
import { readSync, writeFileSync } from 'node:fs';
const say = (head) => writeFileSync(1, JSON.stringify(head) + '\\n');
function read(length) {
  const bytes = new Uint8Array(length);
  for (let at = 0, count; at < length; at += count) if ((count = readSync(0, bytes, at, length - at)) === 0) process.exit(0);
  return bytes;
}
say({ orrery: 1 });
let mostRows = 0;
for (;;) {
  let line = '';
  while (!line.endsWith('\\n')) line += String.fromCharCode(read(1)[0]);
  const { id, call, bytes = 0, rate, epochs } = JSON.parse(line);
  const body = new Float32Array(read(bytes).buffer);
  const w = call === 'initialize' ? new Float32Array(7) : body.slice(0, 7);
  const rows = (body.length - 7) / 7;
  const x = (row, at) => (at === 6 ? 1 : body[7 + 6 * row + at]);
  const error = (row) => w.reduce((sum, weight, at) => sum + weight * x(row, at), -body[7 + 6 * rows + row]);
  let loss = 0;
  for (let row = 0; row < rows; row += 1) loss += error(row) ** 2 / rows;
  if (call === 'train') mostRows = Math.max(mostRows, rows);
  if (call === 'evaluate') say({ id, loss });
  else if (call === 'train' && rows < mostRows && process.argv.includes('broken')) say({ id, error: 'cannot fit Jane Doe' });
  else {
    for (let step = 0; call === 'train' && step < epochs * rows; step += 1) {
      const slope = error(step % rows);
      for (const at of w.keys()) w[at] -= rate * slope * x(step % rows, at);
    }
    say({ id, bytes: 28, loss, tensors: [{ name: 'w', shape: [7] }] });
    writeFileSync(1, w);
  }
}`;
