/** What a job is made from, as one string of canonical bytes: a table, or a contract with its state and batches. */
import * as Schema from 'effect/Schema';
import { decode, encode } from '../../../kernel/codec.ts';
import { encodeDataset } from '../../../ml/data/dataset.ts';
import type { LoadedParts } from '../../learning/training/data.ts';

const Bytes = Schema.Uint8Array;

export type TableMaterial = typeof TableSchema.Type;
const TableSchema = Schema.Struct({ train: Bytes, test: Bytes, encoding: Schema.NullOr(Schema.String) });

export type ContractMaterial = typeof ContractSchema.Type;
const ContractSchema = Schema.Struct({
  code: Bytes,
  state: Bytes,
  batches: Schema.Array(Bytes).check(Schema.isMinLength(1)),
});

/** The rows are split already, so a job need not know which of them belong to one person. */
export function packTable({ train, test, encoding }: LoadedParts): Uint8Array {
  const { persons: _, ...rows } = train;
  return encode({
    train: encodeDataset(rows),
    test: encodeDataset(test),
    encoding: encoding === undefined ? null : JSON.stringify(encoding),
  });
}

export const packContract = (contract: ContractMaterial): Uint8Array => encode(contract);

export function materialIn(bytes: Uint8Array): TableMaterial | ContractMaterial | undefined {
  const value = decode(bytes);
  return Schema.is(Schema.Union([TableSchema, ContractSchema]))(value) ? value : undefined;
}
