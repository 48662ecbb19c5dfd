/** From the package, a user who has written no invariant finds a silent bug, understands it, and mends it. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { writePatients } from './patients.ts';
import { prepareWarmUsers, type User } from './user.ts';

const createUser = prepareWarmUsers();
const star = readFileSync(join(import.meta.dirname, '../../protocols/learning/own-roles/laws/star.ts'), 'utf8');
const writeRoles = (traits: string[]) =>
  `${star}\nexport const [server, device] = makeStar(${JSON.stringify(traits)});`;

const scenario = {
  name: 'clinics',
  roles: { server: './roles.ts', device: './roles.ts' },
  nodes: { server: 1, device: 4 },
  training: { dataset: 'csv:patients.csv', label: 'stage', model: 'softmax', rounds: 6 },
  expect: [{ sometimes: 'round-finished' }],
};

function startProject(): User {
  const user = createUser();
  user.variables['ORRERY_STORY_SECONDS'] = '0';
  user.write('patients.csv', writePatients(0, 300));
  return user;
}

test('laws: a hunt finds lost momentum, and the find repeats, shrinks and is explained', async () => {
  const user = startProject();
  user.write('clinics.yaml', scenario);
  user.write('roles.ts', writeRoles(['momentum', 'forgetsMomentum']));

  const { exitCode, stdout, stderr } = await user.attempt(
    'hunt clinics.yaml --search guided --runs 60 --first --jobs 1',
  );
  expect(exitCode).toBe(20);
  expect(stderr).toMatch(/Laws of training in force: .*\bstate\b/u);
  expect(stderr).toContain("declare in learning(…): staleness: 'none'; weighs: 'rows'");
  const sentence = /after the restart of server-00, its step of round \d carries nothing of the step of round \d/u;
  expect(stdout).toMatch(sentence);

  const [find] = /hunts\/clinics\/found\/\S+\.yaml/u.exec(stdout)!;
  await user.run(`shrink ${find} --out small.yaml`);
  expect(user.read('small.yaml').match(/drawn: true/gu)!.length).toBeLessThanOrEqual(2);
  const { findings } = await user.runForJson('run small.yaml --out failed --no-report', 20);
  expect(findings.map(({ message }) => message)).toContainEqual(expect.stringMatching(sentence));
  await user.run('replay failed', 20);
  expect(await user.run('why failed --jobs 1')).toMatch(/without faults/u);

  // Only a new process loads the mended file.
  user.write('roles.ts', writeRoles(['momentum']));
  expect(await user.start('run small.yaml --no-report').ended).toMatchObject({ exitCode: 0 });
});

test('laws: a hunt says why laws are off, and holds the roles to the others', async () => {
  const user = startProject();
  const faults = [{ id: 'crash', at: 'round 4', kill: { server: 1 }, restart: '50ms' }];
  user.write('clinics.yaml', { ...scenario, faults });
  user.write('roles.ts', writeRoles(['weightDecay', 'forgetsRound']));

  const { exitCode, stdout, stderr } = await user.attempt('hunt clinics.yaml --seeds 1..2 --jobs 1');
  expect(exitCode).toBe(20);
  expect(stderr).toContain(
    'Off: whole, because without faults, the model of round 1 is made of models whose factors add up to 0.990',
  );
  expect(stdout).toMatch(/server-00 delivers its model of round 3 as round 0/u);
});
