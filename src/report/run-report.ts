/**
 * Makes the report of a run: a run folder becomes one HTML page.
 *
 * The page contains no data about the machine or the current time besides those in verdict.json, so the same
 * folder gives the same page. Throws `FolderRefused` for a folder that has no readable run.
 */
import { html } from 'htm/preact';
import type { VNode } from 'preact';
import { sketchStory, type FailureStory } from '../analysis/results/story.ts';
import type { ArtifactSummary } from '../authoring/protocols/define.ts';
import type { ResultSummary } from '../authoring/protocols/results/result.ts';
import type { StatisticsSection } from '../authoring/protocols/results/statistics.ts';
import { TraceRefused } from '../judge/trace-format.ts';
import { capitalized, counted } from '../kernel/text/plain-words.ts';
import { toSecondsText } from '../kernel/time.ts';
import { addMasker, maskKnown, mayHoldCredentials } from '../platform/masking.ts';
import { FolderRefused } from '../platform/refused.ts';
import { sha256Node } from '../platform/sha256.ts';
import { tabulateOperations } from '../run/call-outcomes.ts';
import { openRunFolder, type OpenOptions, type OpenRun } from '../run/folder/open.ts';
import type { VerdictFile } from '../run/folder/verdict-file.ts';
import type { RunMerges } from '../scenario/merge-watch.ts';
import type { Registry } from '../scenario/registry.ts';
import { artifactWordsIn, artifactSection } from './artifact-words.ts';
import { clockOf } from './chart.ts';
import { ExpectationTable, listExpectationRows, nameExpectation } from './expectations.ts';
import { slugOf, type PageChart } from './figure.ts';
import { insertNames, type NodeNames } from './insert-names.ts';
import { makeMergesSection, readMerges } from './merges-section.ts';
import { nodeMetricsOf } from './node-metrics-words.ts';
import { readNodeNames } from './node-names.ts';
import { pageOf, type PageSection } from './page.ts';
import { readResultWords, renderResult } from './result-words.ts';
import { directChartsOf, runChartsOf, type RunCharts } from './run-charts.ts';
import type { NodeLog } from './run-tables/program-logs.ts';
import { seconds } from './run-tables/reading.ts';
import { runTablesOf, type RunTables } from './run-tables/run-tables.ts';
import type { StoredScenario } from './run-tables/stored-scenario.ts';
import { faultsOf, findingsOf, headOf, listingOf, nameVerdict, observationsOf, renderRunFacts } from './run-words.ts';
import { statisticsCharts, statisticsSections, statisticsWordsIn } from './statistics-words.ts';
import { storedRunOf } from './stored-run.ts';
import { readStory } from './story/story-file.ts';
import { StoryNeeds, StoryView } from './story/view.ts';

/** The data of a run for its report. */
export interface RunMaterial {
  readonly verdict: VerdictFile;
  /** The resolved scenario as YAML text. */
  readonly scenarioText: string;
  /** The same without credentials. */
  readonly maskedScenarioText?: string;
  readonly scenario: StoredScenario;
  readonly tables: RunTables;
  readonly story?: FailureStory | undefined;
  /** Of a run under attack. A text says why its file is unusable. */
  readonly merges?: RunMerges | string | undefined;
  readonly result?: ResultSummary | undefined;
  readonly artifact?: ArtifactSummary | undefined;
  readonly statistics?: StatisticsSection | undefined;
  readonly names?: NodeNames;
}

/** Options for reading a run folder for its report. */
export type ReadOptions = Pick<OpenOptions, 'isBeingWritten' | 'acceptPartial' | 'onRead'> & {
  /** Describes the run's roles, as far as they are known. */
  readonly registry: Registry;
  /** Whether the trace is first checked against its table of segments; not necessary right after writing it. */
  readonly verifies: boolean;
  /** Whether this process has just made the run. */
  readonly isFresh?: boolean;
};

/** Reads a run folder, including an interrupted run unless the options refuse it. Throws `FolderRefused`. */
export function readRunMaterial(
  folder: string,
  { registry, verifies, isFresh = false, acceptPartial = true, ...options }: ReadOptions,
): RunMaterial {
  const run = openRunFolder(folder, { sha256: sha256Node, acceptPartial, ...options });
  try {
    const material = materialOf(run, folder, registry, verifies);
    return { ...material, names: readNodeNames({ ...material, folder, isFresh }, registry) };
  } catch (error) {
    if (error instanceof TraceRefused) {
      throw new FolderRefused(`${folder} cannot be reported on: ${error.message}`, folder, error);
    }
    throw error;
  } finally {
    run.close();
  }
}

