/** How a client chooses the servers of a request, and replaces them. */
import type { NodeId } from '../../kernel/ids.ts';
import { costFactorOf } from '../../protocols/device-policy/rules.ts';
import { afterFailure, noExperience, type Experience } from '../../protocols/inference/deadlines.ts';
import type { Dismissal, Duty } from '../../protocols/inference/observations.ts';
import type { DoubtReason } from '../../protocols/inference/placement/messages.ts';
import { cheapestRoute } from '../../protocols/inference/placement/routes.ts';
import type { Hop, Span } from '../../protocols/inference/placement/spans.ts';
import { doubt } from '../../protocols/inference/placement/view.ts';
import { costFactorOfServer } from '../../protocols/inference/receipts/dues.ts';
import { discredit, duties, split, type Conviction, type Stage } from '../../protocols/inference/transcript.ts';
import { nextName, type Client, type ClientStep, type Request } from './client-state.ts';
import { noteConviction } from './receipts/client.ts';

/** Where a session belongs. */
export type Place = { readonly request: Request; readonly stage: Stage; readonly duty: Duty };

export const placesOf = (requests: readonly Request[]): Place[] =>
  requests.flatMap((request) =>
    request.stages.flatMap((stage) => duties.flatMap((duty) => (stage[duty] ? [{ request, stage, duty }] : []))),
  );

export const spanOf = ({ request, stage: { from, to } }: Omit<Place, 'duty'>) => ({ request: request.id, from, to });

/**
 * A server that counts as slow gets no steps that could show otherwise. So a client forgets what it has not confirmed
 * for this long.
 */
const rememberedUs = 300_000_000;

export function experienceOf({ experience, settledAt }: Client, server: NodeId): Experience {
  const known = experience[server];
  return known !== undefined && settledAt < known.learnedAt + rememberedUs ? known : noExperience;
}

export function learn(step: ClientStep, server: NodeId, experience: Experience): void {
  step.set({ experience: { ...step.state.experience, [server]: { ...experience, learnedAt: step.mono } } });
}

/** Tells the servers to cover the layers of one of them with others. */
export function doubtServer(step: ClientStep, server: NodeId, reason: DoubtReason): void {
  const stepped = doubt(step.state.placement, server, reason, step.mono);
  step.set({ placement: stepped.state });
  step.issue(...stepped.commands);
}

export const isLeaving = ({ placement }: Client, server: NodeId): boolean =>
  placement.view[server]?.offer.device.duty === 'leaving';

/** What a server's predicted time is multiplied by in a route; Infinity bars it. */
function priceOf(step: ClientStep, server: NodeId): number {
  const { state } = step;
  const { ratio, restsUntil } = experienceOf(state, server);
  if (restsUntil > step.mono) return Infinity;
  return (
    ratio *
    costFactorOfServer(state.receipts, server) *
    costFactorOf(state.placement.view[server]!.offer.device, state.options.devicePolicy)
  );
}

export function routeOf(
  step: ClientStep,
  { from, to }: Span,
  isExcluded: (server: NodeId, layer: number) => boolean,
): Hop[] | null {
  return cheapestRoute(step.state.placement, {
    span: { from, to },
    isExcluded,
    factorOf: (server) => priceOf(step, server),
  });
}

/** The servers that cannot give a stage a new opinion. */
export const involvedIn = ({ worker, checker, dissent }: Stage): NodeId[] =>
  [worker, checker, ...dissent].flatMap((each) => (each === null ? [] : [each.server]));

/** A split costs a replay and a hop, so a stage that has begun takes one server for all its layers if it can. */
function routeForSeat(step: ClientStep, stage: Stage, excluded: readonly NodeId[]): readonly Hop[] | null {
  const isWhole = (server: NodeId): boolean => {
    const { serving, device } = step.state.placement.view[server]!.offer;
    return serving !== null && serving.from <= stage.from && stage.to <= serving.to && device.duty === 'serving';
  };
  const hasBegun = stage.rows.length > 0 || excluded.length > 0;
  const whole = hasBegun ? routeOf(step, stage, (server) => excluded.includes(server) || !isWhole(server)) : null;
  return whole === null
    ? routeOf(step, stage, (server) => excluded.includes(server))
    : [{ ...whole[0]!, to: stage.to }];
}

