/** A resumed training loses no protection because its scenario leaves a key out. */
import { expect, test } from 'vitest';
import { loadScenario } from '../../../../src/scenario/load.ts';
import { systemsOnDemand as systems } from '../../../../src/scenario/systems-on-demand.ts';
import { atSites, ResumedProject } from '../../../support/learning/resumed-project.ts';

const privacy = { mechanism: 'dp-sgd', epsilon: 50, noiseMultiplier: 1.5, samplingRate: '20%' };
const table = { dataset: 'csv:table.csv', label: 'label' };
const sites = { ...atSites, label: 'label' };
const nodes = { bootstrap: 1, aggregator: 1, worker: 5, client: 1 };

/** The keys for which a resume is refused, if the earlier run had the keys `before` beside those of `data`. */
async function listLost(data: object, before: object, now: object): Promise<string[]> {
  const project = new ResumedProject({});
  const write = (keys: object, more: object = {}): string =>
    JSON.stringify({
      name: 'a',
      nodes,
      training: { ...data, ...keys },
      expect: [{ sometimes: 'round-closed' }],
      ...more,
    });
  project.write('first/scenario.resolved.yaml', write(before, { edition: 7 }));
  const text = write({ ...now, resume: 'first' });
  const loaded = await loadScenario({ file: project.path('a.yaml'), text, overrides: [], systems });
  if (loaded.kind !== 'refused') return [];
  return loaded.problems.map(({ path, message }) => (message.includes('would lose it') ? path : message));
}

const masks = { protocol: 'secagg', threshold: 4 };
const answers = { ok: { yes: ['y'] } };

test.each<[string, object, object, object, object]>([
  ['privacy', table, { privacy }, {}, { privacy: 'off' }],
  ['privacy', sites, { privacy }, {}, { privacy: 'off' }],
  ['secureAggregation', table, { secureAggregation: masks }, {}, { secureAggregation: 'off' }],
  ['secureAggregation', sites, { secureAggregation: masks }, { aggregate: 'median' }, { secureAggregation: 'off' }],
  ['secureAggregation.threshold', sites, { secureAggregation: masks }, { privacy }, { secureAggregation: masks }],
  ['consent', table, { consent: { rows: 'enrolled' } }, { consent: { date: '2030-01-01' } }, { consent: 'off' }],
  ['person', table, { person: 'b' }, {}, { person: 'off' }],
  ['consentColumns', table, { consentColumns: answers }, {}, { consentColumns: { ok: 'ignore' } }],
  ['preAggregate', table, { preAggregate: 'static-clipping' }, {}, { preAggregate: [] }],
  ['aggregate', sites, { aggregate: 'median' }, { privacy }, { aggregate: 'mean' }],
  ['siteMetrics', sites, { siteMetrics: 'local' }, { privacy }, { siteMetrics: 'noised' }],
])('%s is refused when it is left out, and ends when a value is written (%#)', async (key, data, before, now, end) => {
  expect(await listLost(data, before, now)).toEqual([`training.${key}`]);
  expect(await listLost(data, before, { ...now, ...end })).toEqual([]);
});

test.each<[string, object, object]>([
  ['a rule, which is kept', table, { aggregate: 'median', byzantine: 1 }],
  ['masks at sites, which are kept', sites, { secureAggregation: masks }],
  ['the date of consents', table, { consent: { date: '2030-01-01' } }],
  ['keys that were off', table, { person: 'off', secureAggregation: 'off' }],
])('a resume may leave out %s', async (_, data, before) => {
  expect(await listLost(data, before, {})).toEqual([]);
});

test('simulated and live runs say how to keep privacy and how to end it', async () => {
  const project = new ResumedProject({ ...atSites, rounds: 2 });
  await project.run('first', { rounds: 1, privacy });
  for (const world of ['sim', 'memory']) {
    const { exitCode, stderr } = await project.attempt('never', {}, `--resume first --world ${world}`);
    expect([exitCode, stderr]).toEqual([2, expect.stringMatching(/training\.privacy.*"epsilon":50.*privacy:\s+off/su)]);
  }
  await project.run('open', { privacy: 'off' }, '--resume first');
  expect(await project.orrery('replay open --quiet')).toMatchObject({ exitCode: 0 });
});
