/** The charts of two runs, either overlaid with one colour for each run, or one below the other. */
import { capitalized } from '../kernel/text/plain-words.ts';
import { tableOf, type TableCell, type Table } from '../kernel/text/table.ts';
import { hasData, readChart, withClock, withTimeAxis, type ChartTables } from './chart.ts';
import { slugOf, type PageChart } from './figure.ts';
import type { PageSection } from './page.ts';
import type { RunMaterial } from './run-report.ts';
import { seconds } from './run-tables/reading.ts';
import { recordsOf } from './table.ts';

type Plan = Omit<PageChart, 'specification' | 'tables'>;
type Rows = Readonly<Record<string, TableCell>>[];

const trafficPlan: Plan = {
  name: 'compared-traffic',
  title: 'Traffic by kind',
  caption: 'Bytes in the whole run.',
  span: 'half',
};

const delayPlan: Plan = {
  name: 'compared-delay',
  title: 'Delay from sending to handling',
  span: 'half',
  caption: 'The dot is the median, the bar covers 80 % of the frames.',
};

/** Sections with charts; a section without data in both runs is omitted. Throws `ChartRefused`. */
export async function comparisonCharts(a: RunMaterial, b: RunMaterial): Promise<PageSection[]> {
  const endSeconds = seconds(Math.max(a.tables.endUs, b.tables.endUs));
  const clock = [a, b].every(({ verdict }) => verdict.world === 'sim') ? 'virtual time' : 'time';
  const chart = async (file: string, tables: ChartTables, plan: Plan): Promise<PageChart[]> => {
    const specification = withClock(withTimeAxis(await readChart(file), endSeconds), clock);
    return hasData(specification, tables) ? [{ ...plan, tables, specification }] : [];
  };
  const strips = await Promise.all(
    [a, b].map(({ tables }, index) =>
      chart(
        'timeline',
        { timeline: tables.timeline },
        {
          name: `timeline-${'ab'[index]}`,
          title: `Timeline of ${'AB'[index]}`,
          caption: 'Faults, leaders, rounds and findings, on the same scale of time.',
        },
      ),
    ),
  );
  const names = [...new Set([a, b].flatMap(({ tables }) => tables.measures.map(({ measure }) => measure.name)))];
  const measured = await Promise.all(
    names.map((name) =>
      chart(
        'compared-measure',
        { measure: measureRows(a, b, name) },
        {
          name: `compared-${slugOf(name)}`,
          title: `${capitalized(name)} by round`,
          caption: aboutOf(a, b, name),
          span: 'half',
        },
      ),
    ),
  );
  const ofSystems = await Promise.all(
    a.tables.ofSystems.map(({ chart: { name, title, comparison } }) =>
      comparison === undefined
        ? []
        : chart(
            'compared-measure',
            { measure: systemRows(a, b, name) },
            {
              name: `compared-${name}`,
              title,
              caption: comparison.caption,
              span: 'half',
            },
          ),
    ),
  );
  const traffic = await chart(
    'compared-traffic',
    { kinds: overlaid(a.tables.trafficByKind, b.tables.trafficByKind) },
    trafficPlan,
  );
  const delivery = await chart(
    'compared-delay',
    { delays: overlaid(a.tables.deliveryDelays, b.tables.deliveryDelays) },
    delayPlan,
  );
  // A direct run has nothing to set against the times and the traffic of the other one.
  if ([a, b].some(({ verdict }) => verdict.world === 'direct')) return [{ title: 'Rounds', charts: measured.flat() }];
  return [
    { title: 'Timelines', charts: strips.flat() },
    { title: 'Rounds', charts: [...measured.flat(), ...ofSystems.flat()] },
    { title: 'Network', charts: [...traffic, ...delivery] },
  ].filter(({ charts }) => charts.length > 0);
}

function aboutOf(a: RunMaterial, b: RunMaterial, name: string): string {
  const all = [...a.tables.measures, ...b.tables.measures];
  return all.find(({ measure }) => measure.name === name)?.measure.about ?? '';
}

/** Combines two tables with the same columns, with an additional first column `run`. */
function overlaid(a: Table, b: Table): Table {
  const rows = [a, b].flatMap((table, index) => table.rows.map((row) => ['AB'[index]!, ...row]));
  return { columns: ['run', ...a.columns], rows };
}

function measureRows(a: RunMaterial, b: RunMaterial, name: string): Table {
  return perRound(
    [a, b].map(({ tables }) => {
      const found = tables.measures.find(({ measure }) => measure.name === name);
      return found === undefined ? [] : recordsOf(found.table);
    }),
  );
}

function systemRows(a: RunMaterial, b: RunMaterial, name: string): Table {
  return perRound(
    [a, b].map(({ tables }) =>
      tables.ofSystems.flatMap(({ chart, table }) =>
        chart.name === name
          ? (chart.comparison?.values(table) ?? []).map(({ round, value }) => ({ round, value }))
          : [],
      ),
    ),
  );
}

/** Columns: run, round, value. The last value of each round of each run. */
function perRound(sides: readonly Rows[]): Table {
  const rows = sides.flatMap((records, index) => {
    const last = new Map<TableCell, TableCell>();
    for (const record of records) if (record['round'] !== null) last.set(record['round']!, record['value']!);
    return [...last].map(([round, value]) => ({ run: 'AB'[index]!, round, value }));
  });
  return tableOf(['run', 'round', 'value'], rows);
}
