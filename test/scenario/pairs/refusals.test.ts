/** `run` and `deploy` say of a refused pair of features what the reference says. */
import { describe, expect, test } from 'vitest';
import {
  featureNames,
  pairRefusals,
  pairRefusalsOf,
  type Combination,
  type PairRefusal,
} from '../../../tools/reference/features.ts';
import { orreryHere } from '../../support/orrery-here.ts';
import { sampled } from '../../support/sampled.ts';
import { combinations, titled } from './covering.ts';
import { plain } from './scenario.ts';
import { deploy, writeProject } from './trial.ts';

/** For each pair of values of a refusal, the plainest combination to which no other refusal applies. */
function casesOf(refusal: PairRefusal): Combination[] {
  const alone = combinations.filter((one) => {
    const [first, second] = pairRefusalsOf(one);
    return first === refusal && second === undefined;
  });
  const byPair = Map.groupBy(alone, (one) => featureNames.map((name) => refusal.of[name] && one[name]).join());
  return [...byPair.values()].map(([plainest]) => plainest!);
}

const invalid = 2;

const verbs = {
  deploy,
  run: ({ world }: Combination, folder: string) =>
    orreryHere(['run', 'pair.yaml', '--world', world, '--set', 'limits.virtualTime=1s', '--no-report'], { folder }),
};

describe.for(['run', 'deploy'] as const)('%s', (verb) => {
  const concerned = pairRefusals.filter((refusal) => refusal[verb] !== undefined);
  const cases = concerned.flatMap((refusal) => sampled(casesOf(refusal), 1, refusal.reason));

  test.for(titled(cases))('%s', async ([, combination]) => {
    const [refusal] = pairRefusalsOf(combination);
    const { exitCode, stderr } = await verbs[verb](combination, writeProject(combination));
    expect(stderr).toContain(refusal!.reason);
    expect(exitCode === invalid ? 'refuses' : 'warns', stderr).toBe(refusal![verb]);
  });
});

test('each refusal has a case', () => {
  expect(pairRefusals.filter((refusal) => casesOf(refusal).length === 0)).toEqual([]);
});

test('the flag --invite refuses an account in the genesis', async () => {
  const payments = plain('payments');
  const { exitCode, stderr } = await deploy(payments, writeProject(payments), '--invite', 'light-client');
  expect(stderr).toMatch(/the genesis needs the key of light-client-00/u);
  expect(exitCode).toBe(invalid);
});

test('a system of one role takes invitations once one node is deployed', async () => {
  const swarm = plain('swarm');
  const folder = writeProject(swarm);
  expect(await deploy(swarm, folder, '--set', 'nodes.swarm-peer=1')).toMatchObject({ exitCode: 0 });
  expect((await deploy(swarm, folder, '--invite', 'swarm-peer')).stderr).toContain('has 3 invitations');
});
