/** A server that is killed starts again with its files. Four rounds halve the distance from 0 to 16. */
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { orreryHere } from '../../support/orrery-here.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { useFlower } from './planted-runs.ts';
import { projectPath, simulateProject } from './project-results.ts';
import { RealScripts } from './real-scripts.ts';

useFlower();

const resumed = { resumedAfter: 2, weight: 15 };
const inThirdSave = { at: { observe: 'flower-saving', occurrence: 3 } };

describe.for([
  ['an app', (saving: string) => ({ config: { saving } })],
  ['scripts', (saving: string) => ({ server: `server.py :0 ${saving}`, clients: 'client.py :0 {index}' })],
] as const)('%s', ([, optionsOf]) => {
  function simulate(saving: string, moment: object): Promise<unknown> {
    const faults = [{ id: 'kill', ...moment, kill: { id: 'superlink-00' }, restart: '5s' }];
    return simulateProject('resuming', { nodes: 2, options: { ...optionsOf(saving), serverRestarts: true }, faults });
  }

  test('a kill between saves leaves the newest checkpoint', async () => {
    expect(await simulate('numbered', { at: 'round 3' })).toEqual(resumed);
  });

  test('a kill inside a save tears the checkpoint, unless that is renamed into place', async () => {
    await expect(simulate('overwrite', inThirdSave)).rejects.toThrow('BadZipFile');
    expect(await simulate('rename', inThirdSave)).toEqual(resumed);
  });

  test.for([
    ['overwrite', 'hunt=found'],
    ['rename', 'hunt=clean'],
  ] as const)('a hunt of %s says %s', async ([saving, result]) => {
    const folder = temporaryFolder();
    cpSync(projectPath('resuming'), folder, { recursive: true });
    const options = Object.entries({ ...optionsOf(saving), serverRestarts: true });
    const flags = options.flatMap(([key, value]) => ['--set', `flower.${key}=${JSON.stringify(value)}`]);
    const { stdout, stderr } = await orreryHere(['hunt', '.', '--seeds', '1..16', '--jobs', '1', '--first', ...flags], {
      folder,
    });
    expect(stdout, stderr).toContain(result);
    expect((stdout + stderr).includes('BadZipFile')).toBe(saving === 'overwrite');
  });
});

test('on real Flower too, only the server that renames survives a kill inside a save', async () => {
  const [planted, sound] = [new RealScripts('resuming'), new RealScripts('resuming')];
  expect([await planted.run('overwrite', '3'), await planted.run('overwrite')]).toEqual([null, 1]);
  expect(planted.log).toContain('np.load(newest)');
  expect([await sound.run('rename', '3'), await sound.run('rename')]).toEqual([null, 0]);
  expect(JSON.parse(readFileSync(join(sound.folder, 'result.json'), 'utf8'))).toEqual(resumed);
});
