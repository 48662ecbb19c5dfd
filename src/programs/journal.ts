/** The inputs of one incarnation of a program. Giving them to a new process makes the same process again. */
import { hash } from 'node:crypto';
import { programLimits } from './limits.ts';

/** Entries are canonical bytes. They lie in pages, so that adding one copies little. */
export type Journal = {
  /** Names all inputs so far, also those that were not kept. */
  readonly digest: string;
  readonly sizeBytes: number;
  readonly pages: readonly (readonly Uint8Array[])[];
  readonly lastPage: readonly Uint8Array[];
};

const pageEntries = 64;

export const emptyJournal: Journal = { digest: '', sizeBytes: 0, pages: [], lastPage: [] };

export const isWhole = ({ sizeBytes }: Journal): boolean => sizeBytes <= programLimits.journalBytesMax;

export function withEntry(journal: Journal, entry: Uint8Array): Journal {
  const digest = hash('sha256', journal.digest + hash('sha256', entry, 'base64'), 'base64');
  const sizeBytes = journal.sizeBytes + entry.length;
  const { pages, lastPage } = journal;
  if (sizeBytes > programLimits.journalBytesMax) return { ...emptyJournal, digest, sizeBytes };
  if (lastPage.length < pageEntries) return { digest, sizeBytes, pages, lastPage: [...lastPage, entry] };
  return { digest, sizeBytes, pages: [...pages, lastPage], lastPage: [entry] };
}

export const entriesOf = ({ pages, lastPage }: Journal): Uint8Array[] => [...pages.flat(), ...lastPage];
