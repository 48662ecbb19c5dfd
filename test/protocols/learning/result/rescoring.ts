/** Scores a saved linear model on the rows of unequal-sites.ts, without any code of Orrery. */
import { expect } from 'vitest';
import { classes, makeRows, type Row } from '../../../support/learning/unequal-sites.ts';

export const sites = [0, 1, 2, 3];
export const heldOut = (some: readonly number[] = sites): Row[] => some.flatMap((site) => makeRows(site, 'test'));

export function readTensor(file: Buffer, name: string): number[] {
  const start = 8 + file.readUInt32LE(0);
  const [from, to] = JSON.parse(file.toString('utf8', 8, start))[name].data_offsets as [number, number];
  return Array.from({ length: (to - from) / 4 }, (_, at) => file.readFloatLE(start + from + 4 * at));
}

type Scaling = { readonly means: number[]; readonly deviations: number[] };

/** The outputs in the order of `classes`, by the scaling and the order that the file states. */
export function predict(file: Buffer, row: Row): number[] {
  const { __metadata__: marks, ...tensors } = JSON.parse(file.toString('utf8', 8, 8 + file.readUInt32LE(0)));
  const stated = JSON.parse(marks['orrery.encoding'] ?? marks.data ?? '{}');
  const scaling = ('data' in marks ? stated : stated.features) as Scaling | null;
  const [u, v] = [row.u, row.v].map(
    (value, at) => (value - (scaling?.means[at] ?? 0)) / (scaling?.deviations[at] ?? 1),
  );

  const layer = '0.weight' in tensors ? '0' : 'layer1';
  const weights = readTensor(file, `${layer}.weight`);
  const outputs = readTensor(file, `${layer}.bias`).map(
    (bias, at) => bias + u! * weights[2 * at]! + v! * weights[2 * at + 1]!,
  );
  return outputs.length === 1
    ? outputs
    : classes.map((name) => outputs[(stated.outputs ?? stated.classes).indexOf(name)]!);
}

export const sum = (numbers: readonly number[]): number => numbers.reduce((total, number) => total + number, 0);
export const mean = (rows: readonly Row[], figure: (row: Row) => number): number => sum(rows.map(figure)) / rows.length;
export const near = (figure: number): number => expect.closeTo(figure, 6);

export function rescore(file: Buffer, rows: readonly Row[] = heldOut()) {
  const hit = (row: Row): number => Number(predict(file, row)[row.label] === Math.max(...predict(file, row)));
  const loss = (row: Row): number => Math.log(sum(predict(file, row).map(Math.exp))) - predict(file, row)[row.label]!;
  const byClass = classes.map((_, label) => rows.filter((row) => row.label === label));
  return {
    samples: rows.length,
    accuracy: near(mean(rows, hit)),
    loss: near(mean(rows, loss)),
    trivial: { accuracy: near(Math.max(...byClass.map(({ length }) => length)) / rows.length), samples: rows.length },
    classes: byClass.map((own, label) => ({
      class: classes[label],
      samples: own.length,
      recall: near(mean(own, hit)),
    })),
  };
}

export function rescoreRegression(file: Buffer) {
  const centre = mean(heldOut(), ({ amount }) => amount);
  const error = mean(heldOut(), (row) => (predict(file, row)[0]! - row.amount) ** 2);
  const accuracy = near(1 - error / mean(heldOut(), ({ amount }) => (amount - centre) ** 2));
  return { accuracy, loss: near(error), trivial: { accuracy: 0 } };
}
