/** Sites mask their updates by default, and train the same model as without masks. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { systems } from '../../../../src/actors/systems.ts';
import { readSafetensors } from '../../../../src/ml/models/safetensors-reader.ts';
import { preparePrivate } from '../../../../src/protocols/learning/private-training/prepare-options.ts';
import { loadScenario } from '../../../../src/scenario/load.ts';
import { describeTraining, TuningProject } from '../../../support/learning/direct-runs.ts';
import { patients, readingSites, SiteProject, tableSites } from '../../../support/learning/site-project.ts';

const atSites = { ...tableSites, dataset: 'sites', rate: undefined, localEpochs: undefined, rounds: 3 };
const off = { secureAggregation: 'off' };
const misfit = 'sex,outcome\nm,ill';

/** A project whose sites have these numbers of rows, or these texts as their tables. */
class Sites extends TuningProject {
  readonly count: number;

  constructor(tables: readonly (number | string)[]) {
    super();
    this.count = tables.length;
    for (const [index, table] of tables.entries()) {
      const site = `sites/site-${String(index).padStart(2, '0')}`;
      mkdirSync(join(this.folder, site), { recursive: true });
      this.write(`${site}/rows.csv`, typeof table === 'number' ? patients(table) : table);
    }
  }

  async train(training: object = {}, { world = 'sim', nodes = {}, ...words }: Record<string, any> = {}) {
    const run = await this.run(world, {
      nodes: { worker: this.count, ...nodes },
      training: { ...atSites, ...training },
      ...words,
    });
    return {
      ...run,
      model: run.outcome.modelHash,
      attendance: [...new Map(run.listData('round-closed').map((one) => [one.round, one.attendance])).values()],
      /** Whether updates were sent, and each of them was masked. */
      isMasked:
        run
          .listData('update-sent')
          .every(({ update }) => run.listData('update-masked').some((one) => one.update === update)) &&
        run.listData('update-sent').length > 0,
    };
  }
}

/** Expects that the default masks every update, and gives the model of the same training without masks. */
async function expectSameModel(sites: Sites, training: object = {}, words: object = {}) {
  const [masked, bare] = [await sites.train(training, words), await sites.train({ ...training, ...off }, words)];
  expect(masked).toMatchObject({ verdict: 'pass', isMasked: true, model: bare.model, attendance: bare.attendance });
  expect(bare).toMatchObject({ verdict: 'pass', isMasked: false });
  return masked;
}

describe('the model is the same with and without masks', () => {
  const algorithms = [
    {},
    { model: 'mlp', hidden: 4 },
    { strategy: 'fedadam' },
    { personal: ['layer1.bias'] },
    { selection: { workers: 2 } },
    { privacy: { mechanism: 'dp-sgd', epsilon: 8, mock: true, samplingRate: '100%' } },
  ];

  test('for drawn sites of unequal sizes, of which one may decline', async () => {
    const sizes = fc.array(fc.integer({ min: 30, max: 400 }), { minLength: 2, maxLength: 6 });
    const drawn = [sizes, fc.constantFrom(...algorithms), fc.boolean(), fc.constantFrom(1, 3)] as const;
    const property = fc.property(...drawn, async (rows, training, declines, aggregator) => {
      await expectSameModel(new Sites(declines ? [...rows, misfit] : rows), training, { nodes: { aggregator } });
    });
    await fc.assert(property, { numRuns: 6 });
  });

  test.each(algorithms)('in the world direct too, with %j', async (training) => {
    const sites = new Sites([40, 200, 90]);
    const { model } = await expectSameModel(sites, training);
    expect(await sites.train(training, { world: 'direct' })).toMatchObject({ isMasked: true, model });
  });

  test.each([2, 3])('if %i of five sites decline', async (declining) => {
    const sites = new Sites([60, 50, 40, 70, 80].fill(misfit as never, 0, declining));
    expect((await expectSameModel(sites)).attendance).toEqual([1, 2, 3].map(() => 5 - declining));
  });

  test('if most sites are dead, and the quorum allows that', async () => {
    const faults = [{ id: 'lost', at: { observe: 'round-closed' }, kill: { worker: 4 } }];
    const { attendance } = await expectSameModel(new Sites([40, 50, 60, 70, 80, 90]), { quorum: '30%' }, { faults });
    expect(attendance).toEqual([6, 2, 2]);
  });

  test('if a selected site is dead, and another one takes its place', async () => {
    const faults = [{ id: 'lost', at: { observe: 'round-closed' }, kill: { worker: 2 } }];
    const training = { selection: { workers: 2 }, rounds: 5 };
    const { attendance } = await expectSameModel(new Sites([40, 50, 60, 70, 80]), training, { faults });
    expect(attendance).toEqual([2, 2, 2, 2, 2]);
  });

  test('if no update moves a weight', async () => {
    await expectSameModel(new Sites([40, 50]), { personal: ['layer1'] });
  });

  test('with so many sites that only neighbours share masks', async () => {
    await expectSameModel(new Sites(Array.from({ length: 66 }, () => 30)), { rounds: 1, localSteps: 1 });
  });
});

