/** Chooses the batch and the width of the weights, so that a step fits a witness, the machine and a market's gas. */
import { assert } from '../../../kernel/assert.ts';
import { sizeOf } from '../../../ml/models/layers.ts';
import { gasMax, marketParameterRules } from '../parameters.ts';
import { assembled } from '../vm/assembler.ts';
import type { Trap } from '../vm/limits.ts';
import { execute } from '../vm/machine.ts';
import { scalar, type Tensor } from '../vm/tensors.ts';
import { JobRefused } from '../work-proof/kinds.ts';
import { describeWitnessLimit, witnessLimitOf } from '../work-proof/referee.ts';
import { contractSource, type LayerTraining } from './layer-contract.ts';
import { hasWindow, isSpatial, parametersOf, weightCountOf } from './layers.ts';

type Sizes = Pick<LayerTraining, 'weightType' | 'batch'>;
type Model = Omit<LayerTraining, keyof Sizes | 'rate' | 'steps'> & { readonly limits?: StepLimits | undefined };

/**
 * The limits of a step in a market with version 5 or later of the rules. A job for an earlier market is made for the
 * default limits.
 */
export type StepLimits = { readonly witnessBytesMax: number; readonly stepGasMax: number };

const usualBatch = { least: 32, most: 256, perEpoch: 200 } as const;
/** A batch that was not stated shrinks down to this. */
const batchMin = { dense: 8, spatial: 4 } as const;
/** What a witness needs beside weights and rows: the code, the headers of the tensors and the proof of the batch. */
const reservedBytes = { base: 4_096, layer: 512, window: 1_536, pixelInputs: 1_024 } as const;
/** The gas for the instructions that a job on several providers puts before its contract. */
const reservedGas = 4_096;
const sizeTraps: ReadonlySet<Trap> = new Set([
  'badInput',
  'badDimension',
  'tensorTooLarge',
  'outOfMemory',
  'outOfGas',
  'tooManySteps',
]);
const smallerImages = 'smaller images (--image-size; imageSize in a scenario)';

const labelWidthOf = ({ predicts, outputs }: Model): number => (predicts === 'classes' ? 1 : outputs);

/** Weights have 32 bits where a referee can take that, and 16 otherwise. After that the batch shrinks to `least`. */
function fitToWitness(model: Model, wanted: number, least: number): Sizes {
  const { layers, pixelInputs, limits = {} } = model;
  const sample = layers[0]!.input;
  const weights = weightCountOf(layers);
  const rowBytes = (pixelInputs === undefined ? 2 : 1) * sizeOf(sample) + 4 * labelWidthOf(model);
  const roomBytes =
    witnessLimitOf(limits) -
    reservedBytes.base -
    reservedBytes.layer * layers.length -
    reservedBytes.window * layers.filter(hasWindow).length -
    (pixelInputs === undefined ? 0 : reservedBytes.pixelInputs);
  if (4 * weights + wanted * rowBytes <= roomBytes) return { weightType: 'i32', batch: wanted };

  const batch = Math.min(wanted, Math.floor((roomBytes - 2 * weights) / rowBytes));
  if (batch >= least) return { weightType: 'i16', batch };

  const smallerSamples = sample.length === 3 ? `more pooling, ${smallerImages}` : 'fewer columns';
  throw new JobRefused(
    `${weights} weights and a batch of ${least} rows have ${2 * weights + least * rowBytes} bytes, and the witness ` +
      `of a step has room for ${roomBytes}: choose narrower layers, ${smallerSamples} or a smaller batch. ` +
      describeWitnessLimit(limits),
  );
}

/** The gas of a step, which is the same for all values. Infinite if the step is too large for the machine. */
function measureGas(model: Model, batch: number): number {
  const zeros = (rows: number, columns: number): Tensor => ({
    shape: [rows, columns],
    values: new Uint8Array(rows * columns),
  });
  const inputs = [
    ...parametersOf(model.layers).map(({ rows, columns }) => zeros(rows, columns)),
    zeros(batch, sizeOf(model.layers[0]!.input)),
    zeros(batch, labelWidthOf(model)),
    scalar(0),
  ];
  const code = assembled(contractSource({ ...model, ...fitToWitness(model, batch, batch), rate: 1, steps: 1 }));
  const outcome = execute(code, inputs, gasMax);
  if (outcome.kind === 'halted') return outcome.gas;

  assert(sizeTraps.has(outcome.trap), `a generated contract traps only for its size, and not with ${outcome.trap}`);
  return Infinity;
}

/** The largest batch up to `most` whose step is within the market's gas, or 0. */
function largestBatch(model: Model, most: number): number {
  const stepGasMax = (model.limits?.stepGasMax ?? marketParameterRules.stepGasMax.usual) - reservedGas;
  let fitting = 0;
  let tooLarge = most + 1;
  for (let batch = most; batch > fitting; batch = (fitting + tooLarge) >> 1) {
    if (measureGas(model, batch) <= stepGasMax) fitting = batch;
    else tooLarge = batch;
  }
  return fitting;
}

/** The batch never falls below `least`. If that step exceeds the market's gas, the requester refuses the job. */
function fitToMachine(model: Model, wanted: number, least: number): number {
  const largest = largestBatch(model, wanted);
  if (largest >= least) return largest;
  if (measureGas(model, least) < Infinity) return least;

  const smallerBatch = largest === 0 ? '' : `a batch of ${largest}, `;
  const smallerModel = isSpatial(model.layers)
    ? `fewer filters or ${smallerImages}`
    : 'narrower layers or fewer columns';
  throw new JobRefused(
    `a step on ${least} samples is too large for the virtual machine: choose ${smallerBatch}${smallerModel}`,
  );
}

/** The sizes for a data set of `rows`. A batch that was not stated shrinks to fit. Throws `JobRefused`. */
export function sizesOf(model: Model, rows: number, stated: number | undefined): Sizes {
  const spatial = isSpatial(model.layers);
  const byRows = Math.max(usualBatch.least, Math.min(usualBatch.most, Math.floor(rows / usualBatch.perEpoch)));
  const wanted = Math.min(rows, stated ?? (spatial ? usualBatch.least : byRows));
  const least = Math.min(wanted, stated ?? (spatial ? batchMin.spatial : batchMin.dense));
  const sizes = fitToWitness(model, wanted, least);
  // Before version 5 of the rules, the batch of dense layers never followed the gas, and a repeated post must make the
  // same job.
  const followsGas = spatial || model.limits !== undefined;
  return followsGas ? fitToWitness(model, fitToMachine(model, sizes.batch, least), least) : sizes;
}
