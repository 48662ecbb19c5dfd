/** The life of a request: it waits for its turn, runs, releases verified tokens, and ends. */
import type { Micros } from '../../kernel/time.ts';
import { layerCount } from '../../ml/transformer/shape.ts';
import type { DecodeResult } from '../../ml/transformer/task-inputs.ts';
import { isComplete, type Ending } from '../../protocols/inference/observations.ts';
import { whyNoRoute } from '../../protocols/inference/placement/routes.ts';
import type { PlannedRequest } from '../../protocols/inference/requests.ts';
import { draftOf, startTranscript, verifiedTokens, type Stage } from '../../protocols/inference/transcript.ts';
import { compute, type RoleEvent } from '../define.ts';
import { closeSeat, placesOf, routeOf, staff } from './client-seats.ts';
import { nextName, type Client, type ClientTurn, type Request } from './client-state.ts';
import { endsAtToken, isWhole, relieve, sendSteps } from './client-steps.ts';
import { noteEnd } from './receipts/client.ts';
import { note, type Part } from './turn.ts';

/** A request fails once it has lost this many servers without releasing a token. */
const setbacksMax = 100;

export const hasRoom = ({ running, waiting, options }: Client): boolean =>
  running.length + waiting.length < options.concurrency + options.queue;

/** `text` is null for a request of the owner. Returns the request's name. */
export function begin(
  turn: ClientTurn,
  asked: Omit<PlannedRequest, 'at' | 'client' | 'text'> & { readonly text: string | null },
): string {
  const { node, now } = turn;
  const { prompt, tokensMax, sampling, text, expected } = asked;
  const id = nextName(turn);
  node.waiting = [
    ...node.waiting,
    {
      ...startTranscript(`${node.self} ${id}`, prompt, layerCount(node.options.manifest.shape)),
      id,
      isPrivate: text === null,
      promptTokens: prompt.length,
      tokensMax,
      sampling,
      begunAt: now,
      firstTokenAt: null,
      lastTokenAt: now,
      longestPauseUs: 0,
      advancedAt: now,
      setbacks: 0,
      isHurried: true,
    },
  ];
  note(turn, 'inference-begun', { request: id, promptTokens: prompt.length, tokensMax, prompt: text, expected });
  return id;
}

export const releasedOf = ({ tokens, promptTokens, settled }: Request): readonly number[] =>
  tokens.slice(promptTokens, settled);

export function endRequest(turn: ClientTurn, request: Request, end: Ending, words = ''): void {
  const { node, now } = turn;
  const { id, begunAt, firstTokenAt, longestPauseUs } = request;
  const tokens = releasedOf(request);
  for (const place of placesOf([request])) closeSeat(turn, place);
  noteEnd(turn, request);
  if (node.running.includes(request)) node.isCrowded = false;
  node.running = node.running.filter((other) => other !== request);
  node.waiting = node.waiting.filter((other) => other !== request);
  if (request.isPrivate) node.ended = [...node.ended, { id, tokens, end, words, at: now }];
  note(turn, 'inference-ended', { request: id, end, words, tokens: tokens.length });
  if (!isComplete(end) || firstTokenAt === null) return;
  note(turn, 'inference-timed', {
    request: id,
    firstTokenSeconds: (firstTokenAt - begunAt) / 1e6,
    longestPauseSeconds: longestPauseUs / 1e6,
    tokensPerSecond: (1e6 * tokens.length) / Math.max(1, now - begunAt),
  });
}

/** Releases the tokens before `end`. */
function release(turn: ClientTurn, request: Request, end: number): void {
  const { node, now } = turn;
  const { id, isPrivate, promptTokens, settled, firstTokenAt } = request;
  for (const [offset, token] of request.tokens.slice(settled, end).entries()) {
    note(turn, 'inference-token', {
      request: id,
      index: settled + offset - promptTokens,
      token: isPrivate ? null : token,
    });
  }
  if (firstTokenAt !== null) request.longestPauseUs = Math.max(request.longestPauseUs, now - request.lastTokenAt);
  Object.assign(request, {
    settled: end,
    firstTokenAt: firstTokenAt ?? now,
    lastTokenAt: now,
    setbacks: 0,
    isHurried: false,
  });
  if (isPrivate) return;
  const [key, index] = [`text ${id} ${settled}`, settled - promptTokens];
  node.decodings = [...node.decodings, { key, request: id, index }];
  const input = { tokenizer: node.options.tokenizer, tokens: request.tokens.slice(0, end), from: settled };
  turn.commands.push(compute('inference/decode', key, input));
}

