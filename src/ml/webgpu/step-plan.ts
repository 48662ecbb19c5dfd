/** The kernels of one training step, in their order: forward pass, loss, backward pass, optimiser. */
import { present } from '../../kernel/assert.ts';
import { filterCounts, filterSide, poolSide } from '../models/convolution-shape.ts';
import { layersOf, sizeOf } from '../models/layers.ts';
import {
  inputsOf,
  parameterCount,
  tensorsOf,
  type LayersModel,
  type Model,
  type NetworkModel,
  type PlacedTensor,
} from '../models/models.ts';
import { networkOf } from '../models/network.ts';
import { beta1, beta2, type OptimizerOptions } from '../training/optimizer.ts';
import { forEach, forEachValue, loop, type Kernel, type Values } from './kernel.ts';
import { stageMakers, type Stage } from './layer-shaders.ts';

export type DeviceModel = NetworkModel | LayersModel;
type LossName = LayersModel['loss'];

const whyNot = {
  bowl: 'the quadratic model has no network to train',
  file: 'a model in a TypeScript file computes its own gradients',
  statistics: 'statistics train nothing',
  process: 'a trainer process chooses its own device',
} as const;

export const runsOnDevice = (model: Model): model is DeviceModel => !(model.name in whyNot);

/** Why WebGPU cannot train a model; undefined if it can. */
export function whyNotOnDevice(model: Model): string | undefined {
  return runsOnDevice(model)
    ? undefined
    : `${whyNot[model.name]}; WebGPU trains softmax, mlp, cnn and models of layers`;
}

export interface StepPlan {
  readonly kernels: readonly Kernel[];
  /** The length of the buffer `batch`. */
  readonly batchFloats: number;
  /** The words of a step's record: the inputs of its samples, then their labels or targets, then the draws. */
  readonly targetsAt: number;
  readonly drawsAt: number;
  readonly draws: number;
}

/**
 * For each sample of an epoch, `losses` has its loss, and whether it was classified correctly or else its squared
 * error.
 */
export const floatsPerLoss = 2;

/** A model as layers, and the tensor of a layer by that layer's index. */
function asLayers(
  model: DeviceModel,
  loss: LossName,
): { readonly model: LayersModel; readonly tensorAt: (index: number, name: string) => PlacedTensor | undefined } {
  if (model.name === 'layers') {
    return { model, tensorAt: (index, name) => tensorsOf(model).find((tensor) => tensor.name === `${index}.${name}`) };
  }
  const inputs = inputsOf(model);
  const { classes } = model;
  const { convolutions, dense } = networkOf(model);
  const stages = filterCounts.flatMap((filters) => [`conv ${filters} ${filterSide}`, `maxpool ${poolSide}`, 'relu']);
  const layers = [
    ...(model.name === 'cnn' ? stages : model.name === 'mlp' ? [`dense ${model.hidden}`, 'relu'] : []),
    `dense ${classes}`,
  ];
  const shape = model.name === 'cnn' ? [model.channels, model.height, model.width] : [inputs];
  const weighted = [...layers.keys()].filter((index) => /^(?:conv|dense)/u.test(layers[index]!));
  return {
    model: { name: 'layers', layers, loss, shape, inputs, classes },
    tensorAt: (index, name) =>
      [...convolutions, ...dense][weighted.indexOf(index)]?.[name === 'bias' ? 'bias' : 'weight'],
  };
}

/** `batch` is the maximum batch size. */
export function planStep(given: DeviceModel, loss: LossName, batch: number, options: OptimizerOptions): StepPlan {
  const { model, tensorAt } = asLayers(given, loss);
  const targets = loss === 'cross-entropy' ? 1 : model.classes;
  const targetsAt = batch * model.inputs;
  const drawsAt = batch * (model.inputs + targets);
  const inRecord =
    (first: number, size: number): Values =>
    (index) =>
      `bitcast<f32>(now.words[${first} + sample * ${size} + ${index}])`;
  let batchFloats = 0;
  let draws = 0;
  const allocate = (size: number): Values => {
    const first = batchFloats;
    batchFloats += batch * size;
    return (index) => `batch[${first} + sample * ${size} + ${index}]`;
  };
  const draw = (): string => `now.words[${drawsAt + (draws += 1) - 1}]`;
  const layers = layersOf(model);
  // Gradients alternate between two matrices.
  const largest = Math.max(...layers.map(({ output }) => sizeOf(output)));
  let output = inRecord(0, model.inputs);
  let gradient = allocate(largest);
  let inputGradient = allocate(largest);
  const stages: Stage[] = [];
  for (const [index, layer] of layers.entries()) {
    const make = stageMakers[layer.kind];
    if (make === null) continue;
    const input = output;
    [output, gradient, inputGradient] = [allocate(sizeOf(layer.output)), inputGradient, gradient];
    const tensor = (name: string): readonly [Values, Values] => {
      const { offset } = present(tensorAt(index, name), `the tensor ${name} of layer ${index}`);
      return [(at) => `weights[${offset} + ${at}]`, (at) => `gradients[${offset} + ${at}]`];
    };
    const stage = make({ layer, input, output, gradient, inputGradient, tensor, allocate, draw });
    stages.push(stages.some(({ learn }) => learn.length > 0) ? stage : { ...stage, passBack: [] });
  }
  const kernels = [
    ...stages.flatMap(({ forward }) => forward),
    lossKernel(loss, model.classes, output, gradient, inRecord(targetsAt, targets)),
    ...stages.toReversed().flatMap(({ learn, passBack }) => [...learn, ...passBack]),
    ...optimizerKernels(given, options, `batch[${batchFloats}]`),
  ];
  return { kernels, batchFloats: batchFloats + 1, targetsAt, drawsAt, draws };
}

