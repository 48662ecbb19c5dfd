/**
 * Converts a model's parameter blob to model.safetensors, and back.
 *
 * The data section of the file is the blob itself, so its SHA-256 is the blob's name. A file that is
 * read may have its tensors in any order; names and shapes must be exactly the model's, which are those
 * of a PyTorch state dictionary (models.ts).
 *
 * The metadata of a trained model:
 * - `orrery.model`, `orrery.dataset`: the kind of model, and the name of a built-in data set.
 * - `orrery.encoding`: for a user's own data, as JSON: `columns` with their categories, `outputs`, and the `means`
 *   and `deviations` of `features` and `targets`. The model sees (value − mean) / deviation, or 0 where the deviation
 *   is 0. For classes, `outputs` has their names in the order of the model's outputs.
 * - `orrery.rows`: without `privacy` and `consent`: the number of rows, and hashes of their labels and of up to 1,024
 *   rows, by which `start` recognises those data.
 * - `orrery.split`: without `privacy` and `consent`: one hash of all data and of their split, by which `start` knows
 *   that it may score.
 * - `orrery.privacy`: for federated rounds: `none`, or the settings on which an artifact rests.
 * - `orrery.personal`: present if the model has learned from enrolled rows or the data of sites.
 * - `orrery.base`, `orrery.base.sha256`: the frozen tensors that the model needs, and the file lacks.
 * - `orrery.base.exceptions`: as JSON, the buffers that belong to the base, and the absent parameters that do not.
 * - `orrery.adapter`: as JSON, the settings of peft that change the model's outputs, such as `lora_alpha`.
 * - `orrery.predictor`: present if a user's own function predicts with the file's tensors.
 * - `orrery.version`: the version of Orrery that wrote the file, which platform/model-version.ts adds.
 */
import { present } from '../../kernel/assert.ts';
import { allocateBlob } from '../../kernel/storage/shared-bytes.ts';
import { floatsOfBytes } from '../floats.ts';
import { baseMarks, baseWords, type Base } from './base.ts';
import { parameterCount, tensorsOf, viewsOf, type Model } from './models.ts';
import { isPackedPredictor, predictorMark, predictorTensorPrefix, unpackPredictor } from './predictor-file.ts';
import { quotedName, readSafetensors, SafetensorsRefused, type SafetensorsFile } from './safetensors-reader.ts';
import { writeSafetensors, type Metadata, type NamedTensor } from './safetensors.ts';

/** The version of the tensor names and shapes, stored in a file's metadata. */
const modelFormat = 1;

/**
 * Python's libraries look for `format`, and `orrery` is Orrery's own mark. Files of the first releases have neither.
 */
export const modelFileMarks: Metadata = { format: 'pt', orrery: String(modelFormat) };

const baseOf = (model: Model): Base | undefined => ('base' in model ? model.base : undefined);

/** The file of a delivered blob. PyTorch loads the file of plain weights as a state dictionary. */
export function modelFileOf(model: Model, blob: Uint8Array, metadata: Metadata = modelFileMarks): Uint8Array {
  const { tensors, metadata: predictorMetadata } = isPackedPredictor(blob)
    ? unpackPredictor(blob)
    : splitWeights(model, blob);
  const base = baseOf(model);
  const baseMetadata = base && { [baseMarks.name]: base.name, [baseMarks.sha256]: base.sha256 };
  const exceptions = base?.exceptions && { [baseMarks.exceptions]: JSON.stringify(base.exceptions) };
  const settings = model.name === 'process' ? model.adapter : undefined;
  const adapter = settings && { 'orrery.adapter': JSON.stringify(settings, Object.keys(settings).sort()) };
  return writeSafetensors(tensors, { ...metadata, ...baseMetadata, ...exceptions, ...adapter, ...predictorMetadata });
}

function splitWeights(model: Model, blob: Uint8Array): SafetensorsFile {
  const parameters = floatsOfBytes(blob);
  const tensors = tensorsOf(model).map(({ name, shape, offset, length }) => ({
    name,
    shape,
    values: parameters.subarray(offset, offset + length),
  }));
  return { tensors, metadata: {} };
}

function requireSameBase(model: Model, metadata: Metadata): void {
  const { [baseMarks.name]: name = '', [baseMarks.sha256]: sha256 } = metadata;
  const base = baseOf(model);
  if (sha256 === undefined || sha256 === base?.sha256 || sha256 === base?.sha256WithDrawn) return;
  throw new SafetensorsRefused(`it needs ${baseWords({ name, sha256 })}, and the model has ${baseWords(base)}`);
}

/** The drawn tensors of a model, with their values in `weights`. */
function listDrawnTensors(model: Model, weights: Float32Array): NamedTensor[] {
  const listed = 'tensors' in model ? model.tensors : [];
  const drawnNames = new Set(listed.filter(({ drawn }) => drawn === true).map(({ name }) => name));
  return tensorsOf(model)
    .filter(({ name }) => drawnNames.has(name))
    .map(({ name, shape, offset, length }) => ({ name, shape, values: weights.subarray(offset, offset + length) }));
}

