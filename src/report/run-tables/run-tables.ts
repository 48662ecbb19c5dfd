/** Makes all tables of a run while reading its folder once; a table without data has no rows. */
import type { ReportChart, ReportFacts } from '../../authoring/actors/system.ts';
import type { Measure } from '../../authoring/protocols/define.ts';
import type { TraceReader } from '../../judge/trace-reader.ts';
import { present } from '../../kernel/assert.ts';
import { tableOf, type Table } from '../../kernel/text/table.ts';
import { microsPerSecond, type Micros } from '../../kernel/time.ts';
import type { VerdictFile } from '../../run/folder/verdict-file.ts';
import { measuresUnder, messagesByKind, vocabularyOfStored, type Registry } from '../../scenario/registry.ts';
import { DeviceReadings } from './device-readings.ts';
import { FaultTimes, type FaultTime } from './fault-times.ts';
import { FrameLedger } from './frame-ledger.ts';
import { Measures, type MeasuredTable } from './measures.ts';
import { NodeLives, shownNodes } from './node-lives.ts';
import { nodeMetricsReaders, type NodeMetrics } from './node-metrics.ts';
import { ObservationCounts } from './observation-counts.ts';
import { ProgramLogs, type NodeLog } from './program-logs.ts';
import { qualityCostOf } from './quality-cost.ts';
import { isMap, readRun, type RunReader, type JobRounds } from './reading.ts';
import { RoundStarts, type RoundStart } from './round-starts.ts';
import type { StoredScenario } from './stored-scenario.ts';
import { timelineTable } from './timeline.ts';
import { Traffic } from './traffic.ts';

export interface RunTables {
  readonly endUs: Micros;
  readonly timeline: Table;
  readonly measures: readonly MeasuredTable[];
  readonly roundStarts: readonly RoundStart[];
  /** The measures that are computed when the run ends. */
  readonly scores: Table;
  /** Facts from the sections of the known systems, for the head of the report. */
  readonly facts: readonly { readonly name: string; readonly value: string; readonly form: 'long' }[];
  /** The name of the quality figure in the verdict. */
  readonly quality: string;
  /** That figure against the bytes sent; see quality-cost.ts. */
  readonly qualityByTraffic: Table;
  /** The charts of the known systems. */
  readonly ofSystems: readonly SystemChart[];
  /** The tables of the known systems that are shown as text, where they have rows. */
  readonly listings: readonly {
    readonly title: string;
    readonly lead: string;
    readonly table: Table;
    readonly isInSummary?: boolean;
  }[];
  /** One entry for each system whose nodes recorded metrics. */
  readonly nodeMetrics: readonly NodeMetrics[];
  /** For systems without a result that tells this. Columns: site, rounds. */
  readonly siteUpdates?: readonly Table[];
  readonly trafficByTime: Table;
  readonly trafficByKind: Table;
  readonly deliveryDelays: Table;
  /** Columns: reason, count. */
  readonly rejected: Table;
  readonly lives: Table;
  /** Number of nodes that the table of lives omits, because they had no events. */
  readonly nodesLeftOut: number;
  /** The charge in percent and the temperature in °C of devices; see device-readings.ts. */
  readonly batteries: Table;
  readonly temperatures: Table;
  readonly observationsByKind: Table;
  readonly observationsByTime: Table;
  /** For each kind of observation, the node that made the first one. */
  readonly firstObservers: ReadonlyMap<string, string>;
  readonly logs: readonly NodeLog[];
  readonly faults: readonly FaultTime[];
  readonly traceReadUntilUs: Micros | undefined;
}

/** A chart that a system defines, with its table. */
export interface SystemChart {
  readonly chart: ReportChart;
  readonly table: Table;
}

/** A stored run, opened. */
export interface RunSource {
  readonly verdict: VerdictFile;
  readonly scenario: StoredScenario;
  readonly trace: TraceReader;
  readonly observations: TraceReader;
}

/** The reader, kept from the observations whose figures the run has withheld. */
function withoutWithheld(reader: RunReader, { withheld }: VerdictFile): RunReader {
  if (withheld === undefined) return reader;
  return {
    record: (record) => reader.record?.(record),
    observation(observation) {
      if (!Object.hasOwn(withheld, observation.kind)) reader.observation?.(observation);
    },
  };
}

