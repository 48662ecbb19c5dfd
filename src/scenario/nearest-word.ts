/** The nearest right word to a wrong one, for error messages. */

import { editDistance } from '../kernel/text/misspelt.ts';

/** Longer words are cut before they are compared, so that hostile input costs little. */
const comparedLengthMax = 80;

/** Shorter strings occur in many unrelated words. */
const partLengthMin = 5;

const sortedParts = (word: string): string =>
  word
    .slice(0, comparedLengthMax)
    .split(/(?=[A-Z])/u)
    .map((part) => part.toLowerCase())
    .sort()
    .join(' ');

/**
 * The candidate with the fewest edits, the first one among equals. Where more than half of the word's letters, at least
 * two, would have to change, the shortest candidate of which the word is a part; undefined when there is none. A
 * candidate with the same parts in another order, as `tokensMax` for `maxTokens`, comes before all others.
 */
export function nearestWord(word: string, candidates: Iterable<string>): string | undefined {
  const wrong = word.slice(0, comparedLengthMax).toLowerCase();
  const parts = sortedParts(word);
  let best: string | undefined;
  let whole: string | undefined;
  let bestDistance = Math.max(2, Math.floor(wrong.length / 2)) + 1;
  for (const candidate of candidates) {
    if (parts.includes(' ') && sortedParts(candidate) === parts) return candidate;
    const distance = editDistance(wrong, candidate.slice(0, comparedLengthMax).toLowerCase());
    if (distance < bestDistance) {
      best = candidate;
      bestDistance = distance;
    }
    const isPart = wrong.length >= partLengthMin && candidate.toLowerCase().includes(wrong);
    if (isPart && (whole === undefined || candidate.length < whole.length)) whole = candidate;
  }
  return best ?? whole;
}
