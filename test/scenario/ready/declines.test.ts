/** Nodes that decline some keys after a restart, for good reasons and for bad ones. */
import { protocol, role, Schema, withDefault } from 'orrery';
import { runScenario } from 'orrery/testing';
import { describe, expect, test } from 'vitest';
import { classifyDecline, findReportedError } from '../../../src/faults/calls/expected-ends.ts';

const key = Schema.String;

const lists = role('lists', {
  protocol: protocol('listing', { messages: {} }),
  options: {
    reason: Schema.String,
    /** The calls that a restarted node declines, as a prefix of `OPERATION KEY`. */
    calls: withDefault(Schema.String, 'list b'),
    times: withDefault(Schema.Int, 1_000),
  },
  state: { data: new Map<string, string[]>(), declined: 0 },
  disk: { data: new Map<string, string[]>() },
  operations: {
    add: { input: { key, value: Schema.String }, result: Schema.Null },
    list: { input: { key }, result: Schema.Array(Schema.String), changes: false },
  },
  start(node, { data }) {
    for (const [name, values] of data) node.draft.data.set(name, [...values]);
  },
  serve: {
    add(input, node) {
      const { calls, reason } = node.options;
      if (node.incarnation > 0 && `add ${input.key}`.startsWith(calls)) return node.decline(node.call, reason);
      node.draft.data.set(input.key, [...(node.state.data.get(input.key) ?? []), input.value]);
      node.save('data', node.draft.data).thenAnswer(node.call, null);
    },
    list(input, node) {
      const { calls, reason, times } = node.options;
      const values = node.state.data.get(input.key);
      if (values === undefined) return node.decline(node.call, 'notFound');
      const declines = node.incarnation > 0 && `list ${input.key}`.startsWith(calls) && node.state.declined < times;
      if (!declines) return node.answer(node.call, [...values]);
      node.draft.declined += 1;
      node.decline(node.call, reason);
    },
  },
});

/** The key z is never written. */
const operate = [
  ...['b', 'a'].map((name) => ({ at: '100ms', node: 'all', name: 'add', input: { key: name, value: 'red' } })),
  ...['b', 'a', 'z'].map((name) => ({ at: '500ms', node: 'all', name: 'list', input: { key: name } })),
];
const everyNode = { faults: [{ id: 'crash', at: '3s', restart: 'all' }] };
const recovers = { eventually: 'recovers' };

async function judge(line: object, options: object, more: object = {}): Promise<string> {
  const faults = [{ id: 'crash', at: '3s', restart: { id: 'lists-01' } }];
  const words = { name: 'lists', nodes: { lists: 2 }, lists: options, operate, faults, expect: [line] };
  const { findings } = await runScenario({ ...words, ...more }, { roles: [lists] });
  return findings.map((finding) => `${finding.class}: ${finding.message}`).join('\n') || 'pass';
}

describe.for([
  ['written calls', {}],
  ['a workload', { workload: { calls: 4 }, finally: { verify: [{ name: 'list', input: { key: 'a' } }] } }],
] as const)('recovers, with %s', ([, more]) => {
  test('fails a node that declines one key for good', async () => {
    expect(await judge(recovers, { reason: 'corrupt' }, more)).toMatch(/^fail: lists-01 does not serve list/u);
    expect(await judge({ ...recovers, with: { declines: ['corrupt'] } }, { reason: 'corrupt' }, more)).toBe('pass');
  });

  test.for([{ reason: 'busy', times: 5 }, { reason: 'notLeader' }, { reason: 'KEY_EXPIRED' }])(
    'excuses %j',
    async (options) => {
      expect(await judge(recovers, options, more)).toBe('pass');
    },
  );
});

test.for(['add b', 'list b'])('recovers fails if every node redirects "%s", and not if one does', async (calls) => {
  const [options, loaded] = [{ reason: 'notLeader', calls }, { workload: { calls: 4 } }];
  expect(await judge(recovers, options, loaded)).toBe('pass');
  expect(await judge(recovers, options, { ...loaded, ...everyNode })).toMatch(/^fail: .* does not serve/u);
});

test.for(['list', 'list b'])('a checker names a node that declines "%s", unless it redirects', async (calls) => {
  for (const reason of ['corrupt', 'notFound']) {
    expect(await judge({ always: 'set' }, { reason, calls })).toMatch(
      new RegExp(`^vacuous: lists-01 answered no final read of "[ab]" .${reason}`, 'u'),
    );
  }
  expect(await judge({ always: 'set' }, { reason: 'notLeader', calls })).toBe('pass');
});

test('nodes that can all no longer read a key have not converged, unless it is gone', async () => {
  const converges = { eventually: 'converges' };
  expect(await judge(converges, { reason: 'corrupt' }, everyNode)).toMatch(/^vacuous: every node declined list.*"b"/u);
  expect(await judge(converges, { reason: 'expired' }, everyNode)).toBe('pass');
});

test.for([
  [{ success: false, error: 'full', id: 7 }, 'full'],
  [{ error: 'full', code: 507, message: 'no space' }, 'full'],
  [{ job: 7, error: 'full' }, undefined],
  [{ error: null, message: 'saved' }, undefined],
])('the answer %j reports the error %s', ([result, error]) => expect(findReportedError(result)).toBe(error));

test.for([
  ['redirect', ['notLeader', 'notALeader', 'NOT_OWNER', 'MOVED 3999']],
  ['absence', ['notFound', 'noSuchKey', 'unknownAccount', 'ENOENT']],
  ['failure', ['noSpace', 'noMajority', 'noConnection', 'leaderUnknown', 'unknown error', 'corrupt']],
] as const)('the reasons of a %s', ([meaning, reasons]) => {
  expect(reasons.filter((reason) => classifyDecline(reason) !== meaning)).toEqual([]);
});
