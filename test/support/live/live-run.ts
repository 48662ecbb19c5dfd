/** A small live run in a folder of its own, and the real command line on it. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { engine } from '../../../src/cli/built-in-engine.ts';
import type { VerdictFile } from '../../../src/run/folder/verdict-file.ts';
import { orrery } from '../../cli/console.ts';

/** One worker dies in the second round, and comes back with what its disk kept. */
export const smallLive = `name: small
nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
training: { model: bowl, dimensions: 8, rounds: 3, quorum: 100%, roundTimeout: 4s }
membership: { retryAfter: 100ms }
faults:
  - { id: lost-worker, at: round 2, kill: { worker: 1 }, restart: 100ms }
expect:
  - always: one model per round
  - sometimes: a worker resumed from disk
  - eventually: training finished
`;

export interface Ended {
  readonly exitCode: number;
  readonly verdict: VerdictFile;
  readonly words: string;
}

/** Runs one command line, with `--json`, in this process. */
export async function command(...argv: readonly string[]): Promise<Ended> {
  const { exitCode, results, words } = await orrery([...argv, '--json', '--quiet'], engine);
  return { exitCode, verdict: JSON.parse(results.at(-1)!) as VerdictFile, words: words.join('\n') };
}

export interface SmallLiveRun {
  /** Its folder, and the scenario file. */
  readonly run: string;
  readonly scenario: string;
  readonly ended: Ended;
}

/** Runs the small scenario live, in a folder. */
export async function liveRun(world: 'memory' | 'tcp', folder: string): Promise<SmallLiveRun> {
  const [run, scenario] = [join(folder, 'run'), join(folder, 'small.yaml')];
  writeFileSync(scenario, smallLive);
  return { run, scenario, ended: await command('run', scenario, '--world', world, '--out', run, '--no-report') };
}
