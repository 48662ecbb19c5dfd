/** Answers the calls of public operations. A call is a pair of name and input, and its answer an outcome. */
import { judgeInput } from '../../../host/operation-input.ts';
import type { OperationOutcome } from '../../../host/operations.ts';
import { encode, type Value } from '../../../kernel/codec.ts';
import { limits } from '../../../kernel/limits.ts';
import { workOf, type PublicOperations } from './options.ts';
import type { Charge } from './stranger-link.ts';

export const callQuestion = 'public-operation';
export const callBytesMax = limits.frameBytesMax;
export const callTimeoutMs = 20_000;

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
