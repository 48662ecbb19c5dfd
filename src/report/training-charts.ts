/** The data of the charts that open a training's report: the faults on its learning curve, and each site's share. */
import type { ResultSummary } from '../authoring/protocols/results/result.ts';
import { abridged, counted } from '../kernel/text/plain-words.ts';
import { tableOf, type Table } from '../kernel/text/table.ts';
import type { ChartPlan } from './figure.ts';
import { findRecoveryUs, type FaultTime } from './run-tables/fault-times.ts';
import { seconds } from './run-tables/reading.ts';
import type { RunTables } from './run-tables/run-tables.ts';
import { recordsOf } from './table.ts';

const faultRowsMax = 4;
const barsMax = 200;
/** Up to so many sites get a row each. More of them stand side by side. */
const siteRowsMax = 20;

/** One row above the curve for each of the first faults that hit. The others share the lowest row. */
export function tabulateFaultMarks({ faults, endUs }: RunTables): Table {
  const struck = faults.filter(({ hits }) => hits > 0);
  const named = struck.length <= faultRowsMax ? struck.length : faultRowsMax - 1;
  const rest = counted(struck.length - named, 'other fault');
  const marks = struck.map((one, index) => ({
    begin_s: seconds(one.beginUs),
    until_s: seconds(Math.min(endUs, findRecoveryUs(one))),
    row: Math.max(0, Math.min(struck.length, faultRowsMax) - 1 - index),
    kind: one.fault === undefined ? 'adversary' : 'fault',
    label: index < named ? labelFault(one) : index === named ? rest : '',
    detail: abridged(`${one.id}: ${one.words}`, 200),
  }));
  return tableOf(['begin_s', 'until_s', 'row', 'kind', 'label', 'detail'], marks);
}

/**
 * The same marks by round, each from the round in which its fault began to the round in which it ended. Where no role
 * observes the opening of a round, a round begins when the one before it is evaluated.
 */
export function tabulateFaultRounds(tables: RunTables, curve: Table): Table {
  const points = recordsOf(curve).filter(({ round }) => round !== null);
  const lastRound = points.reduce((last, { round }) => Math.max(last, Number(round)), 0);
  const earlierPoints = points.filter(({ round }) => Number(round) < lastRound);
  const starts =
    tables.roundStarts.length > 0
      ? tables.roundStarts.map(({ round, atUs }) => ({ round, atSeconds: seconds(atUs) }))
      : earlierPoints.map(({ round, time_s }) => ({ round: Number(round) + 1, atSeconds: Number(time_s) }));
  const firstRound = tables.roundStarts[0]?.round ?? Number(points[0]?.['round'] ?? 1);
  const findRound = (time: unknown): number =>
    starts.reduce(
      (last, { round, atSeconds }) => (atSeconds <= Number(time) ? Math.max(last, round) : last),
      firstRound,
    );

  const marks = recordsOf(tabulateFaultMarks(tables)).map((mark) => ({
    ...mark,
    first_round: findRound(mark['begin_s']),
    last_round: findRound(mark['until_s']),
  }));
  return tableOf(['first_round', 'last_round', 'row', 'kind', 'label', 'detail'], marks);
}

/** `massacre: kill 5 nodes` */
function labelFault({ id, words, nodes, fault }: FaultTime): string {
  const brief = nodes.length > 1 ? words.replace(nodes.join(', '), counted(nodes.length, 'node')) : words;
  return abridged(`${fault === undefined ? 'adversary' : id}: ${brief}`, 80);
}

/** A bar for each site: its weight in the model or, where that is unknown, its part of the updates. */
export function planSiteShares(tables: RunTables, result?: ResultSummary): ChartPlan {
  const { faults, siteUpdates = [] } = tables;
  const sites = (result?.tables ?? siteUpdates).filter(({ columns }) => columns[0] === 'site').flatMap(recordsOf);
  const adversaries = new Set<unknown>(faults.flatMap(({ fault, nodes }) => (fault === undefined ? nodes : [])));
  const struck = new Set<unknown>(faults.flatMap(({ nodes }) => nodes));
  const hasWeights = sites.some(({ share }) => share !== undefined);
  const updates = sites.reduce((sum, { rounds }) => sum + Number(rounds), 0) || 1;
  const bars = sites.slice(0, barsMax).map(({ site = '', rounds = 0, share }) => ({
    site,
    percent: 100 * (hasWeights ? Number(share) : Number(rounds) / updates),
    rounds,
    state: adversaries.has(site) ? 'adversary' : struck.has(site) ? 'hit by a fault' : 'no fault',
  }));
  const meaning = hasWeights
    ? 'Its weight in the delivered model, over all rounds.'
    : 'Its part of the updates received, before any rule weighs or drops them.';
  return {
    name: 'site-shares',
    file: sites.length <= siteRowsMax ? 'site-share-rows' : 'site-shares',
    title: `Each site's share of the ${hasWeights ? 'model' : 'updates'}`,
    span: 'half',
    tables: { sites: tableOf(['site', 'percent', 'rounds', 'state'], bars) },
    caption: sites.length > barsMax ? `${meaning} The first ${barsMax} of ${sites.length} sites.` : meaning,
  };
}