function materialOf(run: OpenRun, folder: string, registry: Registry, verifies: boolean): RunMaterial {
  const { verdict, scenario: scenarioText } = run;
  const stored = storedRunOf(run, folder, verifies);
  const tables = runTablesOf({ verdict, ...stored }, registry);
  const artifact = artifactWordsIn(folder, registry);
  const statistics = statisticsWordsIn(folder, registry);
  return {
    verdict,
    scenarioText,
    scenario: stored.scenario,
    tables,
    artifact,
    statistics,
    story: readStory(folder, verdict) ?? sketchStory(verdict, tables.faults),
    merges: readMerges(folder, verdict.trace),
    result: readResultWords(folder, registry),
  };
}

type ReportCharts = { readonly [Section in keyof RunCharts | 'statistics']: readonly PageChart[] };

/** The charts of a run in the order in which its report shows them. */
export async function chartsOf({ verdict, scenario, tables, statistics, result }: RunMaterial): Promise<ReportCharts> {
  const ofRun =
    verdict.world === 'direct'
      ? await directChartsOf(scenario, tables, result)
      : await runChartsOf(scenario, tables, clockOf(verdict.world), result);
  return { statistics: await statisticsCharts(statistics), ...ofRun };
}

/** The material without the credentials of its scenario, and `further` ones. Most runs do not load the masker. */
export async function maskMaterial(material: RunMaterial, further: readonly string[] = []): Promise<RunMaterial> {
  const { verdict, scenarioText, tables } = material;
  if (further.length === 0 && !mayHoldCredentials(scenarioText)) return material;

  const { maskerOfText } = await import('../scenario/programs/program-secrets.ts');
  const masker = maskerOfText(scenarioText, further);
  if (masker === undefined) return material;

  addMasker(masker);
  const { findings, replay, exits } = verdict;
  return {
    ...material,
    verdict: { ...verdict, ...masker.maskValue({ findings, replay, ...(exits && { exits }) }) },
    scenario: { ...material.scenario, about: masker.maskText(material.scenario.about) },
    story: material.story && masker.maskValue(material.story),
    maskedScenarioText: masker.maskText(scenarioText),
    tables: { ...tables, ...masker.maskValue({ logs: tables.logs, timeline: tables.timeline }) },
  };
}

/** The report as an HTML text. */
export async function runReportOf(stored: RunMaterial): Promise<string> {
  const charts = nameNodesInCharts(await chartsOf(stored), stored.names);
  const material = nameNodesInTexts(stored);
  const { verdict, scenario, result } = material;
  const page = await pageOf({
    title: `${scenario.name}, seed ${verdict.seed}: ${nameVerdict(verdict)}`,
    head: headOf(verdict, scenario, result),
    sections: [...listOpeningSections(material, charts), ...sectionsOf(material, charts)].filter(
      ({ body, charts: shown = [] }) => body !== undefined || shown.length > 0,
    ),
  });
  return maskKnown(page);
}

/** The same charts, with the nodes' own names in their tables. */
export function nameNodesInCharts(charts: ReportCharts, names: NodeNames = new Map()): ReportCharts {
  const name = (chart: PageChart): PageChart => ({ ...chart, tables: insertNames(chart.tables, names) });
  return Object.fromEntries(Object.entries(charts).map(([section, list]) => [section, list.map(name)])) as never;
}

/** The name of an expectation stays as it is, because findings are matched to the scenario by it. */
function nameNodesInTexts(material: RunMaterial): RunMaterial {
  const { verdict, tables, story, merges, result, names = new Map() } = material;
  const findings = verdict.findings.map((finding) => ({ ...insertNames(finding, names), property: finding.property }));
  const faults = tables.faults.map((fault) => ({ ...fault, words: insertNames(fault.words, names) }));
  return {
    ...material,
    ...insertNames({ story, merges, result }, names),
    verdict: { ...verdict, findings },
    tables: { ...tables, faults, listings: insertNames(tables.listings, names) },
  };
}

/** A table of sites, or of warnings, belongs beside the training. */
const isOfTraining = ({ table }: RunTables['listings'][number]): boolean =>
  table.columns.includes('site') || table.columns.includes('warning');

const makeListingSection = ({ title, lead, table }: RunTables['listings'][number]): PageSection => ({
  title,
  lead,
  body: listingOf(table),
});

