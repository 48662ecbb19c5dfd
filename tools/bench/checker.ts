/**
 * How fast the checker visits states, and how many bytes one takes, including tables and the frontier.
 *
 * Speed and bytes are taken in runs of their own, because to know what is alive garbage has to be
 * collected again and again. Bytes are those alive at the worst moment of the exploration, heap and
 * buffers together, without what was alive before it, divided by the states visited in the end.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { BreadthFirst } from '../../src/checker/breadth-first.ts';
import { wholeExploration } from '../../src/checker/exploration.ts';
import type { Model } from '../../src/checker/model.ts';
import { paxos, twoPhaseCommit } from './examples.ts';
import type { Figure } from './figure.ts';
import { collectGarbage } from './heap-bytes.ts';
import { bySize } from './size.ts';
import { spreadOf } from './spread.ts';

export interface CheckerWorkload {
  readonly name: string;
  /** States that have to be visited, so that speed is never that of a wrong answer. */
  readonly unique: number;
  readonly build: () => Model<unknown, unknown>;
}

export const checkerWorkloads: readonly CheckerWorkload[] = [
  {
    name: 'two-phase commit, 7 managers',
    unique: bySize(296_448, 288),
    build: () => twoPhaseCommit.build({ managers: bySize(7, 3) }),
  },
  {
    name: 'Paxos, 3 servers and 2 clients, as actors',
    unique: bySize(16_668, 265),
    build: () => paxos.build({ servers: 3, clients: bySize(2, 1) }),
  },
];

export interface CheckerSpeed {
  readonly uniquePerSecond: number;
  readonly generatedPerSecond: number;
}

/** One whole exploration, breadth-first, in a fresh model. */
export function measureSpeed({ name, unique, build }: CheckerWorkload): CheckerSpeed {
  const model = build();
  collectGarbage();
  const from = performance.now();
  const exploration = new BreadthFirst(model, wholeExploration);
  exploration.advance(Number.MAX_SAFE_INTEGER);
  const seconds = (performance.now() - from) / 1_000;
  const { count } = exploration.visited;
  if (count !== unique) throw new Error(`${name} has ${count} states, and not ${unique}`);
  return { uniquePerSecond: unique / seconds, generatedPerSecond: exploration.generated / seconds };
}

/** Bytes alive a visited state, at the worst of a hundred moments of an exploration, with all tables of the model. */
export async function measureBytes({ unique, build }: CheckerWorkload): Promise<number> {
  // An earlier exploration may lie on the stack until this turn ends, and would be taken for alive.
  await nextTurn();
  const before = aliveBytes();
  const exploration = new BreadthFirst(build(), wholeExploration);
  let most = 0;
  do most = Math.max(most, aliveBytes() - before);
  while (!exploration.advance(Math.ceil(unique / bySize(100, 2))));
  return most / unique;
}

function aliveBytes(): number {
  collectGarbage();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

/** Three figures a workload. The first repetition only warms up and counts nowhere. */
export async function checkerFigures(repeat: number): Promise<readonly Figure[]> {
  const figures: Figure[] = [];
  for (const workload of checkerWorkloads) {
    measureSpeed(workload);
    const speeds = Array.from({ length: Math.max(repeat, 3) }, () => measureSpeed(workload));
    const figure = (what: string, unit: string, values: readonly number[]): Figure => ({
      name: 'checker',
      what: `${workload.name}: ${what}`,
      unit,
      digits: 0,
      spread: spreadOf(values),
    });
    figures.push(
      figure(
        'different states',
        '/s',
        speeds.map((speed) => speed.uniquePerSecond),
      ),
      figure(
        'states met',
        '/s',
        speeds.map((speed) => speed.generatedPerSecond),
      ),
      figure('bytes a visited state', 'bytes', [await measureBytes(workload)]),
    );
  }
  return figures;
}
