/** The inputs of one incarnation of a program. Giving them to a new process makes the same process again. */
import { hash } from 'node:crypto';
import { decode, encode } from '../kernel/codec.ts';
import { programLimits } from './limits.ts';

/** Entries are canonical bytes. They lie in pages, so that adding one copies little. */
export type Journal = {
  /** Names all inputs so far, also those that were not kept. */
  readonly digest: string;
  readonly sizeBytes: number;
  /** Each is the canonical bytes of a list of entries. */
  readonly pages: readonly Uint8Array[];
  readonly lastPage: readonly Uint8Array[];
};

const pageEntries = 64;

export const emptyJournal: Journal = { digest: '', sizeBytes: 0, pages: [], lastPage: [] };

export const isWhole = ({ sizeBytes }: Journal): boolean => sizeBytes <= programLimits.journalBytesMax;

/** Appends an entry. A journal that exceeds its limit keeps only its digest and its size. */
export function withEntry(journal: Journal, entry: Uint8Array): Journal {
  const digest = hash('sha256', journal.digest + hash('sha256', entry, 'base64'), 'base64');
  const sizeBytes = journal.sizeBytes + entry.length;
  const { pages, lastPage } = journal;
  if (sizeBytes > programLimits.journalBytesMax) return { ...emptyJournal, digest, sizeBytes };
  if (lastPage.length < pageEntries) return { digest, sizeBytes, pages, lastPage: [...lastPage, entry] };
  // Without the copy, the journal would keep the encoder's chunks alive, with the bytes of all other nodes.
  return { digest, sizeBytes, pages: [...pages, encode(lastPage).slice()], lastPage: [entry] };
}

export const entriesOf = ({ pages, lastPage }: Journal): Uint8Array[] => [
  ...pages.flatMap((page) => decode(page) as Uint8Array[]),
  ...lastPage,
];
