/** Sessions that send on two routes at once: both ends in harnesses, and whole runs in virtual time. */
import { afterEach, describe, expect, test, vi } from 'vitest';
import { tunnelClient } from '../../../../src/actors/tunnels/client.ts';
import { Manager } from '../../../../src/actors/tunnels/manager.ts';
import { defineAct } from '../../../../src/crypto/acts.ts';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import { concatBytes } from '../../../../src/kernel/encoding/bytes.ts';
import { sendRecords } from '../../../../src/protocols/tunnels/tunnel/acts.ts';
import type { ClientStatus, FlowRead } from '../../../../src/protocols/tunnels/tunnel/operations.ts';
import type { TunnelRecord } from '../../../../src/protocols/tunnels/tunnel/records.ts';
import { problemText } from '../../../../src/scenario/problems.ts';
import type { ActorHarness } from '../../../../src/testing/actor-harness.ts';
import { runScenario, scenarioOf, type ScenarioRun } from '../../../../src/testing/run-scenario.ts';
import { capturePrinted } from '../../../support/printed.ts';
import { resultOf, TunnelRig, withActs } from '../../../support/tunnels/tunnel-rig.ts';

const text = (words: string) => new TextEncoder().encode(words);
const routesWith = (...declared: ValueMap[]) =>
  declared.map((route, place) => ({ name: 'abc'[place]!, address: 'abc'[place]!, ...route }));
const redundant = { redundant: true, routes: routesWith({}, {}, {}) };

function connected(options: ValueMap = {}, role = tunnelClient) {
  const rig = new TunnelRig({ ...redundant, ...options });
  const client = rig.connect(1, role);
  const [near, far] = rig.flow(client);
  const read = (end: ActorHarness, flow: string) =>
    new TextDecoder().decode(concatBytes(...resultOf<FlowRead>(rig.ask(end, 'tunnel-read', { flow })).contents));
  const status = () => resultOf<ClientStatus>(rig.ask(client, 'tunnel-status'));
  /** Writes at both ends, and reads what has arrived at both, without any time passing. */
  const exchange = (words: string) => {
    rig.write(client, near, text(words));
    rig.write(rig.server, far, text(words));
    return [read(rig.server, far), read(client, near)];
  };
  /** The routes that carry data, in either direction. */
  const carrying = () => {
    const before = status().routes;
    exchange('x'.repeat(2_000));
    return status().routes.flatMap(({ name, bytes }, place) => (bytes - before[place]!.bytes > 2_000 ? [name] : []));
  };
  return { rig, client, status, exchange, carrying, states: () => status().routes.map(({ state }) => state) };
}

/** A client that changes its records just before they leave. */
const rewriting = (rewrite: (record: TunnelRecord) => TunnelRecord) =>
  withActs(
    tunnelClient,
    defineAct(sendRecords.name, (input: Parameters<typeof sendRecords.run>[0], vault) =>
      sendRecords.run({ ...input, records: input.records.map(rewrite) }, vault),
    ),
  );

afterEach(() => void vi.restoreAllMocks());

test.each([[['a up']], [['a down']], [['a up', 'a down']], [['b up', 'b down']], [['a up', 'b down']]])(
  'with silence in %j, data arrives before any time has passed, and once',
  (ways) => {
    const { rig, client, exchange, states } = connected();
    expect([states(), exchange('one')]).toEqual([
      ['active', 'copying', 'idle'],
      ['one', 'one'],
    ]);
    for (const way of ways) rig.silenced.add(way);
    expect(exchange('two')).toEqual(['two', 'two']);
    const kept = [client, rig.server].flatMap(({ secrets }) => secrets.filter(({ handle }) => handle.includes('/in/')));
    expect([kept, rig.rejected]).toEqual([[], []]);
  },
);

