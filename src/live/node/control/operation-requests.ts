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
import { uncachedHeaders, type Reply } from '../../../platform/http/serving.ts';
import { jsonToValue, valueToJson } from '../../../platform/json-value.ts';
import { acceptanceOf } from '../../../protocols/acceptance.ts';
import { operationsPath } from './answers.ts';
import { unauthorizedMessage } from './control-handler.ts';
import { OperationRouter, type Guarding, type OperationRoute } from './operation-router.ts';

export interface ServedOperations {
  readonly definitions: OperationDefinitions;
  /** `signal` ends the wait, and not the operation. */
  readonly operate: (name: string, input: ValueMap, signal: AbortSignal) => Promise<OperationOutcome>;
  /** How long a request waits for the actor; by default ten seconds. */
  readonly timeoutMs?: number;
}

/** Hexadecimal digits and indentation make the JSON of a frame's content a few times as long. */
export const bodyBytesMax = 4 * limits.frameBytesMax;

/** The connection closes after a refusal, which may have left a body unread. */
function reply(status: number, body: ValueMap): Reply {
  const headers = {
    'Content-Type': 'application/json',
    ...uncachedHeaders,
    ...(status !== 200 && { Connection: 'close' }),
  };
  return { status, headers, body: valueToJson(body) };
}

const refusal = (status: number, message: string): Reply => reply(status, { message });

/** `served` is undefined for a role without operations. */
export function nodeRouter(served: ServedOperations | undefined, guarding: Guarding): OperationRouter {
  const names = Object.keys(served?.definitions ?? {}).join(', ');
  return new OperationRouter({
    ...guarding,
    routes: new Map(served && routesOf(served)),
    bodyBytesMax,
    refusals: {
      unauthorized: () => reply(401, { _tag: 'Unauthorized', message: unauthorizedMessage(guarding.token) }),
      unknown: () => refusal(404, `This node has no such operation. It has ${names || 'none'}.`),
      wrongMethod: () => refusal(405, 'An operation is a POST.'),
      tooLarge: () => refusal(413, `The input is larger than ${bodyBytesMax} bytes.`),
    },
    checkHead: checkContentType,
  });
}

/** A web page cannot send JSON's content type without the server's consent. */
function checkContentType({ headers }: IncomingMessage): Reply | undefined {
  const isJson = /^application\/json\s*(?:;|$)/iu.test(headers['content-type'] ?? '');
  return isJson ? undefined : refusal(415, 'Send the input with Content-Type: application/json.');
}

function routesOf({ definitions, operate, timeoutMs = 10_000 }: ServedOperations): [path: string, OperationRoute][] {
  return Object.entries(definitions).map(([name, definition]) => {
    const run = async (body: Buffer): Promise<Reply> => {
      const input = inputOf(body, definition);
      if (typeof input === 'string') return refusal(400, input);
      return replyOf(await operate(name, input, AbortSignal.timeout(timeoutMs)), timeoutMs);
    };
    return [`${operationsPath}${name}`, { changes: definition.changes, methods: ['POST'], run }];
  });
}

function replyOf(outcome: OperationOutcome, timeoutMs: number): Reply {
  if ('result' in outcome) return reply(200, outcome);
  const { declined } = outcome;
  if (declined === 'aborted') {
    return refusal(504, `The actor did not answer within ${timeoutMs / 1_000} s. It may still do the operation.`);
  }
  const isBusy = declined === 'nodeStopped' || declined === 'tooManyOperations';
  return reply(isBusy ? 503 : 409, { declined, message: `The node declined the operation: ${declined}.` });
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
