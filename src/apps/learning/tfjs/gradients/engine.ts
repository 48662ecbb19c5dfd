/**
 * Changes how the engine of TensorFlow.js 4.22 runs kernels and records them on its tape, so that every gradient is
 * right or refused. The library's registry of gradients is left alone, because each package of TensorFlow.js that the
 * user imports later would fill it again.
 */
import * as tf from '@tensorflow/tfjs-core';
import { computeCrossEntropy } from './cross-entropy.ts';
import { mapInputs, type KernelCall, type Replacements } from './kernel-call.ts';
import { mendedGradients, mendedResults } from './mended-operations.ts';
import { explainMissingGradient, savedIntermediateRefusal } from './refusals.ts';

type Inputs = Record<string, tf.Tensor>;
type CustomFunction = (...inputs: (tf.Tensor | tf.GradSaveFunc)[]) => { value: tf.Tensor };

interface TapeNode {
  inputs: Inputs;
  readonly outputs: tf.Tensor[];
  readonly saved: tf.Tensor[];
  gradient?: () => Record<string, () => tf.Tensor>;
}

/** What is used of the engine, whose declaration makes most of it private. */
interface Engine {
  readonly state: {
    kernelDepth: number;
    readonly gradientDepth: number;
    readonly activeScope: { readonly name: string } | null;
    activeTape: TapeNode[] | null;
  };
  isTapeOn(): boolean;
  runKernel(kernelName: string, inputs: Inputs, attrs?: object): tf.Tensor | tf.Tensor[];
  addTapeNode(kernelName: string, ...rest: unknown[]): void;
  customGrad(compute: CustomFunction): (...inputs: tf.Tensor[]) => tf.Tensor;
}

const engine = tf.engine() as unknown as Engine;

/** Replacements that hold only during `withReplacements`. */
let temporary: Replacements = {};

/** Installs all mends in the engine. Call this only once, because each call wraps the engine's methods again. */
export function mendEngine(): void {
  replaceKernels();
  replaceCustomGradients();
  correctTape();
}

/** Does some work with further replacements, which apply where no mend does. */
export function withReplacements<Result>(replacements: Replacements, work: () => Result): Result {
  const before = temporary;
  temporary = replacements;
  try {
    return work();
  } finally {
    temporary = before;
  }
}

/** Whether the operations that run now are recorded for a gradient. */
export const isRecording = (): boolean => engine.isTapeOn();

/** Frees what the library keeps for a gradient that ended with an error. */
export function freeAbandonedTape(): void {
  for (const { saved } of engine.state.activeTape ?? []) tf.dispose(saved);
  engine.state.activeTape = null;
}

/** Records that some results depend on some inputs, in a way that cannot be differentiated. */
export function refuseGradient(inputs: readonly tf.Tensor[], results: tf.Tensor[], message: string): void {
  if (!isRecording()) return;
  const named = Object.fromEntries(inputs.entries());
  engine.addTapeNode('Undifferentiable', named, results, refuse(message), [], {});
}

function withoutRecording<Result>(work: () => Result): Result {
  engine.state.kernelDepth += 1;
  try {
    return work();
  } finally {
    engine.state.kernelDepth -= 1;
  }
}

/** A kernel would fetch data from another back end by itself, but that can invalidate its views of the memory. */
function fetchData(inputs: Inputs): void {
  const { state, backend } = tf.engine();
  for (const input of Object.values(inputs)) {
    const holder = input && state.tensorInfo.get(input.dataId)?.backend;
    // Only the methods of a tensor check this. A kernel would fail on a missing field.
    if (input instanceof tf.Tensor && holder === undefined) input.throwIfDisposed();
    if (holder && holder !== backend) tf.engine().moveData(backend, input.dataId);
  }
}

const areEmpty = (tensors: readonly (tf.Tensor | undefined)[]): boolean => tensors.every((tensor) => !tensor?.size);

function replaceKernels(): void {
  const runKernel = engine.runKernel.bind(engine);
  engine.runKernel = (name, inputs, attrs) => {
    fetchData(inputs);
    const mendedGradient = isRecording() && !areEmpty(Object.values(inputs)) ? mendedGradients[name] : undefined;
    const replacements = [mendedResults[name], mendedGradient, temporary[name]];
    for (const replace of replacements) {
      if (replace === undefined) continue;
      const run = (otherInputs = {}, otherAttrs = {}) =>
        withoutRecording(() => runKernel(name, { ...inputs, ...otherInputs }, { ...attrs, ...otherAttrs }));
      const result = tf.tidy(() => replace({ inputs, attrs, run } as KernelCall<string, never>));
      if (result !== undefined) return result;
    }
    return runKernel(name, inputs, attrs);
  };
}

/** Some operations bring their own gradient, and are known only by the name of the scope that they open. */
function replaceCustomGradients(): void {
  // The fused operations then reach their replacements. The gradient of logSigmoid would read a tensor that is freed.
  const recorded = ['fusedMatMul', 'fusedConv2d', 'fusedDepthwiseConv2d', 'logSigmoid'];
  const recordedScopes = new Set(recorded.map((name) => name + tf.OP_SCOPE_SUFFIX));
  const customGrad = engine.customGrad.bind(engine);
  engine.customGrad = (compute) => {
    const scope = isRecording() ? (engine.state.activeScope?.name ?? '') : '';
    if (recordedScopes.has(scope)) return (...inputs) => compute(...inputs, () => {}).value;
    if (scope !== `softmaxCrossEntropy${tf.OP_SCOPE_SUFFIX}`) return customGrad(compute);
    return (labels, logits) => tf.tidy(() => computeCrossEntropy(labels!, logits!, engine.state.gradientDepth > 1));
  };
}

const refuse = (message: string) => (): never => {
  throw new Error(message);
};

const isDiscrete = ({ dtype }: tf.Tensor): boolean => dtype === 'bool' || dtype === 'int32';

function correctTape(): void {
  const addTapeNode = engine.addTapeNode.bind(engine);
  engine.addTapeNode = (kernelName, ...rest) => {
    addTapeNode(kernelName, ...rest);
    const tape = engine.state.activeTape!;
    const node = tape.pop()!;
    // The library has recorded a copy of each tensor that it saved for the gradient. A copy of an output must follow
    // the operation. Otherwise the second order takes it for a constant, and is wrong for exp, tanh, softmax and more.
    const copies = tape.splice(tape.length - node.saved.length);
    tape.push(node, ...copies);
    // Comparisons, indices and casts to integers are constant between their steps.
    if (node.outputs.every(isDiscrete)) node.inputs = {};
    else for (const copy of copies) refuseIfIntermediate(copy, node);
    // Nothing flows to or from tensors without elements, and many of the library's gradients fail on them.
    if (areEmpty(node.outputs) || areEmpty(Object.values(node.inputs))) {
      node.gradient = () => mapInputs(node.inputs, (input) => () => tf.zeros(input.shape));
    }
    node.gradient ??= refuse(explainMissingGradient(kernelName));
  };
}

/** The tape does not know how an intermediate tensor of `tf.customGrad` depends on the inputs. */
function refuseIfIntermediate(copy: TapeNode, { inputs, outputs }: TapeNode): void {
  if (copy.outputs.every(isDiscrete)) return;
  const original = copy.inputs['x']!;
  if (outputs.includes(original) || Object.values(inputs).includes(original)) return;
  copy.inputs = inputs;
  copy.gradient = refuse(savedIntermediateRefusal);
}
