/** The journal of a program's inputs. */
import { expect, test } from 'vitest';
import { encode } from '../../src/kernel/codec.ts';
import { emptyJournal, entriesOf, withEntry } from '../../src/programs/journal.ts';

test('it gives its entries back, and its full pages hold little more than those', () => {
  const entries = Array.from({ length: 1_000 }, (_, index) => {
    encode(new Uint8Array(1_000)); // The input of another node.
    return encode({ type: 'wake', index, text: 'x'.repeat(40) });
  });
  const journal = entries.reduce(withEntry, emptyJournal);
  expect(entriesOf(journal)).toEqual(entries);
  const heldBytes = journal.pages.reduce((sum, { buffer }) => sum + buffer.byteLength, 0);
  expect(heldBytes).toBeGreaterThan(0.9 * journal.sizeBytes);
  expect(heldBytes).toBeLessThan(1.1 * journal.sizeBytes);
});