test.each(['a', 'b'])('the lost route %s is replaced, so the next loss leaves no gap either', (lost) => {
  const { rig, exchange, status } = connected();
  const other = lost === 'a' ? 'b' : 'a';
  rig.silenced.add(`${lost} up`).add(`${lost} down`);
  rig.pass(500);
  expect(rig.dataOf('tunnel-redundancy').slice(-3)).toEqual([
    { state: 'on', routes: ['a', 'b'] },
    { state: 'noSecondRoute', routes: [] },
    { state: 'on', routes: [other, 'c'] },
  ]);
  rig.silenced.add(`${other} up`).add(`${other} down`);
  expect(exchange('on')).toEqual(['on', 'on']);
  rig.pass(500);
  expect(status()).toMatchObject({ active: 'c', redundancy: 'noSecondRoute' });
});

test('a slow second route skips what the fast one has delivered, and stays open', () => {
  const { rig, exchange, status } = connected();
  rig.held.add('b up').add('b down');
  const block = 'x'.repeat(16_000);
  for (let count = 0; count < 25; count += 1) expect(exchange(block)).toEqual([block, block]);
  rig.held.clear();
  rig.pass(50);
  expect(status().routes[1]!.bytes).toBeLessThan(status().routes[0]!.bytes / 4);
  rig.silenced.add('a up').add('a down');
  expect(exchange('last')).toEqual(['last', 'last']);
  expect([rig.rejected, rig.dataOf('tunnel-link-closed')]).toEqual([[], []]);
});

test('an outage of both routes counts as one', () => {
  const { rig } = connected({ routes: routesWith({}, {}) });
  rig.held.add('a down').add('b down');
  rig.pass(1_000);
  rig.held.delete('b down');
  rig.pass(50);
  expect(rig.dataOf('tunnel-failed-over').map(({ ms }) => Number(ms) >= 1_000)).toEqual([true]);
});

describe('policies', () => {
  test.each<[string, ValueMap[], string[], string]>([
    ['cost-aware', [{}, { costPerMb: 1 }], ['a'], 'policy'],
    ['cost-aware', [{}, { costPerMb: 1 }, {}], ['a', 'c'], 'on'],
    ['cost-aware', [{}, { costPerMb: 1 }, { costPerMb: 1 }], ['a'], 'policy'],
    ['offline-first', [{}, { needsInternet: false }], ['b'], 'policy'],
    ['privacy-first', [{ privacy: 3 }, { privacy: 2 }], ['a'], 'policy'],
    ['privacy-first', [{ privacy: 2 }, { privacy: 1 }], ['a'], 'policy'],
    ['privacy-first', [{ privacy: 1 }, { privacy: 2 }, { privacy: 2 }], ['b', 'c'], 'on'],
    ['performance-first', [{}, { costPerMb: 1 }], ['a', 'b'], 'on'],
    ['adaptive', [{}, { costPerMb: 1 }], ['a', 'b'], 'on'],
    ['adaptive', [{}], ['a'], 'oneRoute'],
  ])('%s with %j sends on %j', (policy, routes, used, redundancy) => {
    const { carrying, status } = connected({ policy, routes: routesWith(...routes) });
    expect([carrying(), status().redundancy]).toEqual([used, redundancy]);
  });

  test('both ends leave a metered route when the free one is back', () => {
    const routes = routesWith({}, { costPerMb: 1 }, { costPerMb: 1 });
    const { rig, carrying } = connected({ routes, dwell: '100ms' });
    rig.held.add('a up');
    rig.pass(500);
    expect(carrying()).toEqual(['b', 'c']);
    rig.held.clear();
    rig.pass(500);
    expect(carrying()).toEqual(['a']);
  });

  test('a low battery ends the copies, until it is charged', () => {
    const { rig, client, carrying, status } = connected({ policy: 'battery-aware' });
    rig.ask(client, 'tunnel-battery', { level: 0.1 });
    expect([carrying(), status().redundancy]).toEqual([['a'], 'lowBattery']);
    rig.ask(client, 'tunnel-battery', { level: 0.9 });
    expect([carrying().length, status().redundancy]).toEqual([2, 'on']);
  });
});

test('a link is closed if its client confirms more than was sent on it', () => {
  const rig = new TunnelRig(redundant);
  rig.connect(
    1,
    rewriting((record) => (record.type === 'ack' ? { ...record, arrived: 1 } : record)),
  );
  expect(new Set(rig.rejected)).toEqual(new Set(['badAcknowledgement']));
});

