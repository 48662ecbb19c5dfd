/** Sessions in whole runs: under adversaries, under chaos, with planted bugs, and in the live worlds. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { createMachine } from 'xstate';
import { definePart } from '../../../src/actors/peers/part.ts';
import { peer, peerWith } from '../../../src/actors/peers/peer.ts';
import { sessionReport } from '../../../src/actors/peers/session-report.ts';
import { timerEvent, type PeerContext } from '../../../src/actors/peers/session-state.ts';
import { act, type ActFunction, type Effects, type RoleDefinition } from '../../../src/authoring/actors/define.ts';
import { runScenario } from '../../../src/testing/run-scenario.ts';
import { numbersPart } from '../../support/networks/peer-network.ts';
import { sweep } from '../../support/sampled.ts';
import { runInWorld } from '../../support/simulations/run-in-world.ts';
import { seedsFrom } from '../../support/simulations/shipped-scenarios.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const pathOf = (path: string): string => fileURLToPath(new URL(path, import.meta.url));
const chaos = pathOf('../../../scenarios/sessions-chaos.yaml');
const flood = pathOf('../../../scenarios/flood-of-identities.yaml');
const example = /```yaml\n(name: .*?)```/su.exec(
  readFileSync(pathOf('../../docs/further-cases/peers.md'), 'utf8'),
)![1]!;

describe.each([{ 'sessions.pattern': 'XX' }, { 'sessions.pattern': 'XK' }, { 'sessions.handshake': 'compatible' }])(
  '%j',
  (set) => {
    test('recovers from chaos', async () => {
      for (const seed of sweep(seedsFrom(1, 20), { secondsEach: 0.1, secondsMax: 0.8 }, JSON.stringify(set))) {
        expect([seed, (await runScenario(chaos, { seed, set })).findings]).toEqual([seed, []]);
      }
    });

    test.each([
      ['identity-flood', /addressFull/u],
      ['slow-handshakes', /addressFull/u],
      ['bad-keys', /badKey/u],
      ['other-version', /otherVersion/u],
      ['handshake-replay', /replayed/u],
      ['handshake-reflection', /noHandshake/u],
    ])('refuses and counts %s while the others go on', async (as, reason) => {
      const more = { 'nodes.peer': 4, 'sessions.outsiders': 1, wrap: { peer: { ids: ['peer-03'], as } } };
      const promises = [{ sometimes: 'a session was opened' }, { eventually: 'all honest peers reach each other' }];
      const run = await runScenario(example, {
        set: { ...set, ...more, ...('sessions.handshake' in set ? { expect: promises } : {}) },
      });
      expect(run.findings).toEqual([]);
      expect(Object.keys(run.execution.rejected).join()).toMatch(reason);
    });
  },
);

test('the report shows that a flood reaches the cap', async () => {
  const reader = sessionReport.read();
  for (const observation of (await runScenario(flood)).observations) reader.observation(observation);
  const { sessions, ends } = reader.tables();
  expect(sessions!.rows.map((row) => row[sessions!.columns.indexOf('connections')])).toEqual([6, 6, 6]);
  expect(ends!.rows.map(([, reason]) => reason)).toContain('evicted');
});

type Bug = (context: PeerContext, original: (context: PeerContext) => Effects<PeerContext>) => Effects<PeerContext>;

/** The role with other reactions to some events. */
function planted(bugs: Readonly<Record<string, Bug>>): RoleDefinition {
  const { config } = peer.machine;
  const on = { ...config.states!['running']!.on } as Record<string, { actions: unknown }>;
  for (const [type, bug] of Object.entries(bugs)) {
    const { decide } = on[type]!.actions as ActFunction;
    const react = act<PeerContext, { type: string }>(({ context, event }) =>
      bug(context, (given) => decide({ context: given, event }) as Effects<PeerContext>),
    );
    on[type] = { actions: react };
  }
  return { ...peer, machine: createMachine({ ...config, states: { ...config.states, running: { on } } } as never) };
}

const reversesQueue: Bug = (context, original) =>
  original({
    ...context,
    outboxes: context.outboxes.map((outbox) => ({ ...outbox, messages: outbox.messages.toReversed() })),
  });
const keepsHandshakes: Bug = (context, original) => {
  const effects = original(context);
  const { sessions } = effects.wholeContext!;
  const gone = context.sessions.filter(
    (one) => one.peer === '' && !sessions.some(({ id, link }) => id === one.id && link === one.link),
  );
  return { ...effects, wholeContext: { ...effects.wholeContext!, sessions: [...gone, ...sessions] } };
};
const blamesOutages = definePart({ ...numbersPart, sessionDown: (node, name) => node.blame(name, 'gone') });

test.each([
  ['no deadlines', planted({ [timerEvent('sessions')]: () => ({}) }), chaos, 'all honest peers reach each other'],
  [
    'a queue that is sent backwards',
    planted({ SessionAccepted: reversesQueue }),
    chaos,
    'a session delivers each probe once, in order',
  ],
  ['evicted handshakes that stay', planted({ vaultDone: keepsHandshakes }), flood, 'a peer stays within its caps'],
  ['blame for outages', peerWith([blamesOutages]), chaos, 'no honest peer is banned'],
])('a hunt finds a planted bug: %s', async (_, role, file, property) => {
  let found = '';
  for (let seed = 1; seed <= 60 && !found.includes(property); seed += 1) {
    found += JSON.stringify((await runScenario(file, { seed, roles: [role] })).findings);
  }
  expect(found).toContain(property);
});

test('the example of the manual passes', async () => expect((await runScenario(example)).verdict).toBe('pass'));

test.each(['memory', 'tcp'] as const)("peers know each other's keys in the world %s", async (world) => {
  const file = join(temporaryFolder(), 'peers.yaml');
  writeFileSync(
    file,
    JSON.stringify({
      name: 'peers',
      about: 'Two peers.',
      nodes: { peer: 2 },
      sessions: { probeEvery: '100ms', strangers: 'refuse' },
      limits: { virtualTime: '10m' },
      expect: [{ always: 'agreement' }, { sometimes: 'a session was opened' }],
    }),
  );
  const answered = new Set<string>();
  const { verdict } = await runInWorld(file, {
    world,
    pack: 2,
    until: ({ kind, node }) => kind === 'probe-answered' && answered.add(node).size === 2,
  });
  expect([answered.size, verdict.findings.map((finding) => finding.class)]).toEqual([2, ['interrupted']]);
});
