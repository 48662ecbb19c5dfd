/** `orrery data predict MODEL DATA`: a CSV file with a line for each row of a table or each image, in the same order. */
import { formatCsvRow } from '../../../../kernel/text/csv.ts';
import { printable, printableLines } from '../../../../kernel/text/plain-words.ts';
import { DatasetRefused } from '../../../../ml/data/dataset.ts';
import { inputsOf, type Encoding } from '../../../../ml/data/encoding.ts';
import { fewOf } from '../../../../ml/data/own-samples.ts';
import { withoutOtherTables } from '../../../../ml/data/sites/file-roles.ts';
import { readModelInputs, type ModelInputs } from '../../../../ml/data/table/model-inputs.ts';
import { partitionKeysOf } from '../../../../ml/data/table/partition-keys.ts';
import { quoted } from '../../../../ml/data/table/values.ts';
import { gunzipData } from '../../../../platform/gunzip.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { exitCodes } from '../../../../terminal/exit-codes.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';
import type { DataPredictFlags } from './flags.ts';
import { readGivenTables } from './given-tables.ts';
import { predictorOf, readTableModel, takesImages, type TableModel } from './table-model.ts';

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

function encodedOf(encoding: Encoding): Result {
  const names =
    encoding.columns?.flatMap(({ column, kind, texts }) =>
      kind === 'number' ? [column] : (kind === 'texts' ? texts : [texts[1]]).map((text) => `${column}=${text}`),
    ) ?? Array.from({ length: inputsOf(encoding) }, (_, at) => `pixel ${at}`);
  return { names, fieldsOf: (inputs) => [...inputs] };
}

const csvLine = (fields: readonly (string | number)[]): string => `${formatCsvRow(fields)}\n`;

const pieceCharacters = 64 * 1024;

function* resultPieces(table: ModelInputs, width: number, keep: readonly string[], result: Result): Generator<string> {
  const inputs = new Float64Array(width);
  const blanks = result.names.map(() => '');
  let text = csvLine(['row', ...keep, ...result.names]);
  for (let row = 0; row < table.rows; row += 1) {
    const fields = table.readRow(row, inputs) ? result.fieldsOf(inputs) : blanks;
    text += csvLine([table.placeOf(row), ...table.keptAt(row), ...fields]);
    if (text.length < pieceCharacters) continue;
    yield text;
    text = '';
  }
  yield text;
}

/** A terminal would obey control characters. A file or a pipe gets them as they are. */
function* encodePieces(pieces: Iterable<string>, isTerminal: boolean): Generator<Uint8Array> {
  for (const text of pieces) yield Buffer.from(isTerminal ? printableLines(text) : text);
}

async function readInputs(
  { encoding, metadata }: TableModel,
  paths: readonly string[],
  flags: DataPredictFlags,
): Promise<ModelInputs> {
  if (takesImages(encoding)) {
    const { readGivenImages } = await import('./given-images.ts');
    return readGivenImages(paths, encoding, flags);
  }
  if (paths.length > 1) throw new CommandRefused('a table is one file or folder: put its files into a folder');

  const given = await readGivenTables(paths[0]!, { columns: encoding.columns!.map(({ column }) => column) });
  const { entries, notes } = withoutOtherTables(given.entries);
  const files = entries.map((entry) => ({ ...entry, isTest: false, keys: partitionKeysOf(entry.name) }));
  const table = readModelInputs(files, encoding, { ...flags, hasVersion: 'orrery.version' in metadata }, gunzipData);
  return { ...table, notes: [...given.notes, ...notes, ...table.notes] };
}

/** Throws `CommandRefused` unless the model knows this site. */
function requireSite({ path, encoding: { columns, siteColumn } }: TableModel, site: string): void {
  const known = columns?.find(({ column }) => column === siteColumn)?.texts;
  if (known === undefined) throw new CommandRefused(`${path} does not take the site as a feature: leave out --site`);
  if (!known.includes(site)) throw new CommandRefused(`${path} knows no site ${quoted(site)}, only ${fewOf(known)}`);
}

/** Prints a model's predictions for the rows of tables, or with `--encode` their inputs. Throws `CommandRefused`. */
export async function predictTable(
  modelPath: string,
  paths: readonly string[],
  flags: DataPredictFlags,
  { terminal }: Surroundings,
): Promise<number> {
  const model = readTableModel(modelPath);
  if (flags.site !== undefined) requireSite(model, flags.site);
  const result = flags.encode === true ? encodedOf(model.encoding) : predictionsOf(model);

  try {
    const table = await readInputs(model, paths, flags);
    for (const note of table.notes) terminal.words(printable(note));
    const pieces = resultPieces(table, inputsOf(model.encoding), flags.keep, result);
    const isTerminal = terminal.resultColumns !== undefined;
    await terminal.bytes(encodePieces(pieces, isTerminal));
    return exitCodes.pass;
  } catch (error) {
    throw error instanceof DatasetRefused ? new CommandRefused(error.message) : error;
  }
}
