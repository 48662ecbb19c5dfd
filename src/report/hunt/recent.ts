/**
 * Summaries of recent hunts, in `hunts/recent`, for the explorer: the ledger knows a scenario only by its digest, and
 * cannot say which file to run. A summary has a subset of the keys of hunt.json, so one schema reads both.
 */
import { createHash } from 'node:crypto';
import { readFileSync, readdirSync, rmSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import * as Schema from 'effect/Schema';
import { huntSeedsText } from '../../analysis/hunt/seeds.ts';
import { orRefuse } from '../../platform/refused.ts';
import { replaceFile } from '../../platform/whole-file.ts';
import type { HuntResults } from './results.ts';
import { HuntSummary } from './summary.ts';
import { listRuleFailures } from './worst-case.ts';

/** The default ledger of hunts, relative to the working folder. */
export const defaultLedger = 'hunts/ledger.sqlite';

const format = 1;
const recentFolder = 'hunts/recent';
const recentMax = 100;
const fileBytesMax = 16 * 1_048_576;

export function huntSummaryOf({
  plan,
  tallies,
  interrupted,
  worstCases = [],
}: Pick<HuntResults, 'plan' | 'tallies' | 'interrupted' | 'worstCases'>): HuntSummary {
  const scenarios = plan.scenarios.map((scenario, index) => {
    const { name, file, overrides } = scenario;
    const { runs, failures: ofRuns, never } = tallies[index]!;
    const failures = [...ofRuns, ...listRuleFailures(worstCases[index], scenario, ofRuns)];
    return { name, file, set: overrides, runs, failures, never };
  });
  return { seeds: huntSeedsText(plan.seeds), interrupted, scenarios };
}

/** The same for hunts of the same files, overrides and seeds. */
export function huntIdOf(root: string, { seeds, scenarios }: HuntSummary): string {
  const request = [seeds, scenarios.map(({ file, set }) => [resolve(root, file), set])];
  return createHash('sha256').update(JSON.stringify(request)).digest('hex').slice(0, 16);
}

/** Stores a summary in place of an earlier one with its id, and removes the oldest ones. Throws `FolderRefused`. */
export function storeRecentHunt(root: string, summary: HuntSummary): void {
  const path = join(root, recentFolder, `${huntIdOf(root, summary)}.json`);
  orRefuse('write', path, () => {
    replaceFile(path, `${JSON.stringify({ format, ...summary }, null, 2)}\n`);
    for (const old of newestFirst(recentFiles(root)).slice(recentMax)) rmSync(old, { force: true });
  });
}

/**
 * The recent hunts and those of `otherFiles`, the newest first. Files that cannot be read or have a later format are
 * skipped.
 */
export function readHunts(root: string, otherFiles: readonly string[]): HuntSummary[] {
  return newestFirst([...recentFiles(root), ...otherFiles])
    .slice(0, recentMax)
    .flatMap((path) => {
      try {
        if (statSync(path).size > fileBytesMax) return [];
        const stored = JSON.parse(readFileSync(path, 'utf8')) as { readonly format?: unknown };
        return (stored.format ?? 1) === format ? [Schema.decodeUnknownSync(HuntSummary)(stored)] : [];
      } catch {
        return [];
      }
    });
}

function recentFiles(root: string): string[] {
  const folder = join(root, recentFolder);
  if (statSync(folder, { throwIfNoEntry: false })?.isDirectory() !== true) return [];
  return readdirSync(folder)
    .filter((name) => /^[0-9a-f]{16}\.json$/u.test(name))
    .map((name) => join(folder, name));
}

function newestFirst(paths: readonly string[]): string[] {
  const files = paths.map((path) => ({ path, writtenMs: statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0 }));
  return files.sort((a, b) => b.writtenMs - a.writtenMs).map(({ path }) => path);
}
