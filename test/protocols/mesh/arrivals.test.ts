/** The property that messages arrive, on observations that are written out. */
import { expect, test } from 'vitest';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import { allArrive } from '../../../src/protocols/mesh/invariants.ts';
import { observed } from '../../support/simulations/observations.ts';

type Line = readonly [node: string, kind: string, data: ValueMap];

const started = (node: string): Line => [node, 'phone-started', {}];
const killed = (node: string): Line => [node, 'world-killed', {}];
const restored = (node: string, damaged: string[]): Line => [node, 'world-restored', { damaged }];
const settled: Line = ['', 'world-settled', {}];
const sent = (to: string | null): Line => ['a', 'mesh-sent', { message: 'm', to }];
const shown = (node: string): Line => [node, 'mesh-delivered', { message: 'm' }];

test.each<[string, boolean, Line[]]>([
  ['a private message was shown', true, [sent('b'), shown('b')]],
  ['a post missed one phone', false, [sent(null), shown('b')]],
  ['the sender stopped', true, [sent('b'), killed('a')]],
  ['the recipient restarted', true, [sent('b'), killed('b'), started('b')]],
  ['the recipient had restarted before', false, [killed('b'), started('b'), sent('b')]],
  ['the recipient has just found a damaged record', true, [restored('b', ['shown']), sent('b')]],
  ['the recipient found its records whole', false, [restored('b', []), sent('b')]],
  ['only the sender found a damaged record', false, [restored('a', ['shown']), sent('b')]],
  ['a final call has just sent it', true, [settled, sent('b')]],
  ['it was sent before the final calls', false, [sent('b'), settled]],
  ['a third phone stopped', false, [sent('b'), killed('c')]],
])('where %s, it is %s', (_, holds, lines) => {
  const state = allArrive.start();
  const all: Line[] = [...['a', 'b', 'c'].map(started), ...lines, ['', 'world-run-ended', {}]];
  const outcomes = all.map((line, index) => allArrive.observe(state, observed(index, ...line)));
  expect(outcomes.at(-1)?.holds).toBe(holds);
});
