/** What is promised `eventually`, against the definition: a path that ends or circles without it. */
import { fc } from '@fast-check/vitest';
import { describe, expect, it } from 'vitest';
import { wholeExploration } from '../../src/checker/exploration.ts';
import { LivenessSearch, type BrokenPromise } from '../../src/checker/liveness.ts';
import type { Model } from '../../src/checker/model.ts';
import { followPath } from '../../src/checker/path.ts';
import { graphModel, graphs, type Graph } from '../support/checker/small-models.ts';

function judge<State>(model: Model<State, number>, heldStatesMax = 1_000): LivenessSearch<State, number> {
  const circles = new LivenessSearch(model, { ...wholeExploration, heldStatesMax });
  while (!circles.advance(3));
  return circles;
}

/**
 * Whether some path from the first state avoids `marked` and either ends or is longer than any path without a circle.
 */
function canAvoid(graph: Graph, marked: ReadonlySet<number>): boolean {
  let reached = new Set(marked.has(0) ? [] : [0]);
  for (let step = 0; step <= graph.length; step += 1) {
    if ([...reached].some((state) => graph[state]!.every((next) => next === null))) return true;
    const next = [...reached].flatMap((state) => graph[state]!).filter((state) => state !== null && !marked.has(state));
    reached = new Set(next as number[]);
  }
  return reached.size > 0;
}

/** Whether the path of a broken promise is one of the model, avoids `marked`, and ends or closes its circle. */
function isAvoiding(
  graph: Graph,
  marked: ReadonlySet<number>,
  model: Model<number, number>,
  { path: numbers, circleFrom }: BrokenPromise,
): boolean {
  const path = followPath(model, numbers);
  if ('refused' in path) return false;
  const states = [path.first, ...path.steps.map((step) => step.state)];
  if (states.some((state) => marked.has(state))) return false;
  const last = states.at(-1)!;
  return circleFrom === null ? graph[last]!.every((next) => next === null) : states[circleFrom] === last;
}

const someStates = fc.array(fc.nat(11), { maxLength: 7 });

describe('circles', () => {
  it('finds a path that avoids what is promised exactly when there is one', async () => {
    await fc.assert(
      fc.property(graphs(12), someStates, fc.integer({ min: 1, max: 4 }), (graph, list, held) => {
        const marked = new Set(list);
        const model = graphModel(graph, 'eventually', marked);
        const { broken, end } = judge(model, held);
        expect({ isBroken: broken.length > 0, end }).toEqual(
          canAvoid(graph, marked) ? { isBroken: true, end: 'violation' } : { isBroken: false, end: 'complete' },
        );
        expect(broken.filter((promise) => !isAvoiding(graph, marked, model, promise))).toEqual([]);
      }),
      { numRuns: 200 },
    );
  });

  it('tells apart ways to one state on which different promises were met', async () => {
    await fc.assert(
      fc.property(graphs(12), someStates, someStates, (graph, some, others) => {
        const promises = new Map([
          ['some', new Set(some)],
          ['others', new Set(others)],
        ]);
        const model: Model<number, number> = {
          ...graphModel(graph, 'eventually', new Set()),
          properties: [...promises].map(([name, marked]) => ({
            name,
            kind: 'eventually',
            holds: (state) => marked.has(state),
          })),
        };
        const circles = new LivenessSearch(model, { ...wholeExploration, stopAtViolation: false });
        while (!circles.advance(100));
        const broken = [...promises].filter(([, marked]) => canAvoid(graph, marked)).map(([name]) => name);
        expect(circles.broken.map(({ property }) => property).sort()).toEqual(broken.sort());
      }),
      { numRuns: 200 },
    );
  });

  it('takes an edge from a state to itself for a circle, and one that changes nothing for none', () => {
    expect(judge(graphModel([[0, 1], [null]], 'eventually', new Set([1]))).broken).toEqual([
      { property: 'marked', path: [0, 0], circleFrom: 0 },
    ]);
    expect(judge(graphModel([[null, 1], [null]], 'eventually', new Set([1]))).broken).toEqual([]);
  });

  it('calls nothing the end of a path that a bound cut off', () => {
    const circles = new LivenessSearch(graphModel([[1], [2], [3], []], 'eventually', new Set([3])), {
      ...wholeExploration,
      depthMax: 2,
    });
    while (!circles.advance(100));
    expect({ broken: circles.broken, end: circles.end }).toEqual({ broken: [], end: 'depth-bound' });
  });
});
