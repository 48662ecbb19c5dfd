/** The life of a request: it waits for its turn, runs, releases verified tokens, and ends. */
import type { EventOf } from '../../authoring/actors/step-actions.ts';
import { Step } from '../../kernel/step.ts';
import type { Micros } from '../../kernel/time.ts';
import { layerCount } from '../../ml/transformer/shape.ts';
import type { DecodeResult } from '../../ml/transformer/task-inputs.ts';
import { isComplete, type Ending } from '../../protocols/inference/observations.ts';
import { whyNoRoute } from '../../protocols/inference/placement/routes.ts';
import type { PlannedRequest } from '../../protocols/inference/requests.ts';
import { draftOf, startTranscript, verifiedTokens, type Stage } from '../../protocols/inference/transcript.ts';
import type { InferencePart } from './chart.ts';
import { closeSeat, placesOf, routeOf, staff } from './client-seats.ts';
import { nextName, type Client, type ClientStep, type Request } from './client-state.ts';
import { endsAtToken, isWhole, relieve, sendSteps } from './client-steps.ts';
import { noteEnd } from './receipts/client.ts';

/** A request fails once it has lost this many servers without releasing a token. */
const setbacksMax = 100;

export const hasRoom = ({ running, waiting, options }: Client): boolean =>
  running.length + waiting.length < options.concurrency + options.queue;

/** `text` is null for a request of the owner. Returns the request's name. */
export function begin(
  step: ClientStep,
  asked: Omit<PlannedRequest, 'at' | 'client' | 'text'> & { readonly text: string | null },
): string {
  const { state } = step;
  const { prompt, tokensMax, sampling, text, expected } = asked;
  const id = nextName(step);
  const request: Request = {
    ...startTranscript(`${state.self} ${id}`, prompt, layerCount(state.options.manifest.shape)),
    id,
    isPrivate: text === null,
    promptTokens: prompt.length,
    tokensMax,
    sampling,
    begunAt: step.mono,
    firstTokenAt: null,
    lastTokenAt: step.mono,
    longestPauseUs: 0,
    advancedAt: step.mono,
    setbacks: 0,
    isHurried: true,
  };
  step.set({ waiting: [...state.waiting, request] });
  step.observe('inference-begun', { request: id, promptTokens: prompt.length, tokensMax, prompt: text, expected });
  return id;
}

export const releasedOf = ({ tokens, promptTokens, settled }: Request): readonly number[] =>
  tokens.slice(promptTokens, settled);

export function endRequest(step: ClientStep, request: Request, end: Ending, words = ''): void {
  const { state } = step;
  const { id, begunAt, firstTokenAt, longestPauseUs } = request;
  const tokens = releasedOf(request);
  for (const place of placesOf([request])) closeSeat(step, place);
  noteEnd(step, request);
  if (state.running.includes(request)) step.set({ isCrowded: false });
  step.set({
    running: state.running.filter((other) => other !== request),
    waiting: state.waiting.filter((other) => other !== request),
  });
  if (request.isPrivate) step.set({ ended: [...state.ended, { id, tokens, end, words, at: step.mono }] });
  step.observe('inference-ended', { request: id, end, words, tokens: tokens.length });
  if (!isComplete(end) || firstTokenAt === null) return;
  step.observe('inference-timed', {
    request: id,
    firstTokenSeconds: (firstTokenAt - begunAt) / 1e6,
    longestPauseSeconds: longestPauseUs / 1e6,
    tokensPerSecond: (1e6 * tokens.length) / Math.max(1, step.mono - begunAt),
  });
}

/** Releases the tokens before `end`. */
function release(step: ClientStep, request: Request, end: number): void {
  const { id, isPrivate, promptTokens, settled, firstTokenAt } = request;
  for (const [offset, token] of request.tokens.slice(settled, end).entries()) {
    step.observe('inference-token', {
      request: id,
      index: settled + offset - promptTokens,
      token: isPrivate ? null : token,
    });
  }
  if (firstTokenAt !== null) request.longestPauseUs = Math.max(request.longestPauseUs, step.mono - request.lastTokenAt);
  Object.assign(request, {
    settled: end,
    firstTokenAt: firstTokenAt ?? step.mono,
    lastTokenAt: step.mono,
    setbacks: 0,
    isHurried: false,
  });
  if (isPrivate) return;
  const key = `text ${id} ${settled}`;
  const index = settled - promptTokens;
  step.set({ decodings: [...step.state.decodings, { key, request: id, index }] });
  const input = { tokenizer: step.state.options.tokenizer, tokens: request.tokens.slice(0, end), from: settled };
  step.compute('inference/decode', key, input);
}

const layersOf = ({ from, to }: Stage): string => (to === from + 1 ? `layer ${from}` : `layers ${from} to ${to - 1}`);

function failureOf(step: ClientStep, request: Request): readonly [Ending, string] {
  const { options, placement } = step.state;
  const afterAllRests: ClientStep = new Step(step.state, { mono: Infinity });
  const unserved = request.stages.find((stage) => stage.worker === null && stage.dissent.length === 0);
  if (unserved !== undefined) {
    const isOffered = routeOf(afterAllRests, unserved, () => false) !== null;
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
    const isOffered = routeOf(afterAllRests, unchecked, (server) => server === unchecked.worker?.server) !== null;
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

function advance(step: ClientStep, request: Request): void {
  const { state } = step;
  const verified = verifiedTokens(request);
  const isOver = verified === request.tokens.length && isWhole(state, request);
  const isAtEndToken = isOver && endsAtToken(state, request);
  const end = verified - (isAtEndToken ? 1 : 0);
  if (end > request.settled) release(step, request, end);
  if (isOver) return endRequest(step, request, isAtEndToken ? 'end' : 'length');
  if (request.advancedAt + state.options.patience <= step.mono || request.setbacks >= setbacksMax) {
    return endRequest(step, request, ...failureOf(step, request));
  }
  relieve(step, request);
  staff(step, request);
  sendSteps(step, request);
}

function settle(step: ClientStep): void {
  const { state } = step;
  step.set({ settledAt: step.mono });
  for (const request of state.running) advance(step, request);
  while (state.planned.length > 0 && state.planned[0]!.at <= step.mono) {
    begin(step, state.planned[0]!);
    step.set({ planned: state.planned.slice(1) });
  }
  while (state.waiting.length > 0 && !state.isCrowded && state.running.length < state.options.concurrency) {
    const request = { ...draftOf(state.waiting[0]!), advancedAt: step.mono };
    step.set({ waiting: state.waiting.slice(1), running: [...state.running, request] });
    advance(step, request);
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

function takeText(step: ClientStep, event: EventOf<'computed' | 'computeFailed'>): void {
  const decoding = step.state.decodings.find(({ key }) => key === event.key);
  if (decoding === undefined) return;
  step.set({ decodings: step.state.decodings.filter((other) => other !== decoding) });
  const { request, index } = decoding;
  if ('result' in event) {
    step.observe('inference-text', { request, index, texts: (event.result as DecodeResult).texts });
  }
}

export const clientRequests: InferencePart<Client> = {
  on: { computed: takeText, computeFailed: takeText },
  settle,
  dueAt,
};
