/** The extremes of every key that a coordinator sets, against a site's policy. */
import { expect, test } from 'vitest';
import { trainingSection } from '../../../src/protocols/learning/training/options.ts';
import { SiteDataShape } from '../../../src/protocols/learning/training/site-shape.ts';
import { extremes, others, overflowing, refused, withOddLabels } from './coordinator-keys.ts';
import { siteProject, stepsOfSite } from './site-releases.ts';

test('every key is listed', () => {
  const { sites: _, ...fields } = (trainingSection.schema as unknown as { fields: Record<string, unknown> }).fields;
  const keys = [...Object.keys(fields), ...Object.keys(SiteDataShape.fields).map((key) => `sites.${key}`)];
  const listed = [...Object.keys({ ...extremes, ...refused }), ...Object.values(others).join(' ').split(/\s+/u)];
  expect(listed.toSorted()).toEqual(keys.toSorted());
});

/** How many groups of scores a class has follows from its count and its scores, so that number is a figure too. */
function hideFigure(key: string, value: unknown): unknown {
  if (key === 'negatives' || key === 'positives') return 'groups of scores';
  return typeof value === 'number' && key !== 'samples' ? 'a figure' : value;
}

/** All that the coordinator hears of the site, but the values of updates and figures, and how often it is told. */
async function hear(training: object, policy: string | undefined, isTwin: boolean) {
  const project = siteProject(training, policy, isTwin, { limits: { virtualTime: '2m' } });
  const { verdict, stderr } = await project.run();
  expect(['pass', 'fail', 'stalled'], stderr).toContain(verdict);
  const { sent, tasks } = await stepsOfSite(project);
  const heard = sent.map(({ kind, samples, reason, failure, report }) =>
    JSON.stringify({ kind, samples, reason, failure, report }, hideFigure),
  );
  const groups = sent
    .flatMap(({ report }) => report?.test?.sums?.scoreGroups ?? [])
    .flatMap(({ negatives, positives }) => [...negatives, ...positives]);
  const counts = sent.flatMap(({ report }) => [report?.test?.samples ?? [], report?.training?.samples ?? []].flat());
  const trainings = tasks.filter(({ task }) => task === 'learning/train').map(({ input }) => input);
  const data = tasks.flatMap(({ input }) => [input.shard?.blob ?? [], input.test?.blob ?? []].flat());
  return {
    heard: new Set(heard),
    counts,
    groups,
    trainings,
    namesData: data.some((blob) => JSON.stringify(sent).includes(blob)),
  };
}

async function findLeaks(training: object, policy?: string): Promise<string[]> {
  const [plain, twin] = [await hear(training, policy, false), await hear(training, policy, true)];
  const rows = JSON.stringify(training).includes('"heldOut":"0%"') ? 60 : 48;
  const unshared = [...plain.heard, ...twin.heard].filter((line) => !plain.heard.has(line) || !twin.heard.has(line));
  const leaks = unshared.map((line) => `only one of the twins sends ${line}`);
  if (twin.counts.some((count) => count !== rows && count !== 12)) leaks.push('a figure is of other rows');
  // A training in passes ends with the remaining rows, and a training in steps takes only full batches.
  const leastBatches = twin.trainings.map(({ batch, steps }) => (steps === undefined && rows % batch) || batch);
  if (leastBatches.some((size) => size < 3)) leaks.push('a step has too few rows');
  if (twin.groups.some(([, size]) => size < 3)) leaks.push('a group of scores has too few rows');
  if (twin.namesData) leaks.push("a message names the site's data");
  return leaks;
}

const cases = (all: typeof extremes) =>
  Object.entries(all).flatMap(([key, trainings]) => trainings.map((training, at) => ({ key, at, training })));

test.each(cases(extremes))('extreme $at of $key tells nothing of two odd persons', async ({ training }) => {
  expect(await findLeaks(training)).toEqual([]);
});

test.each(withOddLabels)(
  'a part that loses one odd label gives up three to five further rows: %j',
  async (training) => {
    const { counts } = await hear(training, undefined, true);
    expect(counts.length).toBeGreaterThan(0);
    expect([42, 43, 44, 6, 7, 8]).toEqual(expect.arrayContaining(counts));
  },
);

test.each(cases(refused))('$key is refused', async ({ training }) => {
  expect((await siteProject(training, undefined).run()).verdict).toBe('invalid');
});

test('a site that requires masks does not tell whether one row has made its training diverge', async () => {
  const masked = { ...overflowing, secureAggregation: {}, siteMetrics: 'local', quorum: '50%' };
  for (const strategy of ['fedavg', 'scaffold']) {
    expect(await findLeaks({ ...masked, strategy }, 'masks: required')).toEqual([]);
  }
  // Without that policy the coordinator could as well ask for the plain update.
  expect((await findLeaks(masked)).join()).toContain('training diverged');
});

test.each([
  [{}, 'heldOut: 1%', 'a figure is of other rows'],
  [{ figures: 'all' }, '', 'a group of scores has too few rows'],
  [extremes['batch']![0]!, '', 'a step has too few rows'],
  [extremes['missing']![0]!, '', 'only one of the twins sends'],
  [extremes['missing']![1]!, '', 'too few of its rows fit'],
])('under a policy that protects no one, %j leaks', async (training, more, leak) => {
  expect((await findLeaks(training, `personsMin: 1\ngroupMin: 1\n${more}`)).join()).toContain(leak);
});
