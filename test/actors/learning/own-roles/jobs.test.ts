/** Each job of orrery/ml: its result, its failures, and the mistakes that a user can make with it. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { chart, protocol, role, task } from 'orrery';
import { deliver, draw, evaluate, fit, learning, merge, sum, train } from 'orrery/ml';
import { describe, expect, test } from 'vitest';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { dataOf, distanceOf, modelOf, resultOf, runFlat, runLoners, weightsIn } from './runs.ts';

const first = (node) => node.options.training.firstWeights;

/** Runs `start`, and gives the events of the jobs of the first node. It finishes after `count` of them. */
async function eventsOf(start, count = 1, words = {}) {
  const events = [];
  const note = (type) => (data, node) => {
    if (node.self === 'loner-00') events.push({ type, ...data });
    node.set({ seen: node.state.seen + 1 });
    if (node.state.seen === count) node.finish();
  };
  const types = ['trained', 'fitted', 'merged', 'summed', 'drawn', 'evaluated', 'delivered', 'jobFailed'];
  const on = Object.fromEntries(types.map((type) => [type, note(type)]));
  const run = await runLoners({ state: { seen: 0 }, start, on }, words);
  return { run, events };
}

/** Gives the numbers of the vectors that `start` and `on` deliver under a name. */
async function deliveredBy(start, on, words = {}) {
  const run = await runLoners(
    { start, on: { delivered: (_, node) => node.finish(), ...on } },
    { nodes: { loner: 1 }, ...words },
  );
  expect(run.findings).toEqual([]);
  const files = [...run.execution.outcome.namedModelFiles];
  return { run, ...Object.fromEntries(files.map(([name, file]) => [name, weightsIn(file)])) };
}

const publish = (node, vectors) => {
  for (const [name, weights] of Object.entries(vectors)) deliver(node, { round: 1, name, weights });
};

describe('train and fit', () => {
  test('the fitted weights are the given ones plus the update', async () => {
    const { before, update, after } = await deliveredBy((node) => fit(node, { round: 1, weights: first(node) }), {
      fitted: (done, node) => publish(node, { before: first(node), update: done.update, after: done.weights }),
    });
    expect(distanceOf(after, before)).toBeGreaterThan(0.1);
    expect(
      distanceOf(
        after,
        before.map((weight, index) => weight + update[index]),
      ),
    ).toBeLessThan(1e-6);
  });

  test('near adds the gradient of its penalty, around any point', async () => {
    const [rate, strength] = [0.1, 3];
    const { start, point, plain, pulled } = await deliveredBy(
      (node) => draw(node, { index: 1 }),
      {
        drawn({ weights }, node) {
          const job = { round: 1, weights: first(node), rate, localSteps: 1 };
          fit(node, { ...job, tag: 'plain' });
          fit(node, { ...job, tag: 'pulled', near: { weights, strength } });
          publish(node, { start: first(node), point: weights });
        },
        fitted: ({ tag, weights }, node) => publish(node, { [tag]: weights }),
        delivered: ({ name }, node) => void (name === 'pulled' && node.finish()),
      },
      { training: { momentum: 0, batches: 'per-round' } },
    );
    const expected = plain.map((weight, index) => weight - rate * strength * (start[index] - point[index]));
    expect(distanceOf(pulled, plain)).toBeGreaterThan(0.05);
    expect(distanceOf(pulled, expected)).toBeLessThan(1e-6);
  });

  test.each([
    [{ localEpochs: 5 }, { localEpochs: 5 }],
    [{ localSteps: 7 }, { localSteps: 7 }],
    [{ rate: 0.02 }, { rate: 0.02 }],
  ])('the setting %j of a job works as that of the scenario does', async (setting, training) => {
    const updateOf = async (job, words) =>
      (await eventsOf((node) => train(node, { round: 1, weights: first(node), ...job }), 1, words)).events[0].update;
    expect(await updateOf(setting, {})).toEqual(await updateOf({}, { training }));
    expect(await updateOf(setting, {})).not.toEqual(await updateOf({}, {}));
  });

  test('a learner that is dealt no rows answers with 0 samples, and the result says so', async () => {
    const folder = temporaryFolder();
    writeFileSync(join(folder, 'rows.csv'), `size,kind\n${'1,ant\n2,ant\n8,bee\n9,bee\n'.repeat(3)}`);
    const run = await runFlat({ nodes: { server: 1, device: 14 } }, { folder });
    const empty = resultOf(run).sites.filter(({ reason }) => reason === 'it was dealt no rows');
    expect(run.verdict).toBe('pass');
    expect(empty.length).toBeGreaterThan(0);
    expect(empty.map(({ share }) => share)).toEqual(empty.map(() => 0));
  });
});

