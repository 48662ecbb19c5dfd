/** `orrery data predict MODEL TABLE`: a CSV file with a line for each row of the table, in the same order. */
import { printable } from '../../../../kernel/plain-words.ts';
import { DatasetRefused } from '../../../../ml/data/dataset.ts';
import { inputsOf, type Encoding } from '../../../../ml/data/encoding.ts';
import { withoutOtherTables } from '../../../../ml/data/sites/file-roles.ts';
import { readModelInputs, type ModelInputs } from '../../../../ml/data/table/model-inputs.ts';
import { partitionKeysOf } from '../../../../ml/data/table/partition-keys.ts';
import { gunzipData } from '../../../../platform/gunzip.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { exitCodes } from '../../../../terminal/exit-codes.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';
import type { DataPredictFlags } from './flags.ts';
import { readGivenTables } from './given-tables.ts';
import { predictorOf, readTableModel, type TableModel } from './table-model.ts';

/** The columns of the result after the place of a row, and their fields for a row with all inputs. */
interface Result {
  readonly names: readonly string[];
  readonly fieldsOf: (inputs: Float64Array) => readonly (string | number)[];
}

function predictionsOf(model: TableModel): Result {
  const { outputs, predicts } = model.encoding;
  const predict = predictorOf(model);
  const rounded = (values: Float64Array): number[] => Array.from(values, (value) => Number(value.toPrecision(7)));
  if (predicts === 'numbers') return { names: outputs, fieldsOf: (inputs) => rounded(predict(inputs)) };

  const fieldsOf: Result['fieldsOf'] = (inputs) => {
    const shares = predict(inputs);
    const best = shares.reduce((top, share, at) => (share > shares[top]! ? at : top), 0);
    return [outputs[best]!, ...rounded(shares)];
  };
  return { names: ['prediction', ...outputs.map((name) => `p(${name})`)], fieldsOf };
}

function encodedOf({ columns }: Encoding): Result {
  const names = columns!.flatMap(({ column, kind, texts }) =>
    kind === 'number' ? [column] : (kind === 'texts' ? texts : [texts[1]]).map((text) => `${column}=${text}`),
  );
  return { names, fieldsOf: (inputs) => [...inputs] };
}

function csvLine(fields: readonly (string | number)[]): string {
  const quote = (text: string): string => (/[",]/u.test(text) ? `"${text.replaceAll('"', '""')}"` : text);
  return `${fields.map((field) => (typeof field === 'number' ? field : quote(printable(field)))).join(',')}\n`;
}

const pieceCharacters = 64 * 1024;

function* resultPieces(
  table: ModelInputs,
  width: number,
  keep: readonly string[],
  result: Result,
): Generator<Uint8Array> {
  const inputs = new Float64Array(width);
  const blanks = result.names.map(() => '');
  let text = csvLine(['row', ...keep, ...result.names]);
  for (let row = 0; row < table.rows; row += 1) {
    const fields = table.readRow(row, inputs) ? result.fieldsOf(inputs) : blanks;
    text += csvLine([table.placeOf(row), ...table.keptAt(row), ...fields]);
    if (text.length < pieceCharacters) continue;
    yield Buffer.from(text);
    text = '';
  }
  yield Buffer.from(text);
}

/** Throws `CommandRefused`. */
export async function predictTable(
  modelPath: string,
  tablePath: string,
  flags: DataPredictFlags,
  { terminal }: Surroundings,
): Promise<number> {
  const model = readTableModel(modelPath);
  const result = flags.encode === true ? encodedOf(model.encoding) : predictionsOf(model);
  const given = await readGivenTables(tablePath, { columns: model.encoding.columns!.map(({ column }) => column) });
  const { entries, notes } = withoutOtherTables(given.entries);
  const files = entries.map((entry) => ({ ...entry, isTest: false, keys: partitionKeysOf(entry.name) }));

  try {
    const options = { ...flags, hasVersion: 'orrery.version' in model.metadata };
    const table = readModelInputs(files, model.encoding, options, gunzipData);
    for (const note of [...given.notes, ...notes, ...table.notes]) terminal.words(printable(note));
    await terminal.bytes(resultPieces(table, inputsOf(model.encoding), flags.keep, result));
    return exitCodes.pass;
  } catch (error) {
    throw error instanceof DatasetRefused ? new CommandRefused(error.message) : error;
  }
}
