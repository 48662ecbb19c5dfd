/**
 * The processor time of a step that appends to a log of 1,000 entries, and to one of 100,000 (log-keeper.ts).
 *
 * It is the difference between two whole runs of `orrery run`, with and without appends, so it includes the trace, the
 * judge and the run's folder. A live node also writes SQLite, its journal and the snapshots in that.
 */
import { fileURLToPath } from 'node:url';
import { inTemporaryFolder, launcher, reporter, runCommand } from './commands.ts';
import type { Figure } from './figure.ts';
import { bySize, isTiny } from './size.ts';
import { spreadOf } from './spread.ts';

const scenario = fileURLToPath(new URL('./scenarios/long-log.yaml', import.meta.url));
const appendsByWorld = bySize<Record<string, number>>({ sim: 50_000, memory: 20_000 }, { sim: 100 });

/** The parameters of Node for one run. */
export function logRun(world: string, entries: number, appends: number): readonly string[] {
  const options = `logging={entries: ${entries}, appends: ${appends}}`;
  return [launcher, 'run', scenario, '--world', world, '--set', options, '--quiet'];
}

function runUs(world: string, entries: number, appends: number): Promise<number> {
  return inTemporaryFolder(async (folder) => {
    const { report } = await runCommand(
      process.execPath,
      ['--import', reporter, ...logRun(world, entries, appends)],
      folder,
    );
    const { userCPUTime, systemCPUTime }: NodeJS.ResourceUsage = JSON.parse(report);
    return userCPUTime + systemCPUTime;
  });
}

async function stepUs(world: string, entries: number, appends: number): Promise<number> {
  const fillingUs = await runUs(world, entries, 0);
  return ((await runUs(world, entries, appends)) - fillingUs) / appends;
}

export async function longLog(repeat: number): Promise<readonly Figure[]> {
  const name = 'long-log';
  const figures: Figure[] = [];
  for (const [world, appends] of Object.entries(appendsByWorld)) {
    if (!isTiny) await runUs(world, 1_000, 0); // Fills the code cache.
    const short: number[] = [];
    const long: number[] = [];
    for (let repetition = 0; repetition < repeat; repetition += 1) {
      short.push(await stepUs(world, 1_000, appends));
      long.push(await stepUs(world, bySize(100_000, 2_000), appends));
    }
    const ratios = long.map((us, index) => us / short[index]!);
    figures.push(
      { name, what: `${world}: a step at 1,000 entries`, unit: 'µs', digits: 0, spread: spreadOf(short) },
      { name, what: `${world}: a step at 100,000 entries`, unit: 'µs', digits: 0, spread: spreadOf(long) },
      { name, what: `${world}: ratio`, unit: '×', digits: 2, spread: spreadOf(ratios) },
    );
  }
  return figures;
}
