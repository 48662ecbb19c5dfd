/**
 * Linearizability as a promise over observations, on histories of a register whose verdict is known.
 * A history is a list of words: who, then `w1` or `r` for what begins, `=null`, `=1` for what returns.
 */
import { describe, expect, it } from 'vitest';
import { linearizableProperty, operationInvoked, operationReturned } from '../../src/checker/linearizable-property.ts';
import type { Value, ValueMap } from '../../src/kernel/codec.ts';

type Operation = { readonly kind: 'write'; readonly value: string } | { readonly kind: 'read' };

const promised = (stepsMax: number) =>
  linearizableProperty<string | null, Operation, string | null>({
    name: 'linearizable',
    stepsMax,
    specification: {
      start: null,
      apply: (held, operation) =>
        operation.kind === 'write' ? { state: operation.value, result: null } : { state: held, result: held },
      key: String,
    },
  });

function observationOf(words: string): { readonly kind: string; readonly data: ValueMap } {
  if (words.startsWith('=')) {
    return { kind: operationReturned, data: { result: words === '=null' ? null : words.slice(1) } };
  }
  const operation: Value = words === 'r' ? { kind: 'read' } : { kind: 'write', value: words.slice(1) };
  return { kind: operationInvoked, data: { operation } };
}

/** The words at which the promise is first broken; empty while it holds. */
function brokenAt(history: string, promise = promised(10_000)): string {
  const state = promise.start();
  for (const [index, item] of history.split(', ').entries()) {
    const [client, words] = item.split(' ') as [string, string];
    const common = { sequence: index, at: 0, node: `client-0${client}`, role: 'client', honest: true };
    const { applies, holds } = promise.observe(state, { ...common, ...observationOf(words) });
    if (applies && !holds) return item;
  }
  return '';
}

describe('a history', () => {
  it.each([
    ['of one client in order', '0 w1, 0 =null, 0 r, 0 =1'],
    ['in which a read overlaps the write and does not see it', '0 w1, 1 r, 1 =null, 0 =null'],
    ['in which a read sees a write that has not returned', '0 w1, 1 r, 1 =1'],
    ['in which two reads overlap one write and each other', '0 w1, 1 r, 2 r, 1 =1, 2 =null, 0 =null'],
    ['in which what a client had under way when it crashed takes effect late', '0 w1, 0 r, 0 =null, 1 r, 1 =1'],
  ])('%s holds', (_, history) => {
    expect(brokenAt(history)).toBe('');
  });

  it.each([
    ['reads what nobody wrote', '0 r, 0 =1', '0 =1'],
    ['misses a write that had returned', '0 w1, 0 =null, 1 r, 1 =null', '1 =null'],
    ['reads backwards in time', '0 w1, 1 r, 1 =1, 2 r, 2 =null', '2 =null'],
    ['sees its own write no more', '0 w1, 0 =null, 0 r, 0 =null', '0 =null'],
    [
      'sees in a later life what an earlier one had seen overwritten',
      '0 w1, 0 =null, 1 w2, 1 =null, 0 r, 0 r, 0 =1',
      '0 =1',
    ],
  ])('that %s is found', (_, history, at) => {
    expect(brokenAt(history)).toBe(at);
  });

  it('that cannot be judged within the steps there are passes for nothing', () => {
    // Eight writes at once and a read of what none of them wrote: every order has to be tried.
    const writes = Array.from({ length: 8 }, (_, client) => `${client} w${client}`);
    expect(brokenAt([...writes, '8 r, 8 =x'].join(', '))).toBe('8 =x');
    expect(() => brokenAt([...writes, '8 r, 8 =x'].join(', '), promised(100))).toThrow(
      '"linearizable" cannot be judged: 9 operations have no order within 100 steps',
    );
  });
});
