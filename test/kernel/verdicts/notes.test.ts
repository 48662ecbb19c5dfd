import { expect, test } from 'vitest';
import { notesKey, withoutNotes } from '../../../src/kernel/verdicts/notes.ts';

test('a result is traced without its notes', () => {
  expect(withoutNotes({ type: 'computed', result: { a: 1, [notesKey]: [] } })).toEqual({
    type: 'computed',
    result: { a: 1 },
  });
  for (const result of [null, 1, [2], { a: 1 }]) {
    expect(withoutNotes({ type: 'computed', result })).toEqual({ type: 'computed', result });
  }
});
