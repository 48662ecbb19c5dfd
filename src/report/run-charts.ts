/**
 * Defines the charts of a run's report, with their titles and captions.
 *
 * The specifications are reports/charts/*.json, the tables come from run-tables. A chart whose tables have no
 * rows is omitted, so that the report of a run with unknown roles has only the general charts.
 */
import type { ResultSummary } from '../authoring/protocols/results/result.ts';
import { limitOf } from '../judge/end-bounds.ts';
import { comparisonWords, measureWords, type MeasureBound } from '../judge/measures.ts';
import { capitalized } from '../kernel/text/plain-words.ts';
import { tableOf, type Table } from '../kernel/text/table.ts';
import { hasData, readChart, withClock, withParameters, withTimeAxis, type Clock } from './chart.ts';
import { slugOf, type ChartPlan, type PageChart } from './figure.ts';
import { describeCurve, findCurves, spanRounds } from './learning-curves.ts';
import { fieldWords } from './node-metrics-words.ts';
import { devicesShownMax } from './run-tables/device-readings.ts';
import { countsRounds, type MeasuredTable } from './run-tables/measures.ts';
import type { NodeMetrics } from './run-tables/node-metrics.ts';
import { seconds } from './run-tables/reading.ts';
import type { RunTables } from './run-tables/run-tables.ts';
import type { StoredScenario } from './run-tables/stored-scenario.ts';
import { planSiteShares, tabulateFaultMarks, tabulateFaultRounds } from './training-charts.ts';

/** The charts of a run, by section. */
export interface RunCharts {
  readonly training: readonly PageChart[];
  readonly timeline: readonly PageChart[];
  readonly rounds: readonly PageChart[];
  readonly nodeMetrics: readonly PageChart[];
  readonly network: readonly PageChart[];
  readonly nodes: readonly PageChart[];
  readonly observations: readonly PageChart[];
  /** Written as SVG and CSV on request, but left out of the page. */
  readonly onlyInFiles: readonly PageChart[];
}

/** The charts that have data. Throws `ChartRefused` for a specification that cannot be read. */
export async function runChartsOf(
  scenario: StoredScenario,
  tables: RunTables,
  clock: Clock,
  result?: ResultSummary,
): Promise<RunCharts> {
  const read = (plans: readonly ChartPlan[]): Promise<PageChart[]> => readPlans(plans, tables, clock);
  const curves = planLearningCurves(scenario, tables);
  const byTime = planQualityByTime(scenario, tables, clock);
  const shown = new Set([...curves, ...byTime].map(({ name }) => name));
  const others = roundPlans(scenario, tables, clock).filter(({ name }) => !shown.has(name));
  const repeated = listRepeatedCharts(tables);
  return {
    training: await read([...curves, ...planResultCharts(result), planSiteShares(tables, result)]),
    timeline: await read([timelinePlan(tables)]),
    rounds: await read([...byTime, ...others.filter(({ name }) => !repeated.has(name))]),
    nodeMetrics: await read(tables.nodeMetrics.flatMap(nodeMetricsPlans)),
    network: await read(networkPlans(tables)),
    nodes: await read([livesPlan(tables), ...devicePlans(tables)]),
    observations: await read([observationsPlan(tables)]),
    onlyInFiles: await read(others.filter(({ name }) => repeated.has(name))),
  };
}

/** The charts of a direct run, which has neither time nor traffic: each of them goes by round. */
export async function directChartsOf(
  scenario: StoredScenario,
  tables: RunTables,
  result?: ResultSummary,
): Promise<RunCharts> {
  const read = (plans: readonly ChartPlan[]): Promise<PageChart[]> => readPlans(plans, tables, 'time');
  const curves = planLearningCurves(scenario, { ...tables, faults: [] });
  const others = tables.measures
    .filter((one) => one.measure.isFinal !== true && countsRounds(one))
    .map((measured) => measurePlan(scenario, measured, 'round', 'round'))
    .filter(({ name }) => curves.every((curve) => curve.name !== name));
  return {
    training: await read([...curves, planSiteShares(tables, result)]),
    timeline: [],
    rounds: await read(others),
    nodeMetrics: await read(tables.nodeMetrics.flatMap(nodeMetricsPlans)),
    network: [],
    nodes: [],
    observations: [],
    onlyInFiles: [],
  };
}

