/** What a scenario may expect of an all-reduce. */
import { expect, test } from 'vitest';
import { allReduceProtocol } from '../../../../src/protocols/swarm/all-reduce/protocol.ts';

function observe(name, ...ends) {
  const phrase = allReduceProtocol.phrases.find((candidate) => candidate.name === name);
  const state = phrase.start();
  const plain = { group: 'g', lostReducers: [], lost: [], invalid: [], corrupt: [], skipped: 0 };
  return ends.map(([node, data]) =>
    phrase.observe(state, { kind: 'all-reduce-ended', node, data: { ...plain, ...data } }),
  );
}

test('a lost part violates the phrase as soon as its reducer is known to be honest', () => {
  const name = 'no part of an honest reducer is lost';
  const loss = ['a', { lostReducers: ['c', 'b'] }];
  expect(observe(name, loss, ['d'], ['b']).map(({ holds }) => holds)).toEqual([true, true, false]);
  expect(observe(name, ['b'], loss).map(({ holds }) => holds)).toEqual([true, false]);
});

test.each([
  ['a part was lost', { lost: [0] }],
  ['a member sent an invalid part', { invalid: ['b'] }],
  ['a part failed the cross-check', { corrupt: [0] }],
  ['the ring skipped a silent member', { skipped: 1 }],
])('"%s" holds from a result with %j on', (name, data) => {
  expect(observe(name, ['a'], ['a', data]).map(({ applies, holds }) => applies && holds)).toEqual([false, true]);
});
