/**
 * Passes `POST /v1/operations/NAME` to a node's actor.
 *
 * Inputs and results are values in JSON, with bytes as `{"$bytes": hex}`. The actor sees only inputs that its role's
 * schemas accept.
 */
import { isUtf8 } from 'node:buffer';
import type { IncomingMessage } from 'node:http';
import type { OperationDefinition, OperationDefinitions } from '../../../authoring/actors/define.ts';
import { toJsonForm } from '../../../authoring/protocols/schemas/json-form.ts';
import { judgeInput, inputRefusalAt, type InputRefusal, type JudgedInput } from '../../../host/operation-input.ts';
import type { OperationOutcome } from '../../../host/operations.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import { encodedSize } from '../../../kernel/encoding/encoded-size.ts';
import { limits } from '../../../kernel/limits.ts';
import { capitalized } from '../../../kernel/text/plain-words.ts';
import { fromPlain, isRecord } from '../../../kernel/values/rich-values.ts';
import type { HttpSettings } from '../../../platform/http/limits.ts';
import { uncachedHeaders, type Reply } from '../../../platform/http/serving.ts';
import { valueOfJson, valueToJson } from '../../../platform/json-value.ts';
import { operationsPath } from './answers.ts';
import { unauthorizedMessage } from './control-handler.ts';
import { BodyRoom, roomDeadline, smallBodyBytesMax } from './large-bodies.ts';
import { OperationRouter, type Guarding, type ReadingRoute } from './operation-router.ts';

/** The node's process gives a message when it declines. An actor gives only a word. */

export interface ServedOperations {
  readonly definitions: OperationDefinitions;
  /** `signal` ends the wait, and not the operation. */
  readonly operate: (name: string, input: ValueMap, signal: AbortSignal) => Promise<OperationOutcome>;
  /** How long a request waits for the actor; by default ten seconds. */
  readonly timeoutMs?: number;
  /** Set for a user's role. The built-in roles need no large inputs, and some of them serve strangers. */
  readonly takesLarge?: boolean;
}

/** The largest body of a request to a built-in role, or from a caller without the token. */
export const bodyBytesMax = smallBodyBytesMax;

/** A body up to this size is read although it is too large, so that the refusal can name its field. */
const scannedBytesMax = 1_024 * 1_048_576;

/** Where the limits of a node's server differ from the standard. */
export function httpLimitsOf(served: ServedOperations | undefined): HttpSettings & { readonly bodyBytes: number } {
  return served?.takesLarge === true
    ? { bodyBytes: limits.operationBodyBytesMax, receiveMs: 60_000 }
    : { bodyBytes: bodyBytesMax };
}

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

/** `served` is undefined for a role without operations. `advice` ends the refusal of an unknown one. */
export function nodeRouter(served: ServedOperations | undefined, guarding: Guarding, advice = ''): OperationRouter {
  const names = Object.keys(served?.definitions ?? {}).join(', ');
  return new OperationRouter({
    ...guarding,
    routes: new Map(served && routesOf(served)),
    bodyBytesMax: served?.takesLarge === true ? scannedBytesMax : bodyBytesMax,
    refusals: {
      unauthorized: () => reply(401, { _tag: 'Unauthorized', message: unauthorizedMessage(guarding.token) }),
      unknown: () => refusal(404, `This node has no such operation. It has ${names || 'none'}.${advice}`),
      wrongMethod: () => refusal(405, 'An operation is a POST.'),
      tooLarge: () =>
        declinedInput(inputRefusalAt([], `is larger than ${httpLimitsOf(served).bodyBytes} bytes`, 'tooLarge')),
    },
    checkHead: checkContentType,
  });
}

/** A web page cannot send JSON's content type without the server's consent. */
function checkContentType({ headers }: IncomingMessage): Reply | undefined {
  const isJson = /^application\/json\s*(?:;|$)/iu.test(headers['content-type'] ?? '');
  return isJson ? undefined : refusal(415, 'Send the input with Content-Type: application/json.');
}

