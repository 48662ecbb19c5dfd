/** The notes on how a table was read, as they are shown to a user. */

/**
 * The task that splits a table always names the label column, and the reader of tables may name it again. The traces of
 * stored runs have both notes, so the second one is left out only where the notes are shown.
 */
export const dropRepeatedLabel = (notes: readonly string[]): string[] =>
  notes.filter((note) => !/^The column .* is what is learned\.$/su.test(note));
