/** Scenarios of programs that use the network and report what they see. */
import type { ScenarioRun } from '../../../src/testing/testing.ts';
import { runPrograms } from '../../support/programs/programs.ts';
import { randomInt } from '../../support/random.ts';

const prelude = `
  import net from 'node:net';
  import { once } from 'node:events';
  import { setTimeout as sleep } from 'node:timers/promises';
  const report = (what) => console.log(JSON.stringify({ kind: 'report', what: String(what), seconds: process.uptime() }));
  console.log('started');`;

export interface Report {
  readonly what: string;
  /** Since the start of the process. */
  readonly seconds: number;
}

export const drawSeed = (): number => randomInt(1, 2 ** 30);

/** Each program may use `net`, `once`, `sleep` and `report`. */
export function runNetwork(
  programs: Readonly<Record<string, string>>,
  words: Readonly<Record<string, unknown>> = {},
  virtualTime = '10s',
  seed: number = drawSeed(),
): Promise<ScenarioRun> {
  const whole = Object.fromEntries(Object.entries(programs).map(([name, text]) => [name, prelude + text]));
  return runPrograms(whole, { network: { profile: 'lan' }, limits: { virtualTime }, ...words }, { seed });
}

export function reportsOf({ observations, findings }: ScenarioRun, id: string): Report[] {
  if (findings.length > 0) throw new Error(JSON.stringify(findings));
  return observations
    .filter(({ kind, node }) => kind === 'report' && node === id)
    .map(({ data }) => ({ what: data['what'] as string, seconds: data['seconds'] as number }));
}

export const wordsOf = (run: ScenarioRun, id: string): string[] => reportsOf(run, id).map(({ what }) => what);
