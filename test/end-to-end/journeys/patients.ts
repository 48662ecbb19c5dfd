/** A table that does not ship, and an independent score of a model on it. */
import { join } from 'node:path';
import { expect } from 'vitest';
import { outputOf } from '../../support/outside-programs.ts';
import { python } from '../../support/python.ts';
import type { User } from './user.ts';

/** Patients in three stages. The stages overlap, so that no model is always right. */
export function writePatients(first: number, count: number): string {
  const rows = Array.from({ length: count }, (_, index) => {
    const stage = index % 3;
    const noise = (column: number) => (Math.sin((first + index) * (12.9898 + column)) * 43_758.5453) % 1;
    const figures = [70 + 12 * stage + 12 * noise(0), 5 + (stage % 2) + noise(1), 50 + 20 * noise(2)];
    return [...figures.map((figure) => figure.toFixed(2)), ['mild', 'moderate', 'severe'][stage]].join();
  });
  return ['pulse,glucose,age,stage', ...rows].join('\n');
}

/** Returns the accuracy that NumPy gives the model in a folder, which the folder's metrics.json must state too. */
export function rescore(user: User, folder: string): number {
  const files = [join(user.folder, folder, 'model.safetensors'), join(user.folder, 'later.csv')];
  const { accuracy, loss } = JSON.parse(outputOf(python, ['-B', join(import.meta.dirname, 'patients.py'), ...files]));
  const { evaluation } = JSON.parse(user.read(`${folder}/metrics.json`));
  expect(evaluation).toMatchObject({ accuracy: expect.closeTo(accuracy, 6), loss: expect.closeTo(loss, 4) });
  return accuracy;
}
