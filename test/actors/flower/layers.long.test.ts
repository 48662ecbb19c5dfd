/** Which arrays the rules take for the model, and which weights a restarted server may load. */
import { expect, test } from 'vitest';
import { narrate } from '../../../src/actors/flower/narration.ts';
import { ruleNames } from '../../../src/protocols/flower/rules.ts';
import { huntProject, type Config } from './default-hunt.ts';
import { runPlanted, useFlower } from './planted-runs.ts';
import { projectPath } from './project-results.ts';

const project = projectPath('layers');
const restarts = { seeds: 12, overrides: ['flower.serverRestarts=true'], isSought: () => true };

useFlower();

test.for<[Config, string]>([
  [{ trains: 'second' }, 'next model = mean'],
  [{ trains: 'second', returns: 'second' }, 'no shared model'],
  [{ server: 'changes' }, 'send only changes'],
])('%j is sound, and the hunt says "%s"', async ([config, words]) => {
  const { notes, failures } = await huntProject(project, config, { seeds: 3 });
  expect([...failures]).toEqual([]);
  expect(notes).toContain(words);
});

test.for<Config>([{ trains: 'none' }, { trains: 'second', server: 'drops' }])('%j does not move', async (config) => {
  const { failures } = await huntProject(project, config, { seeds: 0 });
  expect([...failures.keys()]).toEqual([ruleNames.movement]);
});

test.for([
  ['round', 'the model that it sent in round 1'],
  ['stale', 'has 3 rounds of training, expected 4'],
  ['random', 'weights that it never had'],
] as const)('a server that loads "%s" loses training', async ([loads, words]) => {
  const { failures } = await huntProject(project, { loads }, restarts);
  expect(failures.get(ruleNames.resume)?.message).toContain(words);
});

test.for<Config>([
  ...['all', 'nothing', 'weights', 'rounded', 'older'].map((loads) => ({ loads })),
  { trains: 'second' },
])('a server with %j resumes soundly', async (config) => {
  const { notes, failures } = await huntProject(project, config, restarts);
  expect(notes).toContain('still has 4 rounds');
  expect([...failures]).toEqual([]);
});

test('the rule resume can be turned off', async () => {
  const overrides = [...restarts.overrides, 'flower.rules.resume=false'];
  expect([...(await huntProject(project, { loads: 'round' }, { ...restarts, overrides })).failures]).toEqual([]);
});

test('`why` forgets the ids that nodes had before the server restarted', async () => {
  const faults = [{ id: 'kill', at: 'round 2', kill: { id: 'superlink-00' }, restart: '5s' }];
  const online = new Map<number, string>();
  const { of } = await runPlanted(
    { flower: { project, serverRestarts: true }, faults },
    (one) => void narrate(one, online),
  );
  expect(of('flower-node-online')).toHaveLength(6);
  expect(online.size).toBe(3);
});
