/**
 * A model's parameter blob as model.safetensors, and back.
 *
 * The data section of the file is the blob itself, so its SHA-256 is the blob's name. A file that is
 * read may have its tensors in any order; names and shapes must be exactly the model's, which are those
 * of a PyTorch state dictionary (models.ts).
 *
 * The metadata of a trained model:
 * - `orrery.model`, `orrery.dataset`: the kind of model, and the name of a built-in data set.
 * - `orrery.encoding`: of your own data, as JSON: `columns` with their categories, `outputs`, and the `means` and
 *   `deviations` of `features` and `targets`. The model sees (value − mean) / deviation, or 0 where the deviation is 0.
 * - `orrery.privacy`: of federated rounds: `none`, or the settings on which an artifact rests.
 * - `orrery.personal`: present if the model has learned from enrolled rows or the data of sites.
 * - `orrery.base`, `orrery.base.sha256`: the frozen tensors that the model needs, and the file lacks.
 * - `orrery.base.exceptions`: as JSON, the buffers that belong to the base, and the absent parameters that do not.
 * - `orrery.predictor`: present if a user's own function predicts with the file's tensors.
 * - `orrery.version`: the version of Orrery that wrote the file, which platform/model-version.ts adds.
 */
import { present } from '../../kernel/assert.ts';
import { allocateBlob } from '../../kernel/storage/shared-bytes.ts';
import { floatsOfBytes } from '../floats.ts';
import { baseMarks, baseWords, type Base } from './base.ts';
import { parameterCount, tensorsOf, type Model } from './models.ts';
import { isPackedPredictor, predictorMark, predictorTensorPrefix, unpackPredictor } from './predictor-file.ts';
import { quotedName, readSafetensors, SafetensorsRefused, type SafetensorsFile } from './safetensors-reader.ts';
import { writeSafetensors, type Metadata, type NamedTensor } from './safetensors.ts';

/** The version of the tensor names and shapes, stored in a file's metadata. */
const modelFormat = 1;

/** `format` is what Python's libraries look for, `orrery` is our own mark. Files of the first versions have neither. */
export const modelFileMarks: Metadata = { format: 'pt', orrery: String(modelFormat) };

const baseOf = (model: Model): Base | undefined => ('base' in model ? model.base : undefined);

/** The file of a delivered blob. PyTorch loads the file of plain weights as a state dictionary. */
export function modelFileOf(model: Model, blob: Uint8Array, metadata: Metadata = modelFileMarks): Uint8Array {
  const { tensors, metadata: ofPredictor } = isPackedPredictor(blob)
    ? unpackPredictor(blob)
    : splitWeights(model, blob);
  const base = baseOf(model);
  const needs = base && { [baseMarks.name]: base.name, [baseMarks.sha256]: base.sha256 };
  const exceptions = base?.exceptions && { [baseMarks.exceptions]: JSON.stringify(base.exceptions) };
  return writeSafetensors(tensors, { ...metadata, ...needs, ...exceptions, ...ofPredictor });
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

/**
 * The parameter vector of a model's file. Throws `SafetensorsRefused` for a file of another model. Drawn tensors that
 * the file lacks, as those of 0.4.0 and earlier do, are taken from `firstWeights`.
 */
export function parametersOfFile(model: Model, file: Uint8Array, firstWeights?: Float32Array): Float32Array {
  const { tensors, metadata } = readSafetensors(file);
  const format = Number(metadata['orrery'] ?? modelFormat);
  if (format > modelFormat) {
    throw new SafetensorsRefused(`it has format ${format} of Orrery, and this version reads format ${modelFormat}`);
  }
  requireSameBase(model, metadata);
  const drawn = firstWeights === undefined ? [] : listDrawnTensors(model, firstWeights);
  const isOfPredictor = ({ name }: NamedTensor): boolean =>
    predictorMark in metadata && name.startsWith(predictorTensorPrefix);
  const modelTensors = tensors.filter((tensor) => !isOfPredictor(tensor));
  const found = new Map([...drawn, ...modelTensors].map((tensor) => [tensor.name, tensor]));
  requireSameNames(
    [...found.keys()],
    tensorsOf(model).map(({ name }) => name),
  );
  const parameters = floatsOfBytes(allocateBlob(4 * parameterCount(model)));
  for (const { name, shape, offset } of tensorsOf(model)) {
    const tensor = present(found.get(name), `the tensor ${name}`);
    if (tensor.shape.length !== shape.length || tensor.shape.some((side, index) => side !== shape[index])) {
      const shapes = `[${tensor.shape.join(', ')}], but model ${model.name} has [${shape.join(', ')}]`;
      throw new SafetensorsRefused(`tensor "${name}" has the shape ${shapes}`);
    }
    const odd = tensor.values.findIndex((value) => !Number.isFinite(value));
    if (odd >= 0) throw new SafetensorsRefused(`value ${odd} of tensor "${name}" is ${tensor.values[odd]}`);
    parameters.set(tensor.values, offset);
  }
  return parameters;
}

const listedNamesMax = 12;

/** Lists the names of both sides; those that the other side lacks come first. */
function requireSameNames(inFile: readonly string[], inModel: readonly string[]): void {
  const wanted = new Set(inModel);
  const common = new Set(inFile.filter((name) => wanted.has(name)));
  if (common.size === inFile.length && common.size === inModel.length) return;
  const list = (names: readonly string[]): string => {
    const ordered = [...names.filter((name) => !common.has(name)), ...common];
    const more = names.length > listedNamesMax ? ` and ${names.length - listedNamesMax} more` : '';
    return `${ordered.slice(0, listedNamesMax).map(quotedName).join(', ') || 'none'}${more}`;
  };
  throw new SafetensorsRefused(
    `its tensors are ${list(inFile)}, but those of the model are ${list(inModel)}; ${advice(inFile, inModel)}`,
  );
}

function advice(inFile: readonly string[], inModel: readonly string[]): string {
  // DataParallel, torch.compile and Lightning put "module.", "_orig_mod." or "model." before every name.
  const given = inFile.toSorted();
  const wanted = inModel.toSorted();
  const prefix = given[0]?.slice(0, -(wanted[0] ?? '').length) ?? '';
  if (
    given.length === wanted.length &&
    prefix.endsWith('.') &&
    given.every((name, at) => name === `${prefix}${wanted[at]}`)
  ) {
    return `remove ${quotedName(prefix)} from each name, or save the state_dict() of the inner module`;
  }
  return inModel.every((name) => /^\d+\./u.test(name))
    ? 'a name begins with the index of its layer, where activations and flatten count too'
    : 'rename them, or choose the model that they belong to';
}
