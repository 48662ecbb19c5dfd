/** The whole state of a chain, read in verified parts, so that a list of its entries omits none. */
import type { Value } from '../../../kernel/codec.ts';
import { compareText } from '../../../kernel/ids.ts';
import type { Header, Ledger } from '../../../protocols/chain/ledger/blocks.ts';
import { clockOf } from '../../../protocols/chain/ledger/clock.ts';
import type { Key } from '../../../protocols/chain/ledger/entries.ts';
import { ledgerOf } from '../../../protocols/chain/ledger/execution.ts';
import { StateCopy } from '../../../protocols/chain/ledger/state-copy.ts';
import { treeOf } from '../../../protocols/chain/ledger/state-tree.ts';
import { isDigest } from './flags.ts';
import { ChainFailed } from './outcomes.ts';
import type { Reader } from './reader.ts';
import { notVerified } from './verifier.ts';

/** Several times what the largest state needs. */
const partsMax = 4_096;
/** A validator takes 24 requests of a stranger at once. */
const partsAtOnceMax = 8;
/** How often a reading goes back to parts that have changed, before it gives up. */
const repeatsMax = 256;

/** The state after one block. */
export interface State {
  readonly height: number;
  /** The ledger's clock at that block, with which deadlines compare. */
  readonly clock: number;
  entry<Entry extends Value>(key: Key<Entry>): Entry | null;
  /** The entries whose keys are `prefix` and an id, in the order of the ids: `under(jobKey(''))`. */
  under<Entry extends Value>(prefix: Key<Entry>): (readonly [id: string, entry: Entry])[];
}

type Entries = ReturnType<StateCopy['assemble']>['entries'];

async function readEntries(reader: Reader): Promise<{ readonly header: Header; readonly entries: Entries }> {
  const copy = new StateCopy();
  let starts: readonly string[] = [''];
  let newest: Header | undefined;
  for (let repeats = 0; repeats < repeatsMax;) {
    const placesBefore = copy.places;
    for (const part of await reader.parts(starts)) {
      copy.add(part);
      if (newest === undefined || part.header.height > newest.height) newest = part.header;
    }
    const header = newest!;
    const { entries, missing } = copy.assemble(header.state);
    if (missing.length === 0) {
      reader.noteHeight(header);
      return { header, entries };
    }
    if (copy.places > partsMax) throw notVerified('tooManyParts', `the state has more than ${partsMax} parts`);
    if (copy.places === placesBefore) repeats += 1;
    starts = missing.slice(0, partsAtOnceMax);
  }
  const problem = `the state changes faster than ${reader.validator.name} shows it`;
  throw new ChainFailed('unavailable', 'changing', `${problem}: try again, or name a nearer validator with --node`);
}

export async function readState(reader: Reader): Promise<State> {
  const { header, entries } = await readEntries(reader);
  return stateOf(new Map(entries.map(({ key, value }) => [key, value])), header.height, reader, clockOf(header));
}

/** The state in the form on which a transaction can be tried. */
export async function readLedger(reader: Reader): Promise<Ledger> {
  const { header, entries } = await readEntries(reader);
  return ledgerOf(header, treeOf(entries.map(({ key, value }) => [key, value])));
}

/** `reader` checks the form of each entry that is used. */
export function stateOf(
  values: ReadonlyMap<string, Value>,
  height: number,
  reader: Pick<Reader, 'checked'>,
  clock: number = height,
): State {
  const keys = [...values.keys()].toSorted(compareText);
  const entry = <Entry extends Value>(key: Key<Entry>): Entry | null => reader.checked(key, values.get(key) ?? null);
  return {
    height,
    clock,
    entry,
    under: <Entry extends Value>(prefix: Key<Entry>) =>
      keys
        .filter((key) => key.startsWith(prefix) && isDigest(key.slice(prefix.length)))
        .map((key) => [key.slice(prefix.length), entry<Entry>(key)!] as const),
  };
}

/** Reads the chain's state. Returns undefined if the validator is of a version that proves only single entries. */
export async function readStateIfListed(reader: Reader): Promise<State | undefined> {
  return readState(reader).catch((error: unknown) => {
    if (error instanceof ChainFailed && ['notValidator', 'unknownOperation'].includes(error.reason)) return undefined;
    throw error;
  });
}