async function readPlans(plans: readonly ChartPlan[], { endUs }: RunTables, clock: Clock): Promise<PageChart[]> {
  const charts: PageChart[] = [];
  for (const { file, parameters = {}, ...plan } of plans) {
    const general = withParameters(await readChart(file ?? plan.name), parameters);
    const specification = withClock(withTimeAxis(general, seconds(endUs)), clock);
    if (hasData(specification, plan.tables)) charts.push({ ...plan, specification });
  }
  return charts;
}

/** The learning curves take the names of their measures' charts by round. They share one range of rounds. */
function planLearningCurves(scenario: StoredScenario, tables: RunTables): ChartPlan[] {
  const curves = findCurves(tables);
  if (curves.length === 0) return [];

  const faults = tabulateFaultRounds(tables, curves[0]!.measured.table);
  const parameters = spanRounds(curves, faults);
  return curves.map((curve) => {
    const plan = measurePlan(scenario, curve.measured, 'round', 'round');
    return {
      ...plan,
      file: 'learning-curve-by-round',
      title: `Learning curve: ${curve.measured.measure.name}`,
      caption: describeCurve(curve, faults),
      tables: { ...plan.tables, faults, training: curve.training?.table ?? tableOf([], []) },
      parameters,
    };
  });
}

/** The quality by time shows how long the faults held up the training. It takes the name of its measure's chart. */
function planQualityByTime(scenario: StoredScenario, tables: RunTables, clock: Clock): ChartPlan[] {
  const [quality] = findCurves(tables);
  if (quality === undefined) return [];

  const plan = measurePlan(scenario, quality.measured, 'time', clock);
  const faults = tabulateFaultMarks(tables);
  const caption = `A point is the mean of a round's evaluations.${faults.rows.length > 0 ? ' A bar is a fault.' : ''}`;
  return [{ ...plan, file: 'learning-curve', caption, tables: { ...plan.tables, faults } }];
}

/** The names of charts that would only repeat another: a user's metrics by time, and those in the learning curves. */
function listRepeatedCharts(tables: RunTables): Set<string> {
  const metrics = tables.measures.filter((one) => one.measure.entry !== undefined && countsRounds(one));
  const inCurves = findCurves(tables).flatMap(({ training }) => training ?? []);
  return new Set([...metrics.map((one) => nameChart(one, 'time')), ...inCurves.map((one) => nameChart(one, 'round'))]);
}

const nameChart = ({ measure }: MeasuredTable, by: 'round' | 'time'): string => `${slugOf(measure.name)}-by-${by}`;

function planResultCharts({ charts = [] }: Partial<ResultSummary> = {}): ChartPlan[] {
  return charts.map(({ file, title, caption, table }) => ({
    name: file,
    title,
    caption,
    span: 'half',
    tables: { values: table },
  }));
}

function timelinePlan({ timeline }: RunTables): ChartPlan {
  return {
    name: 'timeline',
    title: 'What happened when',
    tables: { timeline },
    caption:
      'Faults, leaders, rounds and findings. A bar is a period, a tick is an instant; a round lasts from its first opening ' +
      'to its first closing.',
  };
}

function roundPlans(
  scenario: StoredScenario,
  { measures, ofSystems, quality, qualityByTraffic }: RunTables,
  clock: Clock,
): ChartPlan[] {
  const shown = new Set(
    ofSystems.flatMap(({ chart, table }) => (table.rows.length === 0 ? [] : (chart.measure ?? []))),
  );
  const others = measures.filter(({ measure }) => !shown.has(measure.name) && measure.isFinal !== true);
  return [
    ...others.filter(countsRounds).map((measured) => measurePlan(scenario, measured, 'round', 'round')),
    ...others.map((measured) => measurePlan(scenario, measured, 'time', clock)),
    {
      name: `${slugOf(quality)}-by-traffic`,
      file: 'quality-by-traffic',
      title: `${capitalized(quality)} by bytes sent`,
      span: 'half',
      tables: { cost: qualityByTraffic },
      caption: 'A point for each round that was evaluated; the mean where several nodes evaluated it.',
    },
    ...ofSystems.map(({ chart: { name, title, caption, data }, table }): ChartPlan => ({
      name,
      title,
      caption,
      span: 'half',
      tables: { [data]: table },
    })),
  ];
}