describe('a site is lost', () => {
  const moments = [
    ...['keys', 'shares', 'deliver', 'mask', 'confirm', 'unmask'].map((step) => ({
      observe: 'sum-step-begun',
      where: { round: 2, step },
    })),
    { observe: 'update-masked', where: { round: 2 } },
  ];
  const three = (): Sites => new Sites([40, 50, 60]);

  test.each(moments)('for good at $observe $where.step, and the other two finish', async (at) => {
    const faults = [{ id: 'lost', at, kill: { worker: 1 } }];
    for (const training of [{}, { quorum: '60%' }]) {
      const run = await three().train(training, { faults });
      expect(run).toMatchObject({ verdict: 'pass', isMasked: true, attendance: [3, expect.any(Number), 2] });
      expect(run.listData('round-skipped')).toEqual([]);
    }
  });

  test.each(moments)('for a while at $observe $where.step, and the model stays the same', async (at) => {
    const sites = three();
    const { model } = await sites.train(off);
    for (const worker of [1, 'all']) {
      const faults = [{ id: 'lost', at, kill: { worker }, restart: worker === 1 ? '40s' : '3s' }];
      expect(await sites.train({}, { faults })).toMatchObject({ verdict: 'pass', isMasked: true, model });
    }
  });

  test('behind a partition, is dropped, and joins again', async () => {
    const faults = [
      { id: 'cut', at: 'round 2', for: '70s', partition: [{ id: 'worker-02' }, 'rest'] },
      { id: 'hold', at: 'round 3', kill: { id: 'worker-00' }, restart: '40s' },
    ];
    const { attendance } = await three().train({ rounds: 5 }, { faults });
    expect([attendance[1], attendance[4]]).toEqual([2, 3]);
  });

  test('and a quorum of 100% waits for it', async () => {
    const faults = [{ id: 'lost', at: 'round 2', kill: { worker: 1 }, restart: '2m' }];
    expect((await three().train({ quorum: '100%' }, { faults })).attendance).toEqual([3, 3, 3]);
  });

  test('with its disk, and goes on from a backup without a reset', async () => {
    const faults = [{ id: 'back', at: 'round 2', for: '700ms', restore: { nodes: { worker: 1 } } }];
    const run = await three().train({ rounds: 5 }, { faults });
    expect(run).toMatchObject({ verdict: 'pass', isMasked: true });
    expect(run.attendance.at(-1)).toBe(3);
  });

  test('so that one is left, which sends no update', async () => {
    const run = await new Sites([40, misfit, misfit]).train();
    expect(run.listData('update-sent')).toEqual([]);
    expect(run.listData('training-stopped')[0].reason).toMatch(/^1 worker is left.*training\.secureAggregation: off/u);
  });
});

test('an update beyond the range of a sum is left out, as it is without masks', async () => {
  const sites = [64, 0.5, -63].map((weight, index) => ({ weight, count: 20 * (index + 1) }));
  for (const masks of [{}, off]) {
    const project = new SiteProject({ ...readingSites, rounds: 1, quorum: '60%', ...masks }, sites);
    expect((await project.run()).verdict).toBe('pass');
    expect(project.lastWeight()).toBe(Math.fround((0.5 * 40 - 63 * 60) / 100));
  }
});

