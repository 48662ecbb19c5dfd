/**
 * The rows that enter and leave a step of `inference/forward`. Those that enter come from other nodes, and are checked.
 */
import { concatBytes } from '../../kernel/encoding/bytes.ts';
import { limits } from '../../kernel/limits.ts';
import type { TaskContext } from '../../kernel/node/tasks.ts';
import { groupDigits } from '../../kernel/text/plain-words.ts';
import { floatsOfBytes } from '../floats.ts';
import type { SpanWeights } from './manifest.ts';
import { isWellCut, type Rows } from './past.ts';
import { pieceBytesMax } from './shape.ts';
import type { Activations, StepRefusal, StepRequest } from './task-inputs.ts';

/** A token is a 32-bit integer. */
const rowBytesOf = ({ from, shape }: SpanWeights): number => (from === 0 ? 4 : 4 * shape.width);

/** The number of new tokens, which is a fraction if the activations end inside a row. */
export function newTokensOf({ shape }: SpanWeights, { input }: StepRequest): number {
  if ('tokens' in input) return input.tokens.length;
  return (
    input.activations.reduce((sum, part) => sum + (part instanceof Uint8Array ? part.length : part.bytes), 0) /
    (4 * shape.width)
  );
}

export function earlierRowsOf(span: SpanWeights, { past }: StepRequest): Rows {
  return { blobs: past?.inputs ?? [], count: past?.tokens ?? 0, rowBytes: rowBytesOf(span) };
}

const refusal = (refused: StepRefusal['refused'], words: string): StepRefusal => ({ refused, words });

/** What is wrong with a request, as far as that shows without its blobs. */
export function refusalOf(span: SpanWeights, request: StepRequest): StepRefusal | undefined {
  const { shape, from } = span;
  const { past, position, input, draw } = request;
  const count = newTokensOf(span, request);
  if (from === 0) {
    if (!('tokens' in input) || count === 0) return refusal('badToken', 'layer 0 needs at least one token');
    const unknown = input.tokens.find((token) => !Number.isInteger(token) || token < 0 || token >= shape.vocabulary);
    if (unknown !== undefined) {
      return refusal('badToken', `the model has ${groupDigits(shape.vocabulary)} tokens, and ${unknown} is not one`);
    }
  } else if ('tokens' in input || count === 0 || !Number.isInteger(count)) {
    return refusal('badActivations', `layer ${from} needs whole rows of ${shape.width} numbers, and at least one`);
  }
  const earlier = earlierRowsOf(span, request);
  if (!Number.isInteger(position) || position < 0 || position > earlier.count) {
    return refusal('badPosition', `the step begins at token ${position}, but ${earlier.count} came before it`);
  }
  if (position + count > shape.contextTokens) {
    return refusal(
      'contextTooLong',
      `${groupDigits(position + count)} tokens exceed the model's context of ${groupDigits(shape.contextTokens)}`,
    );
  }
  if (past !== null && (past.from !== from || !isWellCut(earlier))) {
    return refusal('badPosition', `the earlier inputs are not those of layer ${from}`);
  }
  if (draw !== undefined && !(Number.isInteger(draw.last) && draw.last >= 0 && draw.last <= count)) {
    return refusal('badPosition', `a step of ${count} tokens cannot draw ${draw.last}`);
  }
  return undefined;
}

export function isFiniteRow(values: Float32Array): boolean {
  for (let at = 0; at < values.length; at += 1) if (!Number.isFinite(values[at]!)) return false;
  return true;
}

/** The bits of a NaN differ between processors, so none may enter or leave a step. */
export const notFinite = refusal('badActivations', 'the activations are not finite, or overflow');

/** The new rows of a request that `refusalOf` has passed. */
export function addedRowsOf({ input }: StepRequest, context: TaskContext): Uint8Array | StepRefusal {
  if ('tokens' in input) return new Uint8Array(Int32Array.from(input.tokens).buffer);
  const bytes = concatBytes(
    ...input.activations.map((part) => (part instanceof Uint8Array ? part : context.read(part))),
  );
  return isFiniteRow(floatsOfBytes(bytes)) ? bytes : notFinite;
}

/** Copies, because a message to another thread carries the whole buffer of a view. */
export function activationsOf(bytes: Uint8Array, inlineBytesMax: number, context: TaskContext): Activations {
  const isInline = bytes.length <= inlineBytesMax;
  const size = isInline ? limits.inlineValueBytesMax : pieceBytesMax;
  const parts: Uint8Array[] = [];
  for (let at = 0; at < bytes.length; at += size) parts.push(bytes.slice(at, at + size));
  return isInline ? parts : parts.map((part) => context.write(part));
}
