/** The report of a soak: its verdict, the trends nearest to their tolerances, and charts of every network. */
import { median } from 'd3-array';
import { html } from 'htm/preact';
import type { VNode } from 'preact';
import { faultWords } from '../faults/naming.ts';
import { compareNodeIds, parseNodeId } from '../kernel/ids.ts';
import { capitalized, counted } from '../kernel/text/plain-words.ts';
import type { TableCell, Table } from '../kernel/text/table.ts';
import type { JudgedSoak } from '../run/soak/judge-soak.ts';
import { workParts, type NetworkHistory } from '../run/soak/soak-properties.ts';
import { isLongLived, measures, pointsOf, type SampledProcess, type SoakSeries } from '../run/soak/soak-series.ts';
import { figureWords, timeWords, type JudgedTrend, type SoakVerdict } from '../run/soak/soak-verdict.ts';
import { warmUpShare, type Point } from '../run/soak/trend.ts';
import { readChart, withParameters } from './chart.ts';
import { slugOf, type PageChart } from './figure.ts';
import { pageOf, type PageSection } from './page.ts';

/** Each point of a line is the median of one of this many parts of the soak. */
const pointsPerLine = 48;

const minutesOf = (us: number): number => Number((us / 6e7).toFixed(3));
const rounded = (value: number): number => Number(figureWords(value));
const shareOf = ({ growth, tolerated }: JudgedTrend): number => growth / tolerated;

export function networksTable({ networks }: SoakVerdict): Table {
  return {
    columns: ['network', 'nodes', 'faults', 'kills', 'expectations', 'work', 'count', 'longest pause (s)'],
    rows: networks.flatMap(({ name, nodes, faults, kills, properties, work }) =>
      work.map(({ kind, count, longestGapSeconds }, index) => [
        ...(index === 0 ? [name, nodes, faults, kills, properties] : ['', null, null, null, null]),
        kind,
        count,
        longestGapSeconds,
      ]),
    ),
  };
}

/** For each measure, the trend that used most of its tolerance. */
export function steepestTable({ trends }: SoakVerdict): Table {
  const steepest = [...Map.groupBy(trends, ({ measure }) => measure).values()].map((group) =>
    group.reduce((most, one) => (shareOf(one) > shareOf(most) ? one : most)),
  );
  return {
    columns: ['measure', 'steepest', 'network', 'first', 'last', 'growth', 'tolerated', 'trend'],
    rows: steepest.map(({ measure, unit, subject, network, windows, growth, tolerated, outcome }) => [
      withUnit(measure, unit),
      subject,
      network,
      ...[windows[0]!, windows.at(-1)!, growth, tolerated].map(rounded),
      outcome,
    ]),
  };
}

const withUnit = (name: string, unit: string): string => (unit === '' ? name : `${name} (${unit})`);

type LineChart = (
  name: string,
  title: string,
  caption: string,
  lines: readonly (readonly [string, readonly Point[]])[],
) => PageChart[];

/** The same soak gives the same bytes. Throws `ChartRefused`. */
export async function soakReport({ verdict, series, histories }: JudgedSoak): Promise<string> {
  const { durationUs } = series;
  const times = { end_min: minutesOf(durationUs), warm_min: minutesOf(durationUs * warmUpShare) };
  const specification = withParameters(await readChart('soak-series'), times);
  const lineChart: LineChart = (name, title, caption, lines) => {
    const rows = lines.flatMap(([label, points]) =>
      thinOutPoints(points, durationUs).map(([at, value]) => [label, minutesOf(at), value]),
    );
    const tables = { series: { columns: ['series', 'time_min', 'value'], rows } };
    return rows.length === 0 ? [] : [{ name: slugOf(name), title, caption, specification, tables, span: 'half' }];
  };
  const faults = faultsTable(histories);
  const faultChart: PageChart = {
    name: 'faults',
    title: 'Drawn faults',
    caption: 'Those that changed something.',
    specification: withParameters(await readChart('soak-faults'), times),
    tables: { faults },
  };
  return pageOf({
    title: `Soak ${verdict.seed}: ${verdict.verdict}`,
    head: head(verdict),
    sections: [
      {
        title: 'Trends',
        body: tableOf(steepestTable(verdict)),
        lead:
          `Of ${verdict.trends.length} judged series, these used most of their tolerance. ` +
          'First and last are medians of windows after the warm-up, which the charts shade.',
      },
      {
        title: 'Work and faults',
        body: tableOf(networksTable(verdict)),
        charts: faults.rows.length === 0 ? [] : [faultChart],
      },
      ...histories.map((history) => networkSection(history, series, verdict, lineChart)),
      machineSection(series, lineChart),
    ],
  });
}

function thinOutPoints(points: readonly Point[], durationUs: number): Point[] {
  return [...Map.groupBy(points, ([at]) => Math.floor((at * pointsPerLine) / Math.max(1, durationUs))).values()].map(
    (part) => [median(part, ([at]) => at)!, Number(median(part, ([, value]) => value)!.toPrecision(4))],
  );
}

