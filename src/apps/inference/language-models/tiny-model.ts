/**
 * The tiny language model in a browser. A bundler copies the files that these addresses name, and the first run with it
 * fetches them.
 */
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import { sha256Pure } from '../../../crypto/digest.ts';
import { describingFiles, readDescription } from '../../../ml/language/description.ts';
import { checkpointTypes, tensorSources } from '../../../ml/language/stored-tensors.ts';
import { headerExtent, headerOf, placedTensors } from '../../../ml/models/safetensors-reader.ts';
import { modelFile } from '../../../ml/transformer/manifest-file.ts';
import { packLayer } from '../../../ml/transformer/packing.ts';
import type { Precision } from '../../../ml/transformer/shape.ts';

const addresses = (): ReadonlyMap<string, URL> =>
  new Map([
    ['config.json', new URL('../../../../scenarios/models/tiny/config.json', import.meta.url)],
    ['tokenizer.json', new URL('../../../../scenarios/models/tiny/tokenizer.json', import.meta.url)],
    ['tokenizer_config.json', new URL('../../../../scenarios/models/tiny/tokenizer_config.json', import.meta.url)],
    ['model.safetensors', new URL('../../../../scenarios/models/tiny/model.safetensors', import.meta.url)],
  ]);

async function tryFetch(name: string): Promise<Response | undefined> {
  const address = addresses().get(name);
  if (address === undefined) return undefined;
  const response = await fetch(address).catch(() => undefined);
  if (response?.ok !== true) {
    throw new SectionRefused(`${name} of the tiny model could not be fetched from ${address.href}`, []);
  }
  return response;
}

const packed = new Map<Precision, Uint8Array>();

/** The model as a data file of a scenario, with the same bytes as in Node. Throws `SectionRefused`. */
export async function tinyModelFile(precision: Precision): Promise<Uint8Array> {
  const known = packed.get(precision);
  if (known !== undefined) return known;
  const texts = new Map(
    await Promise.all(describingFiles.map(async (name) => [name, await (await tryFetch(name))?.text()] as const)),
  );
  const { config, endTokens, tokenizerFiles: tokenizer } = readDescription((name) => texts.get(name));
  const bytes = new Uint8Array(await (await tryFetch('model.safetensors'))!.arrayBuffer());
  const data = bytes.subarray(headerExtent(bytes));
  const tensors = placedTensors(headerOf(bytes), data.length, checkpointTypes).map((tensor) => ({
    ...tensor,
    read: () => data.slice(tensor.begin, tensor.end),
  }));
  const { shape } = config;
  const sourceOf = tensorSources(config, tensors);
  const piecesOf = (layer: number): Uint8Array[] => packLayer(shape, precision, layer, sourceOf(layer));
  const file = modelFile({ shape, precision, endTokens, tokenizer, piecesOf }, sha256Pure);
  packed.set(precision, file);
  return file;
}
