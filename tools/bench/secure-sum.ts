/** One round of 40 workers × 100,000 numbers behind masks, live and simulated, beside the same round without masks. */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { sha256Node } from '../../src/platform/sha256.ts';
import { openRunFolder } from '../../src/run/folder/open.ts';
import { inTemporaryFolder, launcher, runCommand } from './commands.ts';
import type { Figure } from './figure.ts';
import { timedObservations, type TimedObservation } from './scenario-runs.ts';
import { bySize } from './size.ts';
import { spreadOf } from './spread.ts';

const file = new URL('./scenarios/secure-sum.yaml', import.meta.url);
const protocols = bySize(['no masks', 'secagg', 'secagg+', 'lightsecagg'], ['secagg']);
const workers = bySize(40, 4);
const stepTimeout = bySize('20s', '5m');
const sizes = bySize(
  [],
  [`nodes.worker=${workers}`, 'nodes.aggregator=1', 'training.dimensions=100', 'training.joinTimeout=off'],
);

function liveRun(world: readonly string[], set: readonly string[]): Promise<readonly TimedObservation[]> {
  return inTemporaryFolder(async (folder) => {
    const out = join(folder, 'run');
    const words = [
      'run',
      fileURLToPath(file),
      ...world,
      '--quiet',
      '--no-report',
      '--out',
      out,
      ...set.flatMap((one) => ['--set', one]),
    ];
    await runCommand(process.execPath, [launcher, ...words], folder);
    const run = openRunFolder(out, { sha256: sha256Node, acceptPartial: true });
    try {
      return Array.from(run.observations!.reader.records(), ({ at, value }) => ({
        kind: (value as [string])[0],
        seconds: at / 1_000_000,
      }));
    } finally {
      run.close();
    }
  });
}

const worlds: Readonly<Record<string, (set: readonly string[]) => Promise<readonly TimedObservation[]>>> = {
  'live in one process': (set) => liveRun(['--world', 'memory'], set),
  'live over TCP in two processes': (set) => liveRun(['--world', 'tcp', '--pack', '23'], set),
  'simulated with stand-ins': (set) => timedObservations(file, set),
  'simulated with real cryptography': (set) => timedObservations(file, [...set, 'cryptography=real']),
};

/** Undefined unless all updates were summed at the first attempt, as they may not be on a busy machine. */
function secondsOfRound(observations: readonly TimedObservation[], isMasked: boolean): number | undefined {
  const ofKind = (wanted: string): readonly TimedObservation[] => observations.filter(({ kind }) => kind === wanted);
  const isWhole =
    ofKind('round-skipped').length === 0 &&
    ofKind('sum-step-begun').length === 6 &&
    ofKind('update-masked').length === workers;
  if (isMasked && !isWhole) return undefined;
  return ofKind('round-closed')[0]!.seconds - ofKind(isMasked ? 'sum-step-begun' : 'round-opened')[0]!.seconds;
}

export async function secureSumFigures(repeat: number): Promise<readonly Figure[]> {
  const figures: Figure[] = [];
  for (const [world, run] of Object.entries(worlds)) {
    for (const protocol of protocols) {
      const set =
        protocol === 'no masks'
          ? []
          : [`training.secureAggregation={ protocol: ${protocol}, stepTimeout: ${stepTimeout} }`];
      const seconds: number[] = [];
      for (let runs = 0; seconds.length < repeat; runs += 1) {
        if (runs === repeat + 3) {
          throw new Error(`${world}, ${protocol}: sums keep losing workers or beginning again; use a quieter machine`);
        }
        const taken = secondsOfRound(await run([...sizes, ...set]), set.length > 0);
        if (taken !== undefined) seconds.push(taken);
      }
      figures.push({
        name: 'secure-sum',
        what: `${world}, ${protocol}`,
        unit: 's',
        digits: 2,
        spread: spreadOf(seconds),
      });
    }
  }
  return figures;
}
