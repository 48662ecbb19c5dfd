/** Reads the files of `orrery market post`: a table, images, or a contract with its state and batches. */
import { existsSync } from 'node:fs';
import { SectionRefused } from '../../../../../authoring/protocols/define.ts';
import { counted, printable } from '../../../../../kernel/text/plain-words.ts';
import { featuresPerSample } from '../../../../../ml/data/dataset.ts';
import { findDataset } from '../../../../../ml/data/datasets.ts';
import { fewOf } from '../../../../../ml/data/own-samples.ts';
import { gunzipData } from '../../../../../platform/gunzip.ts';
import { tableAdvice } from '../../../../../protocols/data-sets/words.ts';
import {
  dataFiles,
  loadTrainAndTest,
  notesOnData,
  type LoadedParts,
} from '../../../../../protocols/learning/training/data.ts';
import { packContract, packTable } from '../../../../../protocols/market/posting/material.ts';
import { stackMax } from '../../../../../protocols/market/vm/limits.ts';
import { encodeTensors, isTensorFile } from '../../../../../protocols/market/vm/tensor-bytes.ts';
import type { Tensor } from '../../../../../protocols/market/vm/tensors.ts';
import { readNamedFiles } from '../../../../../scenario/data/data-files.ts';
import { dataFoldersOf } from '../../../../../scenario/data/data-folders.ts';
import { CommandRefused } from '../../../../../terminal/command-refused.ts';
import type { Call } from '../../../../chain/cli/flags.ts';
import { dataWordsOf } from '../../../../learning/cli/data/data-words.ts';
import type { DataShowFlags } from '../../../../learning/cli/data/flags.ts';
import { loadProgram, readBytes, textOf } from '../../vm/files.ts';
import { inputsIn, tensorIn } from '../../vm/tensor-words.ts';

export type MaterialFlags = Partial<
  Pick<
    DataShowFlags,
    'label' | 'predict' | 'ignore' | 'categories' | 'decimal' | 'missing' | 'testData' | 'imageSize' | 'colour'
  >
> & {
  readonly state?: readonly string[];
  readonly batches?: readonly string[];
};

/** The reader of tables names the keys of a scenario. */
const withFlags = (text: string): string =>
  text
    .replaceAll(/training\.(label|predict|ignore|categories|decimal|missing|colour)\b:?/gu, '--$1')
    .replaceAll(/training\.imageSize: \[(\d+), (\d+)\]/gu, '--image-size $1x$2')
    .replaceAll('training.imageSize', '--image-size')
    .replace(/ With edition: 7, .*/u, '')
    .replace(/ If these are clients .*/u, '')
    .replaceAll('training.dataset', 'the data set')
    .replaceAll('training.testData', '--test-data')
    .replace(/; training\.targets: raw.*/u, '.');

function tableWords({ train, test, encoding }: LoadedParts): string {
  const outputs = counted(train.classes, train.targets === undefined ? 'label' : 'number');
  const names = encoding === undefined ? '' : `: ${fewOf(encoding.outputs)}`;
  const { channels, height, width } = train;
  const inputs = height > 1 ? `${channels} × ${height} × ${width} inputs` : counted(featuresPerSample(train), 'input');
  const samples = `${train.labels.length} ${height > 1 ? 'images' : 'rows'}`;
  const rows = `${samples} train the model, and ${test.labels.length} stay here to measure it`;
  return `${rows}. It has ${inputs}, and predicts ${outputs}${names}.`;
}

const numberedClassesMax = 20;

/** A job that took prices for classes would be paid for nothing. */
function refuseLikelyNumbers({ encoding }: LoadedParts): void {
  const labels = encoding?.outputs ?? [];
  if (labels.length <= numberedClassesMax || !labels.every((label) => /^[-+\d.,e]+$/iu.test(label))) return;
  throw new CommandRefused(
    `the label has ${labels.length} different numbers: add --predict numbers, or --predict classes`,
  );
}

/** Reads a table or a folder of images. Throws `CommandRefused`. */
export async function readTable(
  { flags, terminal }: { readonly flags: MaterialFlags; readonly terminal: Call['terminal'] },
  file: string,
  seed: number,
): Promise<LoadedParts> {
  if (!existsSync(file) && findDataset(file) === undefined) {
    throw new CommandRefused(`${printable(file)} does not exist`);
  }
  if ((flags.label?.length ?? 0) > 1 && flags.predict !== 'numbers') {
    throw new CommandRefused('a row has one class: give one --label, or add --predict numbers');
  }
  const { words: reading, folder } = dataWordsOf(file, { ignore: [], categories: [], ...flags, partition: 'iid' });
  const words = { ...reading, partition: 'iid', alpha: 1, gamma: 1, model: null, seed } as const;
  const places = { named: folder, beside: folder, folders: dataFoldersOf(terminal.environment) };
  const { files, problems, notes } = await readNamedFiles(dataFiles(words), places);
  if (problems.length > 0) throw new CommandRefused(`${words.dataset} needs the data file ${withFlags(problems[0]!)}`);
  const input = { files, gunzip: gunzipData };
  try {
    const parts = loadTrainAndTest(words, input);
    if (flags.predict === undefined && !words.dataset.startsWith('images:')) refuseLikelyNumbers(parts);
    for (const note of [...notes, ...notesOnData(words, input), ...tableAdvice(words)]) terminal.words(withFlags(note));
    terminal.words(printable(tableWords(parts)));
    return parts;
  } catch (error) {
    throw error instanceof SectionRefused ? new CommandRefused(withFlags(error.message)) : error;
  }
}

function listed(tensors: readonly Tensor[], place: string): Uint8Array {
  if (tensors.length < stackMax) return encodeTensors(tensors);
  throw new CommandRefused(
    `${place} has ${tensors.length} tensors, and the machine's stack takes ${stackMax}: join some`,
  );
}

/**
 * Reads batches from a file. A tensor file is one batch. A text has one batch a line, with semicolons between tensors.
 */
function batchesIn(file: string): Uint8Array[] {
  const bytes = readBytes(file);
  if (isTensorFile(bytes)) return [listed(inputsIn(`@${file}`), file)];
  const batches = textOf(file, bytes)
    .split(/\r\n?|\n/u)
    .flatMap((line, index) => {
      const place = `${file}:${index + 1}`;
      const texts = line.split(';').filter((text) => text.trim() !== '');
      const tensors = texts.map((text) => tensorIn(text.trim(), place));
      return tensors.length === 0 ? [] : [listed(tensors, place)];
    });
  if (batches.length === 0) {
    throw new CommandRefused(`${file} has no batch: write one in each line, such as [[3,1]]; [[0]]`);
  }
  return batches;
}

/** Packs the material of a job: a table, or a contract with its state and batches. Throws `CommandRefused`. */
export async function readMaterial(call: Call<MaterialFlags>, file: string, seed: number): Promise<Uint8Array> {
  const { state, batches } = call.flags;
  if (state === undefined && batches === undefined && !/\.(?:asm|ovm)$/iu.test(file)) {
    return packTable(await readTable(call, file, seed));
  }
  if (state === undefined || batches === undefined) {
    throw new CommandRefused('a contract needs both --state and --batches');
  }
  const tensors = state.flatMap((word) => (word.startsWith('@') ? inputsIn(word) : tensorIn(word, '--state')));
  return packContract({
    code: loadProgram(file).code,
    state: listed(tensors, '--state'),
    batches: batches.flatMap(batchesIn),
  });
}
