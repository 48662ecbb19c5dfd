/**
 * Opens a language model by its name: `tiny`, a folder in the format of Hugging Face, or `owner/name[@revision]` on a
 * hub.
 */
import { existsSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { createContext, Script } from 'node:vm';
import { describingFiles, readDescription } from '../../../ml/language/description.ts';
import { LanguageModelRefused, refuse } from '../../../ml/language/refused.ts';
import { tensorSources } from '../../../ml/language/stored-tensors.ts';
import type { Deadline, Tokenizer, TokenizerFiles } from '../../../ml/language/tokenizer.ts';
import { ModelRefused } from '../../../ml/models/model-refused.ts';
import { packLayer } from '../../../ml/transformer/packing.ts';
import { shapeProblem, type Precision, type TransformerShape } from '../../../ml/transformer/shape.ts';
import { hubFiles, hubNameOf, type HubOptions } from './hub.ts';
import { readCheckpoint, readText, type ModelFiles } from './model-files.ts';

export interface OpenOptions extends HubOptions {
  /** The folder from which a relative path starts; by default the working directory. */
  readonly base?: string;
  /** The longest that the tokenizer or the chat template may take for one text. */
  readonly tokenizerMsMax?: number;
}

/** Reads, converts and packs one layer at each call, and keeps nothing. */
export type PackedLayers = (layer: number) => Uint8Array[];

export interface LanguageModel {
  readonly shape: TransformerShape;
  readonly tokenizer: Tokenizer;
  /** The input of `tokenizerOf`. */
  readonly tokenizerFiles: TokenizerFiles;
  readonly endTokens: readonly number[];
  /** Downloads the weights if necessary, and checks their names and shapes. Nothing else touches the weights. */
  readonly weights: (precision: Precision) => Promise<PackedLayers>;
}

const tinyFolder = fileURLToPath(new URL('../../../../scenarios/models/tiny', import.meta.url));

/** Throws `LanguageModelRefused`, or `DownloadInterrupted` when `signal` aborts. So do `weights` and its result. */
export async function openModel(name: string, options: OpenOptions): Promise<LanguageModel> {
  const named = (error: unknown): never => {
    throw error instanceof ModelRefused
      ? new LanguageModelRefused(`the model ${name} cannot be used: ${error.message}`)
      : error;
  };
  const files = await filesOf(name, options).catch(named);
  const within = deadlineOf(options.tokenizerMsMax ?? 10_000);
  const { config, ...described } = await readTexts(files)
    .then((texts) => readDescription((file) => texts.get(file), within))
    .catch(named);
  const { shape } = config;
  const weights = async (precision: Precision): Promise<PackedLayers> => {
    const problem = shapeProblem(shape, precision);
    if (problem !== null) refuse(problem);
    const sourceOf = tensorSources(config, await readCheckpoint(files));
    return (layer) => {
      try {
        return packLayer(shape, precision, layer, sourceOf(layer));
      } catch (error) {
        return named(error);
      }
    };
  };
  return { shape, ...described, weights: (precision) => weights(precision).catch(named) };
}

async function readTexts(files: ModelFiles): Promise<ReadonlyMap<string, string | undefined>> {
  const texts = new Map<string, string | undefined>();
  for (const name of describingFiles) texts.set(name, await readText(files, name));
  return texts;
}

async function filesOf(name: string, options: OpenOptions): Promise<ModelFiles> {
  const folder = name === 'tiny' ? tinyFolder : resolve(options.base ?? '', name);
  if (existsSync(folder)) {
    if (!statSync(folder).isDirectory()) {
      refuse('it is a file: name the folder that has config.json, tokenizer.json and the weights');
    }
    return (file) => Promise.resolve(existsSync(join(folder, file)) ? join(folder, file) : undefined);
  }
  const hubName = hubNameOf(name);
  if (hubName !== undefined) return await hubFiles(hubName, options);
  return refuse(
    'there is no such folder; a model is "tiny", a folder, or a name on the hub such as openai-community/gpt2',
  );
}

/** A timeout of node:vm also ends a regular expression that backtracks without end. */
function deadlineOf(timeoutMs: number): Deadline {
  const context = createContext();
  const script = new Script('work()');
  return <Result>(work: () => Result): Result => {
    context['work'] = work;
    try {
      return script.runInContext(context, { timeout: timeoutMs }) as Result;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error;
      return refuse(`the tokenizer or the chat template took more than ${timeoutMs / 1_000} s for one text`);
    }
  };
}
