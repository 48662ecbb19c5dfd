/** A table to train on, and the use of the trained model by its file alone. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { readSafetensors } from '../../../src/ml/models/safetensors-reader.ts';
import type { User } from './user.ts';

/** The typical grams and millimetres of each kind. No row of the table has exactly these. */
const typical = { apple: [180, 75], banana: [120, 190], plum: [50, 45] } as const;

/** A CSV file with the label `kind`. */
export const fruitTable: string = [
  'grams,length,kind',
  ...Object.entries(typical).flatMap(([kind, [grams, length]]) =>
    Array.from({ length: 40 }, (_, row) => [grams + row - 19.5, length + ((row * 7) % 20) - 9.5, kind].join()),
  ),
].join('\n');

/** The probability that a model of dense layers with ReLU gives to a class. */
function predict(model: Uint8Array, row: readonly number[], kind: string): number {
  const { tensors, metadata } = readSafetensors(model);
  const { features, outputs } = JSON.parse(metadata['orrery.encoding']!);
  let values = row.map((value, column) => (value - features.means[column]) / features.deviations[column]);
  // In name order, each layer has its biases and then its weights.
  for (let at = 0; at < tensors.length; at += 2) {
    const inputs = at === 0 ? values : values.map((value) => Math.max(value, 0));
    const weights = tensors[at + 1]!.values;
    values = Array.from(tensors[at]!.values, (bias, output) =>
      inputs.reduce((sum, input, column) => sum + input * weights[output * inputs.length + column]!, bias),
    );
  }
  const odds = values.map(Math.exp);
  return odds[outputs.indexOf(kind)]! / odds.reduce((sum, value) => sum + value);
}

/** The model must be sure of each kind, because untrained weights may rank three classes correctly by chance. */
export function expectToRecogniseFruit(user: User, file: string): void {
  const model = readFileSync(join(user.folder, file));
  for (const [kind, row] of Object.entries(typical)) expect(predict(model, row, kind), kind).toBeGreaterThan(0.8);
}
