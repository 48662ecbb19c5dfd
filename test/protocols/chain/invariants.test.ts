/** The properties of storing find the faults that they are about. */
import { expect, test } from 'vitest';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import { chainInvariants } from '../../../src/protocols/chain/invariants.ts';
import { observed } from '../../support/simulations/observations.ts';

type Line = readonly [kind: string, data: ValueMap];

const disk = (lost: string[]): Line => ['world-restored', { lost, damaged: [] }];
const at = (kind: string, height: number): Line => [kind, { height }];
const lost = ['a restarted validator has every block that it finalized'];

test.each<[Line[], string[]]>([
  [[at('block-finalized', 3), disk([]), at('chain-restored', 3)], []],
  [[at('block-finalized', 3), disk([]), at('chain-restored', 2)], lost],
  [[at('state-synced', 9), disk([]), at('chain-restored', 0)], lost],
  [[at('block-finalized', 3), disk(['block/3']), at('chain-restored', 2)], []],
  [[['chain-halted', { height: 4, reason: 'wrongState' }]], ['every final block executes']],
])('%j breaks %j', (lines, expected) => {
  const broken = chainInvariants.filter((property) => {
    const state = property.start();
    const watched = lines.filter(([kind]) => property.watches.includes(kind));
    return watched.some(
      ([kind, data], index) => !property.observe(state, observed(index, 'validator-00', kind, data)).holds,
    );
  });
  expect(broken.map(({ name }) => name)).toEqual(expected);
});
