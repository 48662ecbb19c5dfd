/**
 * Compression on one thread, in GB of float32 a second of processor time, allocations included. The vector is normally
 * distributed.
 */
import {
  compress,
  compressionName,
  compressWithFeedback,
  decompress,
  type Compression,
} from '../../src/ml/compression/compression.ts';
import type { Figure } from './figure.ts';
import { spreadOf } from './spread.ts';

/** 4 MB, more than a core's second-level cache holds. */
const length = 1_000_000;
const calls = 40;

const methods: readonly Compression[] = [
  { name: 'int8', errorFeedback: false },
  { name: 'top-k', keep: 0.01, errorFeedback: true },
  { name: 'top-k', keep: 0.1, errorFeedback: true },
  { name: 'qsgd', levels: 7, errorFeedback: false },
  { name: 'sign', errorFeedback: true },
  { name: 'ternary', errorFeedback: true },
];

const normal = (): number => Math.sqrt(-2 * Math.log(1 - Math.random())) * Math.cos(2 * Math.PI * Math.random());

function gigabytesPerSecond(work: () => unknown): number {
  const before = process.cpuUsage();
  for (let call = 0; call < calls; call += 1) work();
  const { user, system } = process.cpuUsage(before);
  return (4 * length * calls) / (user + system) / 1_000;
}

export function compressionFigures(repeat: number): readonly Figure[] {
  const [vector, residual] = [Float32Array.from({ length }, normal), Float32Array.from({ length }, normal)];
  return methods.flatMap((method) => {
    const bytes = compress(method, vector, 1);
    const works: Readonly<Record<string, () => unknown>> = {
      compress: () => compress(method, vector, 1),
      decompress: () => decompress(method, bytes, length),
      ...(method.errorFeedback && { 'with error feedback': () => compressWithFeedback(method, vector, residual, 1) }),
    };
    return Object.entries(works).map(([what, work]): Figure => {
      gigabytesPerSecond(work);
      const spread = spreadOf(Array.from({ length: repeat }, () => gigabytesPerSecond(work)));
      return { name: 'compression', what: `${compressionName(method)}, ${what}`, unit: 'GB/s', digits: 2, spread };
    });
  });
}
