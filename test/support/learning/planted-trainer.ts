/**
 * A trainer written from docs/learning/trainers.md alone, which never repeats itself. Arguments: the number of weights,
 * and how worker-01 misbehaves in rounds 1, 2 and so on. Each start is noted in starts.txt. With `blind` among them,
 * its second evaluation fails. With `stateful`, its loss counts the evaluations of its process.
 */
import { appendFileSync, readFileSync, readSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const [size = '4', ...misdeeds] = process.argv.slice(2);
const folder = process.env['ORRERY_TRAINER_SHARED']!;
const say = (head: object): void => writeFileSync(1, `${JSON.stringify(head)}\n`);

function read(length: number): Uint8Array {
  const bytes = new Uint8Array(length);
  for (let at = 0, count = 0; at < length; at += count) {
    count = readSync(0, bytes, at, length - at, null);
    if (count === 0) process.exit(0);
  }
  return bytes;
}

function reply(head: object, weights: Float32Array): void {
  const shared = weights.byteLength > 1024 * 1024;
  if (shared) writeFileSync(join(folder, 'reply'), weights);
  say({ ...head, bytes: weights.byteLength, shared });
  if (!shared) writeFileSync(1, weights);
}

const misbehaviours: Readonly<Record<string, (id: number, weights: Float32Array) => unknown>> = {
  hang: () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0),
  die: () => [writeFileSync(2, 'out of memory\n'), process.exit(3)],
  chatter: () => writeFileSync(1, 'epoch 1 of 2\n'),
  huge: (id) => say({ id, bytes: 1e12 }),
  unshared: (id) => say({ id, bytes: 16, shared: true }),
  refuse: (id) => say({ id, error: 'no GPU' }),
  short: (id, weights) => reply({ id, loss: 1 }, weights.subarray(1)),
  nan: (id, weights) => reply({ id, loss: 1 }, weights.fill(NaN)),
  lossless: (id, weights) => reply({ id }, weights),
};

// A hunt starts this trainer in a copy of its folder, and the test reads the real one.
const realFolder = process.cwd().replace(/^.*\/orrery-trainer-folder-\w+/u, '');
appendFileSync(join(realFolder, 'starts.txt'), `${process.pid} ${folder}\n`);
writeFileSync(1, 'a banner before the greeting\n');
say({ orrery: 1, shared: true });
let evaluations = 0;
for (;;) {
  let line = '';
  while (!line.endsWith('\n')) line += String.fromCodePoint(read(1)[0]!);
  const { id, call, bytes, shared, worker, round } = JSON.parse(line);
  const body = shared ? new Uint8Array(readFileSync(join(folder, 'request'))) : read(bytes);
  const weights =
    call === 'initialize' ? new Float32Array(Number(size)) : new Float32Array(body.buffer, 0, Number(size));
  const misbehave = worker === 'worker-01' ? misbehaviours[misdeeds[round - 1] ?? ''] : undefined;
  if (misbehave !== undefined) misbehave(id, weights);
  else if (call === 'initialize') reply({ id, tensors: [{ name: 'w', shape: [weights.length] }] }, weights);
  else if (call === 'train') {
    reply(
      { id, loss: 1 },
      weights.map((weight) => weight + Math.random()),
    );
  } else if (++evaluations === 2 && misdeeds.includes('blind')) say({ id, error: 'no GPU' });
  else say({ id, loss: misdeeds.includes('stateful') ? evaluations : weights.at(-1), accuracy: shared ? 1 : 0.5 });
}
