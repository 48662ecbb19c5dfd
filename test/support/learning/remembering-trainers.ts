/**
 * Trainers with a variable. Each notes a training in the file of its first argument: the worker, how often this process
 * has trained for it, the rows, and the process id. While the file `hold` lies beside that one, a training does not end.
 */
export const rememberingTrainers = {
  'remembering.mjs': `
import { appendFileSync, existsSync, readSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
const say = (head) => writeFileSync(1, JSON.stringify(head) + '\\n');
const byte = Buffer.alloc(1);
const read = () => (readSync(0, byte) === 0 ? process.exit(0) : byte[0]);
const counts = {};
say({ orrery: 1 });
for (;;) {
  let line = '';
  while (!line.endsWith('\\n')) line += String.fromCharCode(read());
  const { id, call, bytes = 0, worker, arrays, localSteps: steps } = JSON.parse(line);
  const body = Buffer.from(Array.from({ length: bytes }, read));
  let weight = bytes < 4 ? 0 : body.readFloatLE();
  if (call === 'train') {
    weight += counts[worker] = (counts[worker] ?? 0) + 1;
    appendFileSync(process.argv[2], [worker, counts[worker], arrays.at(-1).shape[0], process.pid].join(' ') + '\\n');
    while (existsSync(join(process.argv[2], '../hold'))) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
  }
  say({ id, bytes: 4, loss: weight, steps, tensors: [{ name: 'w', shape: [1] }] });
  writeFileSync(1, Float32Array.of(weight));
}`,
  'remembering.py': `
import collections, os, sys
import numpy as np
from orrery_trainer import serve
counts, started = collections.Counter(), os.getpid()
def train(weights, job):
    counts[job.worker] += 1
    with open(sys.argv[1], "a") as log:
        print(job.worker, counts[job.worker], len(job.x), started, file=log)
    if "saves" in sys.argv:
        open("saved.txt", "w" if job.round == 1 else "r").close()
    return {"w": weights["w"] + counts[job.worker]}, {"loss": 1}
serve(lambda job: {"w": np.zeros(1)}, train, lambda weights, job: {"loss": float(weights["w"][0])})
`,
} as const;
