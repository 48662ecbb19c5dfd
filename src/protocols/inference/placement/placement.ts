/** Placement at a layer server: a pure module that the role embeds. A client embeds only `view`. */
import { encode } from '../../../kernel/codec.ts';
import type { HostEvent } from '../../../kernel/contract.ts';
import { equalBytes } from '../../../kernel/encoding/bytes.ts';
import { inIdOrder, type NodeId } from '../../../kernel/ids.ts';
import type { DeviceReading } from '../../../kernel/node/device.ts';
import type { Micros } from '../../../kernel/time.ts';
import { weightBlobs } from '../../../ml/transformer/manifest.ts';
import { fitReport } from '../../device-policy/rules.ts';
import { easePenalties, noteOffers } from './damping.ts';
import { endUpload, failFetch, queueUpload, takePiece, tendTransfers } from './fetching.ts';
import { dropSparePieces, failTask, finishTask, followPlan, readDevice } from './holding.ts';
import type { LayersAsked, PlacementMessage } from './messages.ts';
import { promiseOf } from './options.ts';
import { hasGathered, offerOf, replan, watchProgress } from './planning.ts';
import type { Span } from './spans.ts';
import type { Placement, PlacementSetup, ServerStep } from './state.ts';
import { addDoubt, PlacementStep, watch, type Stepped, type WatchInput } from './view.ts';

export type PlacementInput =
  | WatchInput
  | { readonly type: 'deviceRead'; readonly device: DeviceReading }
  | Extract<HostEvent, { type: 'computed' | 'computeFailed' }>;

/** Further nodes still get answers, and so hear of a change within a beat. */
const listenersMax = 1_024;
const listeningBeats = 3;

export function startPlacement(setup: PlacementSetup): Placement {
  const { manifest, options, self, hasAllWeights } = setup;
  const pieces = hasAllWeights ? weightBlobs(manifest, 0, manifest.layers.length) : [];
  return {
    setup,
    view: {},
    doubts: [],
    beatAt: 0,
    beats: 0,
    listeners: {},
    offer: null,
    reading: null,
    device: fitReport,
    memoryBytes: promiseOf(options, self) ?? Number.MAX_SAFE_INTEGER,
    flopsPerSecond: null,
    bitsPerSecond: null,
    roundTripUs: null,
    plan: [],
    members: '',
    epoch: 0,
    hasGathered: false,
    searched: '',
    penalties: {},
    offersInBeat: {},
    lateSince: {},
    shortage: null,
    serving: null,
    pieces: Object.fromEntries(pieces.map((piece) => [piece.blob, piece])),
    task: null,
    tasksBegun: 0,
    isWarm: false,
    restsUntil: 0,
    fetches: {},
    failures: {},
    uploads: [],
    givenBytes: {},
  };
}

export const servedSpan = ({ serving }: Placement): Span | null => serving;

function answer(step: ServerStep, from: NodeId, { sentAt, doubts }: LayersAsked): void {
  const { setup, listeners, beats, offer: own, view } = step.state;
  if (from in listeners || Object.keys(listeners).length < listenersMax) {
    step.set({ listeners: { ...listeners, [from]: beats } });
  }
  if (own !== null) step.send(from, { kind: 'LayersOffered', askedAt: sentAt, offer: own });
  for (const { server, incarnation, reason } of doubts) {
    const offer = server === setup.self ? own : view[server]?.offer;
    if (!offer) continue;
    // It is passed on as a doubt about this incarnation, so that a restart ends it.
    if (reason === 'unreachable') addDoubt(step, server, offer, 'silent', from);
    else if (offer.incarnation === incarnation) addDoubt(step, server, offer, reason, from);
  }
}

/** The median over its peers. Like the rate of the link, it changes only for a figure that is twice as good. */
function measureRoundTrip(step: ServerStep): void {
  const trips = Object.values(step.state.view)
    .flatMap((sighting) => sighting.roundTripUs ?? [])
    .sort((a, b) => a - b);
  const medianUs = Math.max(1, trips[(trips.length - 1) >> 1] ?? Infinity);
  if (2 * medianUs < (step.state.roundTripUs ?? Infinity)) step.set({ roundTripUs: medianUs });
}

function hear(step: ServerStep, from: NodeId, message: PlacementMessage): void {
  if (message.kind === 'LayersAsked') answer(step, from, message);
  else if (message.kind === 'LayersOffered') measureRoundTrip(step);
  else if (message.kind === 'WeightsWanted') queueUpload(step, from, message.sha256);
  else if (message.kind === 'WeightsGiven') takePiece(step, from, message.piece);
  else if (message.kind === 'WeightsTaken') endUpload(step, from, message.sha256);
  else if (step.state.fetches[from]?.sha256 === message.sha256) failFetch(step, from, 'refused');
}

function take(step: ServerStep, input: PlacementInput): void {
  const { beats, listeners } = step.state;
  if (input.type === 'deviceRead') return readDevice(step, input.device);
  if (input.type === 'computed') return finishTask(step, input.result);
  if (input.type === 'computeFailed') return failTask(step, input.reason);
  watch(step, input);
  if (input.type === 'message') hear(step, input.from, input.message);
  if (input.type !== 'beat') return;
  step.set({
    beats: beats + 1,
    listeners: Object.fromEntries(Object.entries(listeners).filter(([, at]) => beats - at < listeningBeats)),
  });
  easePenalties(step);
  watchProgress(step);
}

const offerFields = [
  'flopsPerSecond',
  'bitsPerSecond',
  'roundTripUs',
  'memoryBytes',
  'reading',
  'serving',
  'plan',
] as const;

function hasNewOffer(before: Placement, state: Placement): boolean {
  return (
    offerFields.some((field) => before[field] !== state[field]) &&
    !equalBytes(encode(offerOf(state)), encode(state.offer))
  );
}

function announce(step: ServerStep): void {
  const {
    setup: { self, servers, clients },
    offer: before,
    listeners,
    view,
  } = step.state;
  const offer = { ...offerOf(step.state)!, revision: (before?.revision ?? 0) + 1 };
  step.set({ offer });
  const nodes = new Set([
    ...Object.keys(listeners),
    ...Object.keys(view),
    ...(before === null ? [...servers, ...clients] : []),
  ]);
  for (const node of inIdOrder(nodes)) {
    if (node !== self) step.send(node, { kind: 'LayersOffered', askedAt: null, offer });
  }
}

/** `now` is the input's `mono`. */
export function stepPlacement(state: Placement, input: PlacementInput, now: Micros): Stepped<Placement> {
  if ('key' in input && input.key !== state.task?.key) return { state, commands: [] };
  const step = new PlacementStep(state, { mono: now });
  take(step, input);
  tendTransfers(step, input.type === 'beat');
  const isDue = noteOffers(step, state.view) || input.type === 'beat';
  const own = offerOf(step.state);
  if (own !== null) {
    step.set({ hasGathered: hasGathered(step.state) });
    const hasNews = step.state.hasGathered !== state.hasGathered || step.state.doubts !== state.doubts;
    if (isDue || hasNews || hasNewOffer(state, step.state)) replan(step, own);
  }
  followPlan(step);
  if (step.state.plan !== state.plan || step.state.serving !== state.serving) dropSparePieces(step);
  if (hasNewOffer(state, step.state)) announce(step);
  return step;
}
