/** The laws about the successive models of one node, on written runs. */
import { expect, test } from 'vitest';
import { devices, evenRounds, firstWeights, server, WrittenRun } from './written-runs.ts';

const [one, other] = devices;

test.each([
  [1, 'supports'],
  [1 + 1e-7, 'supports'],
  [1.0001, 'breaks'],
  [0.9999, 'breaks'],
])('a model that holds the first weights %d times %s the law whole', (factor, verdict) => {
  const run = new WrittenRun();
  run.deliver(1, run.sum(server, 1, { [firstWeights]: factor, [run.train(one, 1, firstWeights)]: 1 }));
  expect(run.listVerdicts('whole')).toEqual([verdict]);
});

test.each([
  { round: 3, from: 2, isSaved: true, factor: 1, verdict: 'supports' },
  { round: 3, from: 1, isSaved: true, factor: 1, verdict: 'breaks' },
  { round: 3, from: 1, isSaved: false, factor: 1, verdict: 'supports' },
  { round: 3, from: 0, isSaved: false, factor: 1, verdict: 'breaks' },
  { round: 2, from: 1, isSaved: true, factor: 1, verdict: 'supports' },
  { round: 3, from: 1, isSaved: true, factor: 2e-4, verdict: 'breaks' },
  { round: 3, from: 1, isSaved: true, factor: 5e-5, verdict: 'supports' },
])(
  'after a round 2 of factor $factor (saved: $isSaved), a round $round from model $from $verdict the law descent',
  ({ round, from, isSaved, factor, verdict }) => {
    const run = new WrittenRun();
    const models = run.writeRounds(evenRounds(1));
    models.push(run.deliver(2, run.merge(2, models[1], run.trainAll(2, models[1], [factor, 0])), { isSaved }));
    run.deliver(round, run.merge(round, models[from], run.trainAll(round, models[from], [0, 1])));
    expect(run.listVerdicts('descent')).toEqual(['supports', verdict]);
  },
);

test.each([
  [true, [2], 0],
  [true, [1], 1],
  [true, [2, 1], 0],
  [false, [1], 0],
])(
  'the first model after a restart must be that of its round (restart: %s, models: %j)',
  (restarts, delivered, count) => {
    const run = new WrittenRun();
    const models = run.writeRounds(evenRounds(2));
    if (restarts) run.restart(server);
    for (const model of delivered) run.deliver(2, models[model]);
    expect(run.listViolations('descent')).toHaveLength(count);
  },
);

test.each([
  { from: 2, round: 3, isPersonal: false, verdicts: ['supports'] },
  { from: 2, round: 2, isPersonal: false, verdicts: ['breaks'] },
  { from: 1, round: 2, isPersonal: false, verdicts: ['supports'] },
  { from: 1, round: 1, isPersonal: false, verdicts: ['breaks'] },
  { from: 2, round: 2, isPersonal: true, verdicts: [] },
])(
  'model 2 plus an update from model $from, delivered as round $round (personal: $isPersonal), gives forward $verdicts',
  ({ from, round, isPersonal, verdicts }) => {
    const run = new WrittenRun();
    const models = run.writeRounds([
      [1, 0],
      [1, 0],
    ]);
    run.deliver(round, run.merge(round, models[2], run.trainAll(round, models[from], [0, 1])), { isPersonal });
    expect(run.listVerdicts('forward').slice(1)).toEqual(verdicts);
  },
);

test.each([
  ['own', ['supports']],
  ['first', ['breaks']],
  ['rival', []],
  ['server', ['tolerates']],
])('a learner that delivers models and trains on from the %s model gives resume %j', (choice, verdicts) => {
  const run = new WrittenRun();
  const updates = devices.map((device) => run.train(device, 1, firstWeights));
  const [own, rival] = [one, other].map((node, place) =>
    run.deliver(1, run.sum(node, 1, { [firstWeights]: 1, [updates[place]]: 1 }), { node }),
  );
  const merged = run.merge(1, firstWeights, [[updates[0], 1, one]]);
  run.train(one, 2, { own, rival, first: firstWeights, server: merged }[choice]);
  expect(run.listVerdicts('resume')).toEqual(verdicts);
});
