/** What leaves a site by default: whether its updates are masked, and whether its metrics are sent. */
import { describe, expect, it } from 'vitest';
import { costsBudget, guardsRows, hostSettingsOf } from '../../../../src/protocols/learning/learner/site.ts';
import {
  describePersonFeature,
  refuseDividedPersons,
} from '../../../../src/protocols/learning/training/data-persons.ts';
import {
  makeUnmaskedExposure,
  roundsExposure,
  withDefaultMasks,
} from '../../../../src/protocols/learning/training/masks.ts';
import {
  noisesMetrics,
  poolsMetrics,
  refuseUnavailableMetrics,
  sharesMetrics,
  whyMetricsLeak,
  withDefaultFigures,
  withDefaultScore,
} from '../../../../src/protocols/learning/training/site-metrics.ts';

const privacy = { mechanism: 'dp-sgd' };
const atSites = { dataset: 'sites', aggregate: 'mean', quorum: 1, sites: { columns: { age: 'number' } } };

describe('masks', () => {
  function masksOf(keys: object, count: number, { hasAttackers = false, isDeployed = false } = {}) {
    const nodes = new Map([['worker', Array(count).fill(0)]]);
    const isWritten = (path: string[]) => hasAttackers && path.join('.') === 'wrap.worker';
    return withDefaultMasks({ ...atSites, ...keys }, { nodes, isWritten, isDeployed }).secureAggregation;
  }

  it.each([
    [{}, 2, 'secagg'],
    [{}, 64, 'secagg'],
    [{}, 65, 'secagg+'],
    [{}, 1_024, 'secagg+'],
    [{ selection: { workers: 2 } }, 2_000, 'secagg'],
    [{ quorum: 0.5 }, 3, 'secagg'],
    [{ dataset: 'digits', consent: { rows: 'enrolled' } }, 3, 'secagg'],
    [{ preAggregate: [], compression: 'off', privacy }, 3, 'secagg'],
    [{ strategy: 'flower:FedAdam', privacy }, 3, 'secagg'],
  ])('with %j, %i workers that hold their own data get masks of %s', (keys, count, protocol) => {
    expect(masksOf(keys, count)).toMatchObject({ protocol, threshold: 'present' });
  });

  it.each([
    [{}, 1, 'nodes.worker gives a round only one site'],
    [{}, 1_025, 'nodes.worker gives a round more sites'],
    [{ selection: { workers: 1 } }, 3, 'training.selection gives a round only one site'],
    [{ quorum: 0.5 }, 2, 'training.quorum'],
    [{ secureAggregation: null }, 3, 'training.secureAggregation is off'],
    [{ aggregate: 'median' }, 3, 'training.aggregate'],
    [{ preAggregate: 'nnm' }, 3, 'training.preAggregate'],
    [{ trustedWorker: 'worker-00' }, 3, 'training.trustedWorker'],
    [{ compression: 'int8' }, 3, 'training.compression'],
    [{ strategy: 'flower:FedAdam' }, 3, 'training.strategy'],
    [{ sites: { asFeature: ['north'] } }, 3, 'training.sites.asFeature'],
    [{ selection: { by: 'oort', workers: 2 } }, 3, 'oort'],
    [{ selection: { availability: 'a.csv' } }, 3, 'training.selection.availability'],
    [{ selection: { devices: {}, workers: 2 } }, 3, 'training.selection.devices'],
  ])('with %j, %i sites get no masks, and the reason names %s', (keys, count, reason) => {
    expect(masksOf(keys, count)).toBe(keys.secureAggregation);
    expect(roundsExposure.describe({ ...atSites, ...keys }, {}, { count, hasAttackers: false })).toContain(reason);
  });

  it('attackers take the masks from a rehearsal, but not from its deployment', () => {
    expect(masksOf({}, 3, { hasAttackers: true })).toBeUndefined();
    expect(masksOf({}, 3, { hasAttackers: true, isDeployed: true })).toMatchObject({ protocol: 'secagg' });
  });

  it('written masks stay as they are, and dealt rows and dp-fedavg get no default', () => {
    expect(masksOf({ secureAggregation: { threshold: 3 } }, 3)).toEqual({ threshold: 3 });
    expect(masksOf({ dataset: 'digits', consent: { rows: 'dealt' } }, 3)).toBeUndefined();
    expect(masksOf({ privacy: { mechanism: 'dp-fedavg' } }, 3)).toBeUndefined();
  });

  it('a run says all that other nodes see beside masked sums, and promises noise only if it is real', () => {
    const masked = (keys) =>
      roundsExposure.describe({ ...atSites, ...keys }, { secureAggregation: { threshold: 2 } }, {});
    expect(masked({})).toContain("at least 2 sites, and each site's metrics and counts");
    expect(masked({ privacy, siteMetrics: 'noised' })).toContain('noised score');
    expect(masked({ siteMetrics: 'local' })).toMatch(/2 sites\.$/u);
    expect(masked({ dataset: 'digits', consent: { rows: 'enrolled' } })).toMatch(/2 sites\.$/u);
    expect(masked({ dataset: 'digits' })).toBeUndefined();
    const unmasked = (keys) => makeUnmaskedExposure('peer', 'peers gossip').describe({ ...atSites, ...keys });
    const saysNoise = (keys) => unmasked(keys).includes('with its noise');
    expect([{}, { privacy }, { privacy: { mock: true } }].map(saysNoise)).toEqual([false, true, false]);
    expect(unmasked({ dataset: 'digits' })).toBeUndefined();
  });
});

