/** Keeps all rows of a data product in one encoding, although the scenario's data set changes between enrolments. */
import type { ActContext } from '../../../../crypto/acts.ts';
import { decodeDataset, encodeDataset } from '../../../../ml/data/dataset.ts';
import { isSame, parseEncoding, placedColumns, whyUnmatched, type Encoding } from '../../../../ml/data/encoding.ts';
import { fewOf } from '../../../../ml/data/own-samples.ts';
import { recoded } from '../../../../ml/data/recoding.ts';
import { sealRows, unsealRows, type SealedRows } from '../../../../protocols/personal-data/store.ts';

export interface Encodings {
  /** That of the scenario's data set, and that of the stored rows, where they are known. */
  readonly current: string | undefined;
  readonly stored: string | undefined;
  /** Whether the worker has joined a training, whose model needs the stored one. */
  readonly isTraining: boolean;
}

export interface Rows {
  /** Of all data products. */
  readonly kept: readonly SealedRows[];
  /** Encoded data sets, by subject. */
  readonly added: ReadonlyMap<string, Uint8Array>;
}

const convertEncoding = (bytes: Uint8Array, from: Encoding, to: Encoding): Uint8Array =>
  encodeDataset(recoded(decodeDataset(bytes, 'rows'), from, to));

/** The worker may have the only copy of the rows, so a conversion must keep all their values. */
function whyLossy(from: Encoding, to: Encoding): string | undefined {
  const kept = new Set(storedColumns(to));
  const lost = storedColumns(from).filter((column) => !kept.has(column));
  return whyUnmatched(from, to) ?? (lost.length === 0 ? undefined : `the values of ${fewOf(lost)} would be lost`);
}

/** A number that is constant in the data set is stored as 0. */
function storedColumns({ columns, features }: Encoding): string[] {
  if (columns === null) {
    return features?.deviations.flatMap((deviation, at) => (deviation === 0 ? [] : `${at + 1}`)) ?? [];
  }
  const isStored = (slot: number): boolean => features?.deviations[slot] !== 0;
  return [...placedColumns(columns)]
    .filter(([, { kind, slot }]) => kind === 'texts' || isStored(slot))
    .map(([name]) => name);
}

/** The rows in one encoding, or why there is none. Throws `DatasetRefused`. */
export function inOneEncoding(
  vault: ActContext,
  dataProduct: string,
  { kept, added }: Rows,
  encodings: Encodings,
): (Rows & { readonly encoding: string | undefined; readonly note?: string }) | string {
  const current = parseEncoding(encodings.current);
  const stored = parseEncoding(encodings.stored);
  const keepsSome = kept.some((rows) => rows.dataProduct === dataProduct);
  const unchanged = { kept, added, encoding: keepsSome ? encodings.stored : encodings.current };
  if (current === undefined || stored === undefined || isSame(current, stored)) return unchanged;
  const lead = "The scenario's data set has changed since the last enrolment";
  if (encodings.isTraining) {
    const why = added.size === 0 ? undefined : whyLossy(current, stored);
    if (why !== undefined) return keepsSome ? why : unchanged;
    return {
      kept,
      encoding: encodings.stored,
      added: new Map(Array.from(added, ([subject, bytes]) => [subject, convertEncoding(bytes, current, stored)])),
      note: `${lead}. All rows keep the columns and scaling of the worker's training, until \`orrery privacy reset\`.`,
    };
  }
  if (!keepsSome) return unchanged;
  const why = whyLossy(stored, current);
  if (why !== undefined) return why;
  const resealed = kept.map((rows) => {
    const bytes = rows.dataProduct === dataProduct ? unsealRows(vault, rows) : undefined;
    return bytes === undefined ? rows : sealRows(vault, rows, convertEncoding(bytes, stored, current))!;
  });
  const note = `${lead}. The earlier rows now have its columns and scaling.`;
  return { kept: resealed, added, encoding: encodings.current, note };
}
