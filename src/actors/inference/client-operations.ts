/** How a client serves its owner. Generation never waits for a reader. */
import { layerCount } from '../../ml/transformer/shape.ts';
import type { BeginAnswer, InputOf, ModelAnswer, ReadAnswer } from '../../protocols/inference/operations.ts';
import type { InferencePart } from './chart.ts';
import { begin, endRequest, hasRoom, releasedOf } from './client-requests.ts';
import { routeOf } from './client-seats.ts';
import type { Client, ClientStep, Request } from './client-state.ts';

/** How many ended requests wait for their reader, and for how long. */
const endedMax = 1_024;
const endedKeptUs = 60_000_000;

const ownRequest = ({ running, waiting }: Client, name: string): Request | undefined =>
  [...running, ...waiting].find(({ id, isPrivate }) => id === name && isPrivate);

function beginOwn(step: ClientStep, id: string, { prompt, tokensMax, sampling }: InputOf<'inference.begin'>): void {
  const {
    manifest: { shape },
    cacheTokens,
  } = step.state.options;
  const roomTokens = cacheTokens - prompt.length;
  if (prompt.length + tokensMax > shape.contextTokens || roomTokens <= 0) return step.decline(id, 'contextTooLong');
  if (prompt.some((token) => token >= shape.vocabulary)) return step.decline(id, 'badToken');
  if (!hasRoom(step.state)) return step.decline(id, 'busy');
  const { temperature, topK, topP, seed } = sampling;
  const request = begin(step, {
    prompt,
    tokensMax: Math.min(tokensMax, roomTokens),
    sampling: { temperature, topK, topP, seed },
    text: null,
    expected: null,
  });
  step.answer(id, { request } satisfies BeginAnswer);
}

/** An earlier read of the request has timed out, and ends empty. */
function read(step: ClientStep, operation: string, { request, from }: InputOf<'inference.read'>): void {
  const earlier = step.state.readers.find((reader) => reader.request === request);
  if (earlier !== undefined) step.answer(earlier.operation, { tokens: [], end: null, words: '' } satisfies ReadAnswer);
  step.set({ readers: [...step.state.readers.filter((reader) => reader !== earlier), { operation, request, from }] });
}

function cancel(step: ClientStep, id: string, input: InputOf<'inference.cancel'>): void {
  const request = ownRequest(step.state, input.request);
  if (request !== undefined) endRequest(step, request, 'cancelled');
  answerReaders(step);
  step.set({ ended: step.state.ended.filter((ended) => ended.id !== input.request) });
  step.answer(id, {});
}

function describe(step: ClientStep, id: string): void {
  const {
    model: name,
    manifest: { digest, shape, endTokens },
    tokenizer: { blob: tokenizer },
    verifyEvery,
    cacheTokens,
  } = step.state.options;
  const all = { from: 0, to: layerCount(shape) };
  const route = routeOf(step, all, () => false) ?? [];
  const works = (server: string, layer: number): boolean =>
    route.some((hop) => hop.server === server && hop.from <= layer && layer < hop.to);
  const ready = route.length > 0 && (verifyEvery === null || routeOf(step, all, works) !== null);
  const contextTokens = Math.min(shape.contextTokens, cacheTokens);
  step.answer(id, { name, digest, shape, contextTokens, endTokens, tokenizer, ready, route } satisfies ModelAnswer);
}

const operations: Readonly<Record<string, (step: ClientStep, id: string, input: never) => void>> = {
  'inference.begin': beginOwn,
  'inference.read': read,
  'inference.cancel': cancel,
  'inference.model': describe,
};

function answerReaders(step: ClientStep): void {
  const { state } = step;
  const readers = state.readers.filter(({ operation, request: name, from }) => {
    const request = ownRequest(state, name);
    const ended = state.ended.find(({ id }) => id === name);
    if (request !== undefined && request.settled - request.promptTokens <= from) return true;
    const tokens = (request === undefined ? ended?.tokens : releasedOf(request))?.slice(from);
    if (tokens === undefined) step.decline(operation, 'unknownRequest');
    else step.answer(operation, { tokens, end: ended?.end ?? null, words: ended?.words ?? '' } satisfies ReadAnswer);
    return false;
  });
  step.set({ readers });
}

export const clientOperations: InferencePart<Client> = {
  on: {
    operation: (step, { id, name, input }) => operations[name]?.(step, id, input as never),
  },
  settle(step) {
    answerReaders(step);
    step.set({ ended: step.state.ended.filter(({ at }) => at + endedKeptUs > step.mono).slice(-endedMax) });
  },
  dueAt: ({ ended }) => (ended[0]?.at ?? Infinity) + endedKeptUs,
};
