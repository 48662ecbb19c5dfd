/** The table of `--compare REVISION`: whole commands of this checkout and of a revision, in alternating pairs. */
import { join } from 'node:path';
import { installPackage, runCold, type ColdCommand, type ColdRun } from './cold-commands.ts';
import { inTemporaryFolder } from './commands.ts';
import { sidesOf, takeTurns } from './comparison.ts';
import { isTiny } from './size.ts';
import { spreadOf, spreadText, type Spread } from './spread.ts';

type Measure = 'processorSeconds' | 'wallSeconds';

interface Side {
  readonly wallSeconds: Spread;
  readonly processorSeconds: Spread;
  readonly peakBytes: Spread;
}

export interface ColdComparison {
  readonly name: string;
  readonly own: Side;
  readonly other: Side;
  /** The time that is compared. */
  readonly measure: Measure;
  /** This checkout's time over the revision's, pair by pair. */
  readonly ratio: Spread;
  /** Whether all counted runs of both sides have one result. */
  readonly sameResult: boolean;
}

const sideOf = (runs: readonly ColdRun[]): Side => ({
  wallSeconds: spreadOf(runs.map(({ wallSeconds }) => wallSeconds)),
  processorSeconds: spreadOf(runs.map(({ processorSeconds }) => processorSeconds)),
  peakBytes: spreadOf(runs.map(({ peakBytes }) => peakBytes)),
});

export async function compareRuns(
  name: string,
  repeat: number,
  runOwn: () => Promise<ColdRun>,
  runOther: () => Promise<ColdRun>,
  measure: Measure = 'processorSeconds',
): Promise<ColdComparison> {
  // A first run fills the caches of compiled code, and is not counted.
  if (!isTiny) {
    await runOther();
    await runOwn();
  }
  const pairs = await takeTurns(repeat, runOwn, runOther);
  return {
    name,
    own: sideOf(pairs.map(([own]) => own)),
    other: sideOf(pairs.map(([, other]) => other)),
    measure,
    ratio: spreadOf(pairs.map(([own, other]) => own[measure] / other[measure])),
    sameResult: new Set(pairs.flat().map(({ result }) => result)).size === 1,
  };
}

export function compareCold(
  command: ColdCommand,
  repeat: number,
  checkouts: Readonly<Record<'own' | 'other', string>>,
): Promise<ColdComparison> {
  return inTemporaryFolder((projects) => {
    const [runOwn, runOther] = sidesOf(checkouts.own, checkouts.other, (checkout, side) => {
      const root = command.isInstalled ? installPackage(checkout, join(projects, side)) : checkout;
      return () => runCold(command, root);
    });
    const measure = command.isFirstStart ? 'wallSeconds' : 'processorSeconds';
    return compareRuns(command.name, repeat, runOwn, runOther, measure);
  });
}

const widths = [32, 17, 17, 14, 11, 9];
const rowOf = (cells: readonly string[]): string =>
  `| ${cells.map((cell, column) => cell.padEnd(widths[column]!)).join(' | ')} |`;

/** The head of a table in Markdown. */
export function coldHeading(revision: string): string {
  const titles = ['whole command, processor seconds', revision, 'this checkout', 'ratio', 'peak MiB', 'results'];
  return [titles, widths.map((width) => '-'.repeat(width))].map(rowOf).join('\n');
}

export function coldRow({ name, own, other, measure, ratio, sameResult }: ColdComparison): string {
  const spreads = [other[measure], own[measure], ratio];
  const mebibytes = ({ peakBytes: { median } }: Side): string => (median === 0 ? '?' : (median / 2 ** 20).toFixed(0));
  return rowOf([
    measure === 'wallSeconds' ? `${name}, wall seconds` : name,
    ...spreads.map((spread) => spreadText(spread, (value) => value.toFixed(2))),
    `${mebibytes(other)} → ${mebibytes(own)}`,
    sameResult ? 'equal' : 'DIFFERENT',
  ]);
}
