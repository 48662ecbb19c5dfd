/** The invariants hold in whole runs, and find the bugs that are planted in the ends. */
import { afterEach, describe, expect, test, vi } from 'vitest';
import { Manager, type ClientState } from '../../../../src/actors/tunnels/manager.ts';
import { tunnelReport } from '../../../../src/actors/tunnels/report.ts';
import { tunnelServer } from '../../../../src/actors/tunnels/server.ts';
import { Session } from '../../../../src/actors/tunnels/session.ts';
import { defineAct } from '../../../../src/crypto/acts.ts';
import { admitLink, digestOfTicket } from '../../../../src/protocols/tunnels/tunnel/acts.ts';
import { adviceOn, defaultRoute } from '../../../../src/protocols/tunnels/tunnel/options.ts';
import { runScenario, type RunOptions } from '../../../../src/testing/run-scenario.ts';
import { withActs } from '../../../support/tunnels/tunnel-rig.ts';

const scenario = `
name: small-tunnel
nodes: { tunnel-client: 1, tunnel-server: 1, gateway: 3 }
network: { latency: 10ms }
tunnels:
  policy: privacy-first
  routes: [{ name: open, privacy: 0, watts: 1 }, { name: proxied, privacy: 2, watts: 2 }, { name: mixed, privacy: 3, watts: 3 }]
  buffer: 32 KiB
  dwell: 100ms
  workload: { flows: 1, messages: 8, every: 200ms }
wrap: { gateway: { ids: [gateway-01], as: active-prober } }
faults: [{ id: silence, at: 700ms, for: 1s, gate: { from: { id: gateway-02 }, to: { tunnel-client: all } } }]
expect:
  - always: no session of a tunnel ends
  - eventually: every tunnel delivers all its messages
  - sometimes: a session left a silent route
  - sometimes: a replayed ticket was refused
limits: { virtualTime: 20s }
`;

const findingsOf = async (options?: RunOptions): Promise<string> =>
  JSON.stringify((await runScenario(scenario, options)).findings);
const { take, write } = Session.prototype;
const { commit } = Manager.prototype;

function plantInClient(change: (state: ClientState) => Partial<ClientState>): void {
  vi.spyOn(Manager.prototype, 'commit').mockImplementation(function (this: Manager) {
    return commit.call(Object.assign(this, { state: { ...this.state, ...change(this.state) } }));
  });
}

afterEach(() => void vi.restoreAllMocks());

test('a run keeps every promise, and its report says which route carried the session', async () => {
  const { findings, observations, measures } = await runScenario(scenario);
  expect(findings).toEqual([]);
  // A probe every 250 ms, and 200 ms for its answer.
  expect(measures['fail-over-time']).toBeCloseTo(450, -1);
  const reader = tunnelReport.read();
  for (const observation of observations) reader.observation(observation);
  expect(JSON.stringify(reader.tables())).toMatch(/privacy-first.*open 0, proxied [1-9].*mixed.*proxied.*silence/u);
});

test('an empty battery ends its node, at the time that its account gives', async () => {
  const { observations } = await runScenario(scenario, {
    set: {
      'tunnels.battery': { joules: 3, idleWatts: 1 },
      'tunnels.workload.messages': 100,
      faults: [],
      expect: [
        { sometimes: 'tunnel-battery-empty' },
        { eventually: 'battery-aware outlives performance-first by half' },
      ],
    },
  });
  // 1 W, and two links of 2 and 3 W.
  expect(observations.find(({ kind }) => kind === 'tunnel-battery-empty')?.data['seconds']).toBeCloseTo(0.5, 2);
  expect(observations.findLast(({ node }) => node === 'tunnel-client-00')!.at).toBeLessThan(2_000_000);
});

test('a route so narrow that probes wait behind data still delivers', async () => {
  const set = {
    'tunnels.routes': [{ name: 'narrow', privacy: 2 }],
    wrap: {},
    'limits.virtualTime': '100s',
    'tunnels.workload': { flows: 1, messages: 1, bytes: 16_000 },
    faults: [{ id: 'narrow', at: '0s', link: { from: { 'tunnel-client': 'all' }, to: 'all', bandwidth: '24 kbit/s' } }],
    expect: [{ eventually: 'every tunnel delivers all its messages' }, { sometimes: 'tunnel-link-silent' }],
  };
  expect(await findingsOf({ set })).toBe('[]');
});

