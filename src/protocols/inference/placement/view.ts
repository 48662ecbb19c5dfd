/**
 * What a client or a server knows of the servers. The node asks each server for its offer once per period (a beat),
 * which also measures the round trip.
 */
import { omitKey } from '../../../kernel/collections/maps.ts';
import type { ComputeCommand, RecordCommand, RejectCommand, SendCommand } from '../../../kernel/contract.ts';
import { inIdOrder, parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { CopyingStep } from '../../../kernel/step.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { Manifest } from '../../../ml/transformer/manifest.ts';
import {
  roundTripUsMax,
  serverRole,
  serversMax,
  type Doubt,
  type DoubtReason,
  type LayersOffered,
  type Offer,
  type PlacementMessage,
} from './messages.ts';
import type { PlacementOptions } from './options.ts';
import { isSameSpan, memoryOf, overlapOf, type LayerCosts, type Span } from './spans.ts';
import { missedServers } from './unreached.ts';
import { doubtWords } from './words.ts';

/** What a node knows of one live server. */
export type Sighting = {
  readonly offer: Offer;
  /** Null until the server has answered a question. */
  readonly roundTripUs: Micros | null;
  readonly silentBeats: number;
  /** Set if the server has said that it lacks a span which its offer still contains. */
  readonly denial?: { readonly span: Span; readonly at: Micros };
};

/** The servers that are alive. */
export type View = Readonly<Record<NodeId, Sighting>>;

export type WatchSetup = {
  readonly self: NodeId;
  /** The servers in the node's configuration. The node also accepts offers from other servers. */
  readonly servers: readonly NodeId[];
  readonly manifest: Manifest;
  readonly options: PlacementOptions;
  readonly costs: LayerCosts;
};

export type Watch = {
  readonly setup: WatchSetup;
  readonly view: View;
  /** At most one doubt about each server. */
  readonly doubts: readonly Doubt[];
  /** The time at which the module needs the next input `beat`. */
  readonly beatAt: Micros;
  /** Only at a client: for how many beats each server whose layers the client needs has been missing. */
  readonly missedBeats?: Readonly<Record<NodeId, number>>;
};

export type PlacementCommand = SendCommand | ComputeCommand | RecordCommand | RejectCommand;
export type Stepped<State> = { readonly state: State; readonly commands: readonly PlacementCommand[] };

export type WatchInput =
  /** Waits are counted in beats, so that a node that was paused does not consider all other nodes dead. */
  | { readonly type: 'beat' }
  | { readonly type: 'linkUp' | 'linkDown'; readonly peer: NodeId }
  | { readonly type: 'message'; readonly from: NodeId; readonly message: PlacementMessage };

const silentBeatsMax = 3;

/** Placement compares the states before and after an input, reads no clock but `mono`, and saves nothing. */
export class PlacementStep<State extends Watch = Watch> extends CopyingStep<State, PlacementMessage> {
  declare readonly commands: PlacementCommand[];
}

export const serversOf = (view: View): NodeId[] => inIdOrder(Object.keys(view));

export const isDoubted = ({ doubts }: Watch, server: NodeId, { incarnation }: Offer): boolean =>
  doubts.some((entry) => entry.server === server && entry.incarnation === incarnation);

function askForOffer(step: PlacementStep, server: NodeId): void {
  step.send(server, { kind: 'LayersAsked', sentAt: step.mono, doubts: step.state.doubts });
}

export function askAll(step: PlacementStep): void {
  const { setup, view } = step.state;
  for (const server of inIdOrder(new Set([...setup.servers, ...Object.keys(view)]))) {
    if (server !== setup.self) askForOffer(step, server);
  }
}

/** Notes a doubt about the server that made `offer`, and returns whether it is new. */
export function addDoubt(step: PlacementStep, server: NodeId, offer: Offer, reason: DoubtReason, by: NodeId): boolean {
  if (isDoubted(step.state, server, offer)) return false;
  const otherDoubts = step.state.doubts.filter((entry) => entry.server !== server).slice(1 - serversMax);
  step.set({ doubts: [...otherDoubts, { server, incarnation: offer.incarnation, reason }] });
  step.observe('layers-doubted', { server, reason, by, words: doubtWords(server, offer, reason, by) });
  return true;
}

function refusalOf({ setup: { manifest, costs, self }, view }: Watch, from: NodeId, offer: Offer): string | null {
  const isSpan = (span: Span | null): boolean => span === null || (span.from < span.to && span.to <= costs.count);
  if (from === self || parseNodeId(from)?.role !== serverRole) return 'notALayerServer';
  if (offer.model !== manifest.digest) return 'otherModel';
  if (!isSpan(offer.serving) || !isSpan(offer.fixed?.span ?? null)) return 'badSpan';
  if (memoryOf(costs, offer.serving) > offer.memoryBytes) return 'spanExceedsMemory';
  return from in view || Object.keys(view).length < serversMax - Number(parseNodeId(self)?.role === serverRole)
    ? null
    : 'tooManyServers';
}

const isOffered = ({ serving }: Offer, span: Span): boolean => isSameSpan(overlapOf(serving, span), span);

function hearOffer(step: PlacementStep, from: NodeId, { offer, askedAt }: LayersOffered): void {
  const refusal = refusalOf(step.state, from, offer);
  if (refusal !== null) return step.reject(refusal, from);
  const previous = step.state.view[from];
  let roundTripUs = previous?.roundTripUs ?? null;
  if (askedAt !== null && askedAt <= step.mono) {
    // A slow answer may have waited for a connection or behind weights. So a lower sample replaces the estimate, while
    // a higher sample raises it only by a quarter of the difference.
    const sampleUs = Math.min(roundTripUsMax, step.mono - askedAt);
    roundTripUs = Math.round(Math.min(sampleUs, (3 * (roundTripUs ?? sampleUs) + sampleUs) / 4));
  }
  const isSameOffer = previous?.offer.incarnation === offer.incarnation && previous.offer.revision === offer.revision;
  const denial =
    previous?.denial !== undefined && isOffered(offer, previous.denial.span) ? { denial: previous.denial } : {};
  step.set({
    view: {
      ...step.state.view,
      [from]: { offer: isSameOffer ? previous.offer : offer, roundTripUs, silentBeats: 0, ...denial },
    },
  });
  // The offer of a server that has just moved may come a little after its denial.
  const isDenied = denial.denial !== undefined && step.mono - denial.denial.at > step.state.setup.options.askEvery / 2;
  if (isDenied && addDoubt(step, from, offer, 'refuses', step.state.setup.self)) askAll(step);
  if (previous === undefined && roundTripUs === null) askForOffer(step, from);
}

function loseServer(step: PlacementStep, server: NodeId): void {
  if (!(server in step.state.view)) return;
  step.set({ view: omitKey(step.state.view, server) });
  step.observe('layer-server-lost', { server });
}

/** The part of an input that clients and servers share. */
export function watch(step: PlacementStep, input: WatchInput): void {
  const { setup, view } = step.state;
  if (input.type === 'beat') {
    const agedSightings = Object.entries(view).map(
      ([server, sighting]) => [server, { ...sighting, silentBeats: sighting.silentBeats + 1 }] as const,
    );
    step.set({ view: Object.fromEntries(agedSightings), beatAt: step.mono + setup.options.askEvery });
    askAll(step);
    for (const server of serversOf(view)) if (view[server]!.silentBeats >= silentBeatsMax) loseServer(step, server);
  } else if (input.type === 'message') {
    if (input.message.kind === 'LayersOffered') hearOffer(step, input.from, input.message);
  } else if (input.type === 'linkDown') {
    loseServer(step, input.peer);
  } else if (setup.servers.includes(input.peer) && !(input.peer in view)) {
    askForOffer(step, input.peer);
  }
}

export const startWatch = (setup: WatchSetup): Watch => ({ setup, view: {}, doubts: [], beatAt: 0 });

/** After this many beats, the servers have made a plan without a dead server. */
const missedBeatsMax = 2 * silentBeatsMax;

function reportMissed(step: PlacementStep): void {
  const { setup, view, missedBeats: previousMissedBeats } = step.state;
  const missingServers = missedServers(
    setup.servers,
    new Map(Object.entries(view).map(([server, { offer }]) => [server, offer])),
  );
  if (missingServers.length === 0 && previousMissedBeats === undefined) return;
  const missedBeats = Object.fromEntries(
    missingServers.map((server) => [server, (previousMissedBeats?.[server] ?? 0) + 1]),
  );
  step.set({ missedBeats });
  const doubts = missingServers
    .filter((server) => missedBeats[server]! % missedBeatsMax === 0)
    .map((server): Doubt => ({ server, incarnation: 0, reason: 'unreachable' }));
  if (doubts.length === 0) return;
  // These doubts hold only for the moment, so they are sent once, and are not kept with the others.
  for (const server of serversOf(view)) step.send(server, { kind: 'LayersAsked', sentAt: step.mono, doubts });
}

/** A client's step. `now` is the input's `mono`. */
export function stepWatch(state: Watch, input: WatchInput, now: Micros): Stepped<Watch> {
  const step = new PlacementStep(state, { mono: now });
  watch(step, input);
  if (input.type === 'beat') reportMissed(step);
  return step;
}

/**
 * A client tells the servers that `server` does not serve what it announces. They then assign its layers to other
 * servers.
 */
export function doubt(state: Watch, server: NodeId, reason: DoubtReason, now: Micros): Stepped<Watch> {
  const step = new PlacementStep(state, { mono: now });
  const offer = state.view[server]?.offer;
  if (offer !== undefined && addDoubt(step, server, offer, reason, state.setup.self)) askAll(step);
  return step;
}

/** Notes that a server denies holding a span. The server is doubted if it continues to offer that span. */
export function noteDenial(state: Watch, server: NodeId, { from, to }: Span, now: Micros): Watch {
  const sighting = state.view[server];
  if (sighting === undefined || !isOffered(sighting.offer, { from, to })) return state;
  return { ...state, view: { ...state.view, [server]: { denial: { span: { from, to }, at: now }, ...sighting } } };
}
