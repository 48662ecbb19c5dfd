/** The edit distance between words, and whether one word is another one misspelt. */

/**
 * Edits between two words: insertions, deletions, substitutions and swaps of neighbours
 * (optimal string alignment, a restricted Damerau–Levenshtein distance).
 */
export function editDistance(a: string, b: string, substitutionCost = 1): number {
  let beforeLast: number[] = [];
  let last = Array.from({ length: b.length + 1 }, (_, column) => column);
  for (let row = 1; row <= a.length; row += 1) {
    const current = [row];
    for (let column = 1; column <= b.length; column += 1) {
      const same = a[row - 1] === b[column - 1];
      let cost = Math.min(
        last[column]! + 1,
        current[column - 1]! + 1,
        last[column - 1]! + (same ? 0 : substitutionCost),
      );
      const swapped = row > 1 && column > 1 && a[row - 1] === b[column - 2] && a[row - 2] === b[column - 1];
      if (swapped) cost = Math.min(cost, beforeLast[column - 2]! + 1);
      current.push(cost);
    }
    beforeLast = last;
    last = current;
  }
  return last[b.length]!;
}

/** Longer names are compared with nothing, so that hostile input costs little. */
const comparedLengthMax = 80;

/**
 * Whether a name of words and dashes is another one with letters left out, doubled or swapped. Names are often
 * families, such as `vote-1` and `vote-2`, `started` and `restarted`, `enqueued` and `dequeued`: other digits, another
 * beginning, and letters before or behind a word make another word of it. So do other letters in place of some:
 * `started` and `stalled`.
 */
export function looksLike(name: string, right: string): boolean {
  return isNear(name, right, hasSlip);
}

/** Like `looksLike`, but letters may also be replaced by others. Use it for names that are known to be wrong. */
export function mayMean(wrong: string, right: string): boolean {
  return isNear(wrong, right, (part, rightPart) => editDistance(part, rightPart) <= mostEdits(rightPart));
}

function isNear(name: string, right: string, isSlip: (part: string, rightPart: string) => boolean): boolean {
  if (Math.max(name.length, right.length) > comparedLengthMax) return false;
  const parts = name.split('-');
  const rightParts = right.split('-');
  const differing = rightParts.flatMap((part, index) => (part === parts[index] ? [] : [index]));
  if (parts.length !== rightParts.length || differing.length !== 1) return false;
  const part = parts[differing[0]!]!;
  const rightPart = rightParts[differing[0]!]!;
  const [shorter, longer] = part.length < rightPart.length ? [part, rightPart] : [rightPart, part];
  const isFamily =
    /\d/u.test(part + rightPart) || part[0] !== rightPart[0] || longer.startsWith(shorter) || longer.endsWith(shorter);
  return !isFamily && rightPart.length > 4 && isSlip(part, rightPart);
}

const mostEdits = (word: string): number => (word.length > 6 ? 2 : 1);

/**
 * One letter left out and another one put in would be a substitution, so words of one length may differ by a swap
 * alone.
 */
const hasSlip = (part: string, right: string): boolean =>
  editDistance(part, right, 2) <= (part.length === right.length ? 1 : mostEdits(right));
