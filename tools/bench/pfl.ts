/**
 * Cross-device FedAvg beside Apple's pfl: 50 of 1,000 clients a round, with the same samples, shards and first weights.
 *
 * Each side runs as a whole command, as in flower.ts. `ORRERY_PYTHON` names a Python that has pfl and PyTorch.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { compareWorlds, inEmptyFolder, measurePeer, worlds, type Usages, type World } from './both-worlds.ts';
import type { Figure } from './figure.ts';
import { hasPackages, measureUsage, orrery, writeSamples } from './flower.ts';
import { bySize, isTiny } from './size.ts';
import { spreadOf } from './spread.ts';

const name = 'pfl';
const training = { hidden: 100, localEpochs: 2, batch: 32, rate: 0.1, momentum: 0.9, seed: 1 };
const workers = bySize(1_000, 6);
const selected = bySize(50, 3);
/** The time of a round is the difference between a long and a short run, so that it leaves out the start. */
const rounds = { long: bySize(200, 2), short: bySize(20, 0) };
const noUsage = { seconds: 0, bytes: 0, accuracy: 0 };
/** A tiny run has no short run, so its rounds include the start. */
const noRun: Usages = { direct: noUsage, sim: noUsage, peer: noUsage };
/** The two sides select different clients. A tiny run ends before they converge, so it allows any difference. */
const accuracyTolerance = bySize(0.02, 1);

function measureJob(roundCount: number): Usages {
  return inEmptyFolder((folder) => {
    const model = { name: 'mlp', inputs: 784, hidden: training.hidden, classes: 10 } as const;
    writeSamples(folder, model, workers, { ...training, rounds: roundCount, selected });
    const data = { dataset: 'digits', partition: 'iid', model: 'mlp' };
    const scenario = {
      name,
      nodes: { bootstrap: 1, aggregator: 1, worker: workers, client: 1 },
      training: { ...data, ...training, rounds: roundCount, selection: { workers: selected } },
      expect: [{ eventually: 'training finished' }],
    };
    writeFileSync(join(folder, 'job.yaml'), JSON.stringify(scenario));
    const flags = ['--no-report', '--json', '--quiet'];
    const run = (world: World) =>
      measureUsage(folder, [process.execPath, orrery, 'run', 'job.yaml', '--world', world, ...flags]);
    return { direct: run('direct'), sim: run('sim'), peer: measurePeer(folder, 'with_pfl.py') };
  });
}

function figuresOfRound(measured: readonly { readonly long: Usages; readonly short: Usages }[]): Figure[] {
  const listMs = (side: keyof Usages): number[] =>
    measured.map(
      ({ long, short }) => (1_000 * (long[side].seconds - short[side].seconds)) / (rounds.long - rounds.short),
    );
  const ofPeer = listMs('peer');
  const figureOf = (what: string, unit: string, values: readonly number[]): Figure => ({
    name,
    what: `a round, ${what}`,
    unit,
    digits: unit === 'ms' ? 0 : 2,
    spread: spreadOf(values),
  });
  return [
    figureOf(name, 'ms', ofPeer),
    ...worlds.flatMap((world) => {
      const own = listMs(world);
      const ratios = own.map((ms, index) => ms / ofPeer[index]!);
      return [figureOf(`Orrery ${world}`, 'ms', own), figureOf(`Orrery ${world} / ${name}`, '×', ratios)];
    }),
  ];
}

/** Processor time, memory and accuracy of the long run, and the processor time of a round. */
export async function besidePfl(repeat: number): Promise<readonly Figure[]> {
  if (!hasPackages(name, ['pfl', 'torch'])) return [];
  if (!isTiny) measureJob(1); // Fills the caches of compiled code on both sides.
  const measured = Array.from({ length: repeat }, () => ({
    short: isTiny ? noRun : measureJob(rounds.short),
    long: measureJob(rounds.long),
  }));
  const ofLongRuns = measured.map(({ long }) => long);
  return [...compareWorlds(name, name, ofLongRuns, accuracyTolerance), ...figuresOfRound(measured)];
}
