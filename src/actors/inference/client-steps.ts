/** How a client sends steps, takes their results, and deals with servers that are late. */
import type { EventOf } from '../../authoring/actors/step-actions.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { backOff, type Micros } from '../../kernel/time.ts';
import { afterMiss, afterResult, deadlineUs } from '../../protocols/inference/deadlines.ts';
import type { InferenceMessage, LayerStep } from '../../protocols/inference/messages.ts';
import { payloadOf, positionsIn, rowsOf } from '../../protocols/inference/payloads.ts';
import { hopUs } from '../../protocols/inference/placement/routes.ts';
import { noteDenial } from '../../protocols/inference/placement/view.ts';
import { costFactorOfServer } from '../../protocols/inference/receipts/dues.ts';
import {
  accept,
  inputsOf,
  prefixOf,
  reachOf,
  undrawn,
  type Conviction,
  type Row,
} from '../../protocols/inference/transcript.ts';
import type { InferencePart } from './chart.ts';
import {
  convict,
  deferYoungest,
  dismiss,
  dismissEverywhere,
  doubtServer,
  experienceOf,
  involvedIn,
  isLeaving,
  learn,
  placesOf,
  routeOf,
  spanOf,
  type Place,
} from './client-seats.ts';
import type { Client, ClientStep, Request } from './client-state.ts';
import { noteAnswer } from './receipts/client.ts';

/**
 * After this share of its patience, a client tells placement that a server is silent, so that others take its layers.
 */
const silentShare = 1 / 32;
/** After this share, it takes the server for gone. */
const goneShare = 1 / 4;
/** No deadline is longer than this share, so that a server cannot make a request fail by claiming to be slow. */
const lateShare = 1 / 2;
/** A replacement must replay the context, so it pays only against a server that is this many times slower. */
const spareFactor = 8;
/**
 * A request that is refused as `full` tries other servers. After this many setbacks, the client runs fewer requests.
 */
const crowdedSetbacks = 4;

export const endsAtToken = ({ options }: Client, { tokens, promptTokens }: Request): boolean =>
  tokens.length > promptTokens && options.manifest.endTokens.includes(tokens.at(-1)!);

export const isWhole = (client: Client, request: Request): boolean =>
  request.tokens.length === request.promptTokens + request.tokensMax || endsAtToken(client, request);

/** The step that a seat has under way. */
function layerStepOf({ options }: Client, { request, stage, duty }: Place): LayerStep {
  const { session, steps, position, pending } = stage[duty]!;
  const end = position + pending!.count;
  return {
    kind: 'LayerStep',
    session,
    step: steps,
    model: options.manifest.digest,
    from: stage.from,
    to: stage.to,
    position,
    prefix: prefixOf(request, end),
    ...payloadOf(inputsOf(request, stage, position, end)),
    draw: pending!.drawn === 0 ? null : { sampling: request.sampling, last: pending!.drawn },
  };
}

/**
 * Bounds a server's own deadline, which grows as the server slows down little by little, by what spare servers would
 * take. A spare may lie about its speed to push honest servers out. So one that has just failed does not count, and
 * each setback doubles the least bound.
 */
function allowedUs(step: ClientStep, { request, stage }: Place, count: number, ownUs: Micros): Micros {
  const { state } = step;
  const { deadlineMin, patience } = state.options;
  const leastUs = backOff(deadlineMin, request.setbacks);
  const isNoSpare = (server: NodeId): boolean => {
    const { failures, restsUntil } = experienceOf(state, server);
    return involvedIn(stage).includes(server) || (failures > 0 && step.mono < restsUntil + lateShare * patience);
  };
  const spare = ownUs > leastUs ? routeOf(step, stage, isNoSpare) : null;
  const spareUs = spare?.reduce(
    (sum, hop) => sum + experienceOf(state, hop.server).ratio * hopUs(state.placement, hop, count),
    0,
  );
  return Math.ceil(Math.min(ownUs, lateShare * patience, Math.max(leastUs, spareFactor * (spareUs ?? Infinity))));
}

export function sendSteps(step: ClientStep, request: Request): void {
  const { state } = step;
  const { verifyEvery, chunkTokens, deadlineMin } = state.options;
  const pace = { window: verifyEvery ?? 1, isWhole: isWhole(state, request), isHurried: request.isHurried };
  for (const place of placesOf([request])) {
    const { stage, duty } = place;
    const seat = stage[duty]!;
    const count = Math.min(chunkTokens, reachOf(request, stage, duty, pace) - seat.position);
    if (seat.pending !== null || count <= 0) continue;
    const drawn =
      stage === request.stages.at(-1) ? Math.max(0, Math.min(count, seat.position + count + 1 - request.settled)) : 0;
    // Placement may have lost sight of a server that still answers.
    const expectedUs =
      hopUs(state.placement, { server: seat.server, from: stage.from, to: stage.to }, count) || deadlineMin;
    const lateAt =
      step.mono + allowedUs(step, place, count, deadlineUs(experienceOf(state, seat.server), expectedUs, deadlineMin));
    Object.assign(seat, {
      steps: seat.steps + 1,
      pending: { count, drawn, sentAt: step.mono, expectedUs, lateAt, repeatAt: lateAt },
    });
    step.send(seat.server, layerStepOf(state, place));
  }
}

