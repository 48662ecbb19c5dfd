/** The files of a hunt's results: hunt.json, failures.csv and runs.csv. */
import type { LedgerEntry } from '../../analysis/results/entry.ts';
import { tableOf, type TableCell } from '../../kernel/text/table.ts';
import { microsPerSecond } from '../../kernel/time.ts';
import { jsonKind, junitKind, pageKind, tableKind } from '../file-kinds.ts';
import type { Files, ResultsKind } from '../study/files.ts';
import { csvOf } from '../table.ts';
import { huntJson, type HuntResults } from './results.ts';

/** The folder of a hunt. */
export const huntResultsKind: ResultsKind = {
  what: 'a hunt',
  files: [
    [/^hunt\.json$/u, jsonKind('summary', 'hunt', 'seeds')],
    [/^failures\.csv$/u, tableKind(['scenario', 'class', 'property', 'shape'])],
    [/^runs\.csv$/u, tableKind(['scenario', 'seed', 'verdict', 'shape'])],
    [/^report\.html$/u, pageKind],
    // --junit may name a file in this folder.
    [/\.xml$/u, junitKind],
  ],
};

const failureColumns = ['scenario', 'class', 'property', 'shape', 'runs', 'first-seed', 'message', 'replay', 'shrink'];
const runColumns = [
  'scenario',
  'seed',
  'verdict',
  'shape',
  'trace',
  'id',
  'events',
  'virtual-seconds',
  'wall-seconds',
  'attempts',
];

/** All files but the page; `eachEntry` calls back for every run. */
export function huntFiles(
  results: HuntResults,
  eachEntry: (take: (scenario: number, entry: LedgerEntry) => void) => void,
): Files {
  const runs: Record<string, TableCell>[] = [];
  eachEntry((scenario, entry) => runs.push(runRecord(results.plan.scenarios[scenario]!.name, entry)));
  return new Map([
    ['hunt.json', `${JSON.stringify(huntJson(results), null, 2)}\n`],
    ['failures.csv', csvOf(tableOf(failureColumns, failureRecords(results)))],
    ['runs.csv', csvOf(tableOf(runColumns, runs))],
  ]);
}

function failureRecords({ plan, tallies, pasteLines }: HuntResults): Record<string, TableCell>[] {
  return plan.scenarios.flatMap((scenario, index) =>
    tallies[index]!.failures.map(({ verdict, property, shape, runs, firstSeed, message }) => ({
      scenario: scenario.name,
      class: verdict,
      property,
      shape,
      runs,
      'first-seed': firstSeed,
      message,
      ...pasteLines(scenario, firstSeed),
    })),
  );
}

function runRecord(scenario: string, entry: LedgerEntry): Record<string, TableCell> {
  const { seed, verdict, shape, trace, id, events, virtualUs, wallSeconds, attempts } = entry;
  return {
    scenario,
    seed,
    verdict,
    shape,
    trace,
    id,
    events,
    attempts,
    'virtual-seconds': virtualUs / microsPerSecond,
    'wall-seconds': Math.round(wallSeconds * 1_000) / 1_000,
  };
}
