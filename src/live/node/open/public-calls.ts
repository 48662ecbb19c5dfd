/**
 * Answers calls of the operations that a role offers to anyone in an open network (`publicOperations`). A call is
 * `[name, input]`, and its answer is an `OperationOutcome`.
 */
import { judgeInput } from '../../../host/operation-input.ts';
import type { OperationOutcome } from '../../../host/operations.ts';
import { encode, type Value } from '../../../kernel/codec.ts';
import { limits } from '../../../kernel/limits.ts';
import { workOf, type PublicOperations } from './options.ts';
import type { Charge } from './stranger-link.ts';

export const callQuestion = 'public-operation';
export const callBytesMax = limits.frameBytesMax;
export const callTimeoutMs = 20_000;

/** Validates and performs a call. A change, and the bytes of the answer, are charged to the caller's budget. */
export async function answerCall(
  call: Value | undefined,
  operations: PublicOperations | undefined,
  charge: Charge,
): Promise<OperationOutcome> {
  const [name, given]: readonly Value[] = Array.isArray(call) ? call : [];
  if (operations === undefined || typeof name !== 'string') return { declined: 'unknownOperation' };
  const judged = judgeInput(operations.definitions, name, given);
  if ('declined' in judged) return { declined: judged.declined };
  if (operations.definitions[name]!.changes) await charge(workOf.change);
  const outcome = await operations.operate(name, judged.input, AbortSignal.timeout(callTimeoutMs));
  await charge(encode(outcome).length * workOf.byte);
  return outcome;
}
