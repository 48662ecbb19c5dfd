/** The whole state of a chain, read in verified parts, so that a list of its entries omits none. */
import type { Value } from '../../../kernel/codec.ts';
import { compareText } from '../../../kernel/ids.ts';
import type { Key } from '../../../protocols/chain/ledger/entries.ts';
import { startAfter } from '../../../protocols/chain/ledger/state-tree.ts';
import { isDigest } from './flags.ts';
import { ChainFailed } from './outcomes.ts';
import type { Reader } from './reader.ts';
import { notVerified } from './verifier.ts';

/** Several times what the largest state needs. */
const partsMax = 4_096;

/** Its parts may be of successive blocks, so an entry may name another that is missing. */
export interface State {
  /** The newest block from which a part was read. */
  readonly height: number;
  /** The ledger's clock at that block, with which deadlines compare. */
  readonly clock: number;
  entry<Entry extends Value>(key: Key<Entry>): Entry | null;
  /** The entries whose keys are `prefix` and an id, in the order of the ids: `under(jobKey(''))`. */
  under<Entry extends Value>(prefix: Key<Entry>): (readonly [id: string, entry: Entry])[];
}

export async function readState(reader: Reader): Promise<State> {
  const values = new Map<string, Value>();
  let height = 0;
  let start: string | undefined = '';
  for (let parts = 0; start !== undefined; parts += 1) {
    if (parts === partsMax) throw notVerified('tooManyParts', `the state has more than ${partsMax} parts`);
    const part = await reader.part(start);
    for (const { key, value } of part.entries) values.set(key, value);
    height = Math.max(height, part.header.height);
    start = startAfter(start, part);
  }
  return stateOf(values, height, reader, reader.clock);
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
