import { fc } from '@fast-check/vitest';
import { describe, expect, it } from 'vitest';
import { linearize } from '../../src/checker/linearizability.ts';
import type { Observation } from '../../src/kernel/properties.ts';
import { checkLinearizable, historyOf, type HistoryEvent } from '../../src/testing/linearizable-history.ts';
import {
  historyOf as timedHistory,
  registersSpecification,
  type Access,
  type TimedOperation,
} from '../support/simulations/timed-history.ts';

type Event = HistoryEvent<Access, number>;
const invoke = (client: string, operation: Access): Event => ({ kind: 'invoke', client, operation });
const returned = (client: string, result: number): Event => ({ kind: 'return', client, result });
const failed = (client: string): Event => ({ kind: 'fail', client });
const write = (value: number): Access => ({ register: 'x', write: value });
const read: Access = { register: 'x' };
const verdictOf = (history: readonly Event[]) => checkLinearizable(history, registersSpecification).verdict;

describe('a history of invocations and returns', () => {
  it('is linearizable when some order explains it', () => {
    expect(verdictOf([invoke('a', write(1)), invoke('b', read), returned('b', 1), returned('a', 1)])).toBe(
      'linearizable',
    );
    expect(verdictOf([invoke('a', write(1)), returned('a', 1), invoke('b', read), returned('b', 0)])).toBe(
      'not-linearizable',
    );
  });

  it('may end with operations that are pending, and leave out those that failed', () => {
    expect(verdictOf([invoke('a', write(1)), invoke('b', read), returned('b', 1)])).toBe('linearizable');
    expect(verdictOf([invoke('a', write(1)), failed('a'), invoke('b', read), returned('b', 1)])).toBe(
      'not-linearizable',
    );
    expect(verdictOf([invoke('a', write(1)), failed('a'), invoke('b', read), returned('b', 0)])).toBe('linearizable');
  });

  it('tells which operations its answer means', () => {
    const { operations, ...answer } = checkLinearizable(
      [invoke('a', write(1)), returned('a', 1), invoke('b', read), returned('b', 0)],
      registersSpecification,
    );
    expect(answer).toEqual({
      verdict: 'not-linearizable',
      object: 'x',
      longest: [0],
      refused: [{ index: 1, expected: 1 }],
    });
    expect(operations[1]).toEqual({ client: 'b', operation: read, result: 0, after: [0] });
  });

  it('refuses a client that does two things at once, or is answered without asking', () => {
    expect(() => verdictOf([invoke('a', read), invoke('a', read)])).toThrow(
      'a invoked an operation while another of its own was pending',
    );
    expect(() => verdictOf([returned('a', 1)])).toThrow('a was given an answer although it had invoked nothing');
  });

  it('refuses an answer that would be read as none', () => {
    const nothing = { kind: 'return', client: 'a', result: undefined } as unknown as Event;
    expect(() => verdictOf([invoke('a', write(1)), nothing])).toThrow('a was given undefined');
  });

  it('gives the answer of the whole order, although it keeps the nearest predecessors only', async () => {
    const anyEvent = fc.record({
      client: fc.constantFrom('a', 'b', 'c'),
      register: fc.constantFrom('x', 'y'),
      value: fc.nat(2),
      writes: fc.boolean(),
    });
    await fc.assert(
      fc.property(fc.array(anyEvent, { maxLength: 14 }), (drawn) => {
        const history: Event[] = [];
        const timed: {
          -readonly [Key in keyof TimedOperation<Access, number>]: TimedOperation<Access, number>[Key];
        }[] = [];
        const open = new Map<string, number>();
        for (const [at, { client, register, value, writes }] of drawn.entries()) {
          const pending = open.get(client);
          if (pending === undefined) {
            const operation = writes ? { register, write: value } : { register };
            open.set(client, timed.push({ operation, from: at }) - 1);
            history.push(invoke(client, operation));
          } else {
            const own = timed[pending]!;
            own.to = at;
            own.result = own.operation.write ?? value;
            open.delete(client);
            history.push(returned(client, own.result));
          }
        }
        const whole = linearize({ ...registersSpecification, operations: timedHistory(timed), stepsMax: 100_000 });
        expect(checkLinearizable(history, registersSpecification).verdict).toBe(whole.verdict);
      }),
    );
  });

  it('is unknown when its time is over', () => {
    const writes = Array.from({ length: 16 }, (_, index) => invoke(`w${index}`, write(index + 1)));
    const returns = writes.map((_, index) => returned(`w${index}`, index + 1));
    const history = [...writes, invoke('r', read), ...returns, returned('r', 99)];
    expect(checkLinearizable(history, registersSpecification, { timeMsMax: 1 })).toMatchObject({
      verdict: 'unknown',
      because: 'the time limit was reached',
    });
    expect(checkLinearizable(history, registersSpecification, { stepsMax: 50 })).toMatchObject({
      because: 'no answer within 50 steps',
    });
  });

  it('is read out of the observations of honest nodes', () => {
    const seen = (kind: string, honest = true): Observation => ({
      sequence: 1,
      at: 1,
      node: 'a-00',
      role: 'a',
      honest,
      kind,
      data: {},
    });
    const meaning = ({ kind, node }: Observation) => (kind === 'asked' ? invoke(node, write(1)) : undefined);
    expect(historyOf([seen('asked'), seen('other'), seen('asked', false)], meaning)).toEqual([
      invoke('a-00', write(1)),
    ]);
    expect(() => historyOf([seen('other')], meaning)).toThrow('returned no event, so nothing would be checked');
  });
});
