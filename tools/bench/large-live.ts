/** A large model in the world `tcp`: beside Flower over gRPC, and at ten times the size. */
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryPlace } from '../../src/platform/guard.ts';
import { takeTurns } from './comparison.ts';
import type { Figure } from './figure.ts';
import { hasPackages, measureCommand, orrery, python } from './flower.ts';
import { bySize, isTiny } from './size.ts';
import { spreadOf } from './spread.ts';

const weights = bySize(10_000_000, 1_000);
/** A run of this size fills the caches of compiled code, also of the code that only large transfers use. */
const warmUpWeights = 1_100_000;
const workers = bySize(4, 2);
const allNodes = workers + 3;

/** What a whole command took. */
interface Usage {
  readonly seconds: number;
  readonly bytes: number;
}

/** One side of a comparison. `measure` runs its job in a folder, with a number of weights. */
interface Side {
  readonly name: string;
  readonly weights: number;
  readonly measure: (folder: string, weights: number) => Usage;
}

/** Orrery with `pack` nodes in each process. */
function orrerySide(name: string, pack: number): Side {
  const measure = (folder: string, count: number): Usage => {
    const trainer = `training.trainer='"${python}" train.py'`;
    const settings = [`training.trainerConfig.n=${count}`, trainer, `nodes.worker=${workers}`];
    const flags = ['--world', 'tcp', '--pack', String(pack), '--quiet', ...settings.flatMap((one) => ['--set', one])];
    const command = [process.execPath, orrery, 'run', 'large.yaml', ...flags, ...bySize([], ['--no-report'])];
    const { seconds, bytes } = measureCommand(folder, command);
    rmSync(join(folder, 'runs'), { recursive: true });
    return { seconds, bytes };
  };
  return { name, weights, measure };
}

/** Lets two sides take turns, after a small run of each. */
async function measurePairs(repeat: number, sides: readonly [Side, Side]): Promise<(readonly [Usage, Usage])[]> {
  const place = temporaryPlace('large-live');
  const turnOf = (side: Side) => async (): Promise<Usage> => side.measure(place.path, side.weights);
  try {
    cpSync(join(import.meta.dirname, 'large-live'), place.path, { recursive: true });
    if (!isTiny) for (const measure of new Set(sides.map((side) => side.measure))) measure(place.path, warmUpWeights);
    return await takeTurns(repeat, turnOf(sides[0]), turnOf(sides[1]));
  } finally {
    place.remove();
  }
}

function figuresOf(name: string, sides: readonly [Side, Side], pairs: readonly (readonly [Usage, Usage])[]): Figure[] {
  const compare = (what: string, unit: string, of: (usage: Usage) => number): Figure[] => [
    ...sides.map((side, index) => {
      const spread = spreadOf(pairs.map((pair) => of(pair[index]!)));
      return { name, what: `${what}, ${side.name}`, unit, digits: 1, spread };
    }),
    {
      name,
      what: `${what}, ${sides[0].name} / ${sides[1].name}`,
      unit: '×',
      digits: 2,
      spread: spreadOf(pairs.map(([first, second]) => of(first) / of(second))),
    },
  ];
  return [
    ...compare('processor time', 's', ({ seconds }) => seconds),
    ...compare('peak memory', 'MB', ({ bytes }) => bytes / 1e6),
  ];
}

/** One process for each node, beside Flower with one for the server and each client. */
export async function compareWithFlower(repeat: number): Promise<readonly Figure[]> {
  if (!hasPackages('large-live-flower', ['flwr'])) return [];
  const measure: Side['measure'] = (folder, count) =>
    measureCommand(folder, [python, 'with_flower.py', String(count), String(workers)]);
  const sides = [orrerySide('Orrery', bySize(1, allNodes)), { name: 'Flower', weights, measure }] as const;
  return figuresOf('large-live-flower', sides, await measurePairs(repeat, sides));
}

/** All nodes in one process, with ten times the weights of the comparison with Flower and with as many. */
export async function compareSizes(repeat: number): Promise<readonly Figure[]> {
  if (!hasPackages('large-live-scaling', ['numpy'])) return [];
  const usual = orrerySide(`${weights / 1e6} million`, allNodes);
  const sides = [{ ...usual, name: `${weights / 1e5} million`, weights: 10 * weights }, usual] as const;
  return figuresOf('large-live-scaling', sides, await measurePairs(repeat, sides));
}
