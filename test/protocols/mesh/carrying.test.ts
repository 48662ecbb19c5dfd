/** The mesh as a carrier, and the radio beside the internet, in whole runs. */
import { readFileSync } from 'node:fs';
import { protocol, role, Schema } from 'orrery';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { figuresOf } from '../../../src/scenario/machines/carry.ts';
import { toYaml } from '../../../src/scenario/write.ts';
import { runScenario, scenarioOf, type ScenarioRun } from '../../../src/testing/run-scenario.ts';

const training = parse(readFileSync(new URL('training.yaml', import.meta.url), 'utf8')) as Record<string, object>;
const without = (...keys: string[]) =>
  Object.fromEntries(Object.entries(training).filter(([key]) => !keys.includes(key)));
const seen = ({ observations }: ScenarioRun, kind: string) => observations.filter((one) => one.kind === kind);

const directly = () =>
  runScenario(without('machines', 'mesh', 'radio', 'carry'), {
    set: { 'nodes.phone': 0, expect: [{ eventually: 'training finished' }] },
  });

it.each([
  ['a line', {}, false],
  ['a ring that loses pieces', { 'mesh.neighbours': 'ring', 'radio.loss': '3%' }, true],
  ['links by position', { mesh: {}, radio: { width: 1, height: 1, restFor: '0s' } }, false],
])('a training gives the same model directly and over %s', async (name, set, isLossy) => {
  const run = await runScenario(name === 'links by position' ? without('mesh') : training, { set });
  const { modelHash } = (await directly()).execution.outcome;
  expect(modelHash).toMatch(/^[0-9a-f]{64}$/u);
  expect([run.findings, run.execution.outcome.modelHash, seen(run, 'mesh-sent')]).toEqual([[], modelHash, []]);
  const rejected = Object.keys(run.execution.rejected);
  expect([rejected.includes('pieceLost'), rejected.filter((reason) => reason.startsWith('tooMany'))]).toEqual([
    isLossy,
    [],
  ]);
});

it('states figures that follow the bandwidth of the radio, and keeps the radio when it is written', async () => {
  const rateWith = async (bandwidth: string): Promise<number> => {
    const { scenario, registry } = await scenarioOf(training, { set: { 'radio.bandwidth': bandwidth } });
    expect((await scenarioOf(toYaml(scenario, registry), {})).scenario).toEqual(scenario);
    return figuresOf(scenario.carry![0]!, scenario, registry).bytesPerSecond;
  };
  expect([await rateWith('1Gbit/s'), await rateWith('4864bit/s')]).toEqual([45_400, 454]);
});

it('makes up the messages that a scenario asks for, beside its passengers', async () => {
  const set = { mesh: { neighbours: 'line', messages: 2, sendFrom: '1500ms', sendUntil: '1600ms' } };
  const run = await runScenario(training, { set });
  expect([run.findings, seen(run, 'mesh-delivered').length]).toEqual([[], 2]);
});

const pings = protocol('pings', {
  transport: 'datagram',
  messages: { Ping: {} },
  observations: { pinged: {}, linked: {}, charge: { percent: Schema.Finite } },
});
const gauge = role('gauge', {
  protocol: pings,
  start: (node) => node.after('100ms', 'ping'),
  timers: { ping: (node) => node.send('gauge-01', 'Ping', {}) },
  on: {
    Ping: (_, node) => node.observe('pinged', {}),
    linkUp: (_, node) => node.observe('linked', {}),
    deviceRead: ({ device }, node) => node.observe('charge', { percent: device.batteryPercent ?? -1 }),
  },
});

it('leaves the network to other roles, and shares its battery with their machine', async () => {
  const run = await runScenario(
    {
      name: 'beside',
      nodes: { phone: 2, gauge: 2 },
      machines: [['gauge-00', 'phone-00']],
      network: { latency: '7ms' },
      radio: { width: 1, height: 1, loss: '100%', battery: { least: 4, most: 4, idle: 1, scan: 0, send: 0 } },
      mesh: { posts: 1, sendFrom: '2s', sendUntil: '2s' },
      limits: { virtualTime: '6s' },
      expect: [{ sometimes: 'pinged' }],
    },
    { roles: [gauge] },
  );
  const charges = (node: string) =>
    seen(run, 'charge').flatMap((one) => (one.node === node ? [one.data['percent']] : []));
  expect([run.findings, seen(run, 'linked'), seen(run, 'mesh-delivered')]).toEqual([[], [], []]);
  expect([charges('gauge-00'), charges('gauge-01')]).toEqual([[100, 75, 50, 25], [-1]]);
  expect(
    seen(run, 'world-killed')
      .map(({ node, at }) => `${node} ${at}`)
      .sort(),
  ).toEqual(['gauge-00 4000000', 'phone-00 4000000', 'phone-01 4000000']);
});

it.each([
  [without('mesh', 'radio'), {}, 'the carrier has no links: add it, or set mesh.neighbours'],
  [
    without('mesh', 'machines', 'carry'),
    { expect: [{ eventually: 'training finished' }] },
    'put the phones under machines',
  ],
  [training, { 'radio.bandwidth': '0bit/s' }, 'must be greater than 0'],
  [
    training,
    { 'mesh.neighbours': { 'phone-00': ['phone-07'] } },
    'names phone-07, but the phones are phone-00 to phone-03',
  ],
  [training, { 'mesh.neighbours': { 'phone-00': ['phone-00'] } }, 'links a phone to itself'],
  [training, { 'mesh.neighbours': 'all', 'nodes.phone': 66 }, 'more than 64 neighbours'],
  [training, { 'mesh.syncEvery': 'off' }, 'keys by sync'],
])('refuses links that cannot work (%#)', async (words, set, message) => {
  await expect(runScenario(words, { set })).rejects.toThrow(message);
});