describe('merge, sum and draw', () => {
  test('sum adds its terms with their factors', async () => {
    const { a, b, total } = await deliveredBy((node) => draw(node, { index: 2 }), {
      drawn({ weights }, node) {
        publish(node, { a: first(node), b: weights });
        sum(node, {
          round: 1,
          terms: new Map([
            [0.5, first(node)],
            [-2, weights],
          ]),
        });
      },
      summed: ({ vector }, node) => publish(node, { total: vector }),
      delivered: ({ name }, node) => void (name === 'total' && node.finish()),
    });
    expect(
      distanceOf(
        total,
        a.map((value, index) => 0.5 * value - 2 * b[index]),
      ),
    ).toBeLessThan(1e-6);
  });

  test('each index draws other weights, and the index 0 gives the first ones', async () => {
    let given;
    const { events } = await eventsOf((node) => {
      given = first(node);
      for (const index of [0, 1, 2, 1]) draw(node, { index });
    }, 4);
    const byIndex = Map.groupBy(events, ({ index }) => index);
    expect(byIndex.get(0)[0].weights).toEqual(given);
    expect(byIndex.get(1)[0].weights).toEqual(byIndex.get(1)[1].weights);
    expect(new Set(events.map(({ weights }) => weights.blob)).size).toBe(3);
  });

  test('no number of samples that a sender claims stops a merge', async () => {
    const claims = [3, 131_072, 4e9, 0, -1, Infinity, NaN, 1e300];
    const { events } = await eventsOf((node) => {
      const updates = claims.map((samples, index) => ({ from: `other-0${index}`, update: first(node), samples }));
      merge(node, { round: 1, weights: first(node), updates });
    });
    expect(events).toMatchObject([
      { type: 'merged', counted: ['other-00', 'other-01', 'other-02'], samples: 4_000_131_075 },
    ]);
  });

  test('the mean weighs by fractions as by whole numbers in the same ratio', async () => {
    const mergeBy = (node, weights, tag, [one, other]) => {
      const updates = [
        { from: 'other-00', weights: first(node), samples: one },
        { from: 'other-01', weights, samples: other },
      ];
      merge(node, { round: 1, tag, weights: first(node), updates });
    };
    const { whole, fractions, equal } = await deliveredBy((node) => draw(node, { index: 1 }), {
      drawn({ weights }, node) {
        const ratios = { whole: [1, 3], fractions: [1 / 3, 1], equal: [0.5, 0.5] };
        for (const [tag, ratio] of Object.entries(ratios)) mergeBy(node, weights, tag, ratio);
      },
      merged: ({ tag, weights }, node) => publish(node, { [tag]: weights }),
    });
    expect(distanceOf(fractions, whole)).toBeLessThan(1e-6);
    expect(distanceOf(equal, whole)).toBeGreaterThan(0.01);
  });

  test('a run with named models alone has their rounds', async () => {
    const { run } = await deliveredBy((node) => deliver(node, { round: 2, name: 'only', weights: first(node) }), {});
    expect(run.execution.outcome).toMatchObject({ rounds: 2, modelHash: null });
  });

  test('a node may start more jobs at once than it has room for tasks', async () => {
    const tags = Array.from({ length: 300 }, (_, index) => String(index));
    const start = (node) => {
      for (const tag of tags) sum(node, { round: 1, tag, terms: [[1, first(node)]] });
    };
    const { run, events } = await eventsOf(start, tags.length, { nodes: { loner: 1 } });
    expect(run.verdict).toBe('pass');
    expect(events.map(({ tag }) => tag).sort()).toEqual(tags.toSorted());
  });

  test('an update that is not finite is rejected, and the round goes on without it', async () => {
    const run = await runFlat({ wrap: { device: { who: '0..0', as: 'non-finite' } } });
    expect(run.verdict).toBe('pass');
    expect(run.execution.rejected).toEqual({ nonFiniteUpdate: 3 });
    expect(resultOf(run).sites.map(({ rounds }) => rounds)).toEqual([0, 3, 3, 3, 3, 3, 3]);
  });
});

