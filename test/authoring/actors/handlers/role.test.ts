/** Roles of handlers, one node at a time. `npm run check` verifies the type errors that are marked here. */
import { Count, Duration, protocol, replica, role, Schema, withDefault, type RoleNode } from 'orrery';
import { describe, expect, onTestFinished, test } from 'vitest';
import { ping, pinger } from '../../../../examples/ping/ping.ts';
import { listChartPlaces } from '../../../../src/authoring/actors/chart/places.ts';
import { whyNotCompiled, useStepper } from '../../../../src/host/step.ts';
import { actorHarness } from '../../../../src/testing/actor-harness.ts';

const keeper = role('keeper', {
  protocol: ping,
  options: { idle: withDefault(Duration, '1s') },
  concludes: true,
  state: { restored: 0, log: [] as string[] },
  disk: { n: 7 },
  start(node, { n }) {
    node.set({ restored: n });
    node.every('300ms', 'keep');
    node.after(node.options.idle, 'idle');
  },
  timers: { keep: (node) => node.observe('answered', { n: node.pick([1, 2, 3]) }), idle: (node) => node.finish() },
  on: {
    Ping: (message, node) =>
      node.save('n', message.n).thenSend(node.from, 'Pong', message).thenObserve('answered', message),
    Pong(_, { cancel, after }) {
      cancel('keep');
      after('5s', 'idle');
    },
    saved: ({ value }, { state, set }) => set({ log: [...state.log, `saved ${value}`] }),
    saveFailed: ({ value, reason }, { state, set }) => set({ log: [...state.log, `${reason} ${value}`] }),
    linkDown: ({ peer }, node) => node.reject(`lost ${peer}`),
  },
});

describe.each(['compiled', 'reference'] as const)('under the %s stepper', (stepper) => {
  const started: typeof actorHarness = (...given) => {
    useStepper(stepper);
    onTestFinished(() => useStepper('compiled'));
    return actorHarness(...given);
  };

  test('a timer repeats, and a message goes to each node of a list', () => {
    const { sent } = started(pinger, { nodes: { pinger: 1, ponger: 2 } }).pass(250);
    expect(sent.map(({ to, message }) => `${to} ${message['n']}`)).toEqual([
      'ponger-00 1',
      'ponger-01 1',
      'ponger-00 2',
      'ponger-01 2',
    ]);
  });

  test('an option sets a delay, and a finished node has no timers', () => {
    const actor = started(keeper, { sections: { keeper: { idle: '20s' } } });
    expect(new Set(actor.pass(19_999).observed.map(({ data }) => data['n']))).toEqual(new Set([1, 2, 3]));
    expect([actor.finished, actor.pass(1).finished, actor.timers]).toEqual([false, true, []]);
  });

  test('timers are cancelled and restarted by name', () => {
    const actor = started(keeper).fire('keep').hear('peer-00', { kind: 'Pong', n: 0 });
    expect(actor.pass(4_999).commands).toEqual([]);
    expect(actor.pass(1).finished).toBe(true);
  });

  test('an answer waits for its own save, and a restart finds the record', () => {
    const actor = started(keeper).hear('peer-00', { kind: 'Ping', n: 1 }).hear('peer-01', { kind: 'Ping', n: 2 });
    expect([actor.sent, actor.saveFailed().sent]).toEqual([[], []]);
    expect(actor.saved().sent).toEqual([{ to: 'peer-01', message: { kind: 'Pong', n: 2 } }]);
    expect(actor.observed).toEqual([{ kind: 'answered', data: { n: 2 } }]);
    expect(actor.context['state']).toEqual({ restored: 7, log: ['diskFull 1', 'saved 2'] });
    expect(actor.restart().context['state']).toEqual({ restored: 2, log: [] });
    expect(actor.tell({ type: 'linkDown', peer: 'peer-00', reason: 'reset' }).rejected).toEqual(['lost peer-00']);
  });

  test.each([
    ['saved', 1],
    ['saveFailed', 0],
  ] as const)('a node that finishes waits for %s, and runs no more handlers', (end, answers) => {
    const actor = started(keeper).hear('peer-00', { kind: 'Ping', n: 1 }).fire('idle');
    expect([actor.hear('peer-00', { kind: 'Ping', n: 2 }).commands, actor.timers, actor.finished]).toEqual([
      [],
      [],
      false,
    ]);
    expect(actor[end]().sent).toHaveLength(answers);
    expect([actor.finished, actor.context['state']]).toEqual([true, { restored: 7, log: [] }]);
  });
});

test('the chart is compiled, and has one transition for each handler', () => {
  expect(whyNotCompiled(keeper)).toBeUndefined();
  const { transitions, timers } = listChartPlaces(pinger.machine);
  expect(transitions.map(({ name }) => name)).toEqual([
    'starting → running on restored',
    'running on Pong',
    'running on after ping',
  ]);
  expect(timers.map(({ name }) => name)).toEqual(['after ping at running']);
});

