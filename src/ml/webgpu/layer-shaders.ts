/** The kernels of each kind of layer. They compute what training/layer-stages.ts computes, with the same draws. */
import { present } from '../../kernel/assert.ts';
import type { LayerKind } from '../models/layer-words.ts';
import { sizeOf, type Layer } from '../models/layers.ts';
import { columnsAtOnce } from '../training/kernel-network.ts';
import { planar, statisticsMomentum } from '../training/layer-stages.ts';
import { forEach, forEachValue, loop, overSamples, type Kernel, type Values } from './kernel.ts';

/** Where a layer's values are on the device. */
export interface Site {
  readonly layer: Layer;
  readonly input: Values;
  readonly output: Values;
  readonly gradient: Values;
  readonly inputGradient: Values;
  /** A tensor of the layer, and its gradient. */
  tensor(name: string): readonly [values: Values, gradient: Values];
  /** Allocates this many values for each sample. */
  allocate(size: number): Values;
  /** Reserves one draw of each step, and returns its expression. */
  draw(): string;
}

export interface Stage {
  readonly forward: readonly Kernel[];
  /** The kernels that write the gradients of the layer's tensors. */
  readonly learn: readonly Kernel[];
  /** The kernels that write the gradient of the layer's input. */
  readonly passBack: readonly Kernel[];
}

/** A tensor with fewer values leaves most of a device idle, so its long sums are first taken for each sample. */
const fewValues = 16_384;
const longSum = 16;

/** Sums over the batch into each of `count` values. For one sample, `add` adds `terms` terms to `sum`. */
function sumOverBatch(site: Site, into: Values, count: number, terms: number, add: string): Kernel[] {
  const total = (each: string): Kernel => forEach(count, `var sum = 0.0; ${overSamples(each)} ${into('at')} = sum;`);
  if (count >= fewValues || terms < longSum) return [total(add)];
  const partial = site.allocate(count);
  return [forEachValue(count, `var sum = 0.0; ${add} ${partial('at')} = sum;`), total(`sum += ${partial('at')};`)];
}

/** The bias of each output channel: the expression for that of the output `at`, and the kernels of its gradient. */
function biasOf(site: Site): { readonly bias: string; readonly learnBias: Kernel[] } {
  const {
    layer: { tensors, output },
    gradient,
  } = site;
  if (tensors.length === 1) return { bias: '0.0', learnBias: [] };
  const [bias, byBias] = site.tensor('bias');
  const places = sizeOf(output.slice(1));
  const add = loop('place', places, `sum += ${gradient(`at * ${places} + place`)};`);
  return { bias: bias(`at / ${places}`), learnBias: sumOverBatch(site, byBias, output[0]!, places, add) };
}

function dense(site: Site): Stage {
  const { layer, input, output, gradient, inputGradient } = site;
  const inputs = sizeOf(layer.input);
  const outputs = sizeOf(layer.output);
  const [weight, byWeight] = site.tensor('weight');
  const { bias, learnBias } = biasOf(site);
  const product = loop('column', inputs, `sum += ${weight(`at * ${inputs} + column`)} * ${input('column')};`);
  const transposed = loop('row', outputs, `sum += ${weight(`row * ${inputs} + at`)} * ${gradient('row')};`);
  const outer = `sum += ${gradient(`at / ${inputs}`)} * ${input(`at % ${inputs}`)};`;
  return {
    forward: [forEachValue(outputs, `var sum = 0.0; ${product} ${output('at')} = sum + ${bias};`)],
    learn: [...sumOverBatch(site, byWeight, inputs * outputs, 1, outer), ...learnBias],
    passBack: [forEachValue(inputs, `var sum = 0.0; ${transposed} ${inputGradient('at')} = sum;`)],
  };
}

/**
 * How the windows of a layer relate a `place` of an output channel, a `tap` of its window and a `pixel` of an input
 * channel. A coordinate in the padding wraps around to a large unsigned number, so one comparison finds both borders.
 */
