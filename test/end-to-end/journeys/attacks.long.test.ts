/** From the package, a user writes a rule of aggregation, lets a hunt break it, shrinks the attack, and mends the rule. */
import { spawn } from 'node:child_process';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { orreryHere } from '../../support/orrery-here.ts';
import { needs } from '../../support/python.ts';
import { ended } from '../orrery-process.ts';
import { rescore, writePatients } from './patients.ts';
import { prepareUsers, type User } from './user.ts';

const createUser = prepareUsers(['fast-check']);

/** The mean of the updates that are at most `lengthsMax` times as long as the median one. */
const lenientRule = `import type { OwnRule } from 'orrery/ml';

export const aggregate: OwnRule = (updates, { weights }) => {
  const lengthsMax = 20;
  const lengths = updates.map((update) => Math.sqrt(update.reduce((sum, value) => sum + value * value, 0)));
  const usual = lengths.toSorted((a, b) => a - b)[updates.length >> 1]!;
  const kept = updates.filter((_, place) => lengths[place]! <= lengthsMax * usual);
  return weights.map((_, index) => kept.reduce((sum, update) => sum + update[index]!, 0) / kept.length);
};`;

const mendedRule = `import { makeRule } from 'orrery/ml';

export const aggregate = makeRule({ aggregate: 'trimmed-mean', preAggregate: 'nnm' });`;

const propertyTest = `import * as fc from 'fast-check';
import { builtInAttacks, playRound } from 'orrery/ml';
import { attackedRoundsOf } from 'orrery/testing';
import { aggregate } from './rule.ts';

const rounds = attackedRoundsOf({ workers: 10, byzantine: 2, attacks: builtInAttacks });
await fc.assert(fc.property(rounds, (round) => playRound(aggregate, round).kappa <= 10), { seed: 1 });`;

/** The mean of the updates that are nearest to the mean of all. Attackers that all send the same cannot mislead it. */
const trustingRule = `import type { OwnRule } from 'orrery/ml';

const meanOf = (updates: Float32Array[]) =>
  updates[0]!.map((_, index) => updates.reduce((sum, update) => sum + update[index]!, 0) / updates.length);

export const aggregate: OwnRule = (updates, { byzantine }) => {
  const centre = meanOf(updates);
  const distanceOf = (update: Float32Array) => Math.hypot(...update.map((value, index) => value - centre[index]!));
  return meanOf(updates.sort((a, b) => distanceOf(a) - distanceOf(b)).slice(0, -byzantine));
};`;

const searchTest = `import { searchWorstCase } from 'orrery/testing';
import { aggregate } from './rule.ts';

console.log((await searchWorstCase(aggregate, { workers: 10, byzantine: 2 })).kappa);`;

function startProject(attack: object): User {
  const user = createUser();
  user.variables['ORRERY_STORY_SECONDS'] = '0';
  user.write('rule.ts', lenientRule);
  user.write('robust.ts', propertyTest);
  user.write('patients.csv', writePatients(0, 900));
  user.write('later.csv', writePatients(1_000, 300));
  const data = { dataset: 'csv:patients.csv', label: 'stage', testData: 'later.csv' };
  user.write('study.yaml', {
    name: 'study',
    nodes: { bootstrap: 1, aggregator: 1, worker: 10, client: 1 },
    training: { ...data, model: 'softmax', rounds: 6, aggregate: './rule.ts', byzantine: 2, quorum: '80%' },
    wrap: { worker: { count: 2, ...attack } },
    expect: [{ atEnd: { accuracy: '>= baseline - 0.1' } }],
  });
  return user;
}

/** Runs a command in the test's process, which keeps the first rule.ts that it loads. The mended rule needs `user.run`. */
async function runHere({ folder }: User, line: string, expectedExitCode = 0): Promise<void> {
  const { exitCode, stdout, stderr } = await orreryHere(line.split(' '), { folder });
  expect(exitCode, `${line}\n${stderr}${stdout}`).toBe(expectedExitCode);
}

const runScript = (user: User, file: string) =>
  ended(spawn(process.execPath, [file], { cwd: user.folder, env: { PATH: process.env['PATH'] } }));
const testProperty = (user: User) => runScript(user, 'robust.ts');

test('attacks: a rule that passes one attack falls to `any`, and stands once it is mended', async (context) => {
  needs(context, 'numpy');
  const user = startProject({ as: 'ipm' });
  const hunt = 'hunt study.yaml --jobs 1 --run-seconds 500';
  expect(await user.run(`${hunt} --seeds 1..1`)).toContain('only ipm with factor 100 was tried');

  // The next test has the worst case, which is the attack of seed 2.
  const any = `${hunt} --set wrap.worker.as=any`;
  const found = await user.run(`${any} --seeds 3..12 --first`, 20);
  expect(found).toMatch(/with the attackers dead: accuracy [\d.]+, passes/u);
  expect(found).toMatch(/the same attack on the rule median: accuracy [\d.]+, passes/u);
  expect((await testProperty(user)).stderr).toContain('Counterexample');

  await runHere(user, `${/orrery (shrink .*)/u.exec(found)![1]!.replaceAll("'", '')} --out shrunk.yaml`);
  expect(parse(user.read('shrunk.yaml')).wrap.worker).toMatchObject({ as: 'optimal-ipm', ids: [expect.any(String)] });
  await runHere(user, 'run study.yaml --seed 3 --set wrap.worker.as=any --out broken --no-report', 20);
  expect(rescore(user, 'broken')).toBeLessThan(0.5);

  user.write('rule.ts', mendedRule);
  expect((await testProperty(user)).exitCode).toBe(0);
  await user.run(`${any} --seeds 1..12`);
  await user.run('run study.yaml --seed 3 --set wrap.worker.as=any --out mended --no-report --threads 1');
  expect(rescore(user, 'mended')).toBeGreaterThan(0.8);
});

test('attacks: a hunt searches the worst case of a rule, and its forgery ruins the saved model', async (context) => {
  needs(context, 'numpy');
  const user = startProject({ as: 'any' });
  user.write('rule.ts', trustingRule);
  user.write('search.ts', searchTest);
  const hunt = 'hunt study.yaml --jobs 1 --run-seconds 500 --seeds 1..2';
  const found = await user.run(`${hunt} --out found`, 20);
  expect(found).toContain('κ is unbounded');
  expect(found).toMatch(/ failed=1 .*kappa=unbounded/u);
  expect(JSON.parse(user.read('found/hunt.json')).kappa).toBe('unbounded');
  expect((await runScript(user, 'search.ts')).stdout).toBe('Infinity\n');

  // The printed command has the forgery, and the shrunk scenario keeps it.
  const failingRun = /orrery shrink (.*)/u.exec(found)![1]!.replaceAll("'", '');
  await runHere(user, `run ${failingRun} --out broken --no-report`, 20);
  expect(rescore(user, 'broken')).toBeLessThan(0.5);
  await runHere(user, 'replay broken', 20);
  await runHere(user, `shrink ${failingRun} --out shrunk.yaml`);
  expect(parse(user.read('shrunk.yaml')).wrap.worker).toMatchObject({ as: 'worst-case', plan: expect.any(Object) });
  await runHere(user, 'run shrunk.yaml --no-report', 20);

  user.write('rule.ts', mendedRule);
  const clean = await user.run(hunt);
  expect(clean).toContain('A search finds only a lower bound');
  expect(Number(/kappa=(\S+)/u.exec(clean)![1])).toBeLessThan(3);
  await user.run('run shrunk.yaml --out mended --no-report --threads 1');
});
