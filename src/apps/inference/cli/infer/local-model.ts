/** A language model in this process, for the verbs that run one. */
import { totalmem } from 'node:os';
import { groupDigits } from '../../../../kernel/text/plain-words.ts';
import { ModelRefused } from '../../../../ml/models/model-refused.ts';
import { layerBytes, layerCount, type Precision } from '../../../../ml/transformer/shape.ts';
import { Transformer } from '../../../../ml/transformer/transformer.ts';
import { DownloadInterrupted } from '../../../../platform/download/download.ts';
import { enableWideVectors } from '../../../../platform/wide-vectors.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { exitCodes } from '../../../../terminal/exit-codes.ts';
import type { Terminal } from '../../../../terminal/terminal.ts';
import { openModel, type LanguageModel } from '../../language-models/open-model.ts';

/** Runs a verb, and ends it as the command line does when a model is refused or a download is interrupted. */
export async function withModelErrors(terminal: Terminal, verb: () => Promise<number>): Promise<number> {
  try {
    return await verb();
  } catch (error) {
    if (error instanceof ModelRefused) throw new CommandRefused(error.message);
    if (!(error instanceof DownloadInterrupted)) throw error;
    terminal.words('Interrupted; the same command continues the download where it stopped.');
    return exitCodes.interrupted;
  }
}

export function openNamedModel(name: string, { environment, interrupted, words }: Terminal): Promise<LanguageModel> {
  return openModel(name, { environment, signal: interrupted, tell: words });
}

const megabytes = (bytes: number): string => `${groupDigits(Math.ceil(bytes / 1_000_000))} MB`;

/** Loads all layers. A model that is larger than the machine's memory is refused before its weights are downloaded. */
export async function loadModel(
  { shape, weights }: LanguageModel,
  precision: Precision,
  terminal: Terminal,
): Promise<Transformer> {
  let bytes = 0;
  for (let layer = 0; layer < layerCount(shape); layer += 1) bytes += layerBytes(shape, precision, layer);
  const memoryBytes = Math.min(totalmem(), process.constrainedMemory() || Infinity);
  if (bytes > memoryBytes) {
    const advice = `${precision === 'float32' ? 'use --precision int8, or ' : ''}spread its layers over several nodes`;
    const sizes = `the model needs ${megabytes(bytes)} in ${precision}, and this machine has ${megabytes(memoryBytes)}`;
    throw new CommandRefused(`${sizes}: ${advice}`);
  }
  if (precision === 'ternary' && shape.hasTernaryBlocks !== true) {
    terminal.words('Ternary rounding ruins a model that was not trained for it.');
  }
  enableWideVectors();
  return new Transformer(shape, precision, await weights(precision));
}