function windowsOf({ input, output, sliding, kind }: Layer) {
  const { kernel, stride, padding } = present(sliding, `the kernel of ${kind}`);
  const [height, width] = planar(input.slice(1), 1);
  const [rows, columns] = planar(output.slice(1), 1);
  const [, side] = planar(kernel, 1);
  const [down, across] = planar(stride, 1);
  const [top, left] = planar(padding, 0);
  return {
    pixels: height * width,
    places: rows * columns,
    area: sizeOf(kernel),
    /** Runs `body` if `place` sees a `pixel` at `tap`. */
    withPixel: (body: string): string => `
      let y = place / ${columns} * ${down} + tap / ${side} - ${top}; let x = place % ${columns} * ${across} + tap % ${side} - ${left};
      if (y < ${height} && x < ${width}) { let pixel = y * ${width} + x; ${body} }`,
    /** Runs `body` if a `place` sees `pixel` at `tap`. */
    withPlace: (body: string): string => `
      let y = pixel / ${width} + ${top} - tap / ${side}; let x = pixel % ${width} + ${left} - tap % ${side};
      if (y % ${down} == 0 && x % ${across} == 0 && y / ${down} < ${rows} && x / ${across} < ${columns}) {
        let place = y / ${down} * ${columns} + x / ${across}; ${body}
      }`,
  };
}

/** Declares the quotient and the remainder of `at`. */
const split = (outer: string, inner: string, size: number): string =>
  `let ${outer} = at / ${size}; let ${inner} = at % ${size};`;

function convolution(site: Site): Stage {
  const { layer } = site;
  const { pixels, places, area, withPixel, withPlace } = windowsOf(layer);
  const channels = layer.input[0]!;
  const maps = layer.output[0]!;
  const [weights, byWeight] = site.tensor('weight');
  const { bias, learnBias } = biasOf(site);
  const weight = weights(`(map * ${channels} + channel) * ${area} + tap`);
  const input = site.input(`channel * ${pixels} + pixel`);
  const gradient = site.gradient(`map * ${places} + place`);
  return {
    forward: [
      forEachValue(
        maps * places,
        `${split('map', 'place', places)} var sum = 0.0;
      ${loop('tap', area, withPixel(loop('channel', channels, `sum += ${weight} * ${input};`)))} ${site.output('at')} = sum + ${bias};`,
      ),
    ],
    learn: [
      ...learnBias,
      ...sumOverBatch(
        site,
        byWeight,
        maps * channels * area,
        places,
        `
      let map = at / ${channels * area}; let channel = at / ${area} % ${channels}; let tap = at % ${area};
      ${loop('place', places, withPixel(`sum += ${gradient} * ${input};`))}`,
      ),
    ],
    passBack: [
      forEachValue(
        channels * pixels,
        `${split('channel', 'pixel', pixels)} var sum = 0.0;
      ${loop('tap', area, withPlace(loop('map', maps, `sum += ${weight} * ${gradient};`)))} ${site.inputGradient('at')} = sum;`,
      ),
    ],
  };
}

/** Max pooling notes the tap of the first of the largest values. */
function pooling(site: Site): Stage {
  const { layer, output, inputGradient } = site;
  const { pixels, places, area, withPixel, withPlace } = windowsOf(layer);
  const input = site.input(`channel * ${pixels} + pixel`);
  const gradient = site.gradient(`channel * ${places} + place`);
  const overWindow = (body: string): string => loop('tap', area, withPixel(body));
  const stage = (pool: string, add: string): Stage => ({
    forward: [forEachValue(sizeOf(layer.output), `${split('channel', 'place', places)} ${pool}`)],
    learn: [],
    passBack: [
      forEachValue(
        sizeOf(layer.input),
        `${split('channel', 'pixel', pixels)} var sum = 0.0;
      ${loop('tap', area, withPlace(add))} ${inputGradient('at')} = sum;`,
      ),
    ],
  });
  if (layer.kind === 'avgpool') {
    return stage(
      `var sum = 0.0; ${overWindow(`sum += ${input};`)} ${output('at')} = sum / ${area};`,
      `sum += ${gradient} / ${area};`,
    );
  }
  const winners = site.allocate(sizeOf(layer.output));
  return stage(
    `var best = 0.0; var winner = -1.0; ${overWindow(`if (winner < 0 || ${input} > best) { best = ${input}; winner = f32(tap); }`)}
     ${output('at')} = best; ${winners('at')} = winner;`,
    `if (${winners(`channel * ${places} + place`)} == f32(tap)) { sum += ${gradient}; }`,
  );
}