const layersOf = ({ from, to }: Stage): string => (to === from + 1 ? `layer ${from}` : `layers ${from} to ${to - 1}`);

function failureOf(turn: ClientTurn, request: Request): readonly [Ending, string] {
  const { options, placement } = turn.node;
  const unserved = request.stages.find((stage) => stage.worker === null && stage.dissent.length === 0);
  if (unserved !== undefined) {
    const isOffered = routeOf({ ...turn, now: Infinity }, unserved, () => false) !== null;
    const why = isOffered ? 'the servers that hold them refuse or fail' : whyNoRoute(placement);
    return ['noRoute', `no route leads through ${layersOf(unserved)}: ${why}`];
  }
  const unchecked = request.stages.find(({ checker }) => checker === null && options.verifyEvery !== null);
  if (unchecked !== undefined && unchecked.dissent.length > 0) {
    const servers = [unchecked.author, ...unchecked.dissent.map(({ server }) => server)].join(' and ');
    return [
      'noSecondOpinion',
      `${servers} disagree about ${layersOf(unchecked)}, and no other server can decide: add one`,
    ];
  }
  if (unchecked !== undefined) {
    const isOffered =
      routeOf({ ...turn, now: Infinity }, unchecked, (server) => server === unchecked.worker?.server) !== null;
    const why = isOffered ? 'the others that hold them refuse or fail' : 'add one, or set inference.verifyEvery to off';
    return ['noSecondOpinion', `no second server checks ${layersOf(unchecked)}: ${why}`];
  }
  const silent = new Set(
    placesOf([request]).flatMap(({ stage, duty }) => (stage[duty]!.pending === null ? [] : [stage[duty]!.server])),
  );
  const why =
    request.setbacks >= setbacksMax
      ? `it lost ${setbacksMax} servers in a row`
      : `${[...silent].join(' and ')} did not answer`;
  return ['noProgress', `the request stands still: ${why}`];
}

function advance(turn: ClientTurn, request: Request): void {
  const { node, now } = turn;
  const verified = verifiedTokens(request);
  const isOver = verified === request.tokens.length && isWhole(node, request);
  const isAtEndToken = isOver && endsAtToken(node, request);
  const end = verified - (isAtEndToken ? 1 : 0);
  if (end > request.settled) release(turn, request, end);
  if (isOver) return endRequest(turn, request, isAtEndToken ? 'end' : 'length');
  if (request.advancedAt + node.options.patience <= now || request.setbacks >= setbacksMax) {
    return endRequest(turn, request, ...failureOf(turn, request));
  }
  relieve(turn, request);
  staff(turn, request);
  sendSteps(turn, request);
}

function settle(turn: ClientTurn): void {
  const { node, now } = turn;
  node.settledAt = now;
  for (const request of node.running) advance(turn, request);
  while (node.planned.length > 0 && node.planned[0]!.at <= now) {
    begin(turn, node.planned[0]!);
    node.planned = node.planned.slice(1);
  }
  while (node.waiting.length > 0 && !node.isCrowded && node.running.length < node.options.concurrency) {
    const request = { ...draftOf(node.waiting[0]!), advancedAt: now };
    Object.assign(node, { waiting: node.waiting.slice(1), running: [...node.running, request] });
    advance(turn, request);
  }
}

/** A seat may be filled once a server has rested. */
function dueAt({ planned, running, experience, options, settledAt }: Client): Micros {
  const rests =
    running.length === 0
      ? []
      : Object.values(experience)
          .map(({ restsUntil }) => restsUntil)
          .filter((at) => at > settledAt);
  return Math.min(
    planned[0]?.at ?? Infinity,
    ...running.map(({ advancedAt }) => advancedAt + options.patience),
    ...rests,
  );
}

function takeText(
  turn: ClientTurn,
  event: Extract<RoleEvent, { readonly type: 'computed' | 'computeFailed' }> & { key: string },
): void {
  const decoding = turn.node.decodings.find(({ key }) => key === event.key);
  if (decoding === undefined) return;
  turn.node.decodings = turn.node.decodings.filter((other) => other !== decoding);
  const { request, index } = decoding;
  if ('result' in event) note(turn, 'inference-text', { request, index, texts: (event.result as DecodeResult).texts });
}

export const clientRequests: Part<Client> = { on: { computed: takeText, computeFailed: takeText }, settle, dueAt };
