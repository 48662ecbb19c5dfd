/** Reads the files of `orrery market post`: a table, images, or a contract with its state and batches. */
import { existsSync } from 'node:fs';
import { SectionRefused } from '../../../../../authoring/protocols/define.ts';
import { consentDateFileName } from '../../../../../kernel/consent-date.ts';
import { counted, printable } from '../../../../../kernel/text/plain-words.ts';
import { requireText } from '../../../../../kernel/text/text-encoding.ts';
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
import type { DeclarationFlags } from '../../../../learning/cli/consent-flags.ts';
import { dataWordsOf } from '../../../../learning/cli/data/data-words.ts';
import type { DataShowFlags } from '../../../../learning/cli/data/flags.ts';
import { now } from '../../../../learning/cli/privacy/document-files.ts';
import { loadProgram, readBytes } from '../../vm/files.ts';
import { inputsIn, tensorIn } from '../../vm/tensor-words.ts';

export type MaterialFlags = Partial<
  Pick<
    DataShowFlags,
    | 'label'
    | 'predict'
    | 'ignore'
    | 'categories'
    | 'person'
    | 'decimal'
    | 'missing'
    | 'testData'
    | 'imageSize'
    | 'colour'
  >
> &
  DeclarationFlags & {
    readonly state?: readonly string[];
    readonly batches?: readonly string[];
  };

/**
 * Rewrites a message of the data loader so that it names flags instead of scenario keys, and drops the advice that no
 * flag can follow: on partitions, and on `training.targets`.
 */
const scenarioKeysToFlags = (text: string): string =>
  text
    .replaceAll(/training\.\w+ \((--[\w-]+)\)/gu, '$1')
    .replaceAll(/training\.(label|predict|ignore|categories|person|decimal|missing|colour)\b:?/gu, '--$1')
    .replaceAll(/training\.imageSize: \[(\d+), (\d+)\]/gu, '--image-size $1x$2')
    .replaceAll('training.imageSize', '--image-size')
    .replace(/ If these are clients .*/u, '')
    .replaceAll('training.dataset', 'the data set')
    .replaceAll('training.testData', '--test-data')
    .replace(/; training\.targets: raw.*/u, '.');

function describeTable({ train, test, encoding }: LoadedParts): string {
  const outputs = counted(train.classes, train.targets === undefined ? 'label' : 'number');
  const names = encoding === undefined ? '' : `: ${fewOf(encoding.outputs)}`;
  const { channels, height, width } = train;
  const inputs = height > 1 ? `${channels} × ${height} × ${width} inputs` : counted(featuresPerSample(train), 'input');
  const samples = `${train.labels.length} ${height > 1 ? 'images' : 'rows'}`;
  const rows = `${samples} train the model, and ${test.labels.length} stay here to measure it`;
  return `${rows}. It has ${inputs}, and predicts ${outputs}${names}.`;
}

const numberedClassesMax = 20;

/** Refuses many distinct numeric labels: they suggest a regression, and the user would pay for a useless classifier. */
function refuseLikelyNumbers({ encoding }: LoadedParts): void {
  const labels = encoding?.outputs ?? [];
  if (labels.length <= numberedClassesMax || !labels.every((label) => /^[-+\d.,e]+$/iu.test(label))) return;
  throw new CommandRefused(
    `the label has ${labels.length} different numbers: add --predict numbers, or --predict classes`,
  );
}

/** The loader's options require these, but `post` neither partitions the data nor names a model through them. */
const placeholderOptions = { partition: 'iid', alpha: 1, gamma: 1, model: null } as const;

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
  const { words: readingOptions, folder } = dataWordsOf(file, {
    ignore: [],
    categories: [],
    ...flags,
    partition: 'iid',
  });
  const options = { ...readingOptions, ...placeholderOptions, seed };
  // The data set's folder stands for both a scenario's `dataFolder` (`named`) and its own folder (`beside`).
  const places = { named: folder, beside: folder, folders: dataFoldersOf(terminal.environment) };
  const { files, problems, notes } = await readNamedFiles(dataFiles(options), places);
  if (problems.length > 0) {
    throw new CommandRefused(`${options.dataset} needs the data file ${scenarioKeysToFlags(problems[0]!)}`);
  }
  const input = {
    files: new Map([...files, [consentDateFileName, new TextEncoder().encode(now())]]),
    gunzip: gunzipData,
  };
  try {
    const parts = loadTrainAndTest(options, input);
    if (flags.predict === undefined && !options.dataset.startsWith('images:')) refuseLikelyNumbers(parts);
    for (const note of [...notes, ...notesOnData(options, input), ...tableAdvice(options)]) {
      terminal.words(scenarioKeysToFlags(note));
    }
    terminal.words(printable(describeTable(parts)));
    return parts;
  } catch (error) {
    throw error instanceof SectionRefused ? new CommandRefused(scenarioKeysToFlags(error.message)) : error;
  }
}

function encodeWithinStackLimit(tensors: readonly Tensor[], place: string): Uint8Array {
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
  if (isTensorFile(bytes)) return [encodeWithinStackLimit(inputsIn(`@${file}`), file)];
  const batches = requireText(file, bytes, CommandRefused)
    .split(/\r\n?|\n/u)
    .flatMap((line, index) => {
      const place = `${file}:${index + 1}`;
      const texts = line.split(';').filter((text) => text.trim() !== '');
      const tensors = texts.map((text) => tensorIn(text.trim(), place));
      return tensors.length === 0 ? [] : [encodeWithinStackLimit(tensors, place)];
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
  const tensors = state.flatMap((argument) =>
    argument.startsWith('@') ? inputsIn(argument) : tensorIn(argument, '--state'),
  );
  return packContract({
    code: loadProgram(file).code,
    state: encodeWithinStackLimit(tensors, '--state'),
    batches: batches.flatMap(batchesIn),
  });
}
