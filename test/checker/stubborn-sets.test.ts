/** The reduction leaves out orders, and nothing that a property or an end of a path could show. */
import { fc } from '@fast-check/vitest';
import { describe, expect, it } from 'vitest';
import twoPhaseCommit from '../../examples/two-phase-commit.ts';
import { BreadthFirst } from '../../src/checker/breadth-first.ts';
import { DepthFirst } from '../../src/checker/depth-first.ts';
import { reductionMistake } from '../../src/checker/reduction-check.ts';
import { exploreAll, findingsOf, holdBoth, holdReduction } from '../support/checker/reduced-programs.ts';
import { programModel, programs, type Program } from '../support/checker/small-models.ts';

describe('stubborn sets', () => {
  it.each([
    ['breadth-first', BreadthFirst],
    ['depth-first', DepthFirst],
  ] as const)('keep every verdict and every state without successors, %s', async (_, Order) => {
    expect(await holdReduction(Order, 250)).toBeGreaterThan(0);
  });

  it.each([
    ['breadth-first', BreadthFirst],
    ['depth-first', DepthFirst],
  ] as const)('keep every verdict together with symmetry, %s', async (_, Order) => {
    expect(await holdBoth(Order, 60)).toBeGreaterThan(0);
  });

  it('does not put off for ever what a property waits for', () => {
    // One process runs in a circle that nobody sees; two others could each take a step that the property sees.
    const program: Program = {
      processes: 3,
      isFine: true,
      isAimed: false,
      lines: [
        { process: 0, from: 0, to: 1, guard: null, effect: null },
        { process: 0, from: 1, to: 0, guard: null, effect: null },
        { process: 1, from: 0, to: 1, guard: null, effect: { variable: 0, value: 1 } },
        { process: 2, from: 0, to: 1, guard: null, effect: { variable: 0, value: 2 } },
      ],
      properties: [{ kind: 'always', conditions: [{ variable: 0, value: 1 }] }],
    };
    for (const Order of [BreadthFirst, DepthFirst]) {
      expect(findingsOf(exploreAll(Order, programModel(program), true))).toEqual(['violation: always 0']);
    }
  });

  it('takes every order where a property says nothing of what it reads', () => {
    const model = twoPhaseCommit.build({ managers: 3 });
    const silent = { ...model, properties: model.properties.map(({ name, kind, holds }) => ({ name, kind, holds })) };
    const { visited, found } = exploreAll(BreadthFirst, silent, true);
    expect(found.length).toBe(2);
    expect(visited.count).toBe(288);
  });
});

describe('trying a reduction on samples', () => {
  const sample = { walks: 20, stepsMax: 20, seed: 1 };

  it('finds nothing in footprints that follow from a text', async () => {
    await fc.assert(
      fc.property(programs, (program) => {
        expect(reductionMistake(programModel(program), sample)).toBeNull();
      }),
      { numRuns: 60 },
    );
    expect(reductionMistake(twoPhaseCommit.build({ managers: 3 }), sample)).toBeNull();
  });

  const model = twoPhaseCommit.build({ managers: 3 });
  const reduction = model.reduction!;
  const { groups } = reduction;

  it.each([
    [
      'a read that is not declared',
      { groups: groups.map((group) => ({ ...group, reads: [] })) },
      /disables the other/u,
    ],
    [
      'a write that is not declared',
      {
        groups: groups.map((group) => ({ ...group, writes: group.writes.filter((name) => !name.startsWith('stage')) })),
      },
      /disables the other|different states/u,
    ],
    ['a group that awaits nothing', { awaits: () => [] }, /makes .* possible/u],
  ])('finds %s', (_, planted, words) => {
    expect(reductionMistake({ ...model, reduction: { ...reduction, ...planted } }, sample)).toMatch(words);
  });

  it('finds a property that says other things than it awaits', () => {
    const properties = model.properties.map((property) => ({ ...property, awaits: () => [] }));
    expect(reductionMistake({ ...model, properties }, sample)).toMatch(/changes nothing that "all managers/u);
  });
});
