/** The table of sites, under drawn orders of periods, statuses and reports. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Step } from '../../../../src/kernel/step.ts';
import { countFailedTraining, leaveTraining } from '../../../../src/protocols/learning/learner/attendance.ts';
import { describeLackOfSites, namesOf } from '../../../../src/protocols/learning/learner/coordinator.ts';
import { checkUpdate, startLearner } from '../../../../src/protocols/learning/learner/local-learner.ts';
import { poolReports } from '../../../../src/protocols/learning/learner/pooling.ts';
import { ruleInPeriods } from '../../../../src/protocols/learning/learner/silence.ts';
import * as table from '../../../../src/protocols/learning/learner/site-table.ts';
import { failingReason, firstLineage } from '../../../../src/protocols/learning/training/contributions.ts';

const [self, ...others] = ['site-00', 'site-01', 'site-02', 'site-03'];
const options = {
  dataset: 'sites',
  rounds: 8,
  figures: 'all',
  learners: { role: 'site', count: 4 },
  sites: { format: 'csv', samplesMax: 1_000 },
};
const weights = { blob: 'w', bytes: 4 };
/** A site may miss two periods, and is awaited for five. */
const rule = ruleInPeriods(2, 1, 5);

/** `site-03` is not in the network. */
function startStep() {
  const config = { known: { site: [self, 'site-01', 'site-02'] } };
  const siteTable = table.startSiteTable({ self, config }, options, { leftOut: null });
  return new Step({ self, options, ...startLearner(config, options), ...siteTable }, {});
}

const observed = (step, kind: string) => step.commands.filter((one) => one.kind === kind).map(({ data }) => data);
const finalModelOf = (step, round = 3, more = {}) =>
  table.completeFinalModel(step.state, { round, weights, lineage: firstLineage, ...more });

const status = fc.record({
  site: fc.constantFrom(...others),
  reason: fc.constantFrom(undefined, 'no budget', 'other columns'),
  isFailing: fc.boolean(),
  stepsCharged: fc.nat(20),
});

test('attendance, warnings, reasons and spending follow from the latest statuses', async () => {
  await fc.assert(
    fc.property(fc.array(fc.option(status, { nil: 'period', freq: 2 }), { maxLength: 30, size: 'max' }), (events) => {
      const step = startStep();
      for (const event of events) {
        if (event === 'period') {
          table.countPeriod(step, rule);
          continue;
        }
        const leftOut = event.reason === undefined ? null : { reason: event.reason, wantsModel: true };
        table.noteStatus(step, event.site, { leftOut, isFailing: event.isFailing });
        table.noteSpending(step, event);
      }

      const { lineage, stepsCharged } = finalModelOf(step);
      expect(stepsCharged).toBe(Math.max(0, ...events.map((event) => event.stepsCharged ?? 0)));
      for (const site of others) {
        const statuses = events.filter((event) => event.site === site);
        const latest = statuses.at(-1);
        const silence = events.slice(events.lastIndexOf(latest) + 1).filter((event) => event === 'period').length;
        const isAbsent = silence > 5 || (latest === undefined && site === 'site-03');
        const presence = isAbsent ? 'absent' : silence > 2 ? 'silent' : 'heard';
        expect(table.findOther(step.state, site).presence).toBe(presence);
        expect(namesOf(table.listUnheard(step.state)).includes(site)).toBe(!latest && !isAbsent);

        const departures = statuses.filter(({ reason }, index) => reason && !statuses[index - 1]?.reason);
        const warnings = observed(step, 'site-refused').filter(({ worker }) => worker === site);
        expect(warnings.map(({ reason }) => reason)).toEqual(departures.map(({ reason }) => reason));
        const reason = latest?.reason ?? (latest?.isFailing ? failingReason : undefined);
        expect(lineage.sites.find((entry) => entry.site === site)?.reason).toBe(reason);
      }
    }),
  );
});

test('a pool weighs the latest possible report of each site by its rows, however often the reports come', async () => {
  const report = fc.record({
    site: fc.constantFrom(self, ...others),
    samples: fc.integer({ min: 1, max: 1_500 }),
    loss: fc.nat(9),
  });
  await fc.assert(
    fc.property(fc.array(report), (reports) => {
      const step = startStep();
      for (const { site, ...figures } of reports) {
        table.noteReport(step, site, { round: 2, report: { test: figures } });
      }
      table.closePool(step, { round: 2, weights }, poolReports(step.state.siteTable.reports, { round: 2 }));

      const latest = [...new Map(reports.map((one) => [one.site, one])).values()];
      const counted = latest.filter(({ samples }) => samples <= options.sites.samplesMax);
      const samples = counted.reduce((sum, one) => sum + one.samples, 0);
      const loss = counted.reduce((sum, one) => sum + one.samples * one.loss, 0) / samples;
      const figures = counted.length > 0 && { sites: counted.length, samples, loss, metrics: {} };
      expect(observed(step, 'round-evaluated')).toEqual([{ round: 2, weights: 'w', ...figures }]);
    }),
  );
});

test('the last model is delivered with the metrics of an earlier round', () => {
  const step = startStep();
  const evaluationOf = (round: number, loss: number) => {
    table.noteReport(step, self, { round, report: { test: { samples: 10, loss, accuracy: 0.5 } } });
    return poolReports(step.state.siteTable.reports, { round });
  };
  table.closePool(step, { round: 6, weights }, evaluationOf(6, 3));
  table.closePool(step, { round: 7, weights }, evaluationOf(7, 1));
  const { evaluation } = finalModelOf(step, 8, { evaluation: evaluationOf(8, 2) });
  expect(evaluation).toMatchObject({ round: 8, earlier: { round: 6, loss: 3, lowest: { round: 7, loss: 1 } } });
});

test('the wait for expected sites that have not spoken is reported once', () => {
  const step = startStep();
  table.noteStatus(step, 'site-01', { leftOut: null });
  for (let period = 0; period < 9; period += 1) {
    table.countPeriod(step, rule);
    table.warnOfUnheard(step, 2);
  }
  expect(observed(step, 'sites-absent')).toEqual([{ warning: expect.stringContaining('1 of 4 sites ("site-02")') }]);
});

test("a stop names the missing sites in printable words, and is no part of the last round's model", () => {
  const step = startStep();
  table.noteStatus(step, 'site-01', { leftOut: { reason: 'a\u001B[2J\nb', wantsModel: false } });
  table.stopTraining(step, describeLackOfSites(step.state.siteTable.others));

  const reason = 'a\uFFFD[2J\uFFFDb';
  expect(finalModelOf(step)).toMatchObject({
    stopped: `too few sites can train ("site-01": ${reason}; "site-02", "site-03": no answer)`,
    lineage: { sites: [{ site: 'site-01', reason }] },
  });
  expect(finalModelOf(step, options.rounds)).not.toHaveProperty('stopped');
});

test('the own site gives up after three failed trainings in a row, and its model says so', () => {
  const step = startStep();
  const fail = (times: number) => Array.from({ length: times }, () => countFailedTraining(step));
  const ownReason = () => finalModelOf(step).lineage.sites[0]?.reason;
  expect([fail(2), ownReason()]).toEqual([[undefined, undefined], failingReason]);
  checkUpdate(step, { samples: 100 });
  expect(ownReason()).toBeUndefined();

  const refusals = fail(3);
  expect(refusals).toMatchObject([undefined, undefined, { isFinal: true }]);
  leaveTraining(step, { round: 1, to: others, reason: refusals[2].reason, hasTrained: true });
  expect(ownReason()).toContain('failed 3 times in a row');
});
