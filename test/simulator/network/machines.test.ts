/** The nodes of a machine share its fate, clock, region and device, and no link is between them. */
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { canBeSaid } from '../../../src/analysis/shrink/trials.ts';
import type { Observation } from '../../../src/kernel/properties.ts';
import { runScenario, scenarioOf, type ScenarioRun } from '../../../src/testing/run-scenario.ts';
import { greetersOver } from '../../support/machines/roles.ts';

const machine = ['left-00', 'right-00'];
const roles = {
  stream: greetersOver('stream'),
  datagram: greetersOver('datagram'),
  ending: greetersOver('stream', true),
  restorable: greetersOver('stream').map((role) =>
    role.name === 'left' ? { ...role, recovery: { about: 'goes on' } } : role,
  ),
};

const textWith = (more: string): string => `name: machines
nodes: { left: 3, right: 3 }
machines: [{ left: all, right: all }]
limits: { virtualTime: 3s }
expect: [{ sometimes: began }]
${more}
`;

async function run(more: string, transport: keyof typeof roles = 'stream', seed = 1): Promise<ScenarioRun> {
  const ran = await runScenario(textWith(more), { roles: roles[transport], seed });
  expect(ran.findings).toEqual([]);
  expect(canBeSaid(ran.scenario, ran.registry)).toBe(true);
  return ran;
}

const struck = (fault: string, transport?: keyof typeof roles) =>
  run(`faults: [{ id: it, at: 1s, ${fault} }]`, transport);
const of = ({ observations }: ScenarioRun, kind: string) => observations.filter((one) => one.kind === kind);
const nodesOf = (observations: readonly Observation[]) => observations.map(({ node }) => node).sort();
const secondLives = (ran: ScenarioRun) => of(ran, 'began').filter(({ data }) => data['life'] === 1);
const isLocal = ({ node, data }: Observation) => node.endsWith((data['from'] as string).slice(-3));
const meanwhile = (ran: ScenarioRun) => of(ran, 'heard').filter(({ at }) => at > 1_400_000 && at < 2_000_000);
const pairsOf = (heard: readonly Observation[]) => new Set(heard.map(({ node, data }) => `${data['from']}>${node}`));

describe.each(['{ left: 0..0 }', '{ ids: [left-00, right-00] }', '{ right: first }'])('a fault on %s', (who) => {
  it.each([
    `kill: ${who}, restart: 1s`,
    `powerOff: ${who}, restart: 1s`,
    `restart: ${who}`,
    `leave: ${who}, restart: 1s`,
  ])('ends each life of the machine once: %s', async (fault) => {
    const ran = await struck(fault);
    expect(nodesOf([...of(ran, 'world-killed'), ...of(ran, 'world-left')])).toEqual(machine);
    expect(nodesOf(secondLives(ran))).toEqual(machine);
  });

  it('pauses the machine', async () => {
    const hearing = nodesOf(meanwhile(await struck(`pause: ${who}, for: 1s`)));
    expect(new Set(hearing)).toEqual(new Set(['left-01', 'left-02', 'right-01', 'right-02']));
  });

  it('turns its clock once', async () => {
    const heard = meanwhile(await struck(`clock: { nodes: ${who}, jump: 10s }`));
    const ahead = heard.filter(({ data }) => Math.round((data['tookUs'] as number) / 1e6) === 10);
    expect(ahead).toEqual(heard.filter((one) => machine.includes(one.node) && !isLocal(one)));
  });

  it.each(['stream', 'datagram'] as const)('cuts it off, but does not divide it (%s)', async (transport) => {
    const outward = (pair: string) => /-00>.*[12]$/u.test(pair);
    for (const fault of [
      `partition: [${who}, rest]`,
      `gate: { from: ${who}, to: all }`,
      `link: { from: ${who}, to: all, delay: 2s }`,
    ]) {
      const pairs = [...pairsOf(meanwhile(await struck(`${fault}, for: 1s`, transport)))];
      expect(pairs.filter(outward)).toEqual([]);
      expect(pairs).toEqual(expect.arrayContaining(['left-00>right-00', 'right-00>left-00', 'left-01>right-02']));
    }
  });
});

it('a fault that strikes while a machine starts stops all its nodes', async () => {
  const ran = await run('faults: [{ id: it, at: { observe: began }, kill: { left: 0..0 }, restart: 1s }]');
  const early = of(ran, 'heard').filter(({ at, data }) => at < 1_000_000 && machine.includes(data['from'] as string));
  expect(early).toEqual([]);
  expect(pairsOf(meanwhile(ran)).size).toBe(30);
});

it('a restore of one node restarts the others of its machine', async () => {
  const ran = await struck('restore: { nodes: { right: 0..0 }, down: 100ms }, for: 500ms', 'restorable');
  expect(secondLives(ran).map(({ at }) => at)).toEqual([1_600_020, 1_600_020]);
  expect(ran.faultHits).toEqual({ it: 1 });
});

