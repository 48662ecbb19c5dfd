/** Short properties, and kinds of observations as phrases, in runs of examples/ping. */
import { always, eventually, role, sometimes, violated, type Fact, type Property } from 'orrery';
import { expect, test } from 'vitest';
import { ping, pinger } from '../../../../examples/ping/ping.ts';
import { runScenario, type ScenarioRun } from '../../../../src/testing/run-scenario.ts';

function run(properties: Property[], set: Record<string, unknown> = {}): Promise<ScenarioRun> {
  const ponger = role('ponger', {
    protocol: ping,
    properties,
    on: { Ping: (message, node) => node.send(node.from, 'Pong', message) },
  });
  return runScenario('examples/ping/ping.yaml', { roles: [pinger, ponger], set });
}

test('a violation shows a remembered fact beside the latest, and each run has its own memory', async () => {
  const once = always('one answer', {
    protocol: ping,
    memory: { facts: [] as Fact[] },
    on: {
      answered: (_, { memory, fact }) => memory.facts.push(fact()) === 1 || violated('two answers', ...memory.facts),
    },
  });
  const facts = [1, 2].map((n) => ({ node: 'pinger-00', words: `observed answered {"n":${n}}` }));
  const alone = { 'nodes.pinger': 1 };
  for (const { findings } of [await run([once], alone), await run([once], alone)]) {
    expect(findings).toMatchObject([{ class: 'fail', message: 'two answers', facts }]);
  }
});

test.each([
  [always, 'fail'],
  [sometimes, 'vacuous'],
  [eventually, 'stalled'],
])('a handler may return a boolean: %#', async (make, bad) => {
  for (const [least, verdict] of [
    [1, 'pass'],
    [100, bad],
  ] as const) {
    const property = make('large', { protocol: ping, on: { answered: ({ n }) => n >= least } });
    expect((await run([property], { expect: [{ sometimes: 'answered' }, { [property.kind]: 'large' }] })).verdict).toBe(
      verdict,
    );
  }
});

test('a forgotten return and an unknown kind are told', async () => {
  // @ts-expect-error No answer.
  const silent = always('silent', { protocol: ping, on: { answered() {} } });
  expect((await run([silent])).findings[0]!.message).toContain('return true, false, violated');
  // @ts-expect-error An unknown kind.
  expect(() => always('a', { protocol: ping, on: { answerd: () => true } })).toThrow('did you mean "answered"?');
});

test.each([[0], [3], [''], ['yes'], [null], [{ holds: true }]])(
  'a handler that returns %j is told what it may return',
  async (answer) => {
    const loose = always('loose', { protocol: ping, on: { answered: () => answer as never } });
    const { verdict, findings } = await run([loose]);
    expect(verdict).not.toBe('pass');
    expect(findings[0]?.message).toContain(
      `its handler returned ${String(answer)}: return true, false, violated(…) or irrelevant`,
    );
  },
);

test('a kind of observation is a phrase, unless a property has its name', async () => {
  expect((await run([], { 'limits.virtualTime': '50ms' })).findings).toMatchObject([
    { class: 'vacuous', property: 'answered' },
  ]);
  expect((await run([sometimes('answered', { protocol: ping, on: { answered: () => false } })])).verdict).toBe(
    'vacuous',
  );
  await expect(run([], { expect: [{ always: 'answered' }] })).rejects.toThrow('write "sometimes: answered"');
  await expect(run([], { expect: [{ sometimes: 'answered' }, { eventually: 'answered' }] })).rejects.toThrow(
    'is expected twice',
  );
});

test('a scenario without a `sometimes` is shown one of its own, unless it has an `eventually`', async () => {
  await expect(run([], { expect: [] })).rejects.toThrow('such as "- sometimes: answered"');
  await expect(run([], { expect: [{ eventually: 'answered' }] })).resolves.toHaveProperty('verdict', 'pass');
});

test('a fault begins at the observation that `observe` names', async () => {
  const from = (at: object): Promise<ScenarioRun> => run([], { faults: [{ id: 'end', at, kill: { ponger: 1 } }] });
  expect((await from({ observe: 'answered' })).trace).not.toBe((await run([], {})).trace);
  await expect(from({ after: '1s' })).rejects.toThrow('observe');
});
