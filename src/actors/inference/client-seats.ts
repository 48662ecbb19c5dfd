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
import { send } from '../define.ts';
import { nextName, type Client, type ClientTurn, type Request } from './client-state.ts';
import { noteConviction } from './receipts/client.ts';
import { note } from './turn.ts';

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

export function learn({ node, now }: ClientTurn, server: NodeId, experience: Experience): void {
  node.experience = { ...node.experience, [server]: { ...experience, learnedAt: now } };
}

/** Tells the servers to cover the layers of one of them with others. */
export function doubtServer({ node, commands, now }: ClientTurn, server: NodeId, reason: DoubtReason): void {
  const stepped = doubt(node.placement, server, reason, now);
  node.placement = stepped.state;
  commands.push(...stepped.commands);
}

export const isLeaving = ({ placement }: Client, server: NodeId): boolean =>
  placement.view[server]?.offer.device.duty === 'leaving';

/** What a server's predicted time is multiplied by in a route; Infinity bars it. */
function priceOf({ node, now }: ClientTurn, server: NodeId): number {
  const { ratio, restsUntil } = experienceOf(node, server);
  if (restsUntil > now) return Infinity;
  return (
    ratio *
    costFactorOfServer(node.receipts, server) *
    costFactorOf(node.placement.view[server]!.offer.device, node.options.devicePolicy)
  );
}

export function routeOf(
  turn: ClientTurn,
  { from, to }: Span,
  isExcluded: (server: NodeId, layer: number) => boolean,
): Hop[] | null {
  return cheapestRoute(turn.node.placement, {
    span: { from, to },
    isExcluded,
    factorOf: (server) => priceOf(turn, server),
  });
}

/** The servers that cannot give a stage a new opinion. */
export const involvedIn = ({ worker, checker, dissent }: Stage): NodeId[] =>
  [worker, checker, ...dissent].flatMap((each) => (each === null ? [] : [each.server]));

/** A split costs a replay and a hop, so a stage that has begun takes one server for all its layers if it can. */
function routeForSeat(turn: ClientTurn, stage: Stage, excluded: readonly NodeId[]): readonly Hop[] | null {
  const isWhole = (server: NodeId): boolean => {
    const { serving, device } = turn.node.placement.view[server]!.offer;
    return serving !== null && serving.from <= stage.from && stage.to <= serving.to && device.duty === 'serving';
  };
  const hasBegun = stage.rows.length > 0 || excluded.length > 0;
  const whole = hasBegun ? routeOf(turn, stage, (server) => excluded.includes(server) || !isWhole(server)) : null;
  return whole === null
    ? routeOf(turn, stage, (server) => excluded.includes(server))
    : [{ ...whole[0]!, to: stage.to }];
}

export function closeSeat(turn: ClientTurn, { stage, duty }: Place): void {
  const { server, session } = stage[duty]!;
  turn.commands.push(send(server, { kind: 'LayerSessionClosed', session }));
  stage[duty] = null;
}

/** Takes a session from its server. `staff` then finds another. */
export function dismiss(turn: ClientTurn, place: Place, reason: Dismissal): void {
  const { request, stage, duty } = place;
  const { server } = stage[duty]!;
  if (reason === 'linkDown') stage[duty] = null;
  else closeSeat(turn, place);
  Object.assign(request, { setbacks: request.setbacks + 1, isHurried: true });
  const experience = experienceOf(turn.node, server);
  if (reason !== 'dissent' && experience.restsUntil <= turn.now)
    learn(turn, server, afterFailure(experience, turn.now));
  note(turn, 'inference-replaced', { ...spanOf(place), server, reason });
}

/**
 * Requests that do not fit into the caches together would push each other out for ever. So the youngest goes back to
 * the queue.
 */
export function deferYoungest(turn: ClientTurn): void {
  const { node } = turn;
  const youngest = node.running.at(-1)!;
  for (const place of placesOf([youngest])) closeSeat(turn, place);
  for (const request of node.running) request.setbacks = 0;
  Object.assign(node, { running: node.running.slice(0, -1), waiting: [youngest, ...node.waiting], isCrowded: true });
  note(turn, 'inference-deferred', { request: youngest.id });
}

export function dismissEverywhere(turn: ClientTurn, server: NodeId, reason: Dismissal): void {
  for (const place of placesOf(turn.node.running))
    if (place.stage[place.duty]!.server === server) dismiss(turn, place, reason);
}

export function convict(turn: ClientTurn, place: Place, { server, reason }: Conviction): void {
  noteConviction(turn, server);
  note(turn, 'inference-convicted', { ...spanOf(place), server, reason });
  dismissEverywhere(turn, server, 'convicted');
  doubtServer(turn, server, 'lies');
  for (const request of turn.node.running) discredit(request, server);
}

/** Fills the empty seats of a stage. Returns false if it has split the stage instead. */
function staffStage(turn: ClientTurn, request: Request, stage: Stage): boolean {
  const assigned = (server: NodeId, duty: Duty): void =>
    note(turn, 'inference-assigned', { ...spanOf({ request, stage }), server, duty });
  // A checker has the keys and values of all but the last window, so it takes over fastest.
  if (stage.worker === null && stage.checker !== null) {
    assigned(stage.checker.server, 'worker');
    Object.assign(stage, { worker: stage.checker, checker: null });
  }
  const vacant = duties.filter(
    (duty) => stage[duty] === null && (duty === 'worker' || turn.node.options.verifyEvery !== null),
  );
  const chosen: NodeId[] = [];
  while (chosen.length < vacant.length) {
    const route = routeForSeat(turn, stage, [...involvedIn(stage), ...chosen]);
    if (route === null) break;
    if (route.length > 1) {
      const cuts = route.slice(1).map(({ from }) => from);
      for (const duty of duties) if (stage[duty] !== null) closeSeat(turn, { request, stage, duty });
      if (stage.rows.length > 0) note(turn, 'inference-split', { ...spanOf({ request, stage }), cuts });
      split(request, stage, cuts);
      return false;
    }
    chosen.push(route[0]!.server);
  }
  for (const [index, server] of chosen.entries()) {
    stage[vacant[index]!] = { server, session: nextName(turn), position: 0, steps: 0, pending: null };
    assigned(server, vacant[index]!);
  }
  return true;
}

export function staff(turn: ClientTurn, request: Request): void {
  for (let index = 0; index < request.stages.length;) if (staffStage(turn, request, request.stages[index]!)) index += 1;
}
