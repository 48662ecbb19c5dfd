import { always, Count, protocol, replica, role, withDefault } from 'orrery';
import { expect, test } from 'vitest';
import { ping } from '../../../../examples/ping/ping.ts';
import { actorHarness } from '../../../../src/testing/actor-harness.ts';

const sums = protocol('sums', { messages: { Sum: { n: Count } }, options: { plus: withDefault(Count, 1) } });
const scales = protocol('scales', {
  messages: { Bid: {} },
  options: { times: withDefault(Count, 2) },
});

test('a role has the kinds and options of all its protocols', () => {
  const both = role('both', {
    protocol: [ping, sums, scales],
    on: { Ping: ({ n }, { send, from, options }) => send(from, 'Sum', { n: n * options.times + options.plus }) },
  });
  const actor = actorHarness(both, { sections: { sums: { plus: 5 } } }).hear('peer-00', { kind: 'Ping', n: 10 });
  expect(actor.sent).toEqual([{ to: 'peer-00', message: { kind: 'Sum', n: 25 } }]);
});

const pongs = protocol('other', { messages: { Pong: {} } });
const answers = protocol('other', { messages: {}, observations: { answered: {} }, options: { plus: Count } });

test.each([
  ['"ping" and "other" of the role "a" both define the message "Pong"', () => role('a', { protocol: [ping, pongs] })],
  ['both define the observation "answered"', () => role('a', { protocol: [ping, answers] })],
  ['both define the option "plus"', () => role('a', { protocol: [sums, answers] })],
  ['of the expectation "a" both define', () => always('a', { protocol: [ping, answers], on: {} })],
  ['needs a `protocol`', () => role('a', { protocol: [] })],
  // @ts-expect-error A replica has one protocol.
  ['takes one protocol', () => replica('a', { protocol: [sums], schema: {}, state: {}, apply: {} })],
  // @ts-expect-error No protocol has this kind.
  ['did you mean "answered"', () => always('a', { protocol: [sums, ping], on: { answerd: () => true } })],
])('a mistake is named: %s', (words, define) => {
  expect(define).toThrow(words);
});