/** Moves the running statistics of batch normalisation; a single value has no variance, and is normalised by them. */
function runningStatistics(site: Site): string {
  const runningMean = site.tensor('running_mean')[0]('at');
  const runningVariance = site.tensor('running_var')[0]('at');
  return `if (count > 1) {
    ${runningMean} += ${statisticsMomentum} * (mean - ${runningMean});
    ${runningVariance} += ${statisticsMomentum} * (variance * count / (count - 1) - ${runningVariance});
  } else { mean = ${runningMean}; variance = max(0.0, ${runningVariance}); }`;
}

function normalisation(site: Site): Stage {
  const { layer, input, output, gradient, inputGradient } = site;
  const size = sizeOf(layer.input);
  const groups = layer.groups ?? 1;
  const scales = sizeOf(layer.tensors[0]!.shape);
  const rows = size / groups;
  const span = layer.kind === 'layernorm' ? 1 : size / scales;
  const overBatch = layer.kind === 'batchnorm';
  const [weight, byWeight] = site.tensor('weight');
  const [bias, byBias] = site.tensor('bias');
  const standard = site.allocate(size);
  const means = site.allocate(groups);
  const factors = site.allocate(groups);
  const sums = site.allocate(groups);
  const products = site.allocate(groups);
  const ofValue = (tensor: Values, value: string): string => tensor(`${value} / ${span} % ${scales}`);
  const ofGroup = `at / ${rows}`;
  const scaledGradient = (value: string): string => `${gradient(value)} * ${ofValue(weight, value)}`;
  // Batch normalisation measures a group in all samples together, and stores the result with each.
  const inSamples = overBatch ? overSamples : (body: string): string => body;
  const forEachGroup = (body: string): Kernel =>
    (overBatch ? forEach : forEachValue)(
      groups,
      `let count = f32(${rows}${overBatch ? ' * now.samples' : ''}); ${body}`,
    );
  const overGroup = (body: string): string => inSamples(loop('row', rows, `let value = at * ${rows} + row; ${body}`));
  const overScaled = (term: string): string =>
    loop(
      'row',
      size / scales,
      `let value = (row / ${span} * ${scales} + at) * ${span} + row % ${span}; sum += ${term};`,
    );
  return {
    forward: [
      forEachGroup(`var mean = 0.0; ${overGroup(`mean += ${input('value')};`)} mean /= count;
        var variance = 0.0; ${overGroup(`let apart = ${input('value')} - mean; variance += apart * apart;`)} variance /= count;
        ${overBatch ? runningStatistics(site) : ''}
        ${inSamples(`${means('at')} = mean; ${factors('at')} = 1.0 / sqrt(variance + 1e-5);`)}`),
      forEachValue(
        size,
        `let x = (${input('at')} - ${means(ofGroup)}) * ${factors(ofGroup)};
        ${standard('at')} = x; ${output('at')} = x * ${ofValue(weight, 'at')} + ${ofValue(bias, 'at')};`,
      ),
    ],
    learn: [
      ...sumOverBatch(site, byWeight, scales, size / scales, overScaled(`${gradient('value')} * ${standard('value')}`)),
      ...sumOverBatch(site, byBias, scales, size / scales, overScaled(gradient('value'))),
    ],
    passBack: [
      forEachGroup(`var sum = 0.0; var product = 0.0;
        if (count > 1) { ${overGroup(`let given = ${scaledGradient('value')}; sum += given; product += given * ${standard('value')};`)} }
        ${inSamples(`${sums('at')} = sum / count; ${products('at')} = product / count;`)}`),
      forEachValue(
        size,
        `${inputGradient('at')} =
        (${scaledGradient('at')} - ${sums(ofGroup)} - ${products(ofGroup)} * ${standard('at')}) * ${factors(ofGroup)};`,
      ),
    ],
  };
}

/**
 * Tokens may repeat, so one invocation adds up a whole column of the table's gradient. An embedding is always the first
 * layer.
 */
