/**
 * The record of what test files cost: costs.json has the processor seconds of those that are too slow for `npm test`.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { isLong, quickSecondsMax, type Costs } from './tiers.ts';

const path = new URL('costs.json', import.meta.url);

export const readCosts = (): Costs => JSON.parse(readFileSync(path, 'utf8'));

export function recordCost(file: string, seconds: number): void {
  const entries = Object.entries({ ...readCosts(), [file]: Number(seconds.toPrecision(2)) })
    .filter(([name, cost]) => isLong(name) || cost > quickSecondsMax)
    .sort(([a], [b]) => (a < b ? -1 : 1));
  writeFileSync(path, `${JSON.stringify(Object.fromEntries(entries), undefined, 2)}\n`);
}

let uncountedSeconds = 0;

/** Does work that several test files share, and that is part of the cost of none. */
export function runUncounted(work: () => void): void {
  const before = processorSeconds();
  work();
  uncountedSeconds += processorSeconds() - before;
}

/** What this process has used, and on Linux also its children that have ended (proc_pid_stat(5), fields 16 and 17). */
export function processorSeconds(): number {
  const { user, system } = process.cpuUsage();
  const own = (user + system) / 1e6 - uncountedSeconds;
  if (process.platform !== 'linux') return own;
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1)!.split(' ');
  return own + (Number(fields[13]) + Number(fields[14])) / 100;
}