describe('metrics', () => {
  it.each([
    [{}, true, false, false],
    [{ privacy }, false, false, false],
    [{ siteMetrics: 'local' }, false, false, false],
    [{ siteMetrics: 'shared' }, true, false, false],
    [{ siteMetrics: 'noised', privacy }, false, true, false],
    [{ siteMetrics: 'shared', privacy }, true, false, true],
  ])('with %j, exact ones leave: %s, noised ones: %s, and they escape the ε: %s', (raw, exact, noised, leaks) => {
    expect([sharesMetrics(raw), noisesMetrics(raw), poolsMetrics(raw)]).toEqual([exact, noised, exact || noised]);
    expect(whyMetricsLeak(raw, 'training') !== undefined).toBe(leaks);
  });

  it.each([
    [{ privacy }, 'noised'],
    [{ privacy, siteMetrics: 'local' }, 'local'],
    [{}, undefined],
    [{ privacy: { mechanism: 'dp-fedavg' } }, undefined],
    [{ privacy, sites: {} }, undefined],
    [{ privacy, statistics: 'columns' }, undefined],
    [{ privacy, dataset: 'digits' }, undefined],
  ])('with %j, siteMetrics becomes %s', (keys, expected) => {
    expect(withDefaultScore({ ...atSites, ...keys }).siteMetrics).toBe(expected);
  });

  it('nodes that score a model compute all figures, unless the scenario says otherwise', () => {
    const sections = [
      atSites,
      { trainer: 'a.py' },
      { ...atSites, figures: 'basic' },
      {},
      { ...atSites, statistics: 'auc' },
    ];
    expect(sections.map((section) => withDefaultFigures(section).figures)).toEqual([
      'all',
      'all',
      'basic',
      undefined,
      undefined,
    ]);
  });

  it.each([
    [{ earlyStopping: { metric: 'metrics.f1' } }, undefined],
    [{ privacy, siteMetrics: 'noised' }, undefined],
    [{ dataset: 'digits', earlyStopping: { metric: 'loss' } }, undefined],
    [{ siteMetrics: 'noised' }, 'siteMetrics'],
    [{ siteMetrics: 'noised', privacy: { mechanism: 'dp-fedavg' } }, 'siteMetrics'],
    [{ dataset: 'digits', siteMetrics: 'local' }, 'siteMetrics'],
    [{ earlyStopping: {}, privacy }, 'earlyStopping'],
    [{ earlyStopping: {}, privacy, siteMetrics: 'noised' }, 'earlyStopping'],
    [{ earlyStopping: {}, siteMetrics: 'local' }, 'earlyStopping'],
    [{ dataset: 'digits', earlyStopping: { metric: 'metrics.f1' } }, 'earlyStopping.metric'],
  ])('with %j, the refused key is %s', (keys, key) => {
    expect(refusedKey(() => refuseUnavailableMetrics({ ...atSites, ...keys }))).toBe(key);
  });
});

function refusedKey(check: () => void) {
  try {
    check();
    return undefined;
  } catch (error) {
    return error.path.join('.');
  }
}

it.each([
  [{ privacy }, undefined, 2, undefined],
  [{ privacy }, undefined, 3, 'privacy'],
  [{ clientTest: 0.2 }, undefined, 3, 'clientTest'],
  [{ clientTest: 0 }, undefined, 3, undefined],
  [{ privacy, partition: 'vertical' }, undefined, 3, undefined],
  [{ privacy }, [0, 2, 1], 2, undefined],
  [{ privacy }, [0, 2, 1], 3, 'partition'],
])(
  'with %j, the owners %j and %i workers, the key refused for dividing a person is %s',
  (raw, owners, workers, key) => {
    expect(refusedKey(() => refuseDividedPersons(raw, { persons: Uint32Array.of(0, 0, 1), owners }, workers))).toBe(
      key,
    );
  },
);

it('a stored model is not trained further if one of its features identifies persons', () => {
  const model = { columns: [{ column: 'age' }, { column: 'mrn' }] };
  expect(describePersonFeature(model, ['name', 'mrn'])).toContain('"mrn"');
  expect(describePersonFeature(model, ['name'])).toBeUndefined();
});

it.each([
  [{}, {}, {}],
  [{ epsilonMax: 2 }, { epsilonMax: 3 }, { epsilonMax: 2 }],
  [{ epsilonMax: 3 }, { epsilonMax: 2 }, { epsilonMax: 2 }],
  [{ epsilonMax: 'off' }, { epsilonMax: 2 }, { epsilonMax: 2 }],
  [{}, { epsilonMax: 'off' }, { epsilonMax: 'off' }],
  [{ masks: 'required' }, { masks: 'optional' }, { requiresMasks: true }],
  [{ masks: 'optional' }, { masks: 'required' }, { requiresMasks: true }],
  [{ masks: 'optional', trainingRun: { number: 4 } }, {}, { trainingNumber: 4 }],
])("of a node's settings %j and its site's policy %j, the stricter ones count", (config, policy, expected) => {
  expect(hostSettingsOf({ ...config, training: { policy } })).toEqual(expected);
});

it('sites, consents and noise each guard the rows, and only real noise costs budget', () => {
  expect([{ dataset: 'sites' }, { consent: {} }, { privacy }, { dataset: 'digits' }].map(guardsRows)).toEqual([
    true,
    true,
    true,
    false,
  ]);
  expect([{ privacy }, { privacy: { mock: false } }, { privacy: { mock: true } }, {}].map(costsBudget)).toEqual([
    true,
    true,
    false,
    false,
  ]);
});
