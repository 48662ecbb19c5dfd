/** The model of every-kind-model.ts as a trainer process. It takes one step of plain SGD, and ties `twin` to `head`. */
import { readSync, writeFileSync } from 'node:fs';
import { everyKindModel } from './every-kind-model.ts';

type Listed = readonly { readonly name: string; readonly shape: readonly number[] }[];

function read(length: number): Uint8Array {
  const bytes = new Uint8Array(length);
  for (let at = 0, count = 0; at < length; at += count) {
    count = readSync(0, bytes, at, length - at, null);
    if (count === 0) process.exit(0);
  }
  return bytes;
}

function reply(head: object, tensors: readonly ArrayLike<number>[] = []): void {
  const body = Float32Array.from(tensors.flatMap((values) => Array.from(values)));
  writeFileSync(1, `${JSON.stringify({ ...head, bytes: body.byteLength })}\n`);
  writeFileSync(1, body);
}

function split(vector: Float32Array, listed: Listed): Record<string, Float32Array> {
  let at = 0;
  return Object.fromEntries(
    listed.map(({ name, shape }) => [name, vector.slice(at, (at += shape.reduce((a, b) => a * b, 1)))]),
  );
}

const model = everyKindModel();
reply({ orrery: 1 });
for (;;) {
  let line = '';
  while (!line.endsWith('\n')) line += String.fromCodePoint(read(1)[0]!);
  const { id, call, bytes, data, arrays, tensors, rate } = JSON.parse(line);
  const dataShape = { shape: data.shape, inputs: data.shape[0], outputs: data.classes };
  if (call === 'initialize') {
    const own = model.firstWeights(dataShape, () => 0);
    const first = Object.entries({ ...own, twin: { ...own['head']!, sameAs: 'head' } });
    reply(
      { id, tensors: first.map(([name, tensor]) => ({ name, ...tensor, values: undefined })) },
      first.map(([, { values }]) => values),
    );
    continue;
  }
  const given = split(new Float32Array(read(bytes).buffer), arrays);
  const weights = split(given['weights']!, tensors);
  const correction = given['correction'] && split(given['correction'], tensors);
  const y = Float32Array.from(new Int32Array(given['y']!.buffer));
  const { loss, gradients, statistics } = model.gradients(
    weights,
    { ...dataShape, size: y.length, x: given['x']!, y },
    () => 0,
  );
  const trained = Object.entries(weights).map(
    ([name, values]) =>
      statistics?.[name] ??
      values.map((value, at) => value - rate * ((gradients[name]?.[at] ?? 0) + (correction?.[name]?.[at] ?? 0))),
  );
  // The proximal term is 0 in a first step.
  reply({ id, loss, accuracy: 0.5, applied: ['proximal', 'correction'] }, call === 'train' ? trained : []);
}
