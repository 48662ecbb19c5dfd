/**
 * The source of the built-in contracts. The networks take one step of plain SGD on the cross-entropy, in fixed point.
 * The formats and the limits are chosen so that no product can overflow on any state or batch of the right types.
 */
import { exp } from '../../../kernel/arithmetic.ts';

/** Bits behind the binary point. Weights are stored in 16 bits, and rounded to 12 for a product. */
export const fractionBits = { input: 5, weight: 13, factor: 9, hidden: 6, logit: 4, error: 10, rate: 24 } as const;
export const networkLimits = { features: 4096, hidden: 512, batch: 1024, rate: 1 } as const;

const hiddenMax = 2047;
/** e^(−k/16) with 14 bits behind the point, down to the first entry that is 0. */
const exponentials = Array.from({ length: 168 }, (_, index) =>
  Math.round(16_384 * exp(-index / (1 << fractionBits.logit))),
);

/** `layers` is 1 for softmax regression, and 2 with a hidden layer. */
export type Descent = {
  readonly layers: number;
  readonly classes: number;
  readonly batch: number;
  readonly rate: number;
};

/** Instructions are separated by commas here, and stand on lines of their own in the source. */
export const sourceOf = (lines: readonly string[]): string =>
  `${lines.flatMap((line) => line.split(', ')).join('\n')}\n`;
const numbers = (layers: number): number[] => Array.from({ length: layers }, (_, index) => index + 1);
const inputBits = (layer: number): number => (layer === 1 ? fractionBits.input : fractionBits.hidden);

/** Takes weights and biases of each layer and the inputs from the stack, and leaves the scores of the classes. */
function forward(layers: number): string[] {
  const taken = numbers(layers)
    .toReversed()
    .map((layer) => `store bias${layer}, store weights${layer}`);
  return [
    'store inputs1',
    ...taken,
    ...numbers(layers).flatMap((layer) => {
      const bits = inputBits(layer) + fractionBits.factor;
      const scores = [
        `; layer ${layer}`,
        `load weights${layer}, push ${fractionBits.weight - fractionBits.factor}, rescale i16, store factors${layer}`,
        `load inputs${layer}, load factors${layer}, matmul nn, load bias${layer}, push ${bits - fractionBits.weight}, shl, add`,
      ];
      if (layer === layers) return [...scores, `push ${bits - fractionBits.logit}, rescale i16`];
      return [
        ...scores,
        `relu, push ${bits - fractionBits.hidden}, rescale i16, push ${hiddenMax}, min, store inputs${layer + 1}`,
      ];
    }),
  ];
}

/** Stack: the tensors of the state, then the inputs. It leaves the predicted classes. */
export const predictionSource = (layers: number): string => sourceOf([...forward(layers), 'argmax rows']);

/**
 * The state is weights (inputs × outputs) and biases of each layer in i16. A batch is inputs in i8 and a column of
 * labels.
 */
export function trainingSource({ layers, classes, batch, rate }: Descent): string {
  const descend = (bits: number): string => {
    const factor = Math.round((rate / batch) * (1 << (fractionBits.rate + fractionBits.weight - bits)));
    return `push ${factor}, mulfix ${fractionBits.rate}, sub, push 0, rescale i16`;
  };
  return sourceOf([
    'pop, store labels',
    ...forward(layers),
    '; softmax minus the one-hot labels',
    `store scores, table ${exponentials.join(' ')}`,
    `load scores, largest rows, load scores, sub, push ${exponentials.length - 1}, min, gather`,
    `dup, sum rows, store sums, push ${fractionBits.error}, shl, load sums, push 1, shr, add, load sums, div`,
    `load labels, push ${classes}, iota, eq, push ${fractionBits.error}, shl, sub, store errors${layers}`,
    ...numbers(layers - 1)
      .toReversed()
      .flatMap((layer) => [
        `; errors of layer ${layer}`,
        `load errors${layer + 1}, load factors${layer + 1}, matmul nt, push ${fractionBits.factor}, rescale i16`,
        `load inputs${layer + 1}, mask, store errors${layer}`,
      ]),
    ...numbers(layers).flatMap((layer) => [
      `; next state of layer ${layer}`,
      `load weights${layer}, load inputs${layer}, load errors${layer}, matmul tn, ${descend(inputBits(layer) + fractionBits.error)}`,
      `load bias${layer}, load errors${layer}, sum columns, ${descend(fractionBits.error)}`,
    ]),
  ]);
}

/** The largest prime below 2^16. */
export const surrogateModulus = 65_521;

/**
 * next = state × 17,364 + batch + step, modulo a prime, in each lane. A step permutes the states, so a false state
 * never becomes true again.
 */
export const surrogateSource = sourceOf([
  `push ${surrogateModulus}, mod, add, swap, push 17364, mul, add, push ${surrogateModulus}, mod`,
]);
