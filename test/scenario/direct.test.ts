/** The world `direct` refuses by name whatever needs faults, time or messages, and nothing else. */
import { expect, test } from 'vitest';
import { trainingSection } from '../../src/protocols/learning/training/options.ts';
import { keysOf } from '../../src/scenario/text/schema-problems.ts';
import {
  effectiveKeys,
  keysOutsideOfWorlds,
  keysWithOwnTests,
  refusedSettings,
} from '../support/learning/direct-keys.ts';
import { hospitals, TuningProject } from '../support/learning/direct-runs.ts';

/** The paths that the world `direct` refuses. The simulator must take the same scenario. */
async function listRefused(words) {
  const project = new TuningProject();
  expect((await project.load('sim', words)).problems).toBeUndefined();
  const { problems = [] } = await project.load('direct', words);
  for (const { message } of problems) expect(message).toMatch(/the world direct.*Use the world sim/u);
  return problems.map(({ path }) => path);
}

test('each key of training is refused, or is known to take effect (support/learning/direct-keys.ts)', () => {
  const refused = Object.keys(refusedSettings).filter((path) => !path.includes('.'));
  const listed = [...refused, ...Object.keys(effectiveKeys), ...keysOutsideOfWorlds, ...keysWithOwnTests];
  expect(listed.toSorted()).toEqual(keysOf(trainingSection.schema.ast).toSorted());
});

test.each(Object.entries(refusedSettings))('training.%s is refused', async (path, training) => {
  expect(await listRefused({ training })).toEqual([`training.${path}`]);
});

const kill = { id: 'one-dies', at: 'round 2', kill: { worker: 1 } };
const attack = (options) => ({ wrap: { worker: { count: 1, ...options } } });

test.each([
  ['faults.one-dies', { faults: [kill] }],
  ['chaos', { chaos: { until: '5s', atOnce: { worker: 1 } } }],
  ['reseed', { reseed: { at: '1s', salt: 2 } }],
  ['network.loss', { network: { loss: '1%' } }],
  ['network.profile', { network: { profile: 'lan' } }],
  ['network.guarded', { network: { guarded: false } }],
  ['network.assumeSlow', { network: { assumeSlow: true } }],
  ['network.assumeSlow', { network: { assumeSlow: false }, training: hospitals }],
  ['network.keepTimeouts', { network: { keepTimeouts: ['training.roundTimeout'] } }],
  ['device.speed', { device: { speed: '2 GFLOP/s' } }],
  ['disk.save', { disk: { save: '1s' } }],
  ['clock.skew', { clock: { skew: '1s' } }],
  ['start.stagger', { start: { stagger: '1s' } }],
  ['machines', { machines: [['aggregator-00', 'worker-00']] }],
  ['warm', { warm: { until: '1s', starts: 2 } }],
  ['invite', { invite: 'worker' }],
  ['committee.electionTimeout', { committee: { electionTimeout: '3s' } }],
  ['membership.announceEvery', { membership: { announceEvery: '3s' } }],
  ['client.stopAfterRound', { client: { stopAfterRound: 1 } }],
  ['worker.leaveAfterRound', { worker: { leaveAfterRound: 1 } }],
  ['nodes.gossiper', { nodes: { gossiper: 2 } }],
  ['wrap.worker', attack({ as: 'silence' })],
  ['wrap.worker', attack({ as: 'equivocation' })],
  ['wrap.worker.patience', attack({ as: 'alie', patience: '10ms' })],
])('%s is refused', async (path, words) => {
  expect(await listRefused(words)).toEqual([path]);
});

test('all refusals come at once, with the values that lift them', async () => {
  const words = { training: { roundTimeout: '7s' }, network: { loss: '1%' }, faults: [kill] };
  const { problems } = await new TuningProject().load('direct', words);
  expect(problems.map(({ message }) => message.split(', or ')[1])).toEqual([
    'set it to its default, 4s',
    'set network to {}',
    'set faults to []',
  ]);
  expect(await listRefused({ training: { roundTimeout: '4s' }, network: {}, faults: [], chaos: false })).toEqual([]);
});

test('the defaults are taken, with selection and with sites', async () => {
  for (const training of [{ selection: { workers: 2 } }, hospitals]) {
    expect(await listRefused({ training })).toEqual([]);
  }
});

test('time-outs that are off, and an attack that does not wait, are taken', async () => {
  const training = { roundTimeout: 'off', heartbeatEvery: 'off', suspectAt: 'off' };
  expect(await listRefused({ training, ...attack({ as: './attack.ts', patience: '0s' }) })).toEqual([]);
});

test('the defaults of assumeSlow and keepTimeouts are taken, as the file of a stored run states them', async () => {
  const network = { assumeSlow: false, keepTimeouts: ['training.roundTimeout'] };
  expect(await listRefused({ network, training: { roundTimeout: 'off', retryAfter: 'off' } })).toEqual([]);
  expect(await listRefused({ network: { assumeSlow: true }, training: hospitals })).toEqual([]);
});

test('the user is told of limits that are not applied, and of expectations that are not judged', async () => {
  const lines = [{ eventually: 'training finished' }, { sometimes: 'a worker was suspected' }];
  const { notes } = await new TuningProject().load('direct', { limits: { virtualTime: '1m' }, expect: lines });
  expect(notes.slice(0, 2)).toEqual([
    'The world direct cannot judge "a worker was suspected", so a run is at best vacuous. The world sim can.',
    expect.stringContaining('limits.virtualTime: not applied in the world direct'),
  ]);
});
