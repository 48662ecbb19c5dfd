/**
 * Proof by exhaustion with everything at once: three members, three terms with as many candidacies and
 * proposals as they allow, a crash and a cut at any moment. It stands alone in its file, so that the
 * memory of its process is its own.
 */
import { expect, it } from 'vitest';
import { check } from '../../../support/committee/committee-proof.ts';

it("of three members, terms up to 3, each leader's proposal, a crash and a cut at any moment", () => {
  const all = { terms: 3, candidacies: 15, proposals: 15, crashes: 1, cuts: 1 };
  const found = check(all, { symmetry: true });
  expect(found).toEqual({ outcome: 'pass', unique: 11_033_655, met: 49_234_185, depth: 36 });
  // The most memory that the process ever had, the test runner's own included.
  const peakBytes = process.resourceUsage().maxRSS * 1_024;
  expect(peakBytes / found.unique).toBeLessThanOrEqual(100);
}, 1_200_000);