function routesOf(served: ServedOperations): [path: string, ReadingRoute][] {
  const { definitions, operate, timeoutMs = 10_000 } = served;
  const requests = new BodyRoom();
  const replies = new BodyRoom();
  const bytesMax = httpLimitsOf(served).bodyBytes;
  return Object.entries(definitions).map(([name, definition]) => {
    const { changes } = definition;
    const serve: ReadingRoute['serve'] = (request, gone, hasToken) =>
      requests.withBody(request, { changes, bytesMax: hasToken ? bytesMax : bodyBytesMax, gone }, async (body) => {
        if (body === 'busy') return busyReply();
        const read = Buffer.isBuffer(body) ? fieldsIn(body) : body;
        const judged = 'input' in read ? judgeInput(definitions, name, read.input) : read;
        if ('declined' in judged) return declinedInput(judged, !hasToken && bytesMax > bodyBytesMax);
        const outcome = await operate(name, judged.input, AbortSignal.timeout(timeoutMs));
        if ('message' in outcome) return reply(409, outcome);
        if ('declined' in outcome) return declinedReply(outcome.declined, timeoutMs);
        return resultReply(definition, outcome.result, replies, gone);
      });
    return [`${operationsPath}${name}`, { changes, methods: ['POST'], serve }];
  });
}

function busyReply(): Reply {
  const busy = reply(503, { code: 'BACKPRESSURE', message: 'Too many large values are under way. Try again in 1 s.' });
  return { ...busy, headers: { ...busy.headers, 'Retry-After': 1 } };
}

function declinedInput({ declined, field, message }: InputRefusal, needsTokenForMore = false): Reply {
  const advice = declined === 'tooLarge' && needsTokenForMore ? ' A larger request needs the token.' : '';
  const problem = { declined, ...(field !== '' && { field }), message: `${capitalized(message)}.${advice}` };
  return reply(declined === 'tooLarge' ? 413 : 400, problem);
}

function declinedReply(declined: string, timeoutMs: number): Reply {
  if (declined === 'aborted') {
    return refusal(504, `The actor did not answer within ${timeoutMs / 1_000} s. It may still do the operation.`);
  }
  if (declined === 'outcomeUnknown') {
    return reply(504, { declined, message: 'The actor has given the call up. The operation may still take effect.' });
  }
  const isBusy = declined === 'nodeStopped' || declined === 'tooManyOperations';
  return reply(isBusy ? 503 : 409, { declined, message: `The node declined the operation: ${declined}.` });
}

async function resultReply(
  definition: OperationDefinition,
  plain: Value,
  room: BodyRoom,
  gone: AbortSignal,
): Promise<Reply> {
  const bytes = encodedSize(plain);
  if (bytes > limits.resultBytesMax) {
    return refusal(
      500,
      `The operation is done, but its result is larger than ${limits.resultBytesMax} bytes: ask for less.`,
    );
  }
  // A waiting result takes memory. A read can be repeated, but a change is done, and must be answered.
  const sent = await room.enter(definition.changes, 2 * bytes, definition.changes ? gone : roomDeadline(gone));
  if (sent === undefined) return busyReply();
  try {
    const rich = fromPlain(plain);
    return { ...reply(200, { result: rich === plain ? plain : toJsonForm(definition.result, rich) }), sent };
  } catch (error) {
    sent();
    throw error;
  }
}

/** The fields of a body with their escapes undone, which have yet to be judged. */
function fieldsIn(body: Buffer): JudgedInput {
  if (!isUtf8(body)) return inputRefusalAt([], 'is not UTF-8');
  let json: unknown;
  try {
    json = body.length === 0 ? {} : JSON.parse(new TextDecoder().decode(body));
  } catch (error) {
    const position = /position \d+/u.exec(String(error))?.[0];
    return inputRefusalAt([], `is not JSON${position === undefined ? '' : ` from ${position} on`}`);
  }
  if (!isRecord(json)) return inputRefusalAt([], 'must be a JSON object');
  const input = valueOfJson(json);
  if (isRecord(input)) return { input };
  const wrong = Object.entries(json).find(([field, part]) => !isRecord(valueOfJson({ [field]: part })));
  const rule = 'bytes are {"$bytes": "lower-case hexadecimal digits"}, and a key that begins with $ needs a second $';
  return inputRefusalAt(wrong === undefined ? [] : [wrong[0]], `has a wrong escape: ${rule}`);
}
