/**
 * Proof by exhaustion for three members, where disks are late, messages overtake each other, or the
 * first election is taken in: fewer things at once than in proof-whole.long.test.ts, but for echoes. What an
 * interleaving is made of stands in examples/round-commit.ts.
 */
import { describe, expect, it } from 'vitest';
import { check, type Checked } from '../../../support/committee/committee-proof.ts';
import { sampled } from '../../../support/sampled.ts';

type Proof = readonly [name: string, values: Parameters<typeof check>[0], counts: Omit<Checked, 'outcome'>];

const limitMs = 1_200_000;

describe('from the first moment, every interleaving keeps every promise', () => {
  it.each<Proof>([
    [
      "of two terms, each leader's proposal, a crash and a cut",
      { begins: 'fresh', terms: 2, candidacies: 15, proposals: 15, crashes: 1, cuts: 1 },
      { unique: 4_461_000, met: 19_281_732, depth: 37 },
    ],
  ])(
    '%s',
    (_, values, counts) => {
      expect(check(values, { symmetry: true })).toEqual({ outcome: 'pass', ...counts });
    },
    limitMs,
  );
});

it(
  'among echoes, which do all that datagrams can, every interleaving keeps every promise, with everything at once',
  () => {
    const all = { network: 'echoes', terms: 3, candidacies: 15, proposals: 15, crashes: 1 };
    expect(check(all, { symmetry: true })).toEqual({ outcome: 'pass', unique: 203_949, met: 2_868_556, depth: 20 });
  },
  limitMs,
);

describe('over datagrams, every interleaving keeps every promise', () => {
  it.each(
    sampled<Proof>(
      [
        [
          "of two terms, each leader's proposal and a crash",
          { network: 'datagrams', terms: 2, candidacies: 15, proposals: 15, crashes: 1 },
          { unique: 1_237_006, met: 9_461_419, depth: 24 },
        ],
        [
          'of three terms with two more candidacies, and a proposal',
          { network: 'datagrams', terms: 3, candidacies: 2, proposals: 1 },
          { unique: 1_142_873, met: 7_265_589, depth: 25 },
        ],
        [
          'of three terms and a crash, without a round',
          { network: 'datagrams', terms: 3, candidacies: 15, crashes: 1 },
          { unique: 2_933_644, met: 20_241_221, depth: 27 },
        ],
      ],
      1,
    ),
  )(
    '%s',
    (_, values, counts) => {
      expect(check(values, { symmetry: true })).toEqual({ outcome: 'pass', ...counts });
    },
    limitMs,
  );
});

describe('with late disks, every interleaving keeps every promise', () => {
  it.each(
    sampled<Proof>(
      [
        [
          "of two terms, each leader's proposal, a crash and a cut",
          { disks: 'late', terms: 2, candidacies: 15, proposals: 15, crashes: 1, cuts: 1 },
          { unique: 778_561, met: 3_271_845, depth: 34 },
        ],
        [
          'of three terms with two more candidacies, and two proposals',
          { disks: 'late', terms: 3, candidacies: 2, proposals: 2 },
          { unique: 1_944_513, met: 7_913_864, depth: 51 },
        ],
        [
          'of three terms with two more candidacies, a crash and a cut',
          { disks: 'late', terms: 3, candidacies: 2, crashes: 1, cuts: 1 },
          { unique: 876_273, met: 3_168_945, depth: 36 },
        ],
        [
          'of one more candidacy, a proposal and heartbeats',
          { disks: 'late', terms: 2, candidacies: 1, proposals: 1, heartbeats: 1 },
          { unique: 65_366, met: 248_828, depth: 30 },
        ],
        [
          'of one more candidacy, a proposal and a crash that may take all memory',
          { disks: 'late', trustDisks: false, terms: 2, candidacies: 1, proposals: 1, crashes: 1 },
          { unique: 2_364_477, met: 8_505_773, depth: 41 },
        ],
        [
          'of one more candidacy, a proposal, a save that a disk refuses, and a crash',
          { disks: 'late', terms: 2, candidacies: 1, proposals: 1, crashes: 1, refusals: 1 },
          { unique: 294_254, met: 1_115_478, depth: 34 },
        ],
      ],
      2,
    ),
  )(
    '%s',
    (_, values, counts) => {
      expect(check(values, { symmetry: true })).toEqual({ outcome: 'pass', ...counts });
    },
    limitMs,
  );
});
