/** Jobs that are cheap enough for properties, and contracts that misbehave. */
import type { NumberDataset } from '../../../../src/ml/data/dataset.ts';
import { assembled } from '../../../../src/protocols/market/vm/assembler.ts';
import { makeJob, type Job } from '../../../../src/protocols/market/work-proof/kinds.ts';

/** Points of a square, whose class is the exclusive or of their signs. No line separates the classes. */
export function quadrants(samples: number, salt = 0): NumberDataset {
  const values = Float32Array.from(
    { length: 2 * samples },
    (_, index) => 1.7 * Math.sin((index + salt) * (index + salt + 0.5)),
  );
  const labels = Uint8Array.from({ length: samples }, (_, index) =>
    Number(values[2 * index]! * values[2 * index + 1]! > 0),
  );
  return { channels: 1, height: 1, width: 2, classes: 2, labels, values };
}

export const smallMlp = makeJob('mlp', { seed: 1, data: quadrants(40), batch: 8, hidden: 5 });
export const surrogate = makeJob('surrogate', { seed: 1 });

/** The state and batches of the surrogate under other code. Commas separate the instructions. */
export const withCode = (source: string): Job => ({
  ...surrogate,
  work: { ...surrogate.work, code: assembled(source.replaceAll(', ', '\n')), stepGas: 20_000 },
});
