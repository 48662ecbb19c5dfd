/** A small mesh keeps its promises. */
import { fileURLToPath } from 'node:url';
import { protocol, role } from 'orrery';
import { expect, it } from 'vitest';
import { meshReport } from '../../../src/actors/mesh/report.ts';
import { runScenario } from '../../../src/testing/run-scenario.ts';

const file = fileURLToPath(new URL('fair.yaml', import.meta.url));

it('delivers to all that are reachable, and reports it', async () => {
  const { findings, observations, measures } = await runScenario(file);
  expect([findings, measures['meshDeliveredOfReachable']]).toEqual([[], 1]);
  const reader = meshReport.read();
  for (const observation of observations) reader.observation(observation);
  const { reach, 'mesh-delivery': curve } = reader.tables();
  const all = reach!.rows.find(([kind, who]) => kind === 'private' && who === 'all')!;
  expect(all.slice(2, 4)).toEqual([16, 16 * measures['meshDelivered']!]);
  expect(curve!.rows.findLast(([kind]) => kind === 'private')![2]).toBeCloseTo(100 * measures['meshDelivered']!);
});

it('is scored beside a role of the user that has the names of its observations', async () => {
  const own = protocol('counts', { messages: {}, transport: 'datagram', observations: { 'mesh-delivered': {} } });
  const roles = [role('counter', { protocol: own, start: (node) => node.observe('mesh-delivered', {}) })];
  const wanted = [{ sometimes: 'mesh-delivered' }, { eventually: { meshDelivered: '> 0' } }];
  const set = { nodes: { phone: 8, counter: 1 }, 'limits.virtualTime': '30s', expect: wanted };
  const { findings, measures } = await runScenario(file, { roles, set, records: [] });
  expect([findings, measures['meshDelivered']! > 0]).toEqual([[], true]);
});

it.each([
  ['many messages', { messages: 0, posts: 80, long: '0%' }],
  ['the longest texts', { messages: 1, posts: 1, size: '16 KiB', long: '0%' }],
])('two phones exchange %s', async (_, mesh) => {
  const set = {
    'nodes.phone': 2,
    radio: { width: 1, height: 1, places: [] },
    mesh,
    expect: [{ sometimes: 'mesh-delivered' }],
  };
  const { findings, observations } = await runScenario(file, { set, records: ['mesh-delivered'] });
  expect([findings, observations.length]).toEqual([[], mesh.messages + mesh.posts]);
});

it('without couriers it fails, and says who missed a message', async () => {
  const {
    findings: [first],
  } = await runScenario(file, { set: { 'mesh.copies': 'off' }, records: [] });
  expect(first).toMatchObject({
    class: 'fail',
    property: '99% of the reachable recipients get their private messages',
  });
  expect(first!.facts[0]!.words).toMatch(/^phone-\d+ missed what phone-\d+ sent at/u);
});

it('spray and wait makes no more couriers than there are copies', async () => {
  const { observations, sometimes } = await runScenario(file, {
    set: { 'mesh.copies': 8 },
    records: ['mesh-envelope-taken'],
  });
  const couriers = [...Map.groupBy(observations, ({ data }) => data['packet']).values()].map(({ length }) => length);
  expect(Math.max(...couriers)).toBe(8);
  expect(sometimes['a courier delivered a message']).toBeGreaterThan(0);
});

it.each([
  ['lifetime', '25h', '24h at most'],
  ['retryAfter', '1ms', 'at least 100ms'],
  ['syncEvery', '1ms', 'at least 1s'],
  ['sendUntil', '1s', 'before'],
])('refuses %s: %s', async (key, value, words) => {
  await expect(runScenario(file, { set: { [`mesh.${key}`]: value } })).rejects.toThrow(words);
});
