/** The speed of the marketplace: ten thousand jobs in one run. */
import type { Figure } from './figure.ts';
import { scenarioRun } from './scenario-runs.ts';
import { bySize } from './size.ts';
import { spreadOf } from './spread.ts';

const tinyMarket = ['market.jobs=16', 'limits.virtualTime=100s', 'expect=[{ sometimes: { jobs-settled: "== 16" } }]'];

export async function marketJobsFigures(repeat: number): Promise<readonly Figure[]> {
  const run = await scenarioRun(new URL('./scenarios/market-jobs.yaml', import.meta.url), bySize([], tinyMarket));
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