/** The value and the slope of each loss of numbers, at `error`. */
const regressionLosses: Readonly<Record<Exclude<LossName, 'cross-entropy'>, readonly [value: string, slope: string]>> =
  {
    mse: ['error * error', '2 * error'],
    mae: ['abs(error)', 'sign(error)'],
    huber: ['select(abs(error) - 0.5, error * error / 2, abs(error) < 1)', 'clamp(error, -1.0, 1.0)'],
  };

/** The losses of training/losses.ts, and the gradient of their mean. */
function lossKernel(name: LossName, outputs: number, output: Values, gradient: Values, targets: Values): Kernel {
  const overRows = (body: string): string => loop('row', outputs, body);
  const keep = (loss: string, score: string): string =>
    `let place = ${floatsPerLoss} * (now.firstLoss + sample); losses[place] = ${loss}; losses[place + 1] = ${score};`;
  if (name === 'cross-entropy') {
    const exponential = `exp(${output('row')} - largest)`;
    return forEachValue(
      1,
      `let label = u32(${targets(0)}); var best = 0u;
      ${overRows(`if (${output('row')} > ${output('best')}) { best = row; }`)}
      let largest = ${output('best')}; var sum = 0.0; ${overRows(`sum += ${exponential};`)}
      ${overRows(`${gradient('row')} = (${exponential} / sum - f32(row == label)) / f32(now.samples);`)}
      ${keep(`log(sum) - (${output('label')} - largest)`, 'f32(best == label)')}`,
    );
  }
  const [value, slope] = regressionLosses[name];
  return forEachValue(
    1,
    `var sum = 0.0; var squares = 0.0;
    ${overRows(`let error = ${output('row')} - ${targets('row')}; sum += ${value}; squares += error * error;
      ${gradient('row')} = ${slope} / f32(${outputs} * now.samples);`)}
    ${keep(`sum / ${outputs}`, 'squares')}`,
  );
}

/**
 * The optimisers of training/optimizer.ts. `terms` has the weights at the start and then the correction, where either
 * is needed. `clipFactor` is a spare place for the factor by which a long gradient is scaled down.
 */
function optimizerKernels(
  model: DeviceModel,
  { optimizer = 'sgd', proximal = 0, correction, gradientNormMax }: OptimizerOptions,
  clipFactor: string,
): Kernel[] {
  const count = parameterCount(model);
  const terms = `${proximal === 0 ? '' : ' + now.proximal * (weight - terms[at])'}${correction ? ` + terms[${count} + at]` : ''}`;
  const direction =
    optimizer === 'sgd'
      ? 'let direction = now.momentum * moments[at] + slope; moments[at] = direction;'
      : `let mean = moments[at] + ${1 - beta1} * (slope - moments[at]); moments[at] = mean;
       let square = moments[${count} + at] + ${1 - beta2} * (slope * slope - moments[${count} + at]); moments[${count} + at] = square;
       let direction = mean / (sqrt(square) + now.epsilon);`;
  const fixed = tensorsOf(model).filter(({ trainable }) => trainable === false);
  const ifFixed = (statement: string): string =>
    fixed.map(({ offset, length }) => `if (at - ${offset} < ${length}) { ${statement} }`).join(' ');
  const takeSlope = `let weight = weights[at]; var slope = gradients[at]${terms} + now.decay * weight;`;
  const move = `${direction} ${ifFixed('return;')} weights[at] = weight - now.shrink * weight - now.rate * direction;`;
  if (gradientNormMax === undefined) return [forEach(count, `${takeSlope} ${move}`)];

  const sumSquares = loop('at', count, `${takeSlope} ${ifFixed('continue;')} squares += slope * slope;`);
  const normMax = `f32(${gradientNormMax})`;
  return [
    forEach(1, `var squares = 0.0; ${sumSquares} ${clipFactor} = ${normMax} / max(${normMax}, sqrt(squares));`),
    forEach(count, `${takeSlope} slope *= ${clipFactor}; ${move}`),
  ];
}