describe('a planted bug is found:', () => {
  test('a receiver that takes repeated pieces', async () => {
    vi.spyOn(Session.prototype, 'take').mockImplementation(function (this: Session, piece, mayOpen) {
      const { expected } = this.state;
      if (piece.type !== 'data' || piece.seq >= expected) return take.call(this, piece, mayOpen);
      this.state.expected = piece.seq;
      take.call(this, piece, mayOpen);
      this.state.expected = expected;
      return undefined;
    });
    expect(await findingsOf()).toContain('a tunnel loses, doubles and reorders nothing');
  });

  test('a receiver that acknowledges a piece and drops it', async () => {
    vi.spyOn(Session.prototype, 'take').mockImplementation(function (this: Session, piece, mayOpen) {
      return take.call(this, piece.seq === 3 ? { ...piece, flow: 99 } : piece, mayOpen);
    });
    expect(await findingsOf()).toContain('a tunnel loses, doubles and reorders nothing');
  });

  test('a client that begins a new session instead of moving its own', async () => {
    vi.spyOn(Manager.prototype, 'commit').mockImplementation(function (this: Manager) {
      if (Object.values(this.state.links).some(({ phase }) => phase === 'silent')) {
        this.endSession(this.state.current!, 'planted');
      }
      return commit.call(this);
    });
    expect(await findingsOf()).toContain('no session of a tunnel ends');
  });

  test('a sender that does not count its buffer', async () => {
    vi.spyOn(Session.prototype, 'write').mockImplementation(function (this: Session, flow, writer) {
      this.state.outbox = { ...this.state.outbox, weight: 0 };
      write.call(this, flow, writer);
    });
    const set = { 'tunnels.workload': { flows: 4, messages: 8, every: '200ms', bytes: 9_000 } };
    expect(await findingsOf({ set })).toContain('the buffers of a tunnel are bounded');
  });

  test('a client that takes any route when its own is silent', async () => {
    plantInClient(({ links, routes }) =>
      Object.values(links).some(({ phase }) => phase === 'silent')
        ? { routes: routes.map((one) => ({ ...one, route: { ...one.route, privacy: 3 } })) }
        : {},
    );
    expect(await findingsOf()).toContain('opened open, which is below its privacy floor');
  });

  test('a client that never returns to the better route', async () => {
    plantInClient(({ moves }) => (moves > 0 ? { staysUntil: 1e12 } : {}));
    expect(await findingsOf({ set: { 'tunnels.workload.messages': 40 } })).toContain(
      'although privacy-first prefers mixed',
    );
  });

  test('a client that overlooks its low battery', async () => {
    const set = {
      'tunnels.policy': 'battery-aware',
      'tunnels.lowBattery': '100%',
      'tunnels.battery': { joules: 1_000 },
    };
    plantInClient(({ routes }) =>
      routes[0]!.bytes === 0
        ? {}
        : {
            routes: routes.map((one) => ({
              ...one,
              route: { ...one.route, watts: one.route.name === 'open' ? 9 : 1 },
            })),
          },
    );
    expect(await findingsOf({ set })).toContain('although battery-aware prefers open');
  });

  test.each([
    ['spent', 'replayedTicket'],
    ['forged', 'forgedTicket'],
  ])('a server that admits a %s ticket', async (word, overlooked) => {
    const lax = defineAct(admitLink.name, (caller: Parameters<typeof admitLink.run>[0], vault) => {
      const admission = admitLink.run(caller, vault);
      return 'refusal' in admission && admission.refusal === overlooked
        ? { ticket: digestOfTicket(caller.ticket) }
        : admission;
    });
    expect(await findingsOf({ roles: [withActs(tunnelServer, lax)] })).toContain(`admitted the ${word} ticket`);
  });
});

test('routes that cannot work are explained', async () => {
  const withRoutes = (names: string) =>
    runScenario(scenario, { set: { 'tunnels.routes': [...names].map((name) => ({ name })) } });
  await expect(withRoutes('aa')).rejects.toThrow(/two routes are named "a"/u);
  await expect(withRoutes('abcd')).rejects.toThrow(/"d" has no gateway/u);
  const section = { routes: [defaultRoute], policy: 'adaptive', policyOf: { 'tunnel-client-00': 'privacy-first' } };
  expect([adviceOn({ ...section, privacyFloor: 2 }).length, adviceOn({ ...section, privacyFloor: 1 }).length]).toEqual([
    1, 0,
  ]);
});

test.each([
  ['proxied', [1, 2]],
  ['mixed', [2, 1]],
  ['open', [0, 0]],
])(
  'with %s as the route without internet, a session leaves the internet and returns %j times',
  async (local, times) => {
    const routes = ['open', 'proxied', 'mixed'].map((name, at) => ({
      name,
      privacy: at + 1,
      needsInternet: name !== local,
    }));
    const names = ['a session left the internet', 'a session returned to the internet'];
    const set = {
      'tunnels.routes': routes,
      'tunnels.workload.messages': 12,
      expect: names.map((name) => ({ sometimes: name })),
    };
    const { sometimes, observations } = await runScenario(scenario, { set, records: ['tunnel-moved'] });
    expect(observations.map(({ data }) => data['to'])).toEqual(['proxied', 'mixed', 'proxied', 'mixed']);
    expect(names.map((name) => sometimes[name] ?? 0)).toEqual(times);
  },
);
