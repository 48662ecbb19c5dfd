/**
 * A shipped study on its small grid, made in this process: no processes to start, and no ledger.
 *
 * What comes out is the text of small.csv, as the gallery keeps it.
 */
import { fileURLToPath } from 'node:url';
import { systems } from '../../../src/actors/systems.ts';
import { RunMaker } from '../../../src/analysis/processes/make-run.ts';
import type { LedgerEntry } from '../../../src/analysis/results/entry.ts';
import { planStudy } from '../../../src/analysis/study/plan.ts';
import { readStudy } from '../../../src/analysis/study/study-file.ts';
import { summarize } from '../../../src/analysis/study/summary.ts';
import { startBackends } from '../../../src/compute/backends.ts';
import { estimatesTable } from '../../../src/report/study/tables.ts';
import { csvOf } from '../../../src/report/table.ts';
import { readDataFiles } from '../../../src/scenario/data/data-files.ts';
import { problemText } from '../../../src/scenario/problems.ts';
import { createRegistry } from '../../../src/scenario/registry.ts';

/** The studies that gallery.test.ts makes. gallery.long.test.ts makes the others. */
export const quickStudies: readonly string[] = ['cost-against-workers', 'recovery-against-detectors'];

/** The table of a study's small grid. Throws when the study is wrong, or needs data files. */
export async function smallTable(study: string): Promise<string> {
  const file = fileURLToPath(new URL(`../../../sims/${study}.yaml`, import.meta.url));
  const read = await readStudy({ file, overrides: [], grid: 'small' });
  if (read.kind === 'refused') throw new Error(read.problems.map(problemText).join('\n'));
  const planned = await planStudy(read.study, { file, grid: 'small', systems, dataFolder: undefined });
  if (planned.kind === 'refused') throw new Error(planned.messages.join('\n'));
  const { plan } = planned;
  await startBackends();
  const maker = new RunMaker();
  const registry = createRegistry(systems);
  // The tiny language model ships with Orrery, and is read as a data file.
  const data = await readDataFiles(plan.runs[0]!.scenario, registry, () => ({ at: { file }, path: '' }), undefined);
  if (data.kind !== 'read') throw new Error(`${study} needs data files`);
  const options = { registry, files: data.files, measures: plan.measures };
  const entries: LedgerEntry[] = [];
  for (const { scenario, key, id } of plan.runs) {
    entries.push({ ...key, id, attempts: 1, ...(await maker.make(scenario, options)) });
  }
  return csvOf(estimatesTable(summarize(plan, entries)));
}