test.each(['sent', 'observed'])('a list cannot change after it was %s', (how) => {
  const fields = { list: Schema.Array(Count) };
  const changer = role('changer', {
    protocol: protocol('lists', { messages: { List: fields }, observations: { listed: fields } }),
    start(node) {
      const list = [1];
      if (how === 'sent') node.send('peer-00', 'List', { list });
      else node.observe('listed', { list });
      list.push(2);
    },
  });
  expect(() => actorHarness(changer)).toThrow('cannot be changed in place');
});

test('a replica rejects a request that would not fit a record of its log', () => {
  const notes = protocol('notes', { messages: { Note: { text: Schema.String } } });
  const actor = actorHarness(replica('board', { protocol: notes, schema: {}, state: {}, apply: { Note: () => ({}) } }));
  const rejected = [2_000, 64 * 1_048_576].map(
    (length) => actor.hear('peer-00', { kind: 'Note', text: 'a'.repeat(length) }).rejected,
  );
  expect(rejected).toEqual([[], ['requestTooLarge']]);
});

type Node = RoleNode<typeof ping.fields & { state: { seen: number[] }; disk: object; known: never; timer: 'retry' }>;

test.each<[string, (node: Node) => void]>([
  // @ts-expect-error The state is read-only.
  ['cannot be changed in place: give new values to set', (node) => node.state.seen.push(1)],
  // @ts-expect-error The state is read-only.
  ['cannot be changed in place', (node) => (node.state = { seen: [] })],
  // @ts-expect-error A misspelt field.
  ['has no field "sen": did you mean "seen"?', (node) => node.set({ sen: [] })],
  // @ts-expect-error Not a plain value.
  ['"seen" holds a WeakSet', (node) => node.set({ seen: new WeakSet() })],
  // @ts-expect-error An unknown kind.
  ['has no message "Reply": it has Ping, Pong', (node) => node.send('a-00', 'Reply', { n: 1 })],
  // @ts-expect-error An unknown field.
  ['the message Pong has no field "m": it has n', (node) => node.send('a-00', 'Pong', { m: 1 })],
  [
    'the message Pong has no field "__proto__"',
    (node) => node.send('a-00', 'Pong', JSON.parse('{ "n": 1, "__proto__": 1 }')),
  ],
  [
    'the observation "answered" has no field "__proto__"',
    (node) => node.observe('answered', JSON.parse('{ "n": 1, "__proto__": 1 }')),
  ],
  // @ts-expect-error A missing field.
  ['the message Pong needs a value for its field "n"', (node) => node.send('a-00', 'Pong')],
  // @ts-expect-error A wrong type.
  ['the field "n" of the observation "answered" is wrong: Expected', (node) => node.observe('answered', { n: '1' })],
  // @ts-expect-error A role that it does not know.
  ['`known` has only the roles in `knows`', (node) => node.send(node.known.ponger, 'Ping', { n: 1 })],
  // @ts-expect-error An unknown timer.
  ['has no timer "rety": did you mean "retry"?', (node) => node.after('1s', 'rety')],
  // @ts-expect-error Not a duration.
  ['a timer cannot wait for "soon"', (node) => node.after('soon', 'retry')],
  // @ts-expect-error A number without a unit.
  ['a timer cannot wait for "0"', (node) => node.every(0, 'retry')],
  // @ts-expect-error An undeclared record.
  ['has no record "n": it declares none', (node) => node.save('n', 1)],
  ['add `concludes: true`', (node) => node.finish()],
  ['returns an object, which has no effect', () => ({ seen: [1] })],
])('a mistake in a handler: %s', (words, start) => {
  const wrong = role('wrong', { protocol: ping, state: { seen: [] as number[] }, timers: { retry() {} }, start });
  expect(() => actorHarness(wrong)).toThrow(words);
});

test.each<[string, () => unknown]>([
  // @ts-expect-error An unknown kind.
  ['can receive no message "ping": did you mean "Ping"?', () => role('a', { protocol: ping, on: { ping() {} } })],
  // @ts-expect-error An async handler.
  ['the handler "Ping" of the role "a" is async', () => role('a', { protocol: ping, on: { async Ping() {} } })],
  // @ts-expect-error An unknown part.
  ['has no part "timer": did you mean "timers"?', () => role('a', { protocol: ping, timer: {} })],
  // @ts-expect-error No protocol.
  ['needs a `protocol`', () => role('a', {})],
  // @ts-expect-error Not a schema.
  ['the field "n" of the message Ping is not a schema', () => protocol('a', { messages: { Ping: { n: Number } } })],
  [
    'needs a value for its field "n"',
    // @ts-expect-error A missing field.
    () => replica('a', { protocol: ping, schema: { n: Count }, state: {}, apply: {} }),
  ],
  ['begins with "world-"', () => protocol('a', { messages: {}, observations: { 'world-killed': {} } })],
  [
    'same message kind, VoteRequested',
    () =>
      replica('a', {
        protocol: protocol('poll', { messages: { VoteRequested: {} } }),
        schema: {},
        state: {},
        apply: { VoteRequested: () => ({}) },
      }),
  ],
  ['"votes" holds a WeakMap', () => role('a', { protocol: ping, state: { votes: new WeakMap() } })],
])('a mistake in a definition: %s', (words, define) => expect(define).toThrow(words));
