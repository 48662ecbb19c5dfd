/** The rules for sites that all four ways of training share. */
import { expect, test } from 'vitest';
import * as coordinator from '../../../../src/protocols/learning/learner/coordinator.ts';
import { failingReason, firstLineage } from '../../../../src/protocols/learning/training/contributions.ts';
import { evaluationOf } from '../../../../src/protocols/learning/training/site-figures.ts';

const sites = { format: 'csv', samplesMax: 1_000 };
const weights = { blob: 'w', bytes: 4 };

test('the lineage gives the reason of a site that is left out or fails, and of no other site', () => {
  const { sites: entries } = coordinator.noteAttendance(firstLineage, [
    { site: 'site-00', leftOut: null },
    { site: 'site-01', leftOut: null, isFailing: true },
    { site: 'site-02', leftOut: { reason: 'its budget is spent' }, isFailing: true },
  ]);
  expect(entries.map(({ site, reason }) => [site, reason])).toEqual([
    ['site-01', failingReason],
    ['site-02', 'its budget is spent'],
  ]);
});

test("the warning about a site that is left out shows the site's reason without control characters", () => {
  expect(coordinator.siteRefused('site-01', 'a\nb').data.warning).toBe('site-01 is left out, because a\uFFFDb');
});

test.each([
  [{ test: { samples: 10, accuracy: 1.5 } }, 'its accuracy is 1.5'],
  [{ test: { samples: 10, accuracy: 1 }, training: { samples: 1_001, loss: 1 } }, 'count of samples'],
  [{ hasFailed: true, test: { samples: 10, accuracy: 1 } }, 'its evaluation failed'],
])('the report %j counts as a failed evaluation', (report, fault) => {
  expect(coordinator.checkReport(report, sites)).toEqual({
    report: { hasFailed: true },
    fault: expect.stringContaining(fault),
  });
});

test('sound reports are pooled by their numbers of samples, and a faulty one changes no metric', () => {
  const reports = [
    ['site-00', { test: { samples: 100, accuracy: 1 } }],
    ['site-01', { test: { samples: 300, accuracy: 0.5 } }],
    ['site-02', { test: { samples: 600, accuracy: 2 } }],
  ].map(([site, report]) => [site, coordinator.checkReport(report, sites).report]);
  const { means, failed } = evaluationOf(1, coordinator.poolSites(reports));
  expect([means.find(({ name }) => name === 'accuracy').mean, failed]).toEqual([0.625, 1]);
});

test('the last model carries its spending and the reason of a stop, and no field without a value', () => {
  const end = { round: 3, weights, best: undefined, spending: {}, stopped: null };
  expect(coordinator.finishModel(end)).toStrictEqual({ round: 3, weights });
  const ledger = { term: 2, stepsCharged: 30, isByPerson: true };
  expect(coordinator.finishModel({ ...end, spending: ledger, stopped: 'no answer' })).toStrictEqual({
    round: 3,
    weights,
    stopped: 'no answer',
    stepsCharged: 30,
    isByPerson: true,
  });
});
