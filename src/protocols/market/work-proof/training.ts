/** The training steps of a job, as workers, auditors and the referee all take them. */
import { execute } from '../vm/machine.ts';
import type { ProductHook } from '../vm/operations.ts';
import { decodeTensors, encodeTensors, isTensorFile } from '../vm/tensor-bytes.ts';
import { scalar, type Tensor } from '../vm/tensors.ts';
import { segmentCount, segmentOf, type Bundle, type Span, type Work } from './terms.ts';

/** The machine's integers have 32 bits, so a contract sees the step number modulo 2^31. */
const stepPeriod = 0x8000_0000;

export type TrainingStepInput = {
  readonly code: Uint8Array;
  readonly stepGas: number;
  readonly state: Uint8Array;
  readonly batch: Uint8Array;
  readonly step: number;
};

/** `problem` says why the state stayed as it was. */
export type Stepped = { readonly state: Uint8Array; readonly gas: number; readonly problem?: string };

const bytesIn = (tensors: readonly Tensor[]): number => tensors.reduce((sum, { values }) => sum + values.byteLength, 0);

/**
 * One step. The stack starts with the tensors of the state, those of the batch and the step number, and ends as the
 * next state. Every input has a result: a trap, unreadable bytes or a state of another size leave the state as it was.
 */
export function takeStep({ code, stepGas, state, batch, step }: TrainingStepInput, product?: ProductHook): Stepped {
  const held = decodeTensors(state);
  const given = decodeTensors(batch);
  if (held === undefined) return { state, gas: 0, problem: 'unreadableState' };
  if (given === undefined) return { state, gas: 0, problem: 'unreadableBatch' };
  const outcome = execute(
    code,
    [...held, ...given, scalar(step % stepPeriod)],
    stepGas,
    product === undefined ? {} : { product },
  );
  const { gas } = outcome;
  if (outcome.kind === 'trapped') return { state, gas, problem: outcome.trap };
  const next = bytesIn(outcome.outputs) > state.length ? undefined : encodeTensors(outcome.outputs);
  return next?.length === state.length ? { state: next, gas } : { state, gas, problem: 'otherSize' };
}

/**
 * The machine charges at least this much for an input: 256 gas for a tensor, and one for an element of up to four
 * bytes.
 */
const inputGas = (tensors: number, bytes: number): number => 256 * tensors + Math.floor(bytes / 4);

/** The count of tensors follows the four bytes of the header. */
const readingGas = (bytes: Uint8Array): number =>
  inputGas(isTensorFile(bytes) ? (bytes[4] ?? 0) + 256 * (bytes[5] ?? 0) : 0, bytes.length);

/** What any step on a state of this size costs. The one tensor is the step number. */
export const leastStepGas = (stateBytes: number): number => inputGas(1, stateBytes);

/** A step reads its state and batch before the machine counts gas, so it costs this much under any `stepGas`. */
export const stepGasFloor = ({ batches }: Bundle, state: Uint8Array): number =>
  leastStepGas(0) + readingGas(state) + batches.reduce((most, batch) => Math.max(most, readingGas(batch)), 0);

/** `product` sees or replaces each matrix product. Work without batches leaves the state as it was. */
export function stateAfter(
  { code, batches, stepGas }: Work,
  first: Uint8Array,
  span: Span,
  product?: ProductHook,
): Uint8Array {
  let state = first;
  for (let step = span.first; step < span.first + span.steps && batches.length > 0; step += 1) {
    ({ state } = takeStep({ code, stepGas, state, batch: batches[step % batches.length]!, step }, product));
  }
  return state;
}

/** The states at the ends of the segments. The first is `state`, and the last is the result. */
export function checkpointsOf(work: Work, state: Uint8Array, span: Span, segments: number): Uint8Array[] {
  const checkpoints = [state];
  for (let index = 0; index < segmentCount(span, segments); index += 1) {
    checkpoints.push(stateAfter(work, checkpoints[index]!, segmentOf(span, segments, index)));
  }
  return checkpoints;
}
