/**
 * What both evaluations of leakage read: rows as a model sees them, and the dense first layer of a model or of an
 * update.
 */
import { exp } from '../../kernel/arithmetic.ts';
import { featuresPerSample, normalisedPixels, type Dataset } from '../data/dataset.ts';
import type { LayerTensors, Network } from '../models/network.ts';

export interface Row {
  readonly inputs: Float64Array;
  readonly label: number;
}

/** What an aggregator saw of a worker in one round. */
export interface View {
  /** The model that the worker was sent. */
  readonly weights: Float64Array;
  /** The worker's update, or a sum that contains it, times any positive factor. */
  readonly update: Float64Array;
}

/** One output of a dense layer. */
export interface Unit {
  readonly weights: Float64Array;
  readonly bias: number;
}

/** Copies the chosen samples with their labels. Pixels are normalised as the model sees them. */
export function rowsOf(data: Dataset, indices: readonly number[]): Row[] {
  const features = featuresPerSample(data);
  const [values, table] = 'values' in data ? [data.values, undefined] : [data.pixels, normalisedPixels(data)];
  return indices.map((index) => {
    const inputs = new Float64Array(values.subarray(index * features, (index + 1) * features));
    if (table !== undefined) for (let at = 0; at < features; at += 1) inputs[at] = table[inputs[at]!]!;
    return { inputs, label: data.labels[index]! };
  });
}

export function dot(a: Float64Array, b: Float64Array): number {
  let sum = 0;
  for (let index = 0; index < a.length; index += 1) sum += a[index]! * b[index]!;
  return sum;
}

/** Adds factor × vector to `into`. */
export function addScaled(into: Float64Array, factor: number, vector: Float64Array): void {
  for (let index = 0; index < into.length; index += 1) into[index]! += factor * vector[index]!;
}

/** Scales a vector to length 1, in place. Zeros stay. */
export function normalise(vector: Float64Array): Float64Array {
  const norm = Math.sqrt(dot(vector, vector));
  if (norm > 0) for (let index = 0; index < vector.length; index += 1) vector[index]! /= norm;
  return vector;
}

/** Splits a dense layer's parameters into the weights and the bias of each unit. The weights are views. */
export function unitsOf({ weight, bias }: LayerTensors, parameters: Float64Array): Unit[] {
  const inputs = weight.length / bias.length;
  return Array.from({ length: bias.length }, (_, unit) => ({
    weights: parameters.subarray(weight.offset + unit * inputs, weight.offset + (unit + 1) * inputs),
    bias: parameters[bias.offset + unit]!,
  }));
}

/**
 * Gives the gradient of a row's cross-entropy by the outputs of the first layer. The gradient by that layer's weights
 * is its outer product with the row. The network has no convolutions.
 */
export function errorsUnder({ dense }: Network, weights: Float64Array): (row: Row) => Float64Array {
  const layers = dense.map((layer) => unitsOf(layer, weights));
  const errorsAt = (depth: number, inputs: Float64Array, label: number): Float64Array => {
    const outputs = new Float64Array(layers[depth]!.map((unit) => dot(unit.weights, inputs) + unit.bias));
    const next = layers[depth + 1];
    if (next === undefined) {
      const largest = Math.max(...outputs);
      const odds = outputs.map((score) => exp(score - largest));
      const total = odds.reduce((sum, one) => sum + one, 0);
      return odds.map((one, index) => one / total - Number(index === label));
    }
    const errors = new Float64Array(outputs.length);
    const later = errorsAt(
      depth + 1,
      outputs.map((output) => Math.max(0, output)),
      label,
    );
    for (const [index, unit] of next.entries()) addScaled(errors, later[index]!, unit.weights);
    return errors.map((error, index) => (outputs[index]! > 0 ? error : 0));
  };
  return ({ inputs, label }) => errorsAt(0, inputs, label);
}