test('carried pieces also cross two routes, and arrive once', () => {
  const rig = new TunnelRig(redundant, { isCarrying: true });
  const client = rig.join();
  for (let mark = 0; mark < 12; mark += 1) {
    if (mark === 3) rig.silenced.add('a up').add('a down');
    const content = new Uint8Array(16_000).fill(mark);
    for (const [from, to] of [
      [client, rig.server],
      [rig.server, client],
    ] as const) {
      rig.ask(from, 'carry.send', { to: to.self, content });
      const { contents } = resultOf<{ contents: Uint8Array[] }>(rig.ask(to, 'carry.receive'));
      expect(contents.map(([first]) => first)).toEqual([mark]);
    }
  }
  expect(rig.rejected).toEqual([]);
});

describe('in a run with a round trip of 200 ms', () => {
  const silence = (id: string, at: string) => ({ id, at, partition: [{ id }, 'rest'] });
  const scenario = {
    name: 'far-tunnel',
    nodes: { 'tunnel-client': 1, 'tunnel-server': 1, gateway: 2 },
    network: { latency: '50ms' },
    tunnels: { policy: 'cost-aware', workload: { flows: 1, messages: 80, every: '50ms', bytes: 1_000 } },
    expect: [{ eventually: 'every tunnel delivers all its messages' }, { always: 'no session of a tunnel ends' }],
    limits: { virtualTime: '30s' },
  };

  /** The longest time between two messages that an end has read. */
  function longestGapMs({ observations }: ScenarioRun): number {
    const gaps = ['client', 'server'].flatMap((writer) => {
      const times = observations
        .filter(({ kind, data }) => kind === 'tunnel-read' && data['writer'] === writer && data['content'] !== 'end')
        .map(({ at }) => at);
      return times.slice(1).map((at, place) => at - times[place]!);
    });
    return Math.max(...gaps) / 1_000;
  }

  test('the loss of the active route leaves a gap only without the option', async () => {
    const first = (await runScenario(scenario)).observations.findLast(({ kind }) => kind === 'tunnel-moved');
    const faults = [silence(String(first!.data['to']), '3s')];
    const single = await runScenario({ ...scenario, faults });
    const double = await runScenario({ ...scenario, faults }, { set: { 'tunnels.redundant': true } });
    expect([single.findings, double.findings]).toEqual([[], []]);
    expect(longestGapMs(single)).toBeGreaterThan(400);
    // A message is written every 50 ms.
    expect(longestGapMs(double)).toBeCloseTo(50, -1);
    expect(double.measures['fail-over-time']).toBe(0);
  });

  test('the judge finds copies on a route that the policy ranks lower', async () => {
    // The planted bug: the client takes every route for free.
    const { commit } = Manager.prototype;
    vi.spyOn(Manager.prototype, 'commit').mockImplementation(function (this: Manager) {
      const { routes, current } = this.state;
      const free = routes.map((one) => ({ ...one, route: { ...one.route, costPerMb: 0 } }));
      if (current !== null) this.state.routes = free;
      return commit.call(this);
    });
    const routes = [{ name: 'free' }, { name: 'metered', costPerMb: 1 }, { name: 'dear', costPerMb: 1 }];
    const set = { 'tunnels.redundant': true, 'tunnels.routes': routes, 'nodes.gateway': 3 };
    const { findings } = await runScenario(scenario, { set });
    expect(JSON.stringify(findings)).toMatch(/sends copies on \w+, although cost-aware prefers free/u);
  });

  test.each([
    [[{ name: 'only' }], /redundant.*no effect.*only one route/u],
    [[{ name: 'free' }, { name: 'metered', costPerMb: 1 }], /redundant.*no effect.*the policy allows no copies/u],
  ])('the routes %j get a warning', async (routes, words) => {
    capturePrinted();
    const { idleKeys } = await scenarioOf(scenario, { set: { 'tunnels.redundant': true, 'tunnels.routes': routes } });
    expect(idleKeys.map(problemText)).toEqual([expect.stringMatching(words)]);
  });
});
