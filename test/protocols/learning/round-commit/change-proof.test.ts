/** Exhaustive checks of changing members, and of planted bugs within the same bounds. The long file has larger ones. */
import { expect, it } from 'vitest';
import { checkChange, countsRemovedLeader, overlapsChanges } from '../../../support/committee/change-proof.ts';

it('finds a removed leader that counts itself', () => {
  const { violation } = checkChange({}, countsRemovedLeader);
  expect(violation?.property).toBe('a committed entry is on the disks of a majority');
  expect(checkChange({})).toMatchObject({ outcome: 'pass', unique: 9 });
});

it('finds a leader whose changes overlap', () => {
  const bounds = { changes: 2, candidacies: 1 };
  expect(checkChange(bounds, overlapsChanges).violation?.property).toBe('one decree at each index');
  expect(checkChange(bounds)).toMatchObject({ outcome: 'pass', unique: 302 });
});
