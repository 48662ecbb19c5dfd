/** What a scenario with a Flower project may say. No test here starts Python. */
import { Count, protocol, role } from 'orrery';
import { runScenario } from 'orrery/testing';
import { expect, test } from 'vitest';
import { projectChaos } from '../../../src/protocols/flower/defaults.ts';
import { liveRefusals } from '../../../src/scenario/live-refusals.ts';
import { loadPlanted } from '../../actors/flower/planted-runs.ts';

const link = { id: 'superlink-00' };

test.each([
  [{ faults: [{ id: 'a', at: '5s', kill: link }] }, 'kill cannot strike a superlink: Flower does not resume'],
  [{ faults: [{ id: 'a', at: '5s', restart: { superlink: 'running' } }] }, 'restart cannot strike a superlink'],
  [{ faults: [{ id: 'a', at: '5s', compute: { nodes: link, fail: '5%' } }] }, 'compute cannot strike a superlink'],
  [{ chaos: { ...projectChaos, atOnce: { superlink: 'all' } } }, 'cannot strike a superlink'],
  [{ wrap: { supernode: { as: 'label-flip', count: 1 } } }, 'not of role supernode'],
  [{ wrap: { supernode: { as: 'backdoor', count: 1 } } }, 'not of role supernode'],
])('%j is refused', async (words, message) => {
  await expect(loadPlanted(words)).rejects.toThrow(message);
});

test('the link may pause, but not run live', async () => {
  const { scenario, registry } = await loadPlanted({ faults: [{ id: 'a', at: '5s', pause: link, for: '1s' }] });
  const [refusal] = liveRefusals({ ...scenario, world: 'tcp' }, registry.adversaries, registry.roles);
  expect(refusal).toContain('deploy the project with Flower itself');
});

test.each([
  ['0%', 'all', [1]],
  ['50%', 'all', [1, 2, 3]],
  ['50%', 2, [1, 2]],
])('chaos with together: %s and atOnce: %s strikes groups of %j', async (together, supernode, sizes) => {
  const chaos = { ...projectChaos, strikes: 60, lasting: '1s', together, atOnce: { supernode } };
  const { faults } = (await loadPlanted({ chaos })).scenario;
  const struck = faults.map(({ effect }) => 'who' in effect && effect.who.kind === 'nodes' && effect.who.nodes.length);
  expect(new Set(struck)).toEqual(new Set(sizes));
});

test("a user's own role superlink and section flower keep their meaning", async () => {
  const own = protocol('flower', { messages: {}, observations: { grown: {} }, options: { project: Count } });
  const superlink = role('superlink', { protocol: own, start: (node) => node.observe('grown') });
  const scenario = {
    name: 'own',
    nodes: { superlink: 2 },
    flower: { project: 7 },
    faults: [{ id: 'a', at: '1s', restart: link }],
    expect: [{ sometimes: 'grown' }],
  };
  expect(await runScenario(scenario, { roles: [superlink] })).toMatchObject({
    verdict: 'pass',
    sometimes: { grown: 3 },
  });
});
