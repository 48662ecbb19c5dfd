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
import { hasData, readChart, withClock, withTimeAxis, type Clock } from './chart.ts';
import { slugOf, type PageChart } from './figure.ts';
import { fieldWords } from './node-metrics-words.ts';
import { devicesShownMax } from './run-tables/device-readings.ts';
import type { MeasuredTable } from './run-tables/measures.ts';
import type { NodeMetrics } from './run-tables/node-metrics.ts';
import { seconds } from './run-tables/reading.ts';
import type { RunTables } from './run-tables/run-tables.ts';
import type { StoredScenario } from './run-tables/stored-scenario.ts';
import { recordsOf } from './table.ts';
import { planSiteShares, tabulateFaultMarks } from './training-charts.ts';

/** The charts of a run, by section. */
export interface RunCharts {
  readonly training: readonly PageChart[];
  readonly timeline: readonly PageChart[];
  readonly rounds: readonly PageChart[];
  readonly nodeMetrics: readonly PageChart[];
  readonly network: readonly PageChart[];
  readonly nodes: readonly PageChart[];
  readonly observations: readonly PageChart[];
}

/** A chart before its specification is read, from the file `file`, or otherwise from the one with its name. */
type Plan = Omit<PageChart, 'specification'> & { readonly file?: string };

/** The charts that have data. Throws `ChartRefused` for a specification that cannot be read. */
export async function runChartsOf(
  scenario: StoredScenario,
  tables: RunTables,
  clock: Clock,
  result?: ResultSummary,
): Promise<RunCharts> {
  const read = (plans: readonly Plan[]): Promise<PageChart[]> => readPlans(plans, tables, clock);
  const curves = planLearningCurve(scenario, tables);
  return {
    training: await read([...curves, planSiteShares(tables, result), ...planResultCharts(result)]),
    timeline: await read([timelinePlan(tables)]),
    rounds: await read(roundPlans(scenario, tables, clock).filter(({ name }) => name !== curves[0]?.name)),
    nodeMetrics: await read(tables.nodeMetrics.flatMap(nodeMetricsPlans)),
    network: await read(networkPlans(tables)),
    nodes: await read([livesPlan(tables), ...devicePlans(tables)]),
    observations: await read([observationsPlan(tables)]),
  };
}

/** The charts of a direct run, which has neither time nor traffic: each of them goes by round. */
export async function directChartsOf(
  scenario: StoredScenario,
  tables: RunTables,
  result?: ResultSummary,
): Promise<RunCharts> {
  const read = (plans: readonly Plan[]): Promise<PageChart[]> => readPlans(plans, tables, 'time');
  const planByRound = (measured: MeasuredTable): Plan => measurePlan(scenario, measured, 'round', 'round');
  const quality = findQuality(tables);
  const curves = quality === undefined ? [] : [{ ...planByRound(quality), title: titleOfCurve(quality) }];
  const others = tables.measures.filter((one) => one !== quality && one.measure.isFinal !== true && countsRounds(one));
  return {
    training: await read([...curves, planSiteShares(tables, result)]),
    timeline: [],
    rounds: await read(others.map(planByRound)),
    nodeMetrics: await read(tables.nodeMetrics.flatMap(nodeMetricsPlans)),
    network: [],
    nodes: [],
    observations: [],
  };
}

async function readPlans(plans: readonly Plan[], { endUs }: RunTables, clock: Clock): Promise<PageChart[]> {
  const charts: PageChart[] = [];
  for (const { file, ...plan } of plans) {
    const specification = withClock(withTimeAxis(await readChart(file ?? plan.name), seconds(endUs)), clock);
    if (hasData(specification, plan.tables)) charts.push({ ...plan, specification });
  }
  return charts;
}

/** Without the system's own measure of quality, a user's metric stands in: the first that matches one of these. */
const qualityPatterns = [/(?:eval|test|val).*acc/iu, /\..*(?:acc|auc|f1)/iu, /(?:^|\..*)loss/iu, /\./u];

/** The measure of the learning curve; undefined if nothing was evaluated. */
function findQuality(tables: RunTables): MeasuredTable | undefined {
  const byRound = tables.measures.filter(countsRounds);
  const [measured] = [
    ...byRound.filter(({ measure }) => measure.name === tables.quality),
    ...qualityPatterns.flatMap((pattern) => byRound.filter(({ measure }) => pattern.test(measure.name))),
  ];
  return measured;
}

const titleOfCurve = ({ measure }: MeasuredTable): string => `Learning curve: ${measure.name}`;

/** The learning curve takes the place and the name of its measure's chart by time. */
function planLearningCurve(scenario: StoredScenario, tables: RunTables): Plan[] {
  const measured = findQuality(tables);
  if (measured === undefined) return [];

  const plan = measurePlan(scenario, measured, 'time', 'time');
  const faults = tabulateFaultMarks(tables);
  const title = titleOfCurve(measured);
  const caption = `A point is the mean of a round's evaluations.${faults.rows.length > 0 ? ' A bar is a fault.' : ''}`;
  return [{ ...plan, file: 'learning-curve', title, caption, tables: { ...plan.tables, faults } }];
}

function planResultCharts({ charts = [] }: Partial<ResultSummary> = {}): Plan[] {
  return charts.map(({ file, title, caption, table }) => ({
    name: file,
    title,
    caption,
    span: 'half',
    tables: { values: table },
  }));
}

function timelinePlan({ timeline }: RunTables): Plan {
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
): Plan[] {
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
    ...ofSystems.map(({ chart: { name, title, caption, data }, table }): Plan => ({
      name,
      title,
      caption,
      span: 'half',
      tables: { [data]: table },
    })),
  ];
}

/** Whether any value of a measure has a round. */
function countsRounds({ table }: MeasuredTable): boolean {
  return recordsOf(table).some(({ round }) => round !== null);
}

function measurePlan(
  scenario: StoredScenario,
  { measure, table }: MeasuredTable,
  by: 'round' | 'time',
  axis: string,
): Plan {
  const title = `${capitalized(measure.name)} by ${axis}`;
  return {
    name: `${slugOf(measure.name)}-by-${by}`,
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

function nodeMetricsPlans(metrics: NodeMetrics): Plan[] {
  const { shown, noun } = metrics.definition;
  return shown.flatMap(({ field, title }): Plan[] => [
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

function networkPlans({ trafficByTime, trafficByKind, deliveryDelays, rejected }: RunTables): Plan[] {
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

function livesPlan({ lives, nodesLeftOut }: RunTables): Plan {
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

function devicePlans({ batteries, temperatures }: RunTables): Plan[] {
  const caption = `Of up to ${devicesShownMax} devices: those on which it changed most.`;
  const common = { file: 'device-readings', span: 'half', caption } as const;
  return [
    { ...common, name: 'batteries', title: 'Battery charge (%)', tables: { readings: batteries } },
    { ...common, name: 'temperatures', title: 'Temperature (°C)', tables: { readings: temperatures } },
  ];
}

function observationsPlan({ observationsByTime }: RunTables): Plan {
  return {
    name: 'observations',
    title: 'Observations by time',
    tables: { observations: observationsByTime },
    caption: 'Observations, with one row for each kind; the stronger the colour, the more often.',
  };
}
