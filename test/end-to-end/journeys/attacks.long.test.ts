/** From the package, a user writes a rule of aggregation, lets a hunt break it, shrinks the attack, and mends the rule. */
import { spawn } from 'node:child_process';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { needs } from '../../support/python.ts';
import { ended } from '../orrery-process.ts';
import { rescore, writePatients } from './patients.ts';
import { installForFile, type User } from './user.ts';

const createUser = installForFile(['fast-check']);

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
fc.assert(fc.property(rounds, (round) => playRound(aggregate, round).kappa <= 10), { seed: 1 });`;

function startProject(attack: object, bounds: object = { accuracy: '>= baseline - 0.1' }): User {
  const user = createUser();
  user.write('rule.ts', lenientRule);
  user.write('robust.ts', propertyTest);
  user.write('patients.csv', writePatients(0, 900));
  user.write('later.csv', writePatients(1_000, 300));
  const data = { dataset: 'csv:patients.csv', label: 'stage', testData: 'later.csv' };
  user.write('study.yaml', {
    name: 'study',
    edition: 6,
    nodes: { bootstrap: 1, aggregator: 1, worker: 10, client: 1 },
    training: { ...data, model: 'softmax', rounds: 6, aggregate: './rule.ts', byzantine: 2, quorum: '80%' },
    wrap: { worker: { count: 2, ...attack } },
    expect: [{ atEnd: bounds }],
  });
  return user;
}

const testProperty = (user: User) =>
  ended(spawn(process.execPath, ['robust.ts'], { cwd: user.folder, env: { PATH: process.env['PATH'] } }));

test('attacks: a rule that passes one attack falls to `any`, and stands once it is mended', async (context) => {
  for (const name of ['pandas', 'sklearn']) needs(context, name);
  const user = startProject({ as: 'ipm' });
  const hunt = 'hunt study.yaml --jobs 1 --run-seconds 500';
  expect(await user.run(`${hunt} --seeds 1..2`)).toContain('only ipm with factor 100 was tried');

  const any = `${hunt} --seeds 1..12 --set wrap.worker.as=any`;
  const found = await user.run(`${any} --first`, 20);
  expect(found).toMatch(/with the attackers dead: accuracy [\d.]+, passes/u);
  expect(found).toMatch(/the same attack on the rule median: accuracy [\d.]+, passes/u);
  expect((await testProperty(user)).stderr).toContain('Counterexample');

  await user.run(`${/orrery (shrink .*)/u.exec(found)![1]!.replaceAll("'", '')} --out shrunk.yaml`);
  expect(parse(user.read('shrunk.yaml')).wrap.worker).toMatchObject({ as: 'optimal-ipm', ids: [expect.any(String)] });
  await user.run('run study.yaml --seed 2 --set wrap.worker.as=any --out broken --no-report', 20);
  expect(rescore(user, 'broken')).toBeLessThan(0.5);

  user.write('rule.ts', mendedRule);
  expect((await testProperty(user)).exitCode).toBe(0);
  await user.run(any);
  await user.run('run study.yaml --seed 2 --set wrap.worker.as=any --out mended --no-report');
  expect(rescore(user, 'mended')).toBeGreaterThan(0.8);
});
