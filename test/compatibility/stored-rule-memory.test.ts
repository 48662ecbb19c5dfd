/** A server's state in format 1 (stored/state-with-memory.bin): a vector of a strategy, and the memory of a rule. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { bytesOfFloats } from '../../src/ml/floats.ts';
import { joinState, splitState } from '../../src/ml/tasks/stored-memory.ts';
import { contextOf, makeStore } from '../ml/federation.ts';

const stored = new Uint8Array(readFileSync(join(import.meta.dirname, 'stored', 'state-with-memory.bin')));
const context = contextOf(makeStore());

test('it opens whole, and is written as it was', () => {
  const { state, memory } = splitState(context.write(stored), context);
  expect(state).toEqual(context.write(bytesOfFloats(Float32Array.of(1, 2))));
  expect(memory).toEqual({
    'worker-0': { rounds: 2, sum: Float64Array.of(0.1, -3), isBanned: false },
    notes: ['a', Float32Array.of(1.5)],
  });
  expect(joinState(state!, memory, context)).toEqual(context.write(stored));
});

test('a later format is refused', () => {
  expect(() => splitState(context.write(stored.with(stored.length - 12, 2)), context)).toThrow(
    'has format 2, and this version reads format 1',
  );
});
