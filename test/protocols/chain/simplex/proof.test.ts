/** The rules of Simplex keep their promises in every state of two views, and the same check finds each planted bug. */
import { describe, expect, it } from 'vitest';
import { symmetryMistake } from '../../../../src/checker/symmetry-check.ts';
import { checkSimplex, simplexModel } from '../../../support/checker/simplex-check.ts';

describe('two views of three honest validators and a Byzantine one', () => {
  it.each([false, true])('are safe when the liar leads both, with restarts: %s', (restarts) => {
    expect(checkSimplex({ restarts })).toEqual({ outcome: 'pass', unique: 17_259 });
  });

  it.each([1, 2, 3])('are safe when the liar leads view %i of four', (byzantineLeads) => {
    expect(checkSimplex({ byzantineLeads })).toMatchObject({ outcome: 'pass' });
  });

  it('have interchangeable honest validators', () => {
    expect(symmetryMistake(simplexModel({}), { walks: 20, stepsMax: 20, seed: 5 })).toBeNull();
  });
});

describe('the check finds', () => {
  it('a validator that nullifies after finalizing', () => {
    const { broken, path } = checkSimplex({ plant: 'nullifies-after-finalizing', states: 'whole' });
    expect(broken).toBe('a finalized view is never nullified');
    expect(path).toHaveLength(6);
    expect(path).toContainEqual(
      expect.stringMatching(/handles the timer of the view before, and votes to nullify view 1$/u),
    );
  });

  it.each([
    ['nullifies-after-finalizing', 'a finalized view is never nullified'],
    ['finalizes-after-nullifying', 'a finalized view is never nullified'],
    ['no-parent-check', 'no notarized block passes over a finalized view'],
    ['votes-twice', 'a view notarizes one block at most'],
    ['forgets-votes', 'a view notarizes one block at most'],
    ['small-quorum', 'a view notarizes one block at most'],
  ])('the plant %s, which breaks "%s"', (plant, broken) => {
    expect(checkSimplex({ plant })).toMatchObject({ outcome: 'fail', broken });
  });
});
