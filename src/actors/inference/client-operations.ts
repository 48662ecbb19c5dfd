/** How a client serves its owner. Generation never waits for a reader. */
import type { ValueMap } from '../../kernel/codec.ts';
import { layerCount } from '../../ml/transformer/shape.ts';
import type { BeginAnswer, InputOf, ModelAnswer, ReadAnswer } from '../../protocols/inference/operations.ts';
import { answer, decline } from '../define.ts';
import { begin, endRequest, hasRoom, releasedOf } from './client-requests.ts';
import { routeOf } from './client-seats.ts';
import type { Client, ClientTurn, Request } from './client-state.ts';
import type { Part } from './turn.ts';

/** How many ended requests wait for their reader, and for how long. */
const endedMax = 1_024;
const endedKeptUs = 60_000_000;

const ownRequest = ({ running, waiting }: Client, name: string): Request | undefined =>
  [...running, ...waiting].find(({ id, isPrivate }) => id === name && isPrivate);

function beginOwn(turn: ClientTurn, id: string, { prompt, tokensMax, sampling }: InputOf<'inference.begin'>): void {
  const { node, commands } = turn;
  const {
    manifest: { shape },
    cacheTokens,
  } = node.options;
  const roomTokens = cacheTokens - prompt.length;
  if (prompt.length + tokensMax > shape.contextTokens || roomTokens <= 0)
    return void commands.push(decline(id, 'contextTooLong'));
  if (prompt.some((token) => token >= shape.vocabulary)) return void commands.push(decline(id, 'badToken'));
  if (!hasRoom(node)) return void commands.push(decline(id, 'busy'));
  const { temperature, topK, topP, seed } = sampling;
  const request = begin(turn, {
    prompt,
    tokensMax: Math.min(tokensMax, roomTokens),
    sampling: { temperature, topK, topP, seed },
    text: null,
    expected: null,
  });
  commands.push(answer(id, { request } satisfies BeginAnswer));
}

/** An earlier read of the request has timed out, and ends empty. */
function read({ node, commands }: ClientTurn, operation: string, { request, from }: InputOf<'inference.read'>): void {
  const earlier = node.readers.find((reader) => reader.request === request);
  if (earlier !== undefined)
    commands.push(answer(earlier.operation, { tokens: [], end: null, words: '' } satisfies ReadAnswer));
  node.readers = [...node.readers.filter((reader) => reader !== earlier), { operation, request, from }];
}

function cancel(turn: ClientTurn, id: string, input: InputOf<'inference.cancel'>): void {
  const request = ownRequest(turn.node, input.request);
  if (request !== undefined) endRequest(turn, request, 'cancelled');
  answerReaders(turn);
  turn.node.ended = turn.node.ended.filter((ended) => ended.id !== input.request);
  turn.commands.push(answer(id, {}));
}

function describe(turn: ClientTurn, id: string): void {
  const {
    model: name,
    manifest: { digest, shape, endTokens },
    verifyEvery,
    cacheTokens,
  } = turn.node.options;
  const all = { from: 0, to: layerCount(shape) };
  const route = routeOf(turn, all, () => false) ?? [];
  const works = (server: string, layer: number): boolean =>
    route.some((hop) => hop.server === server && hop.from <= layer && layer < hop.to);
  const ready = route.length > 0 && (verifyEvery === null || routeOf(turn, all, works) !== null);
  const contextTokens = Math.min(shape.contextTokens, cacheTokens);
  turn.commands.push(answer(id, { name, digest, shape, contextTokens, endTokens, ready, route } satisfies ModelAnswer));
}

const operations: Readonly<Record<string, (turn: ClientTurn, id: string, input: never) => void>> = {
  'inference.begin': beginOwn,
  'inference.read': read,
  'inference.cancel': cancel,
  'inference.model': describe,
};

function answerReaders({ node, commands }: ClientTurn): void {
  node.readers = node.readers.filter(({ operation, request: name, from }) => {
    const [request, ended] = [ownRequest(node, name), node.ended.find(({ id }) => id === name)];
    if (request !== undefined && request.settled - request.promptTokens <= from) return true;
    const tokens = (request === undefined ? ended?.tokens : releasedOf(request))?.slice(from);
    if (tokens === undefined) commands.push(decline(operation, 'unknownRequest'));
    else
      commands.push(
        answer(operation, { tokens, end: ended?.end ?? null, words: ended?.words ?? '' } satisfies ReadAnswer),
      );
    return false;
  });
}

export const clientOperations: Part<Client> = {
  on: {
    operation: (turn, { id, name, input }: { id: string; name: string; input: ValueMap }) =>
      operations[name]?.(turn, id, input as never),
  },
  settle(turn) {
    answerReaders(turn);
    turn.node.ended = turn.node.ended.filter(({ at }) => at + endedKeptUs > turn.now).slice(-endedMax);
  },
  dueAt: ({ ended }) => (ended[0]?.at ?? Infinity) + endedKeptUs,
};
