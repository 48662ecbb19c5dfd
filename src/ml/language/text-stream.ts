/**
 * Turns tokens into text as they come. A token may end inside a character, and its text may depend on the token before
 * it.
 */

export interface TextStream {
  /** The text that this token completes; empty while a character is unfinished. */
  readonly push: (token: number) => string;
  /** What was held back: U+FFFD if the tokens ended inside a character. */
  readonly end: () => string;
}

/** UTF-8 has at most four bytes in a character, so these last tokens of a prompt hold a whole one. */
const contextTokens = 4;

/**
 * Decodes each token together with the last finished piece, because SentencePiece's decoders drop the space at the
 * start of a text. `hasText` is false for the tokens that `decode` skips.
 */
export function newTextStream(
  decode: (tokens: readonly number[]) => string,
  hasText: (token: number) => boolean,
  prompt: readonly number[],
): TextStream {
  let finished = prompt.filter(hasText).slice(-contextTokens);
  let pending: number[] = [];
  let emitted = decode(finished).length;
  return {
    push: (token) => {
      if (!hasText(token)) return '';
      pending.push(token);
      const text = decode([...finished, ...pending]);
      const isUnfinished = text.endsWith('\uFFFD');
      const piece = text.slice(emitted, isUnfinished ? -1 : undefined);
      emitted += piece.length;
      if (!isUnfinished) [finished, pending, emitted] = [pending, [], decode(pending).length];
      return piece;
    },
    end: () => decode([...finished, ...pending]).slice(emitted),
  };
}
