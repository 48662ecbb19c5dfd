/** A server that is killed starts again with its files. Four rounds halve the distance from 0 to 16. */
import { cpSync } from 'node:fs';
import { afterAll, describe, expect, test } from 'vitest';
import { orreryHere } from '../../support/orrery-here.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { huntProject } from './default-hunt.ts';
import { useFlower } from './planted-runs.ts';
import { projectPath, simulateProject } from './project-results.ts';
import { stopRealFlower } from './real-flower.ts';
import { RealScripts } from './real-scripts.ts';

useFlower();
afterAll(stopRealFlower);

const resumed = { resumedAfter: 2, weight: 15 };
const inThirdSave = { at: { observe: 'flower-saving', occurrence: 3 } };
const seeds = 8;

const appWith = (saving: string) => ({ config: { saving } });
const scriptsWith = (saving: string) => ({ server: `server.py :0 ${saving}`, clients: 'client.py :0 {index}' });

const listOverrides = (options: object): string[] =>
  Object.entries({ ...options, serverRestarts: true }).map(([key, value]) => `flower.${key}=${JSON.stringify(value)}`);

/** The first failure of the default hunt, if it has one. */
async function hunt(options: object): Promise<unknown[]> {
  const overrides = [...listOverrides(options), 'nodes.supernode=2'];
  const { failures } = await huntProject(projectPath('resuming'), {}, { seeds, overrides, isSought: () => true });
  return [...failures];
}

describe.for([
  ['an app', appWith],
  ['scripts', scriptsWith],
] as const)('%s', ([, optionsOf]) => {
  function simulate(saving: string, moment: object): Promise<unknown> {
    const faults = [{ id: 'kill', ...moment, kill: { id: 'superlink-00' }, restart: '5s' }];
    return simulateProject('resuming', { nodes: 2, options: { ...optionsOf(saving), serverRestarts: true }, faults });
  }

  test('a kill between saves leaves the newest checkpoint', async () => {
    expect(await simulate('numbered', { at: 'round 3' })).toEqual(resumed);
  });

  test('a kill inside a save leaves a checkpoint that is renamed into place', async () => {
    expect(await simulate('rename', inThirdSave)).toEqual(resumed);
  });

  test('a hunt finds that a kill tears a checkpoint that is overwritten', async () => {
    expect(JSON.stringify(await hunt(optionsOf('overwrite')))).toContain('BadZipFile');
  });
});

test('a hunt of scripts that rename finds nothing', async () => {
  expect(await hunt(scriptsWith('rename'))).toEqual([]);
});

test('the command hunts an app that renames, and finds nothing', async () => {
  const folder = temporaryFolder();
  cpSync(projectPath('resuming'), folder, { recursive: true });
  const flags = listOverrides(appWith('rename')).flatMap((override) => ['--set', override]);
  const { stdout, stderr } = await orreryHere(['hunt', '.', '--seeds', `1..${seeds}`, '--jobs', '1', ...flags], {
    folder,
  });
  expect(stdout, stderr).toContain('hunt=clean');
  expect(stdout + stderr).not.toContain('BadZipFile');
});

test('on real Flower too, only the server that renames survives a kill inside a save', async () => {
  const [planted, sound] = [new RealScripts('resuming'), new RealScripts('resuming')];
  expect([await planted.run('overwrite', '3'), await planted.run('overwrite')]).toEqual([null, 1]);
  expect(planted.log).toContain('np.load(newest)');
  expect([await sound.run('rename', '3'), await sound.run('rename')]).toEqual([null, 0]);
  expect(sound.readResult()).toEqual(resumed);
});
