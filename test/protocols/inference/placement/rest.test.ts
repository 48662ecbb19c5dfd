/**
 * Servers never take turns rebalancing for ever: by random histories, by exhaustive search, and by the properties of
 * traces.
 */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import placement from '../../../../examples/placement.ts';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import { placementProtocol } from '../../../../src/protocols/inference/placement/protocol.ts';
import { checkedWith } from '../../../checker/intruder/attacks.ts';
import { histories, restsAfter } from './histories.ts';

it('after any history of starts and deaths the servers rest on one plan, which covers the model if it can', async () => {
  await fc.assert(fc.property(histories, restsAfter), { numRuns: 12 });
});

it('the planner comes to rest in every order of events, and the rule of Petals does not', () => {
  expect(checkedWith(placement, {}).outcome).toBe('pass');
  expect(checkedWith(placement, { rules: 'petals', servers: 2, deaths: 0 }).failed).toEqual([
    'the servers come to rest',
  ]);
});

/** Why the property fails on observations of one server, given as seconds, kind and data. */
function failuresOf(name: string, ...events: readonly (readonly [number, string, ValueMap?])[]): string[] {
  const property = [...placementProtocol.invariants, ...placementProtocol.phrases].find((one) =>
    one.name.startsWith(name),
  )!;
  const state = property.start();
  return events.flatMap(
    ([seconds, kind, data = {}], sequence) =>
      property.observe(state, {
        sequence,
        at: seconds * 1e6,
        node: 'layer-server-00',
        role: '',
        honest: true,
        kind,
        data,
      }).because ?? [],
  );
}

it('the properties of traces find a return to a former plan, a late move, and a hole', () => {
  const planned = (plan: string, epoch = 1) => [0, 'layers-planned', { epoch, plan, potential: [4] }] as const;
  expect(failuresOf('while its peers', planned('b'), planned('a'), planned('b', 2))).toEqual([]);
  expect(failuresOf('while its peers', planned('b'), planned('a'), planned('b'))).toHaveLength(1);
  expect(failuresOf('servers stop', [20, 'world-killed'], [50, 'layers-served'], [51, 'layers-served'])).toHaveLength(
    1,
  );
  const served = [0, 'layers-served', { from: 0, to: 2, layers: 2 }] as const;
  expect(failuresOf('honest servers', served, [1, 'world-run-ended'])).toEqual([]);
  expect(failuresOf('honest servers', served, [1, 'world-killed'], [1, 'world-run-ended'])).toEqual([
    'no honest server holds the layers 0, 1',
  ]);
});
