/** Canonical words: the same for renamed states, others for other states; and mistakes that samples find. */
import { fc } from '@fast-check/vitest';
import { describe, expect, it } from 'vitest';
import twoPhaseCommit from '../../examples/two-phase-commit.ts';
import { Fingerprints } from '../../src/checker/fingerprint.ts';
import type { Model, Symmetry } from '../../src/checker/model.ts';
import { symmetryMistake } from '../../src/checker/symmetry-check.ts';
import { Renamings } from '../../src/checker/symmetry.ts';

/** Who points at whom, among five nodes of which the first two and the last three are interchangeable. */
type Pointers = readonly number[];

const groups = [
  [0, 1],
  [2, 3, 4],
];
const pointers = fc.array(fc.nat(4), { minLength: 5, maxLength: 5 });

function pointerModel(symmetry: Partial<Symmetry<Pointers>>): Model<Pointers, never> {
  return {
    name: 'pointers',
    about: 'Nodes that point at nodes.',
    init: () => [[0, 0, 0, 0, 0]],
    actions: () => [],
    next: () => null,
    properties: [],
    actionText: () => '',
    symmetry: {
      nodes: 5,
      groups,
      renamed: (state, { newNumberOf }) => {
        const renamed = [...state];
        for (const [node, target] of state.entries()) renamed[newNumberOf[node]!] = newNumberOf[target]!;
        return renamed;
      },
      ...symmetry,
    },
  };
}

/** How often a node is pointed at, which does not depend on names. */
const look = (state: Pointers, node: number): number => state.filter((target) => target === node).length;

const allRenamings = [
  [0, 1],
  [1, 0],
].flatMap((front) =>
  [
    [2, 3, 4],
    [2, 4, 3],
    [3, 2, 4],
    [3, 4, 2],
    [4, 2, 3],
    [4, 3, 2],
  ].map((back) => [...front, ...back]),
);

describe('canonical words', () => {
  it.each([
    ['all renamings', {}],
    ['those in the order of looks', { look }],
  ])('are the same for a renamed state and no other, trying %s', async (_, symmetry) => {
    const model = pointerModel(symmetry);
    const renamings = new Renamings(5);
    const text = (state: Pointers): string => {
      const fingerprints = new Fingerprints(model, { withSymmetry: true });
      fingerprints.take(state);
      return [...fingerprints.words.words.subarray(0, fingerprints.words.length)].join(' ');
    };
    await fc.assert(
      fc.property(pointers, pointers, fc.nat(allRenamings.length - 1), (state, other, chosen) => {
        const orbit = allRenamings.map((numbers) => model.symmetry!.renamed(state, renamings.of(numbers)));
        expect(text(orbit[chosen]!)).toBe(text(state));
        const isRenamed = orbit.some((renamed) => renamed.join() === other.join());
        expect(text(other) === text(state)).toBe(isRenamed);
      }),
    );
  });

  it('number renamings as permutations in order, the one that changes nothing first', () => {
    const renamings = new Renamings(3);
    const orders = [
      [0, 1, 2],
      [0, 2, 1],
      [1, 0, 2],
      [1, 2, 0],
      [2, 0, 1],
      [2, 1, 0],
    ];
    expect(orders.map((numbers) => renamings.of(numbers).index)).toEqual([0, 1, 2, 3, 4, 5]);
  });
});

describe('trying a symmetry on samples', () => {
  const sample = { walks: 20, stepsMax: 20, seed: 1 };
  const model = twoPhaseCommit.build({ managers: 3 });
  const symmetry = model.symmetry!;

  it('finds nothing in one that is right', () => {
    expect(symmetryMistake(model, sample)).toBeNull();
  });

  it.each([
    [
      'a renaming that forgets a field',
      { renamed: (state, renaming) => ({ ...symmetry.renamed(state, renaming), heardPrepared: state.heardPrepared }) },
      /look|canonical|follow/u,
    ],
    ['a look that sees names', { look: (_state, node) => node }, /the look of node/u],
    [
      'quick words that are others',
      { fingerprintRenamed: (_state, _renaming, words) => words.word(1) },
      /fingerprintRenamed/u,
    ],
  ] satisfies readonly (readonly [string, Partial<typeof symmetry>, RegExp])[])('finds %s', (_, planted, words) => {
    expect(symmetryMistake({ ...model, symmetry: { ...symmetry, ...planted } }, sample)).toMatch(words);
  });

  it('finds a property that prefers a node', () => {
    const holds: (typeof model.properties)[0]['holds'] = ({ stageOf }) => stageOf[0] === 3;
    const preferring: typeof model = { ...model, properties: [{ name: 'the first aborts', kind: 'sometimes', holds }] };
    expect(symmetryMistake(preferring, sample)).toMatch(/"the first aborts" changes/u);
  });
});
