/** Hunts for tests: scenarios in a folder of their own, planned and conducted as the command line would. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { stringify } from 'yaml';
import { systems } from '../../../src/actors/systems.ts';
import { planHunt } from '../../../src/analysis/hunt/plan.ts';
import { runSeeds, type Conducted, type HuntOptions } from '../../../src/analysis/hunt/seed-runs.ts';
import { huntSeeds } from '../../../src/analysis/hunt/seeds.ts';
import { HuntTallier, type HuntTally } from '../../../src/analysis/hunt/tally.ts';
import type { HuntPlan } from '../../../src/analysis/hunt/work.ts';
import type { LedgerEntry } from '../../../src/analysis/results/entry.ts';
import { Ledger } from '../../../src/analysis/results/ledger.ts';

/** A scenario of the role that does what it is told, to itself and to its process; chaos strikes it. */
export const mischief = {
  name: 'mischief',
  nodes: { mischief: 3 },
  roles: { mischief: fileURLToPath(new URL('../study/mischief.ts', import.meta.url)) },
  chaos: {
    until: '2s',
    atOnce: { mischief: 1 },
    kinds: ['pause', 'slow', 'clock'],
    strikes: '1..3',
    lasting: '100ms..500ms',
  },
  expect: [{ sometimes: 'a clock ticked' }],
};

/** Writes a scenario and gives its path. */
export function writeScenario(folder: string, scenario: object = mischief, name = 'mischief.yaml'): string {
  mkdirSync(folder, { recursive: true });
  const file = join(folder, name);
  writeFileSync(file, stringify(scenario));
  return file;
}

/** Plans a hunt that is right. */
export async function planOf(
  files: string | readonly string[],
  seeds: string,
  overrides: readonly string[] = [],
): Promise<HuntPlan> {
  const listed = huntSeeds(seeds);
  if (typeof listed === 'string') throw new Error(listed);
  const planned = await planHunt({ files: [files].flat(), overrides, seeds: listed, systems, dataFolder: undefined });
  if (planned.kind === 'refused') throw new Error(planned.messages.join('\n'));
  return planned.plan;
}

export interface Hunted extends Conducted {
  readonly entries: readonly LedgerEntry[];
  readonly tally: HuntTally;
}

/**
 * Conducts a hunt with the ledger of a folder; one process unless said otherwise, since starting one costs more than
 * these runs.
 */
export async function huntIn(folder: string, plan: HuntPlan, options: Partial<HuntOptions> = {}): Promise<Hunted> {
  const ledger = await Ledger.open(join(folder, 'ledger.sqlite'));
  try {
    const conducted = await runSeeds(plan, {
      ledger,
      jobs: 1,
      dataFolder: undefined,
      again: false,
      memoryMebibytes: 256,
      timeMsMax: 60_000,
      timeMsBudget: Infinity,
      signal: new AbortController().signal,
      onProgress: () => {},
      ...options,
    });
    const entries: LedgerEntry[] = [];
    const tallier = new HuntTallier(plan.scenarios[0]!.faultKinds);
    conducted.eachEntry((_, entry) => {
      entries.push(entry);
      tallier.add(entry);
    });
    return { ...conducted, entries, tally: tallier.tally() };
  } finally {
    ledger.close();
  }
}