function faultsTable(histories: readonly NetworkHistory[]): Table {
  const rows = histories.flatMap(({ scenario, hitFaults }) =>
    scenario.faults.flatMap((fault): TableCell[][] => {
      const { id, trigger, effect } = fault;
      if (trigger.kind !== 'time' || !hitFaults.includes(id)) return [];
      return [[scenario.name, minutesOf(trigger.atUs), effect.kind, faultWords(fault)]];
    }),
  );
  return { columns: ['network', 'time_min', 'kind', 'fault'], rows };
}

/** One long-lived node of each role, and every node whose trend is not flat. */
function shownOf(network: string, { processes, durationUs }: SoakSeries, { trends }: SoakVerdict): SampledProcess[] {
  const all = processes.filter((one) => one.network === network).toSorted((a, b) => compareNodeIds(a.node, b.node));
  const typical = new Set(
    [...Map.groupBy(all, ({ node }) => parseNodeId(node)?.role).values()].map(
      (ofRole) => ofRole.find((one) => isLongLived(one, durationUs)) ?? ofRole[0],
    ),
  );
  return all.filter(
    (one) =>
      typical.has(one) ||
      trends.some((trend) => trend.network === network && trend.subject === one.node && trend.outcome !== 'flat'),
  );
}

function networkSection(
  { scenario, work }: NetworkHistory,
  series: SoakSeries,
  verdict: SoakVerdict,
  lineChart: LineChart,
): PageSection {
  const { name, about } = scenario;
  const shown = shownOf(name, series, verdict);
  const partUs = Math.max(1, series.durationUs) / workParts;
  const rates = work.map(
    ({ kind, counts }) =>
      [kind, counts.map((count, part): Point => [(part + 0.5) * partUs, (count * 6e7) / partUs])] as const,
  );
  const charts = measures.flatMap((measure) =>
    lineChart(
      `${name} ${measure.name}`,
      capitalized(withUnit(measure.name, measure.unit)),
      measure.about,
      shown.map((one) => [one.node, pointsOf(one, measure)]),
    ),
  );
  charts.push(...lineChart(`${name} work`, 'Work', 'Observations a minute, by all nodes.', rates));
  return { title: name, lead: about, charts };
}

function machineSection({ processes, reference }: SoakSeries, lineChart: LineChart): PageSection {
  const supervisor = processes.filter(({ network }) => network === '');
  const memory = supervisor.flatMap((one) =>
    measures.slice(0, 2).map((measure) => [measure.name, pointsOf(one, measure)] as const),
  );
  const times = (
    [
      ['probe time', 'probeUs'],
      ['step time', 'stepUs'],
    ] as const
  ).map(([label, field]) => [label, reference.map((line): Point => [line.at, line[field] / 1_000])] as const);
  return {
    title: 'The machine',
    charts: [
      ...lineChart(
        'reference',
        'Reference process (ms)',
        'A bare process, which only the load of the machine slows down.',
        times,
      ),
      ...lineChart('supervisor', 'Supervisor (MiB)', 'The process that starts, strikes and samples the nodes.', memory),
    ],
  };
}

function head({ verdict, seed, orrery, code, startedAt, seconds, networks, findings }: SoakVerdict): VNode {
  const sum = (field: 'nodes' | 'faults' | 'kills'): number => networks.reduce((total, one) => total + one[field], 0);
  const facts = {
    duration: timeWords(seconds * 1e6),
    started: `${startedAt.slice(0, 16).replace('T', ' ')} UTC`,
    seed,
    Orrery: orrery,
    code: code.slice(0, 12),
    nodes: sum('nodes'),
    'faults, kills': `${sum('faults')}, ${sum('kills')}`,
  };
  const toneOf = (found: string): string =>
    found === 'flat' ? 'good' : found === 'inconclusive' || found === 'vacuous' ? 'alert' : 'bad';
  return html`
    <header class="head">
      <div class="title">
        <span class=${`verdict ${toneOf(verdict)}`}>${verdict}</span><h1>Soak of ${counted(networks.length, 'network')}</h1>
      </div>
      <dl class="facts">${Object.entries(facts).map(([name, value]) => html`<div><dt>${name}</dt><dd>${value}</dd></div>`)}</dl>
      ${
        findings.length === 0
          ? null
          : html`<div>${findings.map(
              (one) => html`
        <div class=${`finding ${toneOf(one.class)}`}><p class="what">${one.class} ${one.network}</p><p>${one.message}</p></div>`,
            )}</div>`
      }
    </header>
  ` as VNode;
}

function tableOf({ columns, rows }: Table): VNode {
  const classOf = (column: number): string | undefined =>
    rows.some((row) => typeof row[column] === 'number') ? 'number' : undefined;
  return html`
    <div class="table"><table>
      <thead><tr>${columns.map((name, column) => html`<th class=${classOf(column)}>${name}</th>`)}</tr></thead>
      <tbody>${rows.map((row) => html`<tr>${row.map((cell, column) => html`<td class=${classOf(column)}>${cell}</td>`)}</tr>`)}</tbody>
    </table></div>
  ` as VNode;
}