/** A file may hold a tied tensor under any of its names, or under several. It gets the name that it has in the model. */
function withoutViews(model: Model, tensors: readonly NamedTensor[]): NamedTensor[] {
  const byName = new Map(tensors.map((tensor) => [tensor.name, tensor]));
  for (const { name, sameAs } of viewsOf(model)) {
    const view = byName.get(name);
    byName.delete(name);
    if (view === undefined || sameAs === undefined) continue;
    const source = byName.get(sameAs) ?? { ...view, name: sameAs };
    if (source.values.some((value, at) => value !== view.values[at])) {
      const pair = `${quotedName(name)} and ${quotedName(sameAs)}`;
      throw new SafetensorsRefused(`${pair} differ, and the model ties them: untie them, or remove one from the file`);
    }
    byName.set(sameAs, source);
  }
  return [...byName.values()];
}

/**
 * The parameter vector of a model's file. Throws `SafetensorsRefused` for a file of another model. Files of release
 * 0.4.0 and earlier lack the drawn tensors, which are then taken from `firstWeights`.
 */
export function parametersOfFile(model: Model, file: Uint8Array, firstWeights?: Float32Array): Float32Array {
  const { tensors, metadata } = readSafetensors(file);
  const format = Number(metadata['orrery'] ?? modelFormat);
  if (format > modelFormat) {
    throw new SafetensorsRefused(`it has format ${format} of Orrery, and this version reads format ${modelFormat}`);
  }
  requireSameBase(model, metadata);
  const drawn = firstWeights === undefined ? [] : listDrawnTensors(model, firstWeights);
  const isPredictorTensor = ({ name }: NamedTensor): boolean =>
    predictorMark in metadata && name.startsWith(predictorTensorPrefix);
  const names = tensorsOf(model).map(({ name }) => name);
  // No result of PyTorch's batch normalisation depends on this count.
  const isIdleCount = ({ name }: NamedTensor): boolean =>
    name.endsWith('.num_batches_tracked') && !names.includes(name);
  const modelTensors = withoutViews(
    model,
    tensors.filter((tensor) => !isPredictorTensor(tensor) && !isIdleCount(tensor)),
  );
  const tensorsByName = new Map([...drawn, ...modelTensors].map((tensor) => [tensor.name, tensor]));
  requireSameNames([...tensorsByName.keys()], names);
  const parameters = floatsOfBytes(allocateBlob(4 * parameterCount(model)));
  for (const { name, shape, offset } of tensorsOf(model)) {
    const tensor = present(tensorsByName.get(name), `the tensor ${name}`);
    if (tensor.shape.length !== shape.length || tensor.shape.some((side, index) => side !== shape[index])) {
      const shapes = `[${tensor.shape.join(', ')}], but model ${model.name} has [${shape.join(', ')}]`;
      throw new SafetensorsRefused(`tensor "${name}" has the shape ${shapes}`);
    }
    const nonFiniteIndex = tensor.values.findIndex((value) => !Number.isFinite(value));
    if (nonFiniteIndex >= 0) {
      throw new SafetensorsRefused(`value ${nonFiniteIndex} of tensor "${name}" is ${tensor.values[nonFiniteIndex]}`);
    }
    parameters.set(tensor.values, offset);
  }
  return parameters;
}

const listedNamesMax = 12;

/** Throws unless file and model have the same tensor names. The message lists both, with the unmatched names first. */
function requireSameNames(inFile: readonly string[], inModel: readonly string[]): void {
  const modelNames = new Set(inModel);
  const common = new Set(inFile.filter((name) => modelNames.has(name)));
  if (common.size === inFile.length && common.size === inModel.length) return;
  const list = (names: readonly string[]): string => {
    const ordered = [...names.filter((name) => !common.has(name)), ...common];
    const more = names.length > listedNamesMax ? ` and ${names.length - listedNamesMax} more` : '';
    return `${ordered.slice(0, listedNamesMax).map(quotedName).join(', ') || 'none'}${more}`;
  };
  throw new SafetensorsRefused(
    `its tensors are ${list(inFile)}, but those of the model are ${list(inModel)}; ${adviseOnNames(inFile, inModel)}`,
  );
}

function adviseOnNames(inFile: readonly string[], inModel: readonly string[]): string {
  // DataParallel, torch.compile and Lightning put "module.", "_orig_mod." or "model." before every name.
  const sortedFileNames = inFile.toSorted();
  const sortedModelNames = inModel.toSorted();
  const prefix = sortedFileNames[0]?.slice(0, -(sortedModelNames[0] ?? '').length) ?? '';
  if (
    sortedFileNames.length === sortedModelNames.length &&
    prefix.endsWith('.') &&
    sortedFileNames.every((name, at) => name === `${prefix}${sortedModelNames[at]}`)
  ) {
    return `remove ${quotedName(prefix)} from each name, or save the state_dict() of the inner module`;
  }
  return inModel.every((name) => /^\d+\./u.test(name))
    ? 'a name begins with the index of its layer, where activations and flatten count too'
    : 'rename them, or choose the model that they belong to';
}
