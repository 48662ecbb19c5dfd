/**
 * Writes reports to files: report.html of a run folder, its charts as SVG, its numbers as CSV.
 *
 * Each file is complete or does not exist, and a foreign file at its path is kept. Errors in reading or writing
 * throw `FolderRefused`.
 */
import { join } from 'node:path';
import type { SystemDefinition } from '../authoring/actors/system.ts';
import { alignedLines } from '../kernel/text/aligned-lines.ts';
import type { Table } from '../kernel/text/table.ts';
import { maskKnown } from '../platform/masking.ts';
import { writeOwnFiles, writeResults, type OnKept, type OwnFile } from '../platform/own-files.ts';
import { replaceFile } from '../platform/whole-file.ts';
import { runFiles } from '../run/folder/place.ts';
import type { ReadingWatch } from '../run/folder/trace-files.ts';
import { loadSystems } from '../scenario/needed-systems.ts';
import { createRegistry, type Registry } from '../scenario/registry.ts';
import { drawSvg } from './chart.ts';
import { tableFileNames, type PageChart } from './figure.ts';
import { chartKind, pageKind, tableKind } from './file-kinds.ts';
import { nodeMetricsFile } from './node-metrics-words.ts';
import {
  chartsOf,
  maskMaterial,
  nameNodesInCharts,
  readRunMaterial,
  runReportOf,
  type RunMaterial,
} from './run-report.ts';
import { csvOf } from './table.ts';

/**
 * Writes report.html into a folder that was just written, and gives the lines for the run's summary. Throws
 * `FolderRefused`.
 */
export async function writeRunReport(folder: string, registry: Registry): Promise<readonly string[]> {
  const options = { registry, verifies: false, isBeingWritten: true, isFresh: true };
  const material = await maskMaterial(readRunMaterial(folder, options));
  replaceFile(join(folder, runFiles.report), await runReportOf(material));
  const shown = material.tables.listings.filter(({ isInSummary }) => isInSummary === true);
  return shown.flatMap(({ title, table }) => [`${title}:`, ...alignedLines(table).map((line) => `  ${line}`)]);
}

/** Writes report.html of a run that has just ended again, after its story was added. Throws `FolderRefused`. */
export async function renewRunReport(folder: string, registry: Registry): Promise<void> {
  const material = await maskStoredRun(folder, readRunMaterial(folder, { registry, verifies: false, isFresh: true }));
  const content = await runReportOf(material);
  writeOwnFiles({ path: join(folder, runFiles.report), kind: pageKind, content });
}

/** The files to write for a finished run. */
export interface ReportRequest {
  readonly folder: string;
  readonly systems: readonly SystemDefinition[];
  /** The page; report.html in the run's own folder where it is left out. */
  readonly out?: string;
  /** Folders for every chart as SVG and every table as CSV. */
  readonly svgFolder?: string;
  readonly csvFolder?: string;
  /** Receives the progress of reading the trace: once for its hashes, and once for the report. */
  readonly onRead?: ReadingWatch;
  readonly onKept?: OnKept;
}

/** Writes the report of a finished run again, and returns the paths of the written files. Throws `FolderRefused`. */
export async function reportOnFolder({
  folder,
  systems,
  out,
  svgFolder,
  csvFolder,
  onRead,
  onKept,
}: ReportRequest): Promise<string[]> {
  const material = await readFinishedRun(folder, systems, 'any', onRead);
  const page = out ?? join(folder, runFiles.report);
  const files: OwnFile[] = [{ path: page, kind: pageKind, content: await runReportOf(material) }];
  if (svgFolder === undefined && csvFolder === undefined) return writeResults(files, onKept);
  const charts = await chartsOf(material);
  const named = nameNodesInCharts(charts, material.names);
  if (svgFolder !== undefined) files.push(...(await chartFiles(Object.values(named).flat(), svgFolder)));
  if (csvFolder !== undefined) files.push(...tableFiles(Object.values(charts).flat(), material, csvFolder));
  return writeResults(files, onKept);
}

/**
 * Reads a finished run and checks it against its hashes; `whole` refuses an interrupted one. Throws
 * `FolderRefused`.
 */
export async function readFinishedRun(
  folder: string,
  systems: readonly SystemDefinition[],
  wanted: 'whole' | 'any' = 'any',
  onRead?: ReadingWatch,
): Promise<RunMaterial> {
  // A stored run may come from an untrusted source, so its role files are not executed: the report has no
  // descriptions of their observations.
  const registry = createRegistry(await loadSystems(systems));
  const watch = onRead === undefined ? {} : { onRead };
  const material = readRunMaterial(folder, { registry, verifies: true, acceptPartial: wanted === 'any', ...watch });
  return maskStoredRun(folder, material);
}

async function maskStoredRun(folder: string, material: RunMaterial): Promise<RunMaterial> {
  const { listStoredSecrets } = await import('../scenario/programs/stored-secrets.ts');
  return maskMaterial(material, listStoredSecrets(folder, material.scenarioText));
}

async function chartFiles(charts: readonly PageChart[], folder: string): Promise<OwnFile[]> {
  const files: OwnFile[] = [];
  for (const { name, specification, tables } of charts) {
    const content = `${maskKnown(await drawSvg(specification, tables))}\n`;
    files.push({ path: join(folder, `${name}.svg`), kind: chartKind, content });
  }
  return files;
}

/** A table is recognised by this many first columns. Later ones depend on what the run has recorded. */
const fixedColumns = 4;

function tableFiles(charts: readonly PageChart[], material: RunMaterial, folder: string): OwnFile[] {
  const fileOf = (name: string, table: Table): OwnFile => ({
    path: join(folder, name),
    kind: tableKind(table.columns.slice(0, fixedColumns)),
    content: maskKnown(csvOf(table)),
  });
  return [
    ...charts.flatMap((chart) => [...tableFileNames(chart)].map(([table, name]) => fileOf(name, chart.tables[table]!))),
    ...material.tables.nodeMetrics.map((metrics) => fileOf(nodeMetricsFile(metrics), metrics.latestTable())),
  ];
}
