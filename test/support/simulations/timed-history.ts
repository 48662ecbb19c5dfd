/** Histories of a register, a queue and a map of registers, told as intervals of time. */
import { fc } from '@fast-check/vitest';
import type { HistoricOperation, SequentialSpecification } from '../../../src/checker/linearizability.ts';

/** An operation with the moments of its call and return; without a return it is pending. */
export interface TimedOperation<Operation, Result> {
  readonly operation: Operation;
  readonly result?: Result;
  readonly from: number;
  readonly to?: number;
}

/** Each operation with those that had returned when it began. */
export function historyOf<Operation, Result>(
  timed: readonly TimedOperation<Operation, Result>[],
): readonly HistoricOperation<Operation, Result>[] {
  return timed.map(({ operation, result, from }) => ({
    operation,
    result,
    after: [...timed.keys()].filter((other) => (timed[other]!.to ?? Infinity) < from),
  }));
}

export type Access = { readonly register: string; readonly write?: number };

const write = (register: string, value: number): Access => ({ register, write: value });
const read = (register: string): Access => ({ register });

/** One register that begins with 0; a write answers with what it wrote. */
export const registerSpecification: SequentialSpecification<number, Access, number> = {
  start: 0,
  apply: (state, { write: value }) => ({ state: value ?? state, result: value ?? state }),
  key: String,
  sameResult: Object.is,
  onlyReads: ({ write: value }) => value === undefined,
};

export const registersSpecification = { ...registerSpecification, objectOf: ({ register }: Access) => register };

export type QueueAccess = { readonly put: number } | 'take';

/** A first-in-first-out queue; taking from an empty one gives −1. */
export const queueSpecification: SequentialSpecification<readonly number[], QueueAccess, number> = {
  start: [],
  apply(state, operation) {
    if (operation !== 'take') return { state: [...state, operation.put], result: operation.put };
    return { state: state.slice(1), result: state[0] ?? -1 };
  },
  key: (state) => state.join(','),
  sameResult: Object.is,
};

export const wrote = (value: number, from: number, to: number, register = 'x'): TimedOperation<Access, number> => ({
  operation: write(register, value),
  result: value,
  from,
  to,
});
export const beganToWrite = (value: number, from: number, register = 'x'): TimedOperation<Access, number> => ({
  operation: write(register, value),
  from,
});
export const wasRead = (value: number, from: number, to: number, register = 'x'): TimedOperation<Access, number> => ({
  operation: read(register),
  result: value,
  from,
  to,
});

export const put = (value: number, from: number, to: number): TimedOperation<QueueAccess, number> => ({
  operation: { put: value },
  result: value,
  from,
  to,
});
export const took = (value: number, from: number, to: number): TimedOperation<QueueAccess, number> => ({
  operation: 'take',
  result: value,
  from,
  to,
});

/** Up to `lengthMax` operations on registers x and y, with results that are often possible and often not. */
export function anyRegisterHistory(lengthMax: number): fc.Arbitrary<TimedOperation<Access, number>[]> {
  const moments = fc.tuple(fc.nat(12), fc.nat(6));
  const access = fc.oneof(
    fc.record({ register: fc.constantFrom('x', 'y'), write: fc.integer({ min: 1, max: 2 }) }),
    fc.record({ register: fc.constantFrom('x', 'y') }),
  );
  const timed = fc.record({ access, moments, value: fc.nat(2), pending: fc.nat(4) });
  return fc.array(
    timed.map(({ access: operation, moments: [from, lasting], value, pending }) => {
      if (pending === 0) return { operation, from };
      return { operation, from, to: from + lasting, result: 'write' in operation ? operation.write : value };
    }),
    { maxLength: lengthMax },
  );
}
