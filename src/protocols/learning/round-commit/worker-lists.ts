/**
 * Lists of workers as blobs, and the tasks that write and read them: an actor never touches the bytes of a blob.
 *
 * A list is the canonical encoding of an array of rows: `[worker, digest, samples]` for the updates that a part counts,
 * `[worker, among, removed]` for the workers of a checkpoint, `[worker]` for those selected for a round.
 * One that is read is checked like a message.
 */
import * as Schema from 'effect/Schema';
import { NodeIdSchema } from '../../../authoring/protocols/message-definitions.ts';
import { memoizeByIdentity } from '../../../authoring/protocols/remembered.ts';
import { makeValidator } from '../../../authoring/protocols/schemas/acceptance.ts';
import { decode, encode, type Value, type ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { TaskRefused, type TaskContext, type TaskDefinition } from '../../../kernel/node/tasks.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { AdmittedWorkerSchema, CountedUpdateSchema } from './messages.ts';
import { listBytesMax, workersMax } from './sizes.ts';

type Row = ValueMap & { readonly worker: NodeId };

interface ListTasks {
  /** `{ rows }` gives `{ list }`. */
  readonly write: TaskDefinition;
  /** `{ lists, only }` gives `{ rows }`: those of all lists in their order, or only those of some workers. */
  readonly read: TaskDefinition;
}

type Writing = { readonly rows: readonly Row[] };
type Reading = { readonly lists: readonly BlobRef[]; readonly only: readonly NodeId[] | null };

/** Copying a byte counts as one operation, and a row has about this many. */
const operationsPerRow = 80;

function listTasks(
  name: string,
  schema: Schema.Struct<Schema.Struct.Fields>,
  columns: readonly string[],
  { mayBeEmpty }: { readonly mayBeEmpty: boolean },
): ListTasks {
  const accepts = makeValidator(schema);
  const refusal = (words: string): TaskRefused => new TaskRefused(`a list of ${name} workers ${words}`);
  const rowOf = (cells: Value, place: number): Row => {
    const isWhole = Array.isArray(cells) && cells.length === columns.length;
    const row = isWhole ? Object.fromEntries(columns.map((column, index) => [column, cells[index]])) : undefined;
    if (!accepts(row)) throw refusal(`has no valid [${columns.join(', ')}] in row ${place}`);
    return row as Row;
  };
  // All members of a simulated committee read the very same bytes.
  const rowsOf = memoizeByIdentity((bytes: Uint8Array): readonly Row[] => {
    const table = bytes.length <= listBytesMax ? decode(bytes) : undefined;
    if (!Array.isArray(table) || table.length > workersMax) throw refusal(`is no array of at most ${workersMax} rows`);
    if (table.length === 0 && !mayBeEmpty) throw refusal('is empty');
    const rows = table.map(rowOf);
    if (new Set(rows.map(({ worker }) => worker)).size < rows.length) throw refusal('names a worker twice');
    return rows;
  });
  const common = { version: 1, small: (): boolean => true };
  return {
    write: {
      ...common,
      name: `learning/write-${name}`,
      work: ({ rows }: Writing) => operationsPerRow * rows.length,
      run: ({ rows }: Writing, context: TaskContext) => ({
        list: context.write(encode(rows.map((row) => columns.map((column) => row[column]!)))),
      }),
    },
    read: {
      ...common,
      name: `learning/read-${name}`,
      work: ({ lists }: Reading) => lists.reduce((sum, { bytes }) => sum + bytes, 0),
      run({ lists, only }: Reading, context: TaskContext) {
        const wanted = new Set(only);
        let count = 0;
        const rows = lists.flatMap((list) => {
          const listRows = rowsOf(context.read(list));
          count += listRows.length;
          if (count > workersMax) throw refusal(`has, with those before it, more than ${workersMax} rows`);
          return listRows.filter(({ worker }) => only === null || wanted.has(worker));
        });
        return { rows };
      },
    },
  };
}

export const countedLists = listTasks('counted', CountedUpdateSchema, ['worker', 'digest', 'samples'], {
  mayBeEmpty: false,
});
export const admittedLists = listTasks('admitted', AdmittedWorkerSchema, ['worker', 'among', 'removed'], {
  mayBeEmpty: true,
});
export const selectedLists = listTasks('selected', Schema.Struct({ worker: NodeIdSchema }), ['worker'], {
  mayBeEmpty: false,
});
