/** A user's own roles in a simulated network with invitations. */
import { expect, test } from 'vitest';
import { asItWas } from '../../../src/kernel/storage/recovery.ts';
import { runScenario, type ScenarioRun } from '../../../src/testing/run-scenario.ts';
import { hub, site } from '../../live/service/membership/roles.ts';

const base = { name: 'greetings', nodes: { hub: 2, site: 2 }, invite: 'site' };
const roles = [hub, { ...site, recovery: asItWas }];
const run = (words: object): Promise<ScenarioRun> => runScenario({ ...base, ...words }, { roles });

const invite = { at: '1s', node: 'hub-00', name: 'roster.invite', input: { role: 'site' }, expect: 'answered' };
const join = { node: 'site-01', name: 'roster.join', expect: 'answered' };
const remove = { at: '3s', node: 'hub-00', name: 'roster.remove', input: { node: 'site-00' }, expect: 'answered' };
const viewAt = (at: string, node = 'hub-01') => ({ at, node, name: 'view' });

const dataOf = ({ observations }: ScenarioRun, wanted: string) =>
  observations.filter(({ kind }) => kind === wanted).map(({ data }) => data);
const viewsOf = (result: ScenarioRun) =>
  dataOf(result, 'world-operation-ended').flatMap((end) => (end['name'] === 'view' ? [end['result']] : []));

test('a site is heard once it has joined, and stops once it is removed', async () => {
  const result = await run({ operate: [viewAt('900ms'), invite, remove, viewAt('5s')] });

  expect(result.findings).toEqual([]);
  expect(viewsOf(result)).toEqual([
    { version: 2, nodes: ['hub-00', 'hub-01', 'site-00'], removed: [], heard: ['site-00'] },
    { version: 5, nodes: ['hub-00', 'hub-01', 'site-01'], removed: ['site-00'], heard: ['site-00', 'site-01'] },
  ]);
  expect(dataOf(result, 'roster-left')).toEqual([{ node: 'site-00' }]);
  expect(JSON.stringify(result.observations)).not.toContain('secret');
});

test('a node admits only the members that its own steward knows', async () => {
  const faults = [{ id: 'cut', at: '900ms', for: '4s', partition: [{ id: 'hub-00' }, { id: 'hub-01' }] }];
  const result = await run({ faults, operate: [invite, viewAt('4s'), viewAt('4s', 'hub-00'), viewAt('12s')] });

  const heard = viewsOf(result).map((view) => (view as { heard: string[] }).heard.length);
  expect(heard.slice(0, 2).sort()).toEqual([1, 2]);
  expect(heard[2]).toBe(2);
});

test('a second site is refused with the same invitation, and an expired one admits nobody', async () => {
  const rival = { ...join, node: 'site-02', input: { invitation: 'site-01' }, expect: { declined: 'already used' } };
  expect((await run({ nodes: { hub: 2, site: 3 }, operate: [invite, join, rival] })).findings).toEqual([]);

  const brief = { ...invite, input: { role: 'site', validSeconds: 1 } };
  const late = { ...join, at: '3s', expect: { declined: 'expired at' } };
  expect((await run({ operate: [brief, late] })).findings).toEqual([]);
});

test.each([
  ['hub-00', 3],
  ['hub-00', 4],
  ['site-01', 4],
])('owners repeat what a kill of %s at version %i has broken', async (id, version) => {
  const at = { observe: 'roster-adopted', where: { version } };
  const result = await run({ faults: [{ id: 'kill', at, kill: { id }, restart: '8s' }], operate: [invite, join] });

  expect(result.findings).toEqual([]);
  expect(dataOf(result, 'roster-adopted').at(-1)).toMatchObject({
    invited: [],
    keys: { 'site-01': expect.any(String) },
  });
});

test('a restored registrar starts with the old roster, and learns the removal from a follower', async () => {
  const faults = [{ id: 'lost', at: '2s', for: '2s', restore: { nodes: { id: 'hub-00' } } }];
  const result = await run({ faults, operate: [remove] });

  const own = dataOf(result, 'roster-adopted').filter(({ node }) => node === 'hub-00');
  expect(own.map(({ version }) => version)).toEqual([1, 2, 3, 4, 3, 4]);
  expect(result.findings).toEqual([]);
});

test.each([
  [{ id: 'late', at: '2s', join: { id: 'site-01' } }, 1],
  [{ id: 'away', at: '1s', leave: { id: 'site-01' }, restart: '1s' }, 2],
])('the fault $id takes the steward along', async (fault, members) => {
  const result = await run({ faults: [fault], operate: [viewAt('1500ms'), viewAt('5s')] });
  expect(result.findings).toEqual([]);
  expect(viewsOf(result)).toMatchObject([{ version: 1 + members }, { heard: ['site-00', 'site-01'] }]);
});

test('a fault of a link can name the messages of stewards', async () => {
  const link = { from: { id: 'site-01' }, to: { id: 'hub-00' }, delay: '2s', messages: ['RosterAsked'] };
  const result = await run({ faults: [{ id: 'slow', at: '0s', for: '1s', link }], operate: [viewAt('1500ms')] });
  expect(result.findings).toEqual([]);
  expect(viewsOf(result)).toMatchObject([{ heard: ['site-00'] }]);
});

test('a workload and the final checks call the nodes, and not their stewards', async () => {
  const result = await run({ workload: { calls: 8 }, finally: {}, expect: [{ eventually: 'recovers' }] });
  expect(result.findings).toEqual([]);
  expect(Object.keys(result.operations)).toEqual(['view']);
});

test('a property that had nothing to judge does not pass', async () => {
  const { verdict } = await run({ operate: [invite], expect: [{ always: 'a removed site gets nothing new' }] });
  expect(verdict).toBe('vacuous');
});

test.each([
  [{ invite: 'sight' }, 'expected hub, site'],
  [{ invite: ['hub', 'site'] }, 'a node of your own must sign the roster'],
  [{ invite: [] }, 'roster.invite needs a network with invitations'],
  [{ world: 'tcp' }, 'starts no registrar'],
  [{ nodes: { hub: 2, site: [0, 2] } }, 'would admit site-01, and not site-02'],
  [{ operate: [{ ...invite, input: { role: 'hub' } }] }, 'the role site does not handle rosterChanged'],
  [{ operate: [{ ...join, node: 'hub-01' }] }, 'hub-01 gets no invitation'],
  [{ operate: [{ name: 'roster.list' }] }, 'name one under "node"'],
  [{ operate: [{ node: 'hub-00', name: 'training.list' }] }, 'unknown operation "training.list"'],
  [{ faults: [{ id: 'gone', at: '1s', leave: { id: 'site-00' }, roster: true }] }, 'only the registrar changes'],
])('%j is refused', async (words, message) => {
  await expect(run({ operate: [invite], ...words })).rejects.toThrow(message);
});
