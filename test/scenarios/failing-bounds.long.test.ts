/** Every bound on a measure in a shipped scenario has a run here that misses it. */
import { globSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, test } from 'vitest';
import { verdictOf } from '../support/simulations/shipped-scenarios.ts';
import { repositoryRoot } from '../tidy/sources.ts';

/** A short training whose steps are too small to learn anything. */
const idle = (section: string) => [`${section}.rate=1e-7`, `${section}.rounds=1`, 'faults=[]'];
const idleRounds = [...idle('training'), 'training.model=softmax'];
const posts = (setting: string, ...calls: number[]) => calls.map((call) => `operate.${call}.input.${setting}`);
const noCover = ['mixnet.delay=1ms', 'mixnet.sendEvery=off', 'mixnet.loopEvery=off', 'mixnet.mixLoopEvery=off'];

/** By scenario, the settings that spoil its result. One with a defence loses that. */
const spoilers: Record<string, string[]> = {
  'anonymous-updates': [...noCover, 'chaos=false'],
  'any-attack-on-skewed-data': ['training.aggregate=mean', 'training.preAggregate=[]', 'training.rounds=2'],
  'bring-your-own-trainer': [...idle('training'), 'training.model=bowl', 'nodes.worker=5'],
  'bring-your-own-trainer-pytorch': [...idle('training'), 'training.model=bowl', 'nodes.worker=5'],
  'byzantine-behind-masks': ['training.aggregate=mean', 'training.rounds=2'],
  'byzantine-gradients': ['training.aggregate=mean', 'training.rounds=2'],
  'byzantine-gradients-mean': ['training.aggregate=median', 'training.rounds=2'],
  'byzantine-neighbour': ['gossip-averaging.aggregate=mean'],
  calm: idleRounds,
  'failing-devices': idleRounds,
  'first-job': [...posts('rate=0.0001', 0, 2), 'chaos=false'],
  'five-die-while-unmasking': idleRounds,
  'global-observer': noCover,
  'gossip-averaging-chaos': [...idle('gossip-averaging'), 'chaos=false'],
  'half-of-them-slow': idle('asynchronous'),
  'hostile-load': ['network.guarded=false'],
  'kill-five-workers': idleRounds,
  'lazy-workers': ['requesters.rate=0.0001', 'market.steps=8'],
  'liar-in-the-ring': ['swarm.crossCheck=false'],
  'peers-come-and-go': idle('swarm'),
  'peers-train': ['peerWork.rounds=1'],
  'sharded-job': [...posts('rate=0.0001', 0, 1), 'chaos=false'],
  'silent-reducer': idle('swarm'),
  'skewed-clocks': idleRounds,
  'slow-member': idleRounds,
  'straggling-half': idleRounds,
  'tiny-uplinks': [...idle('training'), 'nodes.worker=7'],
  'training-on-chain': ['chainTraining.rate=1e-7'],
  'two-aggregators-down': idleRounds,
};

const bounded = globSync('scenarios/*.yaml', { cwd: repositoryRoot }).flatMap((file) => {
  const lines = readFileSync(join(repositoryRoot, file), 'utf8').matchAll(
    /- (atEnd|eventually|always|sometimes): \{ ([\w-]+):/gu,
  );
  const bounds = Array.from(lines, ([, kind, measure]) => `${kind} ${measure}`);
  return bounds.length === 0 ? [] : [{ name: basename(file, '.yaml'), file, bounds }];
});

test('every scenario with a bound has settings that spoil it', () => {
  expect(bounded.map(({ name }) => name).sort()).toEqual(Object.keys(spoilers).sort());
});

test.each(bounded)('$name can miss $bounds', async ({ name, file, bounds }) => {
  const { findings } = await verdictOf(file, 1, 'trained', { set: spoilers[name]! });
  const measured = findings.filter(({ message }) => /(?:ended at|was) \d|never happened/u.test(message));
  expect(measured.map(({ property }) => property.split(' ', 2).join(' '))).toEqual(expect.arrayContaining(bounds));
});
