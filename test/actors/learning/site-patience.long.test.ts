/** Default time-outs wait for slow sites and slow lines, and still let a training end under chaos. */
import { expect, it } from 'vitest';
import { HospitalProject, type Story } from '../../support/learning/hospital-project.ts';

const attendances = (story: Story): unknown[] => [
  ...new Map(story.of('round-closed').map(({ round, attendance }) => [round, attendance])).values(),
];
const endUs = ({ observations }: Story): number => observations.at(-1)!.at;
const masks = { secureAggregation: { protocol: 'secagg' } };
const laborious = { model: 'mlp', hidden: 256, localEpochs: 200, rounds: 2 };
const slow = {
  limits: { stalledAfter: 'off' },
  faults: [{ id: 'slow', at: '0s', slow: { nodes: { id: 'worker-00' }, factor: 100 } }],
};

it.each([{}, masks])('a site that trains for minutes is in every round, given %j', async (training) => {
  const story = await new HospitalProject({ ...laborious, ...training }, slow).simulate();
  expect(story.findings).toEqual([]);
  expect(endUs(story)).toBeGreaterThan(200_000_000);
  expect(attendances(story)).toEqual([4, 4]);
});

it.each([{ roundTimeout: '4s' }, { trainerTimeout: '5s' }])('%j holds, and the slow site is named', async (written) => {
  const story = await new HospitalProject({ ...laborious, ...written }, slow).simulate();
  expect(attendances(story)).toEqual([3, 3]);
  expect(new Set(story.of('site-missed').map(({ worker }) => worker))).toEqual(new Set(['worker-00']));
});

it('a training waits hours for its quorum', async () => {
  const faults = [{ id: 'late', at: '2h', join: { id: 'worker-02' } }];
  const nodes = { bootstrap: 1, aggregator: 3, worker: 3, client: 1 };
  const limits = { virtualTime: '3h', stalledAfter: 'off' };
  const story = await new HospitalProject({ quorum: undefined }, { nodes, faults, limits }).simulate();
  expect(story.findings).toEqual([]);
  expect(attendances(story)).toEqual([3, 3, 3]);
});

it.each([{}, masks])(
  'a model that takes seconds on each line costs no site and no leader, given %j',
  async (training) => {
    const network = { bandwidth: '200 kbit/s' };
    const story = await new HospitalProject(
      { model: 'mlp', hidden: 4_096, rate: 0.001, ...training },
      { network },
    ).simulate();
    expect(story.findings).toEqual([]);
    expect(attendances(story)).toEqual([4, 4, 4]);
    expect(story.of('round-evaluated').map(({ sites }) => sites)).toEqual([4, 4, 4]);
    expect(story.of('leader-elected')).toHaveLength(1);
  },
);

const chaos = {
  until: '12s',
  atOnce: { bootstrap: 1, aggregator: 1, worker: 'all' },
  dead: { aggregator: 1, worker: 1 },
  kinds: ['kill', 'powerOff', 'pause', 'slow', 'partition', 'gate', 'link', 'disk', 'tornWrites', 'clock', 'compute'],
  at: ['site-evaluated', 'evaluation-committed', 'model-received'],
  recovery: '2s',
};

it.each([{}, masks])('chaos breaks no property, given %j', async (training) => {
  const words = { chaos, committee: { checkpointEvery: 2 }, expect: [{ eventually: 'training finished' }] };
  const project = new HospitalProject(
    { rounds: 5, earlyStopping: { patience: 2, minDelta: 0.05 }, ...training },
    words,
  );
  for (let seed = 1; seed <= 25; seed += 1) {
    expect((await project.simulate({ seed })).findings, `seed ${seed}`).toEqual([]);
  }
});