it('an upgrade of one node restarts the others of its machine', async () => {
  const to = join(import.meta.dirname, '../../support/machines/roles.ts');
  const fault = `{ id: it, at: 1s, upgrade: { nodes: { right: 0..0 }, to: ${to}, down: 100ms } }`;
  const ran = await runScenario(textWith(`faults: [${fault}]`), { roles: roles.stream });
  expect(nodesOf(secondLives(ran).filter(({ at }) => at === 1_100_020))).toEqual(machine);
  expect(ran.faultHits).toEqual({ it: 1 });
});

it('a machine joins as a whole', async () => {
  const late = of(await struck('join: { right: 0..0 }'), 'began').filter(({ at }) => at > 1_000_000);
  expect(nodesOf(late)).toEqual(machine);
});

it('a node that finishes leaves the others of its machine running', async () => {
  const ran = await run(
    `operate: [${['1s', '2.5s', '2.5s'].map((at, index) => `{ at: ${at}, node: left-0${index}, name: quit }`)}]`,
    'ending',
  );
  expect(nodesOf(of(ran, 'world-left'))).toEqual(['left-00', 'left-01', 'left-02']);
  expect(pairsOf(meanwhile(ran))).toContain('right-00>left-01');
  expect(of(ran, 'linked').findLast(({ node, at }) => node === 'right-00' && at < 2_000_000)!.data).toEqual({
    peer: 'left-00',
    isUp: false,
  });
});

it.each(['stream', 'datagram'] as const)('a %s within a machine meets only faults that name it', async (transport) => {
  const weather = 'network: { latency: 200ms, loss: 50%, bandwidth: 20kbit/s }\nclock: { skew: 5s, drift: 100ppm }';
  const fault =
    '{ id: it, at: 2s, link: { from: { left: 0..0 }, to: { right: 0..0 }, messages: [Hello], delay: 30ms } }';
  const local = of(await run(`${weather}\nfaults: [${fault}]`, transport), 'heard').filter(isLocal);
  const late = local.filter(({ data }) => Math.abs(data['tookUs'] as number) > 1_000);
  expect(local).toHaveLength(6 * 29);
  expect(late).toEqual(local.filter(({ node, at }) => node === 'right-00' && at > 2_020_000));
});

it('a machine is in one region', async () => {
  const regions = '{ names: [a, b], median: [[1ms, 300ms], [300ms, 1ms]], sigma: 0 }';
  const far = await Promise.all(
    [1, 2, 3].map(async (seed) => {
      const heard = meanwhile(await run(`network: { latency: { regions: ${regions} } }`, 'datagram', seed));
      return pairsOf(heard.filter(({ data }) => (data['tookUs'] as number) > 100_000)).size;
    }),
  );
  // Either all three are together, or one machine of two nodes is far from the other four.
  expect(far.filter((pairs) => pairs !== 0 && pairs !== 16)).toEqual([]);
  expect(far).toContain(16);
});

it('a machine has one battery, whose end stops all its nodes', async () => {
  const ran = await run('devices: [{ nodes: { right: 0..0 }, idle: 1, battery: 1.95 }]');
  expect(of(ran, 'world-killed').map(({ node, at }) => [node, at])).toEqual(machine.map((node) => [node, 2_000_000]));
  expect(of(ran, 'world-device-used').map(({ data }) => data['joules'])).toEqual([expect.closeTo(2, 2)]);
});

it.each([
  [
    'faults: [{ id: it, at: 1s, partition: [{ left: all }, { right: 0..0 }] }]',
    'share a machine, which a partition cannot',
  ],
  ['faults: [{ id: it, at: 1s, gate: { from: { id: left-00 }, to: { id: right-00 } } }]', 'no link is between them'],
  ['chaos: { until: 2s, atOnce: { left: 1 } }', 'which atOnce does not allow: give it at least "right: 1"'],
  ['chaos: { until: 2s, atOnce: { left: 1, right: 1 }, dead: { left: 1 } }', 'which dead does not allow'],
])('refuses %s', async (more, words) => {
  await expect(scenarioOf(textWith(more), { roles: roles.stream })).rejects.toThrow(words);
});

it('chaos strikes no more machines than any of their roles allows, and divides none', async () => {
  const chaos = `chaos: { until: 2s, strikes: 12, lasting: 100ms..600ms, recovery: 0s, kinds: [kill, partition], at: [heard],
  atOnce: { left: all, right: 1 }, dead: { left: 1, right: 1 } }`;
  let kills = 0;
  for (let seed = 1; seed <= 12; seed += 1) {
    const down = new Set<string>();
    for (const { kind, node } of (await run(chaos, 'datagram', seed)).observations) {
      if (kind === 'began') down.delete(node);
      if (kind !== 'world-killed' || !node.startsWith('right')) continue;
      kills += 1;
      expect(down.add(node).size).toBe(1);
    }
  }
  expect(kills).toBeGreaterThan(5);
});
