/**
 * What a client or a server knows of the servers. It asks each for its offer once a period, which also measures the
 * round trip.
 */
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

export type Sighting = {
  readonly offer: Offer;
  /** Null until the server has answered a question. */
  readonly roundTripUs: Micros | null;
  readonly silentBeats: number;
  /** When it said that it lacks a span which its offer still has. */
  readonly denial?: { readonly span: Span; readonly at: Micros };
};

/** The servers that are alive. */
export type View = Readonly<Record<NodeId, Sighting>>;

export type WatchSetup = {
  readonly self: NodeId;
  /** The servers of its configuration. It also takes offers from others. */
  readonly servers: readonly NodeId[];
  readonly manifest: Manifest;
  readonly options: PlacementOptions;
  readonly costs: LayerCosts;
};

export type Watch = {
  readonly setup: WatchSetup;
  readonly view: View;
  /** At most one about each server. */
  readonly doubts: readonly Doubt[];
  /** When the module needs the input `beat`. */
  readonly beatAt: Micros;
  /** Only at a client: for how many beats it has missed each server whose layers it needs. */
  readonly missedBeats?: Readonly<Record<NodeId, number>>;
};

export type PlacementCommand = SendCommand | ComputeCommand | RecordCommand | RejectCommand;
export type Stepped<State> = { readonly state: State; readonly commands: readonly PlacementCommand[] };

export type WatchInput =
  /** Waits count beats, so a node that was paused does not take all others for dead. */
  | { readonly type: 'beat' }
  | { readonly type: 'linkUp' | 'linkDown'; readonly peer: NodeId }
  | { readonly type: 'message'; readonly from: NodeId; readonly message: PlacementMessage };

const silentBeatsMax = 3;

/** Placement compares the states before and after an input, reads no clock but `mono`, and saves nothing. */
export class PlacementStep<State extends Watch = Watch> extends CopyingStep<State, PlacementMessage> {
  declare readonly commands: PlacementCommand[];
}

export const without = <Item>(map: Readonly<Record<string, Item>>, key: string): Record<string, Item> =>
  Object.fromEntries(Object.entries(map).filter(([other]) => other !== key));

export const serversOf = (view: View): NodeId[] => inIdOrder(Object.keys(view));

export const isDoubted = ({ doubts }: Watch, server: NodeId, { incarnation }: Offer): boolean =>
  doubts.some((one) => one.server === server && one.incarnation === incarnation);

function ask(step: PlacementStep, server: NodeId): void {
  step.send(server, { kind: 'LayersAsked', sentAt: step.mono, doubts: step.state.doubts });
}

export function askAll(step: PlacementStep): void {
  const { setup, view } = step.state;
  for (const server of inIdOrder(new Set([...setup.servers, ...Object.keys(view)]))) {
    if (server !== setup.self) ask(step, server);
  }
}

/** Notes a doubt about the server that made `offer`, and returns whether it is new. */
export function addDoubt(step: PlacementStep, server: NodeId, offer: Offer, reason: DoubtReason, by: NodeId): boolean {
  if (isDoubted(step.state, server, offer)) return false;
  const others = step.state.doubts.filter((one) => one.server !== server).slice(1 - serversMax);
  step.set({ doubts: [...others, { server, incarnation: offer.incarnation, reason }] });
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
  const before = step.state.view[from];
  let roundTripUs = before?.roundTripUs ?? null;
  if (askedAt !== null && askedAt <= step.mono) {
    // A slow answer may have waited for a connection or behind weights, so only a fast one counts in full.
    const sampleUs = Math.min(roundTripUsMax, step.mono - askedAt);
    roundTripUs = Math.round(Math.min(sampleUs, (3 * (roundTripUs ?? sampleUs) + sampleUs) / 4));
  }
  const isKnown = before?.offer.incarnation === offer.incarnation && before.offer.revision === offer.revision;
  const denial = before?.denial !== undefined && isOffered(offer, before.denial.span) ? { denial: before.denial } : {};
  step.set({
    view: {
      ...step.state.view,
      [from]: { offer: isKnown ? before.offer : offer, roundTripUs, silentBeats: 0, ...denial },
    },
  });
  // The offer of a server that has just moved may come a little after its denial.
  const isDenied = denial.denial !== undefined && step.mono - denial.denial.at > step.state.setup.options.askEvery / 2;
  if (isDenied && addDoubt(step, from, offer, 'refuses', step.state.setup.self)) askAll(step);
  if (before === undefined && roundTripUs === null) ask(step, from);
}

function lose(step: PlacementStep, server: NodeId): void {
  if (!(server in step.state.view)) return;
  step.set({ view: without(step.state.view, server) });
  step.observe('layer-server-lost', { server });
}

/** The part of an input that clients and servers share. */
export function watch(step: PlacementStep, input: WatchInput): void {
  const { setup, view } = step.state;
  if (input.type === 'beat') {
    const aged = Object.entries(view).map(
      ([server, one]) => [server, { ...one, silentBeats: one.silentBeats + 1 }] as const,
    );
    step.set({ view: Object.fromEntries(aged), beatAt: step.mono + setup.options.askEvery });
    askAll(step);
    for (const server of serversOf(view)) if (view[server]!.silentBeats >= silentBeatsMax) lose(step, server);
  } else if (input.type === 'message') {
    if (input.message.kind === 'LayersOffered') hearOffer(step, input.from, input.message);
  } else if (input.type === 'linkDown') {
    lose(step, input.peer);
  } else if (setup.servers.includes(input.peer) && !(input.peer in view)) {
    ask(step, input.peer);
  }
}

export const startWatch = (setup: WatchSetup): Watch => ({ setup, view: {}, doubts: [], beatAt: 0 });

/** By then the servers have planned without one that is dead. */
const missedBeatsMax = 2 * silentBeatsMax;

function reportMissed(step: PlacementStep): void {
  const { setup, view, missedBeats: before } = step.state;
  const missed = missedServers(
    setup.servers,
    new Map(Object.entries(view).map(([server, { offer }]) => [server, offer])),
  );
  if (missed.length === 0 && before === undefined) return;
  const missedBeats = Object.fromEntries(missed.map((server) => [server, (before?.[server] ?? 0) + 1]));
  step.set({ missedBeats });
  const doubts = missed
    .filter((server) => missedBeats[server]! % missedBeatsMax === 0)
    .map((server): Doubt => ({ server, incarnation: 0, reason: 'unreachable' }));
  if (doubts.length === 0) return;
  // These doubts have a frame of their own, because a server of an older release rejects it.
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
 * A client tells the servers that one of them does not serve what it announces. They then cover its layers with others.
 */
export function doubt(state: Watch, server: NodeId, reason: DoubtReason, now: Micros): Stepped<Watch> {
  const step = new PlacementStep(state, { mono: now });
  const offer = state.view[server]?.offer;
  if (offer !== undefined && addDoubt(step, server, offer, reason, state.setup.self)) askAll(step);
  return step;
}

/** A server says that it does not hold a span. It is doubted if it goes on to offer that span. */
export function noteDenial(state: Watch, server: NodeId, { from, to }: Span, now: Micros): Watch {
  const sighting = state.view[server];
  if (sighting === undefined || !isOffered(sighting.offer, { from, to })) return state;
  return { ...state, view: { ...state.view, [server]: { denial: { span: { from, to }, at: now }, ...sighting } } };
}
