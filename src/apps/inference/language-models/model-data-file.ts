/**
 * A language model as a data file of a scenario: its manifest file, with the packed weights attached.
 *
 * A relative folder is looked for in `dataFolder`, beside the scenario, and in the working directory.
 */
import { existsSync } from 'node:fs';
import { isAbsolute, resolve } from 'node:path';
import { present } from '../../../kernel/assert.ts';
import { limits } from '../../../kernel/limits.ts';
import { groupDigits } from '../../../kernel/text/plain-words.ts';
import { LanguageModelRefused, refuse } from '../../../ml/language/refused.ts';
import { modelFile } from '../../../ml/transformer/manifest-file.ts';
import { modelRequestOf } from '../../../ml/transformer/model-names.ts';
import { layerBytes, layerCount, type Precision } from '../../../ml/transformer/shape.ts';
import { DownloadInterrupted } from '../../../platform/download/download.ts';
import { sha256Node } from '../../../platform/sha256.ts';
import type { ModelPlaces } from '../../../scenario/services.ts';
import { openModel, type OpenOptions } from './open-model.ts';

/** Packs and hashes all layers. Throws as `openModel` does. */
export async function packModel(
  name: string,
  precision: Precision,
  options: OpenOptions,
  attachesWeights: boolean,
): Promise<Uint8Array> {
  const { shape, endTokens, tokenizerFiles: tokenizer, weights } = await openModel(name, options);
  const bytes = Array.from({ length: layerCount(shape) }, (_, layer) => layerBytes(shape, precision, layer)).reduce(
    (a, b) => a + b,
  );
  if (attachesWeights && bytes > limits.blobBytesResidentMax) {
    const most = `a process holds at most ${groupDigits(limits.blobBytesResidentMax)} bytes of blobs`;
    refuse(
      `the model ${name} has ${groupDigits(bytes)} bytes in ${precision}, and ${most}: use a lower precision or a smaller model`,
    );
  }
  return modelFile(
    { shape, precision, endTokens, tokenizer, piecesOf: await weights(precision) },
    sha256Node,
    attachesWeights,
  );
}

/** The tiny model is part of the code, and a process may read it for thousands of scenarios. */
const tinyFiles = new Map<string, Uint8Array>();

/** The file that `modelFileName` names, or why there is none. */
export async function readModelFile(
  name: string,
  attachesWeights: boolean,
  places: ModelPlaces,
): Promise<Uint8Array | string> {
  const { bases, isForeign, isOffline, tell, signal } = places;
  const { model, precision } = present(modelRequestOf(name), 'the name of a model');
  if (isForeign === true && (isAbsolute(model) || model.split(/[/\\]/u).includes('..'))) {
    return `the model ${model} is outside of the scenario's folder: put it there, or name it on the hub and download it on this machine`;
  }
  try {
    const file =
      tinyFiles.get(name) ??
      (await packModel(
        model,
        precision,
        {
          base: bases.find((folder) => existsSync(resolve(folder, model))) ?? '',
          environment: isForeign === true || isOffline === true ? { ...process.env, HF_HUB_OFFLINE: '1' } : process.env,
          ...(tell === undefined ? {} : { tell }),
          ...(signal === undefined ? {} : { signal }),
        },
        attachesWeights,
      ));
    if (model === 'tiny' && attachesWeights) tinyFiles.set(name, file);
    return file;
  } catch (error) {
    if (error instanceof DownloadInterrupted) return `the download of the model ${model} was interrupted`;
    if (error instanceof LanguageModelRefused) return error.message;
    throw error;
  }
}