function measurePlan(scenario: StoredScenario, measured: MeasuredTable, by: 'round' | 'time', axis: string): ChartPlan {
  const { measure, table } = measured;
  // A user's metric keeps the spelling that a scenario needs.
  const title = `${measure.entry === undefined ? capitalized(measure.name) : measure.name} by ${axis}`;
  return {
    name: nameChart(measured, by),
    file: `measure-by-${by}`,
    title,
    span: 'half',
    tables: { measure: table, bounds: boundsOf(scenario, measure.name) },
    caption: measure.about,
  };
}

/** Columns: bound, label, words. One row for each bound that the scenario sets on the measure. */
function boundsOf({ expect }: StoredScenario, measure: string): Table {
  const bounds = expect.filter((one): one is typeof one & MeasureBound => 'measure' in one && one.measure === measure);
  return tableOf(
    ['bound', 'label', 'words'],
    bounds.flatMap((one) => {
      const bound = limitOf(one);
      return bound === undefined ? [] : { bound, label: comparisonWords(one), words: measureWords(measure, one) };
    }),
  );
}

function nodeMetricsPlans(metrics: NodeMetrics): ChartPlan[] {
  const { shown, noun } = metrics.definition;
  return shown.flatMap(({ field, title }): ChartPlan[] => [
    {
      name: slugOf(`${noun} ${fieldWords(field)} by round`),
      file: 'spread-by-round',
      title: `${title} by round`,
      span: 'half',
      tables: { spread: metrics.spreadTable(field) },
      caption: `The line is the median; the inner band holds 80 % of the honest ${noun}s, the outer one all.`,
    },
    {
      name: slugOf(`${noun} ${fieldWords(field)} at the end`),
      file: 'histogram',
      title: `${title} at the end`,
      span: 'half',
      tables: { bins: metrics.histogramTable(field) },
      caption: `How many honest ${noun}s had each value in the last round that they took part in.`,
    },
  ]);
}

function networkPlans({ trafficByTime, trafficByKind, deliveryDelays, rejected }: RunTables): ChartPlan[] {
  return [
    {
      name: 'traffic',
      title: 'Traffic by time',
      tables: { traffic: trafficByTime },
      caption: 'What nodes sent, by kind of message: messages, the blobs that they name, envelopes and signatures.',
    },
    {
      name: 'traffic-by-kind',
      title: 'Traffic by kind',
      span: 'half',
      tables: { kinds: trafficByKind },
      caption: 'Bytes in the whole run.',
    },
    {
      name: 'delivery-delay',
      title: 'Delay from sending to handling',
      span: 'half',
      tables: { delays: deliveryDelays },
      caption: 'The bar covers 80 % of the frames, the dot is the median, the tick the 99th percentile.',
    },
    {
      name: 'rejected',
      title: 'Rejected',
      span: 'half',
      tables: { rejected },
      caption: 'What nodes refused, by reason.',
    },
  ];
}

function livesPlan({ lives, nodesLeftOut }: RunTables): ChartPlan {
  const left =
    nodesLeftOut === 0
      ? ''
      : ` Left out: ${nodesLeftOut} nodes to which nothing happened, or for which there is no room.`;
  return {
    name: 'life-lines',
    title: 'Life lines',
    tables: { lives },
    caption: `When each node was up, leading, down, cut off by a partition, paused or slow.${left}`,
  };
}

function devicePlans({ batteries, temperatures }: RunTables): ChartPlan[] {
  const caption = `Of up to ${devicesShownMax} devices: those on which it changed most.`;
  const common = { file: 'device-readings', span: 'half', caption } as const;
  return [
    { ...common, name: 'batteries', title: 'Battery charge (%)', tables: { readings: batteries } },
    { ...common, name: 'temperatures', title: 'Temperature (°C)', tables: { readings: temperatures } },
  ];
}

function observationsPlan({ observationsByTime }: RunTables): ChartPlan {
  return {
    name: 'observations',
    title: 'Observations by time',
    tables: { observations: observationsByTime },
    caption: 'Observations, with one row for each kind; the stronger the colour, the more often.',
  };
}
