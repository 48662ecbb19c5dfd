/** Blobs and tables that are small enough to compute a task's result by hand. */
import { hash } from 'node:crypto';
import { encodeDataset } from '../../../src/ml/data/dataset.ts';
import { bytesOfFloats, floatsOfBytes } from '../../../src/ml/floats.ts';

const blobs = new Map();

/** The context of a task, whose blobs stay in memory. */
export const context = {
  read: ({ blob }) => blobs.get(blob),
  write(bytes) {
    const blob = hash('sha256', bytes);
    blobs.set(blob, new Uint8Array(bytes));
    return { blob, bytes: bytes.length };
  },
};

export const readBlob = (blob: string) => blobs.get(blob);
export const writeFloats = (...numbers: number[]) => context.write(bytesOfFloats(Float32Array.from(numbers)));
export const readFloats = (ref) => [...floatsOfBytes(context.read(ref))];
export const makeTensor = (shape: number[], ...numbers: number[]) => ({ shape, values: Float32Array.from(numbers) });

/** A data set of two classes, unless `others` says otherwise. */
export const makeRows = (rows: number[][], labels: number[], others = {}) => ({
  channels: 1,
  height: 1,
  width: rows[0].length,
  classes: 2,
  labels: Uint8Array.from(labels),
  values: Float32Array.from(rows.flat()),
  ...others,
});

export const writeRows = (...given: Parameters<typeof makeRows>) => context.write(encodeDataset(makeRows(...given)));

/** Its four parameters are the two biases, and then the two weights. */
export const softmax = { name: 'softmax', inputs: 1, classes: 2 };