export function closeSeat(step: ClientStep, { stage, duty }: Place): void {
  const { server, session } = stage[duty]!;
  step.send(server, { kind: 'LayerSessionClosed', session });
  stage[duty] = null;
}

/** Takes a session from its server. `staff` then finds another. */
export function dismiss(step: ClientStep, place: Place, reason: Dismissal): void {
  const { request, stage, duty } = place;
  const { server } = stage[duty]!;
  if (reason === 'linkDown') stage[duty] = null;
  else closeSeat(step, place);
  Object.assign(request, { setbacks: request.setbacks + 1, isHurried: true });
  const experience = experienceOf(step.state, server);
  if (reason !== 'dissent' && experience.restsUntil <= step.mono) {
    learn(step, server, afterFailure(experience, step.mono));
  }
  step.observe('inference-replaced', { ...spanOf(place), server, reason });
}

/**
 * Requests that do not fit into the caches together would push each other out for ever. So the youngest goes back to
 * the queue.
 */
export function deferYoungest(step: ClientStep): void {
  const { state } = step;
  const youngest = state.running.at(-1)!;
  for (const place of placesOf([youngest])) closeSeat(step, place);
  for (const request of state.running) request.setbacks = 0;
  step.set({ running: state.running.slice(0, -1), waiting: [youngest, ...state.waiting], isCrowded: true });
  step.observe('inference-deferred', { request: youngest.id });
}

export function dismissEverywhere(step: ClientStep, server: NodeId, reason: Dismissal): void {
  for (const place of placesOf(step.state.running)) {
    if (place.stage[place.duty]!.server === server) dismiss(step, place, reason);
  }
}

export function convict(step: ClientStep, place: Place, { server, reason }: Conviction): void {
  noteConviction(step, server);
  step.observe('inference-convicted', { ...spanOf(place), server, reason });
  dismissEverywhere(step, server, 'convicted');
  doubtServer(step, server, 'lies');
  for (const request of step.state.running) discredit(request, server);
}

/** Fills the empty seats of a stage. Returns false if it has split the stage instead. */
function staffStage(step: ClientStep, request: Request, stage: Stage): boolean {
  const assigned = (server: NodeId, duty: Duty): void =>
    step.observe('inference-assigned', { ...spanOf({ request, stage }), server, duty });
  // A checker has the keys and values of all but the last window, so it takes over fastest.
  if (stage.worker === null && stage.checker !== null) {
    assigned(stage.checker.server, 'worker');
    Object.assign(stage, { worker: stage.checker, checker: null });
  }
  const vacant = duties.filter(
    (duty) => stage[duty] === null && (duty === 'worker' || step.state.options.verifyEvery !== null),
  );
  const chosen: NodeId[] = [];
  while (chosen.length < vacant.length) {
    const route = routeForSeat(step, stage, [...involvedIn(stage), ...chosen]);
    if (route === null) break;
    if (route.length > 1) {
      const cuts = route.slice(1).map(({ from }) => from);
      for (const duty of duties) if (stage[duty] !== null) closeSeat(step, { request, stage, duty });
      if (stage.rows.length > 0) step.observe('inference-split', { ...spanOf({ request, stage }), cuts });
      split(request, stage, cuts);
      return false;
    }
    chosen.push(route[0]!.server);
  }
  for (const [index, server] of chosen.entries()) {
    stage[vacant[index]!] = { server, session: nextName(step), position: 0, steps: 0, pending: null };
    assigned(server, vacant[index]!);
  }
  return true;
}

export function staff(step: ClientStep, request: Request): void {
  for (let index = 0; index < request.stages.length;) if (staffStage(step, request, request.stages[index]!)) index += 1;
}
