import { fc } from '@fast-check/vitest';
import { describe, expect, it } from 'vitest';
import {
  linearize,
  type HistoricOperation,
  type Linearization,
  type SequentialSpecification,
} from '../../src/checker/linearizability.ts';
import {
  anyRegisterHistory,
  beganToWrite,
  historyOf,
  put,
  queueSpecification,
  registerSpecification,
  registersSpecification,
  took,
  wasRead,
  wrote,
  type Access,
  type QueueAccess,
  type TimedOperation,
} from '../support/simulations/timed-history.ts';

const stepsMax = 100_000;
const ofRegister = (timed: readonly TimedOperation<Access, number>[]) =>
  linearize({ ...registerSpecification, operations: historyOf(timed), stepsMax });
const ofRegisters = (timed: readonly TimedOperation<Access, number>[]) =>
  linearize({ ...registersSpecification, operations: historyOf(timed), stepsMax });
const ofQueue = (timed: readonly TimedOperation<QueueAccess, number>[]) =>
  linearize({ ...queueSpecification, operations: historyOf(timed), stepsMax });

describe('histories of registers', () => {
  it('may be empty', () => {
    expect(ofRegister([])).toEqual({ verdict: 'linearizable', order: [] });
    expect(ofRegisters([])).toEqual({ verdict: 'linearizable', order: [] });
  });

  it('may show a write before it returned', () => {
    expect(ofRegister([wrote(1, 0, 10), wasRead(1, 2, 4), wasRead(1, 5, 6)])).toEqual({
      verdict: 'linearizable',
      order: [0, 1, 2],
    });
    expect(ofRegister([wrote(1, 0, 10), wasRead(0, 2, 4), wasRead(1, 5, 6)])).toEqual({
      verdict: 'linearizable',
      order: [1, 0, 2],
    });
  });

  it('may not go back from the new value to the old one (Lamport 1986: regular, not atomic)', () => {
    expect(ofRegister([wrote(1, 0, 10), wasRead(1, 2, 4), wasRead(0, 5, 6)])).toEqual({
      verdict: 'not-linearizable',
      object: '',
      longest: [0, 1],
      refused: [{ index: 2, expected: 1 }],
    });
  });

  it('may not show a value that nobody wrote, nor an old one after a write has returned', () => {
    expect(ofRegister([wrote(1, 0, 1), wasRead(2, 0, 5)]).verdict).toBe('not-linearizable');
    expect(ofRegister([wrote(1, 0, 1), wasRead(0, 2, 3)]).verdict).toBe('not-linearizable');
    expect(ofRegister([wrote(1, 0, 1), wasRead(0, 1, 3)]).verdict).toBe('linearizable');
  });

  it('may show a pending write, late or never, but not take it back', () => {
    const pending = beganToWrite(7, 0);
    expect(ofRegister([pending])).toEqual({ verdict: 'linearizable', order: [] });
    expect(ofRegister([pending, wasRead(0, 1, 2), wasRead(7, 3, 4)])).toEqual({
      verdict: 'linearizable',
      order: [1, 0, 2],
    });
    expect(ofRegister([pending, wasRead(7, 1, 2), wasRead(0, 3, 4)]).verdict).toBe('not-linearizable');
  });

  it('are sequentially consistent at times without being linearizable (Herlihy & Wing 1990, section 2)', () => {
    // Read before written by its own client's order alone: only real time forbids it.
    const timed = [wrote(1, 0, 1), wrote(2, 2, 3), wasRead(1, 4, 5)];
    expect(ofRegister(timed).verdict).toBe('not-linearizable');
    expect(ofRegister([timed[0]!, timed[1]!, wasRead(1, 1, 5)]).verdict).toBe('linearizable');
  });
});

