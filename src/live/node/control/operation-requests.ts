/**
 * Passes `POST /v1/operations/NAME` to a node's actor.
 *
 * Inputs and results are values in JSON, with bytes as `{"$bytes": hex}`. The actor sees only inputs that its role's
 * schemas accept.
 */
import type { IncomingMessage } from 'node:http';
import * as Result from 'effect/Result';
import * as Schema from 'effect/Schema';
import type { OperationDefinition, OperationDefinitions } from '../../../actors/define.ts';
import type { OperationOutcome } from '../../../host/operations.ts';
import { InvariantViolation } from '../../../kernel/assert.ts';
import { encode, type ValueMap } from '../../../kernel/codec.ts';
import { limits } from '../../../kernel/limits.ts';
import { printable } from '../../../kernel/plain-words.ts';
import { jsonToValue } from '../../../platform/json-value.ts';
import { acceptanceOf } from '../../../protocols/acceptance.ts';

export interface ServedOperations {
  readonly definitions: OperationDefinitions;
  /** `signal` ends the wait, and not the operation. */
  readonly operate: (name: string, input: ValueMap, signal: AbortSignal) => Promise<OperationOutcome>;
  /** How long a request waits for the actor; by default ten seconds. */
  readonly timeoutMs?: number;
}

export interface OperationAnswer {
  readonly status: number;
  readonly body: ValueMap;
}

/** Hexadecimal digits and indentation make the JSON of a frame's content a few times as long. */
export const bodyBytesMax = 4 * limits.frameBytesMax;

const refusal = (status: number, message: string): OperationAnswer => ({ status, body: { message } });

/** `unauthorized` says why the request may not read, or change. The body is read only after that. */
export async function answerOperation(
  request: IncomingMessage,
  name: string,
  served: ServedOperations | undefined,
  unauthorized: (changes: boolean) => string | undefined,
): Promise<OperationAnswer> {
  const { definitions = {}, operate, timeoutMs = 10_000 } = served ?? {};
  const definition = Object.hasOwn(definitions, name) ? definitions[name] : undefined;
  const message = unauthorized(definition?.changes ?? false);
  if (message !== undefined) return { status: 401, body: { _tag: 'Unauthorized', message } };
  if (definition === undefined || operate === undefined) {
    return refusal(404, `This node has no such operation. It has ${Object.keys(definitions).join(', ') || 'none'}.`);
  }
  if (request.method !== 'POST') return refusal(405, 'An operation is a POST.');
  // A web page cannot send this type without the server's consent.
  const isJson = /^application\/json\s*(?:;|$)/iu.test(request.headers['content-type'] ?? '');
  if (!isJson) return refusal(415, 'Send the input with Content-Type: application/json.');
  const body = await bodyOf(request, bodyBytesMax);
  if (body === undefined) return refusal(413, `The input is larger than ${bodyBytesMax} bytes.`);
  const input = inputOf(body, definition);
  if (typeof input === 'string') return refusal(400, input);
  const outcome = await operate(name, input, AbortSignal.timeout(timeoutMs));
  if ('result' in outcome) return { status: 200, body: outcome };
  const { declined } = outcome;
  if (declined === 'aborted')
    return refusal(504, `The actor did not answer within ${timeoutMs / 1_000} s. It may still do the operation.`);
  const isBusy = declined === 'nodeStopped' || declined === 'tooManyOperations';
  return { status: isBusy ? 503 : 409, body: { declined, message: `The node declined the operation: ${declined}.` } };
}

/** Undefined if it is too long. */
export async function bodyOf(request: IncomingMessage, bytesMax: number): Promise<Buffer | undefined> {
  if (Number(request.headers['content-length']) > bytesMax) return undefined;
  const parts: Buffer[] = [];
  let bytes = 0;
  for await (const part of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    bytes += part.length;
    if (bytes > bytesMax) return undefined;
    parts.push(part);
  }
  return Buffer.concat(parts);
}

/** The input, or what is wrong with it. */
function inputOf(body: Buffer, { input: schema }: OperationDefinition): ValueMap | string {
  const input = body.length === 0 ? {} : jsonToValue(new TextDecoder().decode(body));
  const isMap = typeof input === 'object' && input !== null && !Array.isArray(input) && !(input instanceof Uint8Array);
  if (!isMap) return 'The input must be a JSON object, with bytes as {"$bytes": "lower-case hexadecimal digits"}.';
  try {
    // Journals and snapshots hold the input some levels down, where a value without an encoding would end the node.
    encode([[[[[[[[input]]]]]]]]);
  } catch (error) {
    if (error instanceof InvariantViolation) return `The input cannot be encoded: ${error.message}.`;
    throw error;
  }
  if (acceptanceOf(schema, 'refused')(input)) return input as ValueMap;
  const decoded = Schema.decodeUnknownResult(schema as unknown as Schema.Codec<unknown>, { onExcessProperty: 'error' })(
    input,
  );
  const why = Result.isFailure(decoded)
    ? decoded.failure.message.replaceAll(/\s+/gu, ' ')
    : 'it has a field that the operation lacks';
  return `The input does not follow the operation's schema: ${printable(why.slice(0, 300).toWellFormed())}`;
}