/** Reads a run. `registry` describes its roles as far as they are known. Throws `TraceRefused`. */
export function runTablesOf({ verdict, scenario, trace, observations }: RunSource, registry: Registry): RunTables {
  const endUs = Math.round(verdict.virtualSeconds * microsPerSecond);
  const vocabulary = vocabularyOfStored(registry, scenario);
  const byzantine = new Set(scenario.wrap.flatMap(({ nodes }) => nodes));
  const { nodes } = trace.header;
  const traffic = new Traffic(endUs);
  const faultTimes = new FaultTimes(scenario, endUs, byzantine);
  const { systems } = registry;
  const leaderships = systems.flatMap(({ leadership }) => leadership ?? []);
  const lives = new NodeLives({ nodes, byzantine, endUs, leaderships });
  const reports = systems.flatMap(({ report }) => (report === undefined ? [] : [{ ...report, reader: report.read() }]));
  const { progress, known } = findMeasures(scenario, vocabulary, registry);
  const measures = new Measures(known, byzantine);
  const counts = new ObservationCounts(vocabulary.records, endUs);
  const ledger = new FrameLedger(messagesByKind(vocabulary), traffic);
  const nodeMetrics = nodeMetricsReaders(systems, byzantine);
  const devices = new DeviceReadings();
  const systemReaders = reports.map(({ reader }) => reader);
  const logs = new ProgramLogs(nodes.length);
  const rounds = new RoundStarts(progress);
  const readers = [
    logs,
    ledger,
    faultTimes,
    lives,
    devices,
    ...[...systemReaders, measures, ...nodeMetrics].map((reader) => withoutWithheld(reader, verdict)),
    rounds,
    counts,
  ];
  const { traceReadUntilUs, jobs } = readRun({ trace, observations }, readers);
  const faults = faultTimes.inOrder((adversary) => registry.adversaries.get(adversary)?.isCurious === true);
  const spans = lives.spans(faults, faultTimes.lastingHits);
  const read = reports.map((report) => ({ ...report, tables: report.reader.tables() }));
  const measured = measures.tables();
  const quality = measured.find(({ measure }) => measure.name === progress?.quality);
  const hasCost = quality !== undefined && verdict.world !== 'direct';
  const cost = hasCost ? qualityCostOf(quality, traffic, endUs, traceReadUntilUs) : undefined;
  const costListing = cost && {
    title: `Traffic and ${quality!.measure.name}`,
    table: cost.totals,
    lead: 'What all nodes together had sent: messages, the blobs that they name, envelopes and signatures.',
    isInSummary: vocabulary.progress?.isTrafficInSummary?.(scenario.sections) === true,
  };
  const listings = read.flatMap(({ listings: own = [], tables }) =>
    own.map(({ data, ...words }) => ({ ...words, table: tables[data] ?? tableOf([], []) })),
  );
  const systemSpans = systemReaders.map((reader) => reader.spans(endUs));
  return {
    endUs,
    timeline: timelineTable(faults, spans, systemSpans, verdict.findings),
    measures: measured,
    roundStarts: rounds.starts,
    scores: measures.scores(),
    quality: systems.flatMap((system) => system.progress?.quality ?? [])[0] ?? 'quality',
    qualityByTraffic: cost?.curve ?? tableOf([], []),
    facts: systems.flatMap(({ report }) => report?.facts ?? []).flatMap((facts) => factsIn(scenario, facts)),
    ofSystems: read.flatMap(({ charts, tables }) =>
      charts.map((chart) => ({ chart, table: present(tables[chart.name], `the table of the chart ${chart.name}`) })),
    ),
    listings: [listJobs(jobs, registry), ...listings, ...(costListing === undefined ? [] : [costListing])].filter(
      ({ table }) => table.rows.length > 0,
    ),
    nodeMetrics: nodeMetrics.filter(({ fields }) => fields.length > 0),
    siteUpdates: read.flatMap(({ tables }) => tables['siteUpdates'] ?? []),
    trafficByTime: traffic.byTime(),
    trafficByKind: traffic.byKind(),
    deliveryDelays: traffic.delays(),
    rejected: rejectedTable(verdict),
    lives: lives.table(spans),
    nodesLeftOut: nodes.length - shownNodes(nodes, spans).length,
    batteries: devices.table('batteryPercent', endUs),
    temperatures: devices.table('celsius', endUs),
    observationsByKind: counts.byKind(),
    observationsByTime: counts.byTime(),
    firstObservers: counts.firstObservers,
    logs: logs.logs(),
    faults,
    traceReadUntilUs,
  };
}

/**
 * The measures of a run, and how it counts rounds. The role files of a stored run are not executed, so their measures
 * are unknown. Their jobs observe an evaluation as the built-in roles do, whose measures of it therefore stand in.
 */
function findMeasures(
  scenario: StoredScenario,
  vocabulary: Registry,
  registry: Registry,
): { readonly progress: Registry['progress']; readonly known: readonly Measure[] } {
  const known = measuresUnder(vocabulary, scenario.faults);
  const hasUnknownRoles = scenario.roles.some((role) => !registry.own.has(role));
  const { progress } = registry;
  const quality = registry.measures.get(progress?.quality ?? '');
  if (!hasUnknownRoles || quality === undefined || vocabulary.measures.has(quality.name)) {
    return { progress: vocabulary.progress, known };
  }

  const ofEvaluation = [...registry.measures.values()].filter(
    ({ name, kind }) => kind === quality.kind && !vocabulary.measures.has(name),
  );
  return { progress, known: [...known, ...ofEvaluation] };
}

function listJobs(jobs: readonly JobRounds[], { systems }: Registry): RunTables['listings'][number] {
  const noun = systems.find(({ work }) => work !== undefined)?.work!.name ?? 'job';
  const rows = jobs.map(({ number, begunAt, offset, rounds }) => [
    number,
    begunAt / microsPerSecond,
    offset + 1,
    rounds,
  ]);
  return {
    title: `One ${noun} after another`,
    lead: `Charts and tables count the rounds of all together. The settings above are those of ${noun} 1.`,
    table: { columns: [noun, 'began_at_s', 'first_round', 'rounds'], rows: rows.length > 1 ? rows : [] },
  };
}

function factsIn({ sections }: StoredScenario, facts: ReportFacts): RunTables['facts'] {
  const section = sections[facts.section];
  if (section === undefined) return [];
  const idle = facts.idleKeys?.(section) ?? [];
  const shown = facts.keys.filter((key) => !idle.includes(key) && factText(section[key]) !== '');
  return [
    { name: facts.section, value: shown.map((key) => `${key} ${factText(section[key])}`).join(', '), form: 'long' },
  ];
}

/** A value with options is shown by its name. */
function factText(value: unknown): string {
  if (Array.isArray(value)) return value.map(factText).join(' + ');
  if (isMap(value)) return factText(value['name']);
  return typeof value === 'string' || typeof value === 'number' ? String(value) : '';
}

function rejectedTable({ rejected }: VerdictFile): Table {
  const rows = Object.entries(rejected)
    .sort(([, a], [, b]) => b - a)
    .map(([reason, count]) => ({ reason, count }));
  return tableOf(['reason', 'count'], rows);
}
