/** The passengers that are named before a run are those that then take no part. */
import { expect, test } from 'vitest';
import { runScenario, scenarioOf } from '../../src/testing/run-scenario.ts';
import { plain, scenarioFor } from './pairs/scenario.ts';

const workers = ['worker-00', 'worker-01', 'worker-02'];
const standing = { mesh: {}, radio: { width: 70, height: 1, range: 25, restFor: '0s' } };

const wordsOver = (carrier: 'mesh' | 'tunnels') => ({
  ...scenarioFor({ ...plain('rounds'), machines: 'some shared', carrier }),
  training: { model: 'bowl', dimensions: 4, rounds: 1 },
  limits: { virtualTime: '20s' },
});

async function compare(carrier: 'mesh' | 'tunnels', set: Record<string, unknown>) {
  const { notes } = await scenarioOf(wordsOver(carrier), { set });
  const warnings = notes.filter((note) => note.includes('cannot reach')).join('\n');
  const named = workers.filter((worker) => warnings.includes(worker));

  const { observations } = await runScenario(wordsOver(carrier), { set, records: ['peers-found'] });
  expect(named).toEqual(workers.filter((worker) => !observations.some(({ node }) => node === worker)));
  return { warnings, named };
}

test.for([
  ['mesh', { 'mesh.ttl': 3 }, /^$/u],
  ['mesh', { 'mesh.ttl': 2 }, /worker-02 cannot reach aggregator-00 over mesh: phone-03 is 3 links from phone-00/u],
  ['mesh', { 'mesh.ttl': 1, 'mesh.neighbours': 'ring' }, /mesh\.ttl is 1: raise mesh\.ttl/u],
  ['mesh', { 'mesh.neighbours': { 'phone-02': ['phone-00'] } }, /no path leads from phone-01 to phone-00/u],
  ['tunnels', {}, /^$/u],
  ['tunnels', { 'tunnels.routes': [{ name: 'a', address: 'tunnel-server-00' }] }, /^$/u],
  ['tunnels', { 'tunnels.routes': [{ name: 'a', address: 'gateway-07' }] }, /no route has a gateway/u],
  ['tunnels', { tunnels: { policyOf: { 'tunnel-client-01': 'privacy-first' }, privacyFloor: 3 } }, /privacy of 3/u],
] as const)('over %s with %j', async ([carrier, set, words]) => {
  expect((await compare(carrier, set)).warnings).toMatch(words);
});

test('phones that stand still are where the seed puts them', async () => {
  const counts = new Set<number>();
  for (const seed of [1, 2, 3, 4, 5]) counts.add((await compare('mesh', { ...standing, seed })).named.length);
  expect(counts.size).toBeGreaterThan(1);
});

test('phones that walk may meet', async () => {
  const notesWith = async (more: object) =>
    (await scenarioOf(wordsOver('mesh'), { set: { ...standing, 'radio.range': 1, ...more } })).notes.join();
  expect(await notesWith({})).toContain('raise radio.range');
  expect(await notesWith({ 'radio.walk': {} })).not.toContain('cannot reach');
});
