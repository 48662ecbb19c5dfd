/** A model of layers in kernel memory, with forward and backward passes over its stages. */
import { groupDigits } from '../../kernel/text/plain-words.ts';
import type { Dataset } from '../data/dataset.ts';
import { layersOf, sizeOf } from '../models/layers.ts';
import { ModelRefused } from '../models/model-refused.ts';
import { tensorsOf, type LayersModel } from '../models/models.ts';
import type { Stream } from '../streams.ts';
import { floatBytes, KernelMemory } from './kernel-memory.ts';
import { columnsFor } from './kernel-network.ts';
import { stageMakers, type Pass, type Site, type Stage } from './layer-stages.ts';
import { batchLoss } from './losses.ts';
import type { BatchLoss, LoadedModel } from './objective.ts';
import { SampleRows } from './sample-rows.ts';

export interface LayerNetwork extends LoadedModel {
  evaluate(samples: Uint32Array): BatchLoss;
  /** A row for each output and a column for each sample, perhaps with spare columns. Valid until the next call. */
  outputsOf(samples: Uint32Array): Float32Array;
}

/** Samples that are evaluated at once: one panel of `multiplyRows`, and few enough for images to stay in the caches. */
export const evaluationBatch = 16;
const batchMebibytesMax = 1_024;

/**
 * Throws `ModelRefused` for data of another kind than the model's, and for a batch that would not fit into the memory.
 */
export function requireFit(model: LayersModel, data: Dataset, batch: number): void {
  const isLossForClasses = model.loss === 'cross-entropy';
  const hasClasses = data.targets === undefined;
  if (isLossForClasses !== hasClasses) {
    const [own, other] = hasClasses ? ['numbers', 'classes'] : ['classes', 'numbers'];
    const advice = `leave it out, or set training.predict: ${own}`;
    throw new ModelRefused(`${model.loss} is a loss for ${own}, and the data have ${other}; ${advice}`, ['loss']);
  }
  if (model.vocabulary !== undefined && model.vocabulary !== ('values' in data ? data.vocabulary : undefined)) {
    throw new ModelRefused(`the model reads ids of ${model.vocabulary} tokens, and the data hold something else`);
  }
  const samples = Math.min(Math.max(batch, evaluationBatch), data.labels.length);
  let floats = 3 * model.inputs * columnsFor(samples);
  for (const { input, output, sliding } of layersOf(model)) {
    const area = sliding === undefined ? 0 : sizeOf(sliding.kernel);
    floats +=
      (sizeOf(input) + 3 * sizeOf(output) + area * input[0]!) * columnsFor(samples) + area * sizeOf(output.slice(1));
  }
  const mebibytes = Math.ceil((floats * floatBytes) / 1_048_576);
  if (mebibytes <= batchMebibytesMax) return;
  const needs = `a batch of ${samples} samples needs about ${groupDigits(mebibytes)} MiB, and the limit is ${groupDigits(batchMebibytesMax)}`;
  throw new ModelRefused(`${needs}; lower training.batch, or use smaller layers`, ['layers']);
}

/** Lays out the layers that compute, each reading what the one before it writes. */
function sitesOf(model: LayersModel, loaded: Omit<LoadedModel, 'gradient'>, columnsMax: number): readonly Site[] {
  const { memory, parameters, gradients } = loaded;
  const offsets = new Map(tensorsOf(model).map(({ name, offset }) => [name, offset * floatBytes]));
  const matrix = (rows: number): number => memory.allocate(rows * columnsMax * floatBytes);
  const layers = layersOf(model);
  // Gradients alternate between two buffers, which therefore stay in the cache.
  const largest = Math.max(model.inputs, ...layers.map(({ output }) => sizeOf(output)));
  const sites: Site[] = [];
  for (const [index, layer] of layers.entries()) {
    if (stageMakers[layer.kind] === null) continue;
    const before = sites.at(-1);
    sites.push({
      memory,
      layer,
      columnsMax,
      matrix,
      input: before?.output ?? matrix(model.inputs),
      sampleRows: before === undefined ? matrix(model.inputs) : undefined,
      output: matrix(sizeOf(layer.output)),
      gradient: before?.inputGradient ?? matrix(largest),
      inputGradient: before?.gradient ?? matrix(largest),
      passesBack: sites.some((site) => site.layer.tensors.length > 0),
      tensor(name) {
        const offset = offsets.get(`${index}.${name}`);
        return offset === undefined ? [0, 0] : [parameters + offset, gradients + offset];
      },
    });
  }
  return sites;
}

/** `batch` is the maximum batch size. The caller frees the memory. */
export function loadLayers(model: LayersModel, weights: Float32Array, data: Dataset, batch: number): LayerNetwork {
  requireFit(model, data, batch);
  const memory = new KernelMemory();
  const loaded = { memory, parameters: memory.copyOf(weights), gradients: memory.allocate(weights.byteLength) };
  const rows = new SampleRows(memory, data);
  const sites = sitesOf(model, loaded, columnsFor(Math.min(batch, data.labels.length)));
  const stages = sites.map((site): Stage => stageMakers[site.layer.kind]!(site));
  const backwards = stages.slice(sites.findIndex(({ layer }) => layer.tensors.length > 0)).toReversed();
  const first = sites[0]!;
  const last = sites.at(-1)!;
  const forward = (samples: Uint32Array, random?: Stream): Pass => {
    const columns = columnsFor(samples.length);
    const pass = { samples: samples.length, columns, line: columns * floatBytes, random };
    // Padding columns repeat a sample, so that they introduce no non-finite values.
    const padded = new Uint32Array(columns).fill(samples[0]!);
    padded.set(samples);
    rows.write(padded, first.sampleRows!);
    if (first.layer.kind !== 'dense') memory.kernels.turn(first.sampleRows!, columns, model.inputs, first.input);
    for (const stage of stages) stage.forward(pass);
    return pass;
  };
  const outputsAt = (at: number, { columns }: Pass): Float32Array => memory.floatsAt(at, model.classes * columns);
  return {
    ...loaded,
    evaluate: (samples) => batchLoss(model.loss, data, samples, outputsAt(last.output, forward(samples))),
    outputsOf: (samples) => outputsAt(last.output, forward(samples)),
    gradient(samples, random) {
      const pass = forward(samples, random);
      const loss = batchLoss(
        model.loss,
        data,
        samples,
        outputsAt(last.output, pass),
        outputsAt(last.gradient, pass).fill(0),
      );
      memory.bytesAt(loaded.gradients, weights.byteLength).fill(0);
      for (const stage of backwards) stage.backward(pass);
      return loss;
    },
  };
}
