import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { StopStrings } from '../../../src/apps/inference/stop-strings.ts';

const text = (minLength: number) => fc.string({ unit: fc.constantFrom('a', 'b', '🪐'), minLength, maxLength: 4 });

/** Reads character by character, and cuts the longest stop string that has just ended. */
function cut(whole: string, stops: readonly string[]): string {
  for (let end = 1; end <= whole.length; end += 1) {
    const lengths = stops.filter((stop) => whole.slice(0, end).endsWith(stop)).map(({ length }) => length);
    if (lengths.length > 0) return whole.slice(0, end - Math.max(...lengths));
  }
  return whole;
}

it('sends the text before the first stop string in whole characters, however the text is divided', async () => {
  await fc.assert(
    fc.property(fc.array(text(0)), fc.array(text(1), { maxLength: 4 }), (pieces, stops) => {
      const cutter = new StopStrings(stops);
      const sent = [...pieces.map((piece) => cutter.push(piece)), cutter.end()];
      expect(sent.join('')).toBe(cut(pieces.join(''), stops));
      expect(cutter.hasStopped).toBe(stops.some((stop) => pieces.join('').includes(stop)));
      expect(sent.every((piece) => piece.isWellFormed())).toBe(true);
    }),
    { numRuns: 500 },
  );
});

it('holds back only what may begin a stop string', () => {
  const cutter = new StopStrings(['END']);
  expect(['one E', 'N', 'tire E'].map((piece) => cutter.push(piece))).toEqual(['one ', '', 'ENtire ']);
});