describe('histories of queues', () => {
  it('are the first-in-first-out examples of Herlihy & Wing 1990, figure 1', () => {
    const [x, y] = [1, 2];
    expect(ofQueue([put(x, 0, 3), put(y, 1, 2), took(y, 4, 5), took(x, 4, 6)]).verdict).toBe('linearizable');
    expect(ofQueue([put(x, 0, 1), put(y, 2, 3), took(y, 4, 5)]).verdict).toBe('not-linearizable');
    expect(ofQueue([put(x, 0, 2), took(x, 1, 3)]).verdict).toBe('linearizable');
    expect(ofQueue([put(x, 0, 1), put(y, 0, 5), took(y, 2, 3), took(y, 4, 5)]).verdict).toBe('not-linearizable');
  });

  it('may find a queue empty only while it could have been', () => {
    expect(ofQueue([put(1, 0, 4), took(-1, 1, 2), took(1, 3, 5)]).verdict).toBe('linearizable');
    expect(ofQueue([put(1, 0, 1), took(-1, 2, 3), took(1, 4, 5)]).verdict).toBe('not-linearizable');
  });
});

describe('the search', () => {
  it('names the object without an order, and how far its history goes', () => {
    expect(
      ofRegisters([wrote(1, 0, 1, 'x'), wrote(3, 2, 3, 'y'), wasRead(1, 4, 5, 'x'), wasRead(0, 6, 7, 'y')]),
    ).toEqual({
      verdict: 'not-linearizable',
      object: 'y',
      longest: [1],
      refused: [{ index: 3, expected: 3 }],
    });
  });

  it('says that it does not know when its steps or its time are over', () => {
    const writes = Array.from({ length: 8 }, (_, value) => wrote(value + 1, 0, 100));
    const hard = { ...registerSpecification, operations: historyOf([...writes, wasRead(99, 0, 100)]) };
    expect(linearize({ ...hard, stepsMax }).verdict).toBe('not-linearizable');
    expect(linearize({ ...hard, stepsMax: 20 })).toEqual({ verdict: 'unknown', because: 'no answer within 20 steps' });
    expect(linearize({ ...hard, stepsMax, stopped: () => true })).toEqual({
      verdict: 'unknown',
      because: 'the time limit was reached',
    });
  });

  it('remembers what it tried: n concurrent writes cost n · 2^n steps and not n!', () => {
    const writes = Array.from({ length: 11 }, (_, value) => wrote(value + 1, 0, 100));
    const request = { ...registerSpecification, operations: historyOf([...writes, wasRead(99, 0, 100)]) };
    // 12 · 2^11 · 11 applications at most, where 11! orders are 39,916,800.
    expect(linearize({ ...request, stepsMax: 300_000 }).verdict).toBe('not-linearizable');
  });

  it('takes a long history of many objects apart', () => {
    const timed = Array.from({ length: 3_000 }, (_, turn) => {
      const register = `r${turn % 30}`;
      return turn % 60 < 30 ? wrote(turn, turn, turn + 20, register) : wasRead(turn - 30, turn, turn + 20, register);
    });
    const operations = timed.map(({ operation, result }, index) => ({
      // Whoever returned before, but for what follows from those through others.
      operation,
      result,
      after: Array.from({ length: 21 }, (_, back) => index - 21 - back).filter((other) => other >= 0),
    })) as HistoricOperation<Access, number>[];
    const found = linearize({ ...registersSpecification, operations, stepsMax: 20_000 });
    expect(found.verdict === 'linearizable' && explains(found.order, operations)).toBe(true);
  });

  it('refuses what contradicts itself', () => {
    const one = { operation: { register: 'x' }, result: 0 };
    const search = (operations: HistoricOperation<Access, number>[]) => () =>
      linearize({ ...registerSpecification, operations, stepsMax });
    expect(
      search([
        { ...one, after: [1] },
        { ...one, after: [0] },
      ]),
    ).toThrow(/no cycle/u);
    expect(search([{ ...one, after: [5] }])).toThrow(/had returned/u);
    expect(
      search([
        { ...one, after: [] },
        { operation: one.operation, result: undefined, after: [] },
        { ...one, after: [1] },
      ]),
    ).toThrow(/had returned/u);
  });
});

