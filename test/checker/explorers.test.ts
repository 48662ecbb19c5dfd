/** Both explorers against searches so plain that they are right, and against counts that are published. */
import { fc } from '@fast-check/vitest';
import { describe, expect, it } from 'vitest';
import twoPhaseCommit from '../../examples/two-phase-commit.ts';
import { BreadthFirst } from '../../src/checker/breadth-first.ts';
import { DepthFirst } from '../../src/checker/depth-first.ts';
import { wholeExploration, type Exploration, type ExplorationOptions } from '../../src/checker/exploration.ts';
import type { Model } from '../../src/checker/model.ts';
import { lastStateOf, pathTo } from '../../src/checker/path.ts';
import { distancesIn, graphModel, graphs } from '../support/checker/small-models.ts';

const explorers = { BreadthFirst, DepthFirst } as const;
type Order = keyof typeof explorers;
const orders = ['BreadthFirst', 'DepthFirst'] as const;

function explore<State, Action>(
  order: Order,
  model: Model<State, Action>,
  options: Partial<ExplorationOptions> = {},
  slice = 1_000_000,
): Exploration<State> {
  const exploration = new explorers[order](model, { ...wholeExploration, ...options });
  while (!exploration.advance(slice));
  return exploration;
}

describe('two-phase commit', () => {
  it.each([
    ['BreadthFirst', 3, false, 288, 1_146],
    ['BreadthFirst', 5, false, 8_832, 58_146],
    ['BreadthFirst', 3, true, 80, 318],
    ['BreadthFirst', 5, true, 314, 2_048],
    ['DepthFirst', 3, false, 288, 1_146],
    ['DepthFirst', 5, false, 8_832, 58_146],
    ['DepthFirst', 3, true, 80, 318],
    ['DepthFirst', 5, true, 314, 2_048],
  ] as const)(
    'has the states of Stateright 0.31: %s, %i managers, symmetry %s',
    (order, managers, symmetry, unique, generated) => {
      const { visited, generated: met, end, found } = explore(order, twoPhaseCommit.build({ managers }), { symmetry });
      expect({ unique: visited.count, met, end }).toEqual({ unique, met: generated, end: 'complete' });
      expect(found.map(({ property, kind }) => `${kind}: ${property}`).sort()).toEqual([
        'witness: all managers abort',
        'witness: all managers commit',
      ]);
    },
  );

  it('is complete with fewer states under the reduction, and finds what there is by as few steps', () => {
    for (const symmetry of [false, true]) {
      const model = twoPhaseCommit.build({ managers: 5 });
      const whole = explore('BreadthFirst', model, { symmetry });
      const reduced = explore('BreadthFirst', model, { symmetry, reduction: true });
      expect(reduced.visited.count).toBeLessThan(whole.visited.count * 0.6);
      const lengths = ({ found, visited }: typeof whole) =>
        found.map(({ property, state }) => [property, pathTo(model, visited, state).steps.length]);
      expect(lengths(reduced)).toEqual(lengths(whole));
    }
  });

  it('without symmetry declared by looks has the same canonical forms', () => {
    const model = twoPhaseCommit.build({ managers: 4 });
    const { look: _look, lookIsAll: _lookIsAll, ...bare } = model.symmetry!;
    const counts = [model, { ...model, symmetry: bare }].map(
      (of) => explore('BreadthFirst', of, { symmetry: true }).visited.count,
    );
    expect(counts[1]).toBe(counts[0]);
  });
});

