/**
 * The day by which a run judges the dates of consents.
 *
 * It is an input of the run as a data file is, and travels among those files. It is there only if a table has such
 * dates, so every other run has the same id and trace on any day.
 */

/** No file of a user has this name, because theirs are relative. */
export const consentDateFileName = '/consent-date';

/** The day, such as 2030-01-31. Undefined if no reader has asked for it. */
export function consentDateIn(files: ReadonlyMap<string, Uint8Array>): string | undefined {
  const bytes = files.get(consentDateFileName);
  return bytes && new TextDecoder().decode(bytes);
}

/**
 * Thrown by a reader that meets dates of consents and has no day to judge them by. It is no refusal of the data, so it
 * passes their handlers and reaches the code that reads the clock, which then repeats the reading with a day.
 */
export class ConsentDateMissing extends Error {
  static override readonly name = 'ConsentDateMissing';
  override readonly name = 'ConsentDateMissing';

  constructor(file: string) {
    super(`${file} has dates of consents, and no day to judge them by: write the day as consent.date`);
  }
}