/** What broke, the training and the attack. A missed bound is better explained by the learning curves than by single steps. */
function listOpeningSections(
  { verdict: { findings }, scenario, tables, story, merges, result }: RunMaterial,
  charts: ReportCharts,
): PageSection[] {
  const body = result && renderResult(result);
  const training = [
    { title: 'Training', charts: charts.training, ...(body && { body }) },
    ...tables.listings.filter(isOfTraining).map(makeListingSection),
    ...(merges === undefined ? [] : [makeMergesSection(merges)]),
  ];
  if (findings.length === 0) return training;
  if (story === undefined) return [{ title: 'Findings', body: findingsOf(findings) }, ...training];

  const whole = html`<${StoryView} story=${story} />` as VNode;
  const isOfBound = scenario.expect.some((one) => 'measure' in one && nameExpectation(one) === findings[0]!.property);
  if (!isOfBound || charts.training.length === 0) {
    return [{ title: 'What broke', body: findingsOf(findings, whole) }, ...training];
  }
  const brief = findingsOf(findings, html`<${StoryNeeds} story=${story} />` as VNode);
  return [{ title: 'What broke', body: brief }, ...training, { title: 'Steps to the failure', body: whole }];
}

function sectionsOf(material: RunMaterial, charts: ReportCharts): PageSection[] {
  const { verdict, scenario, scenarioText, maskedScenarioText = scenarioText, tables, artifact, statistics } = material;
  const { names = new Map() } = material;
  const { traceReadUntilUs } = tables;
  // The tables of faults and of observations say when each happened.
  const isDirect = verdict.world === 'direct';
  const calls = tabulateOperations(verdict.operations ?? {});
  const rows = listExpectationRows(scenario.expect, verdict);
  const bounded =
    traceReadUntilUs === undefined
      ? undefined
      : `The trace is long: frames, hits and lives are shown until ${seconds(traceReadUntilUs)} s of ${clockOf(verdict.world)}.`;
  return [
    ...(rows.length === 0
      ? []
      : [{ title: 'Expectations', body: html`<${ExpectationTable} rows=${rows} />` as VNode }]),
    { title: 'The run', body: renderRunFacts(verdict, scenario, tables, names) },
    ...(artifact === undefined ? [] : [artifactSection(artifact)]),
    ...(statistics === undefined ? [] : statisticsSections(statistics, charts.statistics)),
    { title: 'Timeline', charts: charts.timeline, ...(bounded === undefined ? {} : { lead: bounded }) },
    ...(calls.rows.length === 0 ? [] : [{ title: 'Outcomes of calls', body: listingOf(calls) }]),
    ...(tables.scores.rows.length === 0
      ? []
      : [{ title: 'Measures of the whole run', body: listingOf(tables.scores) }]),
    ...(isDirect || Object.keys(verdict.faultHits).length + tables.faults.length === 0
      ? []
      : [{ title: 'Faults', body: faultsOf(tables, verdict) }]),
    ...(tables.logs.length === 0 ? [] : [logsSection(tables.logs)]),
    ...tables.listings.filter((listing) => !isOfTraining(listing)).map(makeListingSection),
    {
      title: charts.rounds.every(({ name }) => name.endsWith('-by-time')) ? 'Measures' : 'Rounds',
      charts: charts.rounds,
    },
    ...tables.nodeMetrics.map((metrics) => {
      const { noun } = metrics.definition;
      const own = charts.nodeMetrics.filter(({ name }) => name.startsWith(`${slugOf(noun)}-`));
      return { title: `${capitalized(noun)}s`, charts: own, body: nodeMetricsOf(metrics, names) };
    }),
    {
      title: 'Network',
      charts: charts.network,
      ...(tables.rejected.rows.length === 0 ? { lead: 'Nothing was rejected.' } : {}),
    },
    { title: 'Nodes', charts: charts.nodes },
    ...(isDirect ? [] : [{ title: 'Observations', charts: charts.observations, body: observationsOf(tables) }]),
    {
      title: 'Scenario',
      lead:
        maskedScenarioText !== scenarioText
          ? 'Credentials are masked here. To repeat the run, use the file in its folder.'
          : 'Run this text as a scenario file to repeat the run.',
      body: scenarioBody(maskedScenarioText),
    },
  ];
}

function logsSection(logs: readonly NodeLog[]): PageSection {
  const ofNode = ({ node, count, lines }: NodeLog): VNode => {
    const size = `${lines.length < count ? `the last ${lines.length} of ` : ''}${counted(count, 'line')}`;
    const rows = lines.map(({ at, line }) => html`<div><time>${toSecondsText(at)}</time> ${line}</div>`);
    return html`<details class="log"><summary>${node}: ${size}</summary><div>${rows}</div></details>` as VNode;
  };
  const filter = html`<input id="log-filter" type="search" placeholder="Filter" aria-label="Filter the logs" hidden />`;
  const lead = 'What the programs printed. In orrery ui, a line leads to its step.';
  return { title: 'Logs of programs', lead, body: html`<div>${filter}${logs.map(ofNode)}</div>` as VNode };
}

function scenarioBody(text: string): VNode {
  return html`<details><summary>scenario.resolved.yaml</summary><pre>${text}</pre></details>` as VNode;
}