describe('random graphs', () => {
  const firstStates = fc.array(fc.nat(2), { minLength: 1, maxLength: 2 });

  it.each(orders)('%s visits what can be reached, and counts every edge', async (order) => {
    const [held, slices] = [fc.integer({ min: 1, max: 5 }), fc.integer({ min: 1, max: 9 })];
    await fc.assert(
      fc.property(graphs(30), firstStates, held, slices, (graph, chosen, heldStatesMax, slice) => {
        const first = [...new Set(chosen.map((state) => state % graph.length))];
        const distances = distancesIn(graph, first);
        const model = graphModel(graph, 'sometimes', new Set(), first);
        const { visited, generated, end, terminal, depth } = explore(order, model, { heldStatesMax }, slice);
        const edges = [...distances.keys()].flatMap((state) => graph[state]!.filter((next) => next !== null));
        expect({ unique: visited.count, generated, end }).toEqual({
          unique: distances.size,
          generated: first.length + edges.length,
          end: 'complete',
        });
        expect(terminal.count).toBe(
          [...distances.keys()].filter((state) => graph[state]!.every((next) => next === null)).length,
        );
        const farthest = Math.max(...distances.values());
        expect(order === 'BreadthFirst' ? depth - farthest : Math.min(0, depth - farthest)).toBe(0);
      }),
    );
  });

  it('the breadth-first order finds a violation by the fewest steps, the other one by some path', async () => {
    await fc.assert(
      fc.property(graphs(30), fc.array(fc.nat(29), { maxLength: 25 }), (graph, marked) => {
        const model = graphModel(graph, 'always', new Set(marked));
        const bad = [...distancesIn(graph)].filter(([state]) => !marked.includes(state));
        for (const order of orders) {
          const { found, visited, end } = explore(order, model);
          expect(end).toBe(bad.length === 0 ? 'complete' : 'violation');
          const paths = found.map(({ state }) => pathTo(model, visited, state));
          expect(paths.filter((path) => marked.includes(lastStateOf(path)))).toEqual([]);
          const fewest = Math.min(...bad.map(([, distance]) => distance));
          expect(paths.every((path) => path.steps.length === fewest || order === 'DepthFirst')).toBe(true);
        }
      }),
    );
  });

  it.each(orders)('%s stops at a bound on the states, and only where it leaves some out', async (order) => {
    await fc.assert(
      fc.property(graphs(30), fc.integer({ min: 1, max: 30 }), (graph, statesMax) => {
        const all = distancesIn(graph).size;
        const { visited, end } = explore(order, graphModel(graph, 'sometimes', new Set()), { statesMax });
        expect({ count: visited.count, end }).toEqual({
          count: Math.min(all, statesMax),
          end: all > statesMax ? 'states-bound' : 'complete',
        });
      }),
    );
  });

  it('a bound on the depth visits all states that are as near, and says whether there may be more', async () => {
    await fc.assert(
      fc.property(graphs(30), fc.integer({ min: 0, max: 6 }), (graph, depthMax) => {
        const distances = [...distancesIn(graph)];
        const { visited, end } = explore('BreadthFirst', graphModel(graph, 'sometimes', new Set()), { depthMax });
        expect(visited.count).toBe(distances.filter(([, distance]) => distance <= depthMax).length);
        const isCut = distances.some(([state, distance]) => distance === depthMax && graph[state]!.length > 0);
        expect(end).toBe(isCut ? 'depth-bound' : 'complete');
      }),
    );
  });
});

describe('a model with bounds of its own', () => {
  const counter: Model<number, number> = {
    name: 'counter',
    about: 'Counts up without an end.',
    init: () => [0],
    actions: () => [1, 2],
    next: (state, step) => state + step,
    within: (state) => state <= 10,
    actionText: String,
    properties: [{ name: 'small', kind: 'always', holds: (state) => state <= 10 }],
  };

  it.each(orders)('%s neither counts nor judges what lies outside', (order) => {
    const { visited, generated, end, terminal } = explore(order, counter);
    expect({ unique: visited.count, generated, end, terminal: terminal.count }).toEqual({
      unique: 11,
      generated: 1 + 10 + 9,
      end: 'complete',
      terminal: 1,
    });
  });
});

describe('states that wait as words', () => {
  it('are the states that were met', () => {
    const model = twoPhaseCommit.build({ managers: 3 });
    const packed: typeof model = {
      ...model,
      restore: (words) => {
        const [first, second] = [words.word(), words.word()];
        const stageOf = [4, 2, 0].map((shift) => (first >> shift) & 3);
        return { stageOf, decision: first >> 6, saidPrepared: second >> 3, heardPrepared: second & 7 };
      },
    };
    for (const symmetry of [false, true]) {
      const [plain, asWords] = [model, packed].map((of) => explore('BreadthFirst', of, { symmetry }));
      expect([asWords!.visited.count, asWords!.generated, asWords!.found]).toEqual([
        plain!.visited.count,
        plain!.generated,
        plain!.found,
      ]);
    }
  });
});