describe('evaluate and deliver', () => {
  test('each kind of rows has its own number', async () => {
    const start = (node) => {
      for (const on of ['train', 'heldOut', 'test']) evaluate(node, { round: 1, weights: first(node), on, tag: on });
    };
    const { events, run } = await eventsOf(start, 3, { training: { clientTest: '25%' } });
    expect(Object.fromEntries(events.map(({ tag, samples }) => [tag, samples]))).toEqual({
      train: 63,
      heldOut: 21,
      test: 42,
    });
    expect(new Set(events.map(({ loss }) => loss)).size).toBe(3);
    expect(modelOf(run)).toBeNull();
    expect(run.execution.outcome.warnings).toEqual([expect.stringContaining('the run has no model')]);
  });

  test('personal models become files, and their measure weighs each by its rows', async () => {
    const run = await runLoners(
      {
        start: (node) => fit(node, { round: 1, weights: first(node) }),
        on: {
          fitted({ round, weights }, node) {
            deliver(node, { round, weights, personal: true });
            node.finish();
          },
        },
      },
      {
        nodes: { loner: 3 },
        training: { localEpochs: 10, clientTest: '30%', partition: 'dirichlet', alpha: 1 },
        expect: [{ sometimes: 'model-evaluated' }, { atEnd: { personalAccuracy: '>= 0.6' } }],
      },
    );
    const { models } = resultOf(run);
    const rows = models.reduce((total, { samples }) => total + samples, 0);
    expect(run.findings).toEqual([]);
    expect([...run.execution.outcome.namedModelFiles.keys()].sort()).toEqual(['loner-00', 'loner-01', 'loner-02']);
    expect(new Set(models.map(({ samples }) => samples)).size).toBe(3);
    expect(run.measures['personalAccuracy']).toBeCloseTo(
      models.reduce((total, { accuracy, samples }) => total + (accuracy * samples) / rows, 0),
      12,
    );
  });

  test.each([1, 2, 3, 4])("the first node's model is that of the run, whoever is faster (seed %i)", async (seed) => {
    const run = await runLoners(
      {
        start: (node) => node.after(node.random() * 1e6, 'begin'),
        timers: { begin: (node) => fit(node, { round: 1, weights: first(node) }) },
        on: {
          fitted: ({ round, weights }, node) => deliver(node, { round, weights }),
          delivered: (_, node) => node.finish(),
        },
      },
      { seed, nodes: { loner: 4 } },
    );
    const own = run.observations.find(({ kind, node }) => kind === 'round-evaluated' && node === 'loner-00').data;
    expect([modelOf(run), run.measures['loss']]).toEqual([own.weights, own.loss]);
  });

  test('the regions of a parallel chart deliver a model once', async () => {
    const silent = learning(protocol('silent', { messages: {} }), { learners: 'device' });
    const region = { on: { '*': { actions: () => {} } } };
    const restored = { actions: (step) => deliver(step, { round: 1, weights: first(step) }) };
    const states = { a: { on: { ...region.on, restored } }, b: region };
    const device = chart('device', { protocol: silent, type: 'parallel', states });
    const words = { roles: {}, nodes: { device: 1 }, expect: [{ sometimes: 'job-done' }] };
    expect(dataOf(await runFlat(words, { roles: [device] }), 'round-evaluated')).toHaveLength(1);
  });

  test('a restarted node goes on from the model that it has delivered', async () => {
    const faults = [{ id: 'restart', at: 'round 3', powerOff: { server: 1 }, restart: '1s' }];
    const run = await runFlat({ faults });
    expect(dataOf(run, 'round-finished').map(({ round }) => round)).toEqual([1, 2, 2, 3]);
    expect(modelOf(run)).toBe(modelOf(await runFlat()));
  });

  test("a model that descends from a user's own task has no shares, rather than wrong ones", async () => {
    const halve = task('halve', {
      work: () => 1,
      run: (vector, { read, write }) =>
        write(new Uint8Array(new Float32Array(read(vector).buffer).map((x) => x / 2).buffer)),
    });
    const run = await runLoners({
      tasks: [halve],
      start: (node) => fit(node, { round: 1, weights: first(node) }),
      on: {
        fitted: ({ weights }, node) => node.compute('halve', 'half', weights),
        computed: (event, node) => deliver(node, { round: 1, weights: halve.resultOf(event) }),
        delivered: (_, node) => node.finish(),
      },
    });
    expect(run.verdict).toBe('pass');
    expect(resultOf(run)).toMatchObject({ hasMoved: true, evaluation: { samples: 42 } });
    expect(resultOf(run).sites).toBeUndefined();
  });
});

