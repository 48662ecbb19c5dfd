/** The speed of the marketplace: ten thousand jobs in one run, and the full study of the economy in two processes. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Figure } from './figure.ts';
import { scenarioRun } from './scenario-runs.ts';
import { spreadOf } from './spread.ts';

const pathOf = (path: string): string => fileURLToPath(new URL(path, import.meta.url));

export async function marketJobsFigures(repeat: number): Promise<readonly Figure[]> {
  const run = await scenarioRun(new URL('./scenarios/market-jobs.yaml', import.meta.url), []);
  const [wall, processor]: [number[], number[]] = [[], []];
  while (wall.length < repeat) {
    const [from, before] = [performance.now(), process.cpuUsage()];
    await run();
    const { user, system } = process.cpuUsage(before);
    wall.push((performance.now() - from) / 1_000);
    processor.push((user + system) / 1_000_000);
  }
  return [
    { name: 'market-jobs', what: '10,000 jobs, wall', unit: 's', digits: 1, spread: spreadOf(wall) },
    { name: 'market-jobs', what: '10,000 jobs, processor', unit: 's', digits: 1, spread: spreadOf(processor) },
  ];
}

/** The whole command from an empty ledger, with its plan, statistics and page. It takes minutes, so it runs once. */
export function marketStudyFigures(): readonly Figure[] {
  const folder = mkdtempSync(join(tmpdir(), 'orrery-bench-'));
  try {
    const places = ['--out', join(folder, 'results'), '--ledger', join(folder, 'ledger.sqlite')];
    const study = pathOf('../../sims/honesty-against-cheating.yaml');
    const words = [pathOf('../../bin/orrery.mjs'), 'study', study, '--jobs', '2', '--quiet', ...places];
    const from = performance.now();
    const { status, stdout, stderr } = spawnSync(process.execPath, words, { encoding: 'utf8' });
    const [seconds, runs] = [(performance.now() - from) / 1_000, / runs=(\d+) failed=0 /u.exec(stdout)?.[1]];
    if (status !== 0 || runs === undefined) throw new Error(`the study failed, and its time with it: ${stderr}`);
    return [
      { name: 'market-study', what: `${runs} runs, two processes`, unit: 's', digits: 0, spread: spreadOf([seconds]) },
    ];
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
