/** Exhaustive checks of changing members, with their bounds and their numbers of distinct states. */
import { expect, it } from 'vitest';
import { symmetryMistake } from '../../../../src/checker/symmetry-check.ts';
import { changeModel, checkChange, lacksFixOf2015 } from '../../../support/committee/change-proof.ts';

it.each([
  [{ newcomers: 1, changes: 2, candidacies: 1 }, 51_632],
  [{ newcomers: 1, changes: 2, steps: 'messages' }, 3_312],
  [{ changes: 2, candidacies: 1, crashes: 1, checkpoints: 1 }, 16_308],
  [{ members: 2, newcomers: 1, changes: 2, candidacies: 1, crashes: 1, trustDisks: false }, 34_392],
  [{ candidacies: 1, crashes: 1, trustDisks: false, steps: 'messages' }, 96_904],
] as const)('every order keeps every promise within %j', (bounds, unique) => {
  expect(checkChange(bounds)).toMatchObject({ outcome: 'pass', unique });
});

it('finds the bug of 2015, and nothing with its fix', () => {
  const bounds = { members: 4, changes: 2, candidacies: 2, steps: 'calls' } as const;
  const { violation } = checkChange(bounds, lacksFixOf2015);
  expect(violation).toMatchObject({ property: 'one decree at each index', path: { length: 8 } });
  expect(checkChange(bounds)).toMatchObject({ outcome: 'pass', unique: 23_983 });
});

it('lets founders trade names', () => {
  const model = changeModel({
    newcomers: 1,
    changes: 2,
    candidacies: 2,
    crashes: 1,
    checkpoints: 1,
    trustDisks: false,
  });
  expect(symmetryMistake(model, { walks: 6, stepsMax: 60, seed: 5 })).toBeNull();
});
