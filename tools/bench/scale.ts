/**
 * What an event costs as networks grow. The sizes of a system take turns; the curve is drawn into profiles/scale.svg.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { parse, View } from 'vega';
import { compile } from 'vega-lite';
import type { Figure } from './figure.ts';
import { spreadOf } from './spread.ts';
import { WorkloadProcess } from './workload-process.ts';
import { scaleSizes, scaleSystems } from './workloads.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
/** A small network is run again until it has made so many events. */
const eventsMin = 50_000;
const costs = ['µs of processor time an event', 'kB allocated an event'] as const;

interface Point {
  readonly system: string;
  readonly nodes: number;
  readonly cost: (typeof costs)[number];
  readonly value: number;
}

async function pointsOf(system: string, repeat: number): Promise<Point[]> {
  const runners = scaleSizes.map((nodes) => ({
    nodes,
    runner: new WorkloadProcess({ root, workload: `scale-${system}-${nodes}`, long: false }),
  }));
  const points: Point[] = [];
  try {
    for (const { runner } of runners) await runner.warmUp();
    for (let count = 0; count < repeat; count += 1) {
      for (const { nodes, runner } of runners) {
        let [events, seconds, bytes] = [0, 0, 0];
        while (events < eventsMin) {
          const one = await runner.repeat();
          [events, seconds, bytes] = [events + one.events, seconds + one.threadSeconds, bytes + one.allocatedBytes];
        }
        points.push({ system, nodes, cost: costs[0], value: (seconds * 1e6) / events });
        points.push({ system, nodes, cost: costs[1], value: bytes / 1_000 / events });
      }
    }
  } finally {
    for (const { runner } of runners) runner.close();
  }
  return points;
}

function drawn(values: readonly Point[]): Promise<string> {
  const { spec } = compile({
    data: { values: values.map((point) => ({ ...point })) },
    width: 280,
    height: 180,
    mark: { type: 'line', point: true },
    encoding: {
      column: { field: 'cost', title: null, sort: [...costs] },
      x: {
        field: 'nodes',
        type: 'quantitative',
        scale: { type: 'log', nice: false, padding: 12 },
        axis: { values: [...scaleSizes] },
      },
      y: { field: 'value', aggregate: 'median', title: null },
      color: { field: 'system', title: null },
    },
    resolve: { scale: { y: 'independent' } },
  });
  return new View(parse(spec), { renderer: 'none' }).toSVG();
}

export async function scaleCurve(repeat: number): Promise<readonly Figure[]> {
  const points: Point[] = [];
  for (const system of scaleSystems) points.push(...(await pointsOf(system, repeat)));
  mkdirSync('profiles', { recursive: true });
  writeFileSync('profiles/scale.svg', `${await drawn(points)}\n`);
  return scaleSystems.flatMap((system) =>
    costs.flatMap((cost) => {
      const ofCurve = points.filter((one) => one.system === system && one.cost === cost);
      const bySize = scaleSizes.map((nodes) => ofCurve.filter((one) => one.nodes === nodes).map(({ value }) => value));
      const figure = (what: string, unit: string, values: number[]): Figure => ({
        name: 'scale',
        what: `${system}, ${what}`,
        unit,
        digits: 2,
        spread: spreadOf(values),
      });
      return [
        ...scaleSizes.map((nodes, place) => figure(`${nodes} nodes`, cost, bySize[place]!)),
        figure(
          'largest against smallest',
          '×',
          bySize.at(-1)!.map((value, turn) => value / bySize[0]![turn]!),
        ),
      ];
    }),
  );
}
