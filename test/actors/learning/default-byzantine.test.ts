/** A robust rule needs no key beside its name, in every way of training. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runScenario } from 'orrery/testing';
import { expect, test } from 'vitest';
import { orreryHere } from '../../support/orrery-here.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const learning = { dataset: 'digits', model: 'softmax', rounds: 3 };
const rounds = { bootstrap: 1, aggregator: 1, worker: 9, client: 1 };
const ways = {
  rounds: { role: 'worker', key: 'training', nodes: rounds, words: { localEpochs: 1 } },
  FedBuff: {
    role: 'async-worker',
    key: 'asynchronous',
    nodes: { 'parameter-server': 1, 'async-worker': 9 },
    words: { buffer: 9 },
  },
  swarm: { role: 'swarm-peer', key: 'swarm', nodes: { 'swarm-peer': 9 }, words: { optimizer: 'sgd' } },
  gossip: {
    role: 'gossip-learner',
    key: 'gossip-averaging',
    nodes: { 'gossip-learner': 9 },
    words: { topology: 'all' },
  },
};

function describeScenario(way: keyof typeof ways, rule: object, others: object = {}) {
  const { role, key, nodes, words } = ways[way];
  return {
    name: 'flipped',
    nodes,
    [key]: { ...learning, ...words, ...rule },
    wrap: { [role]: { count: 2, as: 'sign-flip', factor: 20 } },
    expect: [{ atEnd: { accuracy: '>= 0.6' } }],
    ...others,
  };
}

const verdictOf = async (...given: Parameters<typeof describeScenario>) =>
  (await runScenario(describeScenario(...given))).verdict;

test.each(Object.keys(ways))('in %s, the trimmed mean withstands two of nine unless byzantine is 0', async (way) => {
  expect(await verdictOf(way, { aggregate: 'trimmed-mean' })).toBe('pass');
  expect(await verdictOf(way, { aggregate: 'trimmed-mean', byzantine: 0 })).toBe('fail');
});

test.each([{ aggregate: 'dnc' }, { aggregate: 'centered-clipping' }, { byzantine: 2 }])('so does %j', async (rule) => {
  expect(await verdictOf('rounds', rule)).toBe('pass');
});

test('rounds go on with the few workers that are left', async () => {
  const faults = [{ id: 'loss', at: 'round 2', kill: { worker: '4..8' } }];
  const wrap = { worker: { who: '0..0', as: 'sign-flip', factor: 20 } };
  expect(await verdictOf('rounds', { aggregate: 'multi-krum', quorum: '40%' }, { wrap })).toBe('pass');
  expect(await verdictOf('rounds', { aggregate: 'trimmed-mean', quorum: '40%' }, { wrap, faults })).toBe('pass');
});

test('under masks, the rule withstands the groups that attackers spoil', async () => {
  const rule = { aggregate: 'trimmed-mean', secureAggregation: { groups: 5 } };
  expect(await verdictOf('rounds', rule, { nodes: { ...rounds, worker: 15 } })).toBe('pass');
});

async function runWith(rule: object, workers: number = 9) {
  const folder = temporaryFolder();
  const dropLast = 'export const aggregate = (updates, { byzantine }) => updates.at(-1 - byzantine);';
  writeFileSync(join(folder, 'counting.ts'), dropLast);
  writeFileSync(join(folder, 'first.ts'), 'export const aggregate = (updates) => updates[0];');
  const training = { model: 'bowl', rounds: 1, ...rule };
  const expectations = [{ eventually: 'training finished' }];
  const scenario = { name: 'calm', nodes: { ...rounds, worker: workers }, training, expect: expectations };
  writeFileSync(join(folder, 'calm.yaml'), JSON.stringify(scenario));
  return orreryHere(['run', 'calm.yaml', '--no-report'], { folder });
}

test.each([
  [{ aggregate: 'trimmed-mean' }, 9, 0, 'can bear: 4 among 9'],
  [{ aggregate: 'krum' }, 9, 0, 'can bear: 3 among 9'],
  [{ aggregate: 'median', selection: { workers: 5 } }, 9, 0, 'can bear: 2 among 5'],
  [{ aggregate: 'krum' }, 4, 2, 'unless you write byzantine: 0'],
  [{ aggregate: './counting.ts' }, 9, 2, 'training.byzantine: the rule of ./counting.ts depends on byzantine'],
  [{ aggregate: './counting.ts', byzantine: 0 }, 9, 0, 'verdict=pass'],
  [{ aggregate: './first.ts' }, 9, 0, 'verdict=pass'],
])('a run of %j with %i workers exits with %i, and says "%s"', async (rule, workers, exitCode, words) => {
  const ended = await runWith(rule, workers);
  expect(ended.stdout + ended.stderr).toContain(words);
  expect(ended.exitCode).toBe(exitCode);
});