describe('a write of what is there already', () => {
  it('may be what a later read needs, after another write in between', () => {
    const operations = historyOf([wrote(2, 1, 1), wasRead(2, 2, 2), wrote(2, 0, 0), wrote(1, 1, 1)]);
    expect(linearize({ ...registerSpecification, operations, stepsMax })).toMatchObject({ verdict: 'linearizable' });
    const { onlyReads: _, ...silent } = registerSpecification;
    expect(linearize({ ...silent, operations, stepsMax })).toMatchObject({ verdict: 'linearizable' });
  });
});

describe('every answer', () => {
  it('is that of brute force over all orders', async () => {
    let linearizable = 0;
    let refuted = 0;
    await fc.assert(
      fc.property(anyRegisterHistory(6), (timed) => {
        const operations = historyOf(timed);
        const expected = bruteForce(operations, twoRegisters);
        for (const found of [
          linearize({ ...twoRegisters, operations, stepsMax }),
          linearize({ ...registersSpecification, operations, stepsMax }),
          linearize({ ...registersSpecification, operations: withDirectOnly(operations), stepsMax }),
        ]) {
          expect(found.verdict).toBe(expected ? 'linearizable' : 'not-linearizable');
          expect(isBackedUp(found, operations)).toBe(true);
        }
        if (expected) linearizable += 1;
        else refuted += 1;
      }),
      { numRuns: 500 },
    );
    // Neither answer is so rare that the comparison would say nothing about it.
    expect(Math.min(linearizable, refuted)).toBeGreaterThan(50);
  });
});

/** The registers x and y as one object, which no search takes apart. */
const twoRegisters: SequentialSpecification<Readonly<Record<string, number>>, Access, number> = {
  start: {},
  apply(state, { register, write }) {
    const value = write ?? state[register] ?? 0;
    return { state: write === undefined ? state : { ...state, [register]: write }, result: value };
  },
  key: (state) => `${state['x'] ?? 0} ${state['y'] ?? 0}`,
  sameResult: Object.is,
};

/** The same history, where what follows through others is left out of the lists. */
function withDirectOnly(
  operations: readonly HistoricOperation<Access, number>[],
): readonly HistoricOperation<Access, number>[] {
  return operations.map((one) => ({
    ...one,
    after: one.after.filter((index) => !one.after.some((other) => operations[other]!.after.includes(index))),
  }));
}

/** Whether some order of all returned and some pending operations gives the results and keeps time. */
function bruteForce<State>(
  operations: readonly HistoricOperation<Access, number>[],
  { start, apply }: SequentialSpecification<State, Access, number>,
): boolean {
  const extend = (state: State, placed: readonly number[]): boolean => {
    if (operations.every(({ result }, index) => result === undefined || placed.includes(index))) return true;
    return operations.some(({ operation, result, after }, index) => {
      if (placed.includes(index) || !after.every((one) => placed.includes(one))) return false;
      const next = apply(state, operation);
      return (result === undefined || result === next.result) && extend(next.state, [...placed, index]);
    });
  };
  return extend(start, []);
}

/** Whether an order holds each returned operation once, keeps time, and gives the results. */
function explains(order: readonly number[], operations: readonly HistoricOperation<Access, number>[]): boolean {
  let state = twoRegisters.start;
  const placed = new Set<number>();
  for (const index of order) {
    const { operation, result, after } = operations[index]!;
    const next = twoRegisters.apply(state, operation);
    if (
      placed.has(index) ||
      (result !== undefined && result !== next.result) ||
      !after.every((one) => placed.has(one))
    ) {
      return false;
    }
    placed.add(index);
    state = next.state;
  }
  return operations.every(({ result }, index) => result === undefined || placed.has(index));
}

/** Whether an answer shows what it says: an order that explains, or a place after which nothing fits. */
function isBackedUp(found: Linearization<number>, operations: readonly HistoricOperation<Access, number>[]): boolean {
  if (found.verdict === 'unknown') return false;
  if (found.verdict === 'linearizable') return explains(found.order, operations);
  let state = twoRegisters.start;
  for (const index of found.longest) state = twoRegisters.apply(state, operations[index]!.operation).state;
  return (
    found.refused.length > 0 &&
    found.refused.every(({ index, expected }) => {
      const { operation, result } = operations[index]!;
      return result !== expected && twoRegisters.apply(state, operation).result === expected;
    })
  );
}
