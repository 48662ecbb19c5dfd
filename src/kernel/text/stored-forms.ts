/**
 * Writes and reads a value that a stored format holds as a sentence, because the format has no field for it.
 *
 * A form is that sentence with `{}` for each value. The writer and the reader share one form, so they cannot disagree.
 */

const gap = '{}';

/** The sentence of a form with these values. */
export function fillForm(form: string, ...values: readonly (string | number)[]): string {
  return form
    .split(gap)
    .map((part, index) => `${part}${values[index] ?? ''}`)
    .join('');
}

/** The values in a sentence; undefined if the sentence does not have this form. */
export function readForm(form: string, sentence: string): string[] | undefined {
  const parts = form.split(gap).map((part) => part.replaceAll(/[\\^$.*+?()[\]{}|]/gu, String.raw`\$&`));
  return new RegExp(`^${parts.join('(.*)')}$`, 'u').exec(sentence)?.slice(1);
}