describe('failures', () => {
  test.each([
    ['device', { compute: { nodes: { device: 'all' }, fail: '70%' } }],
    ['disk', { disk: { nodes: { server: 1 }, full: true } }],
  ])('a job outlasts failures of its %s, and gives the same model', async (_, fault) => {
    const run = await runFlat({ flat: { wait: '60s' }, faults: [{ id: 'failing', at: '0s', for: '3s', ...fault }] });
    expect([run.verdict, run.faultHits['failing'] > 1]).toEqual(['pass', true]);
    expect(modelOf(run)).toBe(modelOf(await runFlat()));
  });

  test('a failed job without a handler ends the run at once, with its reason', async () => {
    const faults = [{ id: 'die', at: 'round 2', kill: { device: 4 } }];
    const run = await runFlat({ faults, training: { aggregate: 'krum', byzantine: 1 } });
    expect(run.findings[0]).toMatchObject({ class: 'fail', property: 'every job can succeed', node: 'server-00' });
    expect(run.findings[0].message).toMatch(
      /the job merge of round 2 failed: Krum with 1 Byzantine worker among 3 updates: it needs .*jobFailed/u,
    );
    expect(run.findings[0].at).toBeLessThan(10_000_000);
  });

  test('the limit on work is judged by the updates of a merge, and not by the number of learners', async () => {
    const training = { aggregate: 'smea', byzantine: 6, model: 'bowl', dimensions: 2, rounds: 1 };
    const run = await runFlat({ nodes: { server: 1, device: 25 }, training });
    expect(run.findings[0].message).toMatch(/the job merge of round 1 failed: SMEA .* tries C\(25, 6\) subsets/u);
  });

  test('a job that the role repeats in vain fails the run with its reason too', async () => {
    const tryAgain = (node) => merge(node, { round: 1, weights: first(node), updates: [] });
    const parts = {
      start: tryAgain,
      timers: { again: tryAgain },
      on: { jobFailed: (_, node) => node.after('1s', 'again') },
    };
    const run = await runLoners(parts, { limits: { virtualTime: '5s' } });
    expect(run.verdict).toBe('fail');
    expect(run.findings[0].message).toContain(
      'no job merge has ever succeeded, and the job merge of round 1 failed: there is no update',
    );
  });

  test('a failure that the role handles is none of the run, once such a job has succeeded', async () => {
    const { run, events } = await eventsOf((node) => {
      merge(node, { round: 1, tag: 'empty', weights: first(node), updates: [] });
      merge(node, { round: 1, weights: first(node), updates: [{ from: node.self, update: first(node) }] });
    }, 2);
    expect(run.verdict).toBe('pass');
    expect(events).toContainEqual({
      type: 'jobFailed',
      job: 'merge',
      round: 1,
      tag: 'empty',
      reason: 'there is no update to merge',
    });
  });
});

test.each([
  [(node) => train(node, { round: 1 }), 'the job train needs a value for its field "weights"'],
  [(node) => train(node, { round: 1, weights: first(node), rat: 1 }), 'has no field "rat": did you mean "rate"?'],
  [(node) => train(node, { round: 0, weights: first(node) }), 'rounds count from 1'],
  [(node) => train(node, { round: 1, weights: new Float32Array(3) }), 'the field "weights" of the job train is wrong'],
  [(node) => fit(node, { round: 1, weights: first(node), localSteps: 1, localEpochs: 1 }), 'give it one of them'],
  [(node) => train({ ...node }, { round: 1, weights: first(node) }), 'train takes the node of a handler'],
  [(node) => sum(node, { round: 1, terms: [] }), 'the field "terms" of the job sum is wrong'],
  [(node) => deliver(node, { round: 1, weights: first(node), name: '../x' }), 'lower-case letters'],
  [(node) => deliver(node, { round: 1, weights: first(node), personal: true }), 'write training.clientTest: 20%'],
  [(node) => deliver(node, { round: 1, weights: first(node), personal: true, name: 'x' }), 'either personal or name'],
])('a wrong call is named: %#', async (start, words) => {
  const { verdict, findings } = await runLoners({ start });
  expect([verdict, findings[0].message]).toEqual(['crash', expect.stringContaining(words)]);
});

test('a role is told which rows it lacks', async () => {
  const pair = learning(protocol('pair', { messages: {} }), { learners: 'device' });
  const idle = (name) => role(name, { protocol: pair });
  const messageOf = async (...roles) => (await runFlat({ roles: {} }, { roles })).findings[0].message;
  const training = role('server', { protocol: pair, start: (node) => train(node, { round: 1, weights: first(node) }) });
  const delivering = role('device', {
    protocol: pair,
    start: (node) => deliver(node, { round: 1, weights: first(node) }),
  });
  expect(await messageOf(training, idle('device'))).toContain('server-00 has no rows for the job train');
  expect(await messageOf(idle('server'), delivering)).toContain(
    "give learning() the option testers: ['server', 'device']",
  );
});
