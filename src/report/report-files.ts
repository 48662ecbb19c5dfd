/**
 * Writes reports to files: report.html of a run folder, its charts as SVG, its numbers as CSV.
 *
 * Each file is written under a temporary name and renamed, so that it is complete or does not exist. Errors
 * in reading or writing throw `FolderRefused`.
 */
import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { SystemDefinition } from '../actors/system.ts';
import { runFiles } from '../run/folder/place.ts';
import { orRefuse } from '../platform/refused.ts';
import type { ReadingWatch } from '../run/folder/trace-files.ts';
import { loadSystems } from '../scenario/needed-systems.ts';
import { createRegistry } from '../scenario/registry.ts';
import type { Registry } from '../scenario/registry.ts';
import { drawSvg } from './chart.ts';
import { tableFileNames } from './figure.ts';
import type { PageChart } from './figure.ts';
import { nodeMetricsFile } from './node-metrics-words.ts';
import { chartsOf, readRunMaterial, runReportOf } from './run-report.ts';
import type { RunMaterial } from './run-report.ts';
import { alignedLines, csvOf } from './table.ts';

/** Writes report.html into a folder that was just written, and gives the lines for the run's summary. Throws `FolderRefused`. */
export async function writeRunReport(folder: string, registry: Registry): Promise<readonly string[]> {
  const material = readRunMaterial(folder, { registry, verifies: false, isBeingWritten: true });
  writeWhole(join(folder, runFiles.report), await runReportOf(material));
  const shown = material.tables.listings.filter(({ isInSummary }) => isInSummary === true);
  return shown.flatMap(({ title, table }) => [`${title}:`, ...alignedLines(table).map((line) => `  ${line}`)]);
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
}

/** Writes the report of a finished run again, and returns the paths of the written files. Throws `FolderRefused`. */
export async function reportOnFolder({ folder, systems, out, svgFolder, csvFolder, onRead }: ReportRequest): Promise<string[]> {
  const material = await readFinishedRun(folder, systems, 'any', onRead);
  const page = out ?? join(folder, runFiles.report);
  writeWhole(page, await runReportOf(material));
  const written = [page];
  if (svgFolder === undefined && csvFolder === undefined) return written;
  const charts = Object.values(await chartsOf(material)).flat();
  if (svgFolder !== undefined) written.push(...(await writeDrawings(charts, svgFolder)));
  if (csvFolder === undefined) return written;
  written.push(...writeNumbers(charts, csvFolder));
  for (const metrics of material.tables.nodeMetrics) {
    const path = join(csvFolder, nodeMetricsFile(metrics));
    writeWhole(path, csvOf(metrics.latestTable()));
    written.push(path);
  }
  return written;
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
  return readRunMaterial(folder, { registry, verifies: true, acceptPartial: wanted === 'any', ...watch });
}

async function writeDrawings(charts: readonly PageChart[], folder: string): Promise<string[]> {
  const paths: string[] = [];
  for (const { name, specification, tables } of charts) {
    const path = join(folder, `${name}.svg`);
    writeWhole(path, `${await drawSvg(specification, tables)}\n`);
    paths.push(path);
  }
  return paths;
}

function writeNumbers(charts: readonly PageChart[], folder: string): string[] {
  return charts.flatMap((chart) =>
    [...tableFileNames(chart)].map(([table, file]) => {
      const path = join(folder, file);
      writeWhole(path, csvOf(chart.tables[table]!));
      return path;
    }),
  );
}

/** Writes a file completely or not at all, and makes its folder. Throws `FolderRefused`. */
export function writeWhole(path: string, text: string): void {
  const beside = `${path}.${process.pid}.tmp`;
  orRefuse('make', dirname(path), () => mkdirSync(dirname(resolve(path)), { recursive: true }));
  try {
    orRefuse('write', path, () => {
      writeFileSync(beside, text);
      renameSync(beside, path);
    });
  } catch (error) {
    rmSync(beside, { force: true });
    throw error;
  }
}