function embedding({ layer, input, output, gradient, tensor }: Site): Stage {
  const [tokens, size] = layer.tensors[0]!.shape as [number, number];
  const length = sizeOf(layer.input);
  const isBag = layer.kind === 'embeddingbag';
  const [weight, byWeight] = tensor('weight');
  const inTable = `u32(${input('word')}) * ${size} + at % ${size}`;
  const lookUp = isBag
    ? `var sum = 0.0; ${loop('word', length, `sum += ${weight(inTable)};`)} ${output('at')} = sum / ${length};`
    : `let word = at / ${size}; ${output('at')} = ${weight(inTable)};`;
  const given = isBag ? `${gradient('at')} / ${length}` : gradient(`word * ${size} + at`);
  return {
    forward: [forEachValue(sizeOf(layer.output), lookUp)],
    learn: [
      forEach(tokens * size, `${byWeight('at')} = 0.0;`),
      forEach(size, overSamples(loop('word', length, `${byWeight(inTable)} += ${given};`))),
    ],
    passBack: [],
  };
}

/** A layer of single values. From the input `x`, the statements of `formula` declare the output `y` and its `slope`. */
const elementwise =
  (formula: (site: Site) => string) =>
  (site: Site): Stage => {
    const { layer, input, output, gradient, inputGradient } = site;
    const size = sizeOf(layer.input);
    const declared = `let x = ${input('at')}; ${formula(site)}`;
    return {
      forward: [forEachValue(size, `${declared} ${output('at')} = y;`)],
      learn: [],
      passBack: [forEachValue(size, `${declared} ${inputGradient('at')} = ${gradient('at')} * slope;`)],
    };
  };

const rectifier = elementwise(
  ({ layer }) => `let slope = select(f32(${layer.fraction ?? 0}), 1.0, x > 0); let y = x * slope;`,
);

/** x · Φ(x), with Φ by formula 26.2.17 of Abramowitz and Stegun. */
const gelu = elementwise(
  () => `
  let density = 0.39894228 * power(-0.5 * x * x); let t = 1.0 / (1.0 + 0.2316419 * abs(x));
  let tail = density * t * (0.31938153 + t * (-0.356563782 + t * (1.781477937 + t * (-1.821255978 + t * 1.330274429))));
  let below = select(tail, 1.0 - tail, x > 0); let y = x * below; let slope = below + x * density;`,
);

/**
 * The mask of `drawMask` in tools/assembly/layers.ts, whose counter runs through the samples of each value, padding
 * included.
 */
const dropout = elementwise(
  ({ layer: { fraction = 0 }, draw }) => `
  let columns = (now.samples + ${columnsAtOnce - 1}) / ${columnsAtOnce} * ${columnsAtOnce};
  var bits = (${draw()} + at * columns + sample) * 0x9e3779b9u;
  bits = (bits ^ (bits >> 16)) * 0x85ebca6bu; bits = (bits ^ (bits >> 13)) * 0xc2b2ae35u; bits ^= bits >> 16;
  let slope = select(0.0, f32(${1 / (1 - fraction)}), bits >= ${Math.floor(fraction * 0x1_0000_0000)}u); let y = x * slope;`,
);

function transposition({ layer, input, output, gradient, inputGradient }: Site): Stage {
  const [rows, length] = planar(layer.input, 1);
  const swapped = `at % ${length} * ${rows} + at / ${length}`;
  return {
    forward: [forEachValue(rows * length, `${output(swapped)} = ${input('at')};`)],
    learn: [],
    passBack: [forEachValue(rows * length, `${inputGradient('at')} = ${gradient(swapped)};`)],
  };
}

/** Null for layers that only change the shape. */
export const stageMakers: Readonly<Record<LayerKind, ((site: Site) => Stage) | null>> = {
  dense,
  conv: convolution,
  maxpool: pooling,
  avgpool: pooling,
  batchnorm: normalisation,
  layernorm: normalisation,
  groupnorm: normalisation,
  embedding,
  embeddingbag: embedding,
  dropout,
  relu: rectifier,
  leakyrelu: rectifier,
  gelu,
  elu: elementwise(() => 'let slope = select(power(x), 1.0, x > 0); let y = select(slope - 1, x, x > 0);'),
  silu: elementwise(() => 'let gate = logistic(x); let y = x * gate; let slope = gate * (1 + x * (1 - gate));'),
  sigmoid: elementwise(() => 'let y = logistic(x); let slope = y * (1 - y);'),
  tanh: elementwise(() => 'let y = 2 * logistic(2 * x) - 1; let slope = 1 - y * y;'),
  flatten: null,
  reshape: null,
  transpose: transposition,
};