describe('the summary says what others see', () => {
  const summarize = async (training: object, words: object = {}, sites = [40, 50, 60]): Promise<string[]> => {
    const project = new SiteProject({ ...tableSites, rounds: 1, ...training }, sites.map(patients), words);
    const { stdout, stderr } = await project.orrery('run', 'small.yaml', '--no-report', '--threads', '1');
    return `${stdout}${stderr}`.match(/(?:Updates|Statistics) are .*/gu) ?? [];
  };

  test.each([
    [{}, /^Updates are masked: aggregators see only sums over at least 2 sites, and each site's metrics/u],
    [{ siteMetrics: 'local' }, /^Updates are masked: aggregators see only sums over at least 2 sites\.$/u],
    [{ statistics: 'columns', ...off }, /^Statistics are masked/u],
    [
      off,
      /^Updates are not masked, because training.secureAggregation is off: aggregators see each site's own update\.$/u,
    ],
    [{ aggregate: 'median', byzantine: 1 }, /not masked, because .*training\.aggregate/u],
    [{ preAggregate: 'static-clipping' }, /not masked, because .*training\.preAggregate/u],
    [{ compression: 'int8' }, /not masked, because .*training\.compression/u],
    [{ selection: { workers: 2, by: 'oort' } }, /not masked, because training\.selection\.by/u],
    [{ selection: { workers: 2, devices: {} } }, /not masked, because .*training\.selection\.devices/u],
    [{ selection: { workers: 1 } }, /not masked, because training\.selection gives/u],
    [{ quorum: '30%' }, /not masked, because training\.quorum/u],
    [{ sites: { ...tableSites.sites, asFeature: true } }, /not masked, because training\.sites\.asFeature/u],
  ])('with %j', async (training, sentence) => {
    expect(await summarize(training)).toEqual([expect.stringMatching(sentence)]);
  });

  test('with one site, with attackers, and in a swarm', async () => {
    expect(await summarize({}, {}, [40])).toEqual([expect.stringContaining('not masked, because nodes.worker')]);
    const wrap = { worker: { count: 1, as: 'ipm' } };
    expect(await summarize({}, { wrap })).toEqual([expect.stringContaining('wrap.worker')]);

    const swarm = { ...tableSites, dataset: 'sites', rounds: 1 };
    const words = { nodes: { 'swarm-peer': 3 }, training: undefined, swarm, expect: [{ sometimes: 'model-received' }] };
    expect(await summarize({}, words)).toEqual([
      expect.stringMatching(/not masked, because .*swarm.*: other nodes see/u),
    ]);
  });
});

test('a dealt data set has no masks, and enrolled rows have them', async () => {
  const masksOf = async (training: object) =>
    (await new TuningProject().load('sim', { training })).scenario.sections.training.secureAggregation;
  expect(await masksOf({})).toBeUndefined();
  expect(await masksOf({ consent: 'enrolled' })).toMatchObject({ threshold: 'present' });
});

describe('the default', () => {
  const load = async (words: object, request: object = {}) => {
    const text = JSON.stringify(describeTraining({ training: atSites, ...words }));
    return (await loadScenario({ file: 'sites.yaml', text, overrides: [], systems, ...request })).scenario.sections
      .training;
  };

  test('leaves a training under way as it began', async () => {
    expect(await load({ resolved: { edition: 7 } }, { underWay: {} })).not.toHaveProperty('secureAggregation');
    expect(await load({ resolved: { values: { training: {} } } })).not.toHaveProperty('secureAggregation');
  });

  test('holds for the deployment of a scenario with attackers', async () => {
    const wrap = { worker: { count: 1, as: 'sign-flip' } };
    expect(await load({ wrap })).not.toHaveProperty('secureAggregation');
    expect(await load({ wrap }, { isDeployed: true })).toHaveProperty('secureAggregation');
  });

  test('gives way to a model that is too large for masks', async () => {
    const section = await load({});
    const prepare = (inputs: number) => {
      const model = { name: 'softmax', inputs, classes: 2 };
      return preparePrivate(section, { model, aggregate: { name: 'mean' }, workers: 4 });
    };
    expect(prepare(67_000_000)).toHaveProperty('secureAggregation');
    expect(prepare(68_000_000)).toEqual({});
  });

  test('gives way to more sites than a sum can have', async () => {
    expect(await load({ nodes: { worker: 1_024 } })).toMatchObject({ secureAggregation: { protocol: 'secagg+' } });
    expect(await load({ nodes: { worker: 1_025 } })).not.toHaveProperty('secureAggregation');
  });
});

test('a batch normalisation learns the variances of unscaled columns, with masks as without', async () => {
  const tableOf = (deviation: number): string =>
    [
      'income,dose,outcome',
      ...Array.from(
        { length: 40 },
        (_, row) => `${(row % 2) * 2e5 * deviation},${(row % 2) * 2e-3 * deviation},${row < 20 ? 'ill' : 'well'}`,
      ),
    ].join('\n');
  const columns = { income: 'number', dose: 'number' };
  const sites = { columns, classes: ['well', 'ill'] };
  const training = { sites, model: { layers: ['batchnorm', 'dense 2'] }, batch: 40, localEpochs: 100 };
  const { outcome } = await expectSameModel(new Sites([tableOf(1), tableOf(3)]), training);
  const { values } = readSafetensors(outcome.modelFile!).tensors.find(({ name }) => name === '0.running_var')!;
  // The variances of the sites are 1 and 9 times these scales. A site may hold out a few rows.
  expect([...values].toSorted((a, b) => a - b).map((variance, at) => variance / [1e-6, 1e10][at]!)).toEqual([
    expect.closeTo(5.13, 1),
    expect.closeTo(5.13, 1),
  ]);
});

test('a training whose updates would all be rounded to 0 stops, and the key that it names lets it learn', async () => {
  const sites = new Sites([40, 50]);
  sites.write(
    'slope.mjs',
    `const pass = ({ w }, { size, outputs }) => ({ loss: w[0], predictions: new Float32Array(size * outputs), gradients: { w: [1] } });
    export default { firstWeights: () => ({ w: { shape: [1], values: [0] } }), gradients: pass, evaluate: pass };`,
  );
  const training = { model: './slope.mjs', rate: 1e-8, momentum: 0, batch: 64, localEpochs: 1 };
  const stopped = await sites.train(training);
  expect(stopped.listData('training-stopped')[0].reason).toContain('lower training.sites.samplesMax');
  const { outcome } = await sites.train({ ...training, sites: { ...atSites.sites, samplesMax: 1_000 } });
  expect(readSafetensors(outcome.modelFile!).tensors[0]!.values[0]! / -3e-8).toBeCloseTo(1, 1);
});