/**
 * Replaces servers that are late or want to leave, where others can take their layers. Otherwise it repeats a late
 * step.
 */
export function relieve(step: ClientStep, request: Request): void {
  const { state } = step;
  for (const place of placesOf([request])) {
    const seat = place.stage[place.duty]!;
    const { server, pending } = seat;
    const isLate = pending !== null && pending.lateAt <= step.mono;
    if (costFactorOfServer(state.receipts, server) === Infinity) {
      dismiss(step, place, 'unsigned');
      continue;
    }
    if (!isLate && !isLeaving(state, server)) continue;
    const involved = involvedIn(place.stage);
    // A server that wants to leave would soon hand the layers back, so it replaces only one that seems gone.
    const isGone =
      isLate && (!(server in state.placement.view) || step.mono - pending.sentAt >= goneShare * state.options.patience);
    if (
      routeOf(step, place.stage, (other) => involved.includes(other) || (!isGone && isLeaving(state, other))) !== null
    ) {
      if (isLate) {
        learn(step, server, afterMiss(experienceOf(state, server), pending.expectedUs, step.mono - pending.sentAt));
      }
      dismiss(step, place, isLate ? 'slow' : 'leaving');
    } else if (isLate && pending.repeatAt <= step.mono) {
      seat.pending = { ...pending, repeatAt: 2 * step.mono - pending.sentAt };
      step.send(server, layerStepOf(state, place));
      if (step.mono - pending.sentAt >= silentShare * state.options.patience) doubtServer(step, server, 'silent');
    }
  }
}

/** Finds the place that waits for this answer. Undefined if the step was rolled back, or was answered before. */
function placeOf(
  { running }: Client,
  server: NodeId,
  { session, step }: Pick<LayerStep, 'session' | 'step'>,
): Place | undefined {
  return placesOf(running).find(({ stage, duty }) => {
    const seat = stage[duty]!;
    return seat.session === session && seat.server === server && seat.steps === step && seat.pending !== null;
  });
}

/** Enters well-formed rows into the transcript. */
function takeRows(step: ClientStep, place: Place, rows: readonly Row[]): readonly Conviction[] {
  const { request, stage, duty } = place;
  const seat = stage[duty]!;
  const guess = request.tokens;
  const convictions = accept(request, stage, seat, rows, step.state.options.verifyEvery !== null);
  const last = request.tokens.length - 1;
  const isRolledBack = last < guess.length && request.tokens[last] !== guess[last];
  if (isRolledBack) step.observe('inference-rolled-back', { request: request.id, tokens: guess.length - last });
  if (stage.dissent.some(({ server }) => server === seat.server)) {
    const servers = [stage.author!, ...stage.dissent.map(({ server }) => server)];
    step.observe('inference-disputed', { ...spanOf(place), position: stage.verified, servers });
    dismiss(step, place, 'dissent');
  }
  return convictions;
}

function takeResult(step: ClientStep, { from: server, message }: EventOf<'LayerStepDone', InferenceMessage>): void {
  const { state } = step;
  const place = placeOf(state, server, message);
  if (place === undefined) return;
  const { request, stage, duty } = place;
  const { count, drawn, expectedUs, sentAt } = stage[duty]!.pending!;
  const { shape } = state.options.manifest;
  const isHead = stage === request.stages.at(-1);
  if (positionsIn(shape, message, isHead) !== (isHead ? drawn : count)) {
    step.reject('malformedResult', { server });
    return convict(step, place, { server, reason: 'malformed' });
  }
  learn(step, server, afterResult(experienceOf(state, server), expectedUs, step.mono - sentAt));
  request.advancedAt = step.mono;
  noteAnswer(step, request, stage, stage[duty]!, message);
  const rows = [...Array.from({ length: isHead ? count - drawn : 0 }, () => undrawn), ...rowsOf(shape, message)];
  for (const conviction of takeRows(step, place, rows)) convict(step, place, conviction);
}

/** A refusal convicts no server: a false row from an earlier span can make an honest one overflow. */
function takeRefusal(step: ClientStep, { from: server, message }: EventOf<'LayerStepRefused', InferenceMessage>): void {
  const { state } = step;
  const place = placeOf(state, server, message);
  if (place === undefined) return;
  dismiss(step, place, message.reason);
  if (message.reason === 'full' && place.request.setbacks >= crowdedSetbacks && state.running.length > 1) {
    deferYoungest(step);
  }
  if (message.reason === 'notHeld') {
    step.set({ placement: noteDenial(state.placement, server, place.stage, step.mono) });
  }
  if (message.reason === 'failed' || message.reason === 'otherModel') doubtServer(step, server, 'refuses');
}

export const clientSteps: InferencePart<Client, InferenceMessage> = {
  on: {
    LayerStepDone: takeResult,
    LayerStepRefused: takeRefusal,
    linkDown: (step, { peer }) => dismissEverywhere(step, peer, 'linkDown'),
  },
  dueAt: ({ running }) =>
    Math.min(...placesOf(running).map(({ stage, duty }) => stage[duty]!.pending?.repeatAt ?? Infinity)),
};
