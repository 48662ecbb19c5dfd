/** Reads the file or folder that a command line names, as a site would read it. */
import { basename, dirname, resolve } from 'node:path';
import { DatasetRefused } from '../../../../ml/data/dataset.ts';
import { fewOf } from '../../../../ml/data/own-samples.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { notesOnStrays } from '../../data/folder-reading.ts';
import { readSiteTables, tableFileWords, type SiteTables, type TableChoice } from '../../data/site-tables.ts';

/** Gives at least one entry. Throws `CommandRefused`. */
export async function readGivenTables(given: string, choice: TableChoice): Promise<Omit<SiteTables, 'strays'>> {
  const path = resolve(given);
  try {
    const { entries, notes, strays, format } = await readSiteTables(dirname(path), basename(path), choice);
    if (entries.length > 0) {
      return { entries, format, notes: [...notesOnStrays(given, tableFileWords, strays), ...notes] };
    }
    throw new CommandRefused(
      `${given} has no ${tableFileWords}${strays.length === 0 ? '' : `, only ${fewOf(strays)}`}`,
    );
  } catch (error) {
    if (error instanceof DatasetRefused) throw new CommandRefused(error.message);
    const { code, path: failed } = error as NodeJS.ErrnoException;
    throw code === undefined || failed === undefined ? error : new CommandRefused(`${failed} cannot be read (${code})`);
  }
}
