/**
 * What mixes and clients share: keys that follow the directory's epochs, the keys of others, and loops that find dead
 * mixes.
 */
import { periodMs } from '../../authoring/actors/delays.ts';
import type { Value } from '../../kernel/codec.ts';
import { omitKey } from '../../kernel/collections/maps.ts';
import type { StartInput } from '../../kernel/contract.ts';
import { expand, exponential, uniform, type Dice } from '../../kernel/draws.ts';
import { toHex } from '../../kernel/encoding/bytes.ts';
import { inIdOrder, type NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { VaultCall } from '../../kernel/vault.ts';
import { isReplaced, keyName, turnKeys, verifyKeys } from '../../protocols/mixnet/key-acts.ts';
import { revisionOf, type Announcement, type Pieces } from '../../protocols/mixnet/messages.ts';
import type { MixnetOptions } from '../../protocols/mixnet/options.ts';
import {
  geometryFor,
  unwrapPacket,
  wrapLetter,
  type Letter,
  type Outgoing,
} from '../../protocols/mixnet/packet-acts.ts';
import { drawRoute, layersOf, type Layers, type Route } from '../../protocols/mixnet/routes.ts';
import type { Geometry } from '../../protocols/mixnet/sphinx/geometry.ts';
import type { EventOf, MixnetStep } from './step.ts';

export interface Member {
  readonly self: NodeId;
  readonly incarnation: number;
  readonly options: MixnetOptions;
  readonly geometry: Geometry;
  readonly layers: Layers;
  readonly clients: readonly NodeId[];
  readonly directory: NodeId;
  /** 0 until the first message from the directory. */
  epoch: number;
  overlapEndsAt: Micros;
  /** The keys that accept packets. */
  own: readonly Announcement[];
  /** Whether the vault has yet to follow `epoch` and `retired`, because its disk failed. */
  isBehind: boolean;
  retired: readonly string[];
  published: Readonly<Record<NodeId, Announcement>>;
  /** The loops and messages under way, by id. */
  probes: Readonly<Record<string, { readonly mixes: readonly NodeId[]; readonly dueAt: Micros }>>;
  /** By mix, how many of them were lost in a row. */
  losses: Readonly<Record<NodeId, number>>;
}

/** Why a member asked its vault. */
export type Ticket =
  | { readonly for: 'keys' | 'opening' | 'forgetting' }
  | { readonly for: 'verifying'; readonly epoch: number; readonly count: number }
  | { readonly for: 'sending'; readonly carries: Letter['kind']; readonly attempt?: number };

/** `step.vault`, for a ticket that the answer's handlers know. */
export function ask(step: MixnetStep<Member>, ticket: Ticket, call: VaultCall): void {
  step.vault(ticket, call);
}

export function memberOf({ self, incarnation, config }: StartInput): Member {
  const options = config['mixnet'] as MixnetOptions;
  const known = config['known'] as Readonly<Record<string, readonly NodeId[] | undefined>>;
  return {
    self,
    incarnation,
    options,
    geometry: geometryFor(options),
    layers: layersOf(known['mix']!, options.layers),
    clients: known['mix-client'] ?? [],
    directory: known['mix-directory']![0]!,
    epoch: 0,
    overlapEndsAt: 0,
    own: [],
    isBehind: false,
    retired: [],
    published: {},
    probes: {},
    losses: {},
  };
}

/** The gap until the next event of a Poisson process. */
export const gapMs = (mean: Micros | null, dice: Dice, purpose: string): number =>
  periodMs(mean === null ? null : Math.ceil(exponential(uniform(dice, purpose), mean)));

export function drawBytes(dice: Dice, purpose: string, length: number): Uint8Array {
  const word = expand(dice, purpose);
  return new Uint8Array(length).map((_, index) => word(index >> 2) >>> (8 * (index & 3)));
}

export const drawId = (dice: Dice): string => toHex(drawBytes(dice, 'id', 8));

// Keys

/** An incarnation has room for this many keys of one epoch below the serials of the next one. */
const serialsPerIncarnation = 1_024;

/**
 * The serial of an incarnation's first key in an epoch. It is above the serials of earlier incarnations, so the
 * directory takes a new key from a node that has lost its vault.
 */
export const firstSerialOf = ({ incarnation }: Member): number => incarnation * serialsPerIncarnation;

export function turn(step: MixnetStep<Member>): void {
  const { self: node, epoch, overlapEndsAt, retired } = step.state;
  const serial = firstSerialOf(step.state);
  step.set({ isBehind: true });
  ask(step, { for: 'keys' }, turnKeys.call({ node, serial, epoch, keepsPrevious: step.mono < overlapEndsAt, retired }));
}

function announce(step: MixnetStep<Member>): void {
  const { directory, epoch, own, published } = step.state;
  const keys = own.filter((key) => key.epoch >= epoch && !isReplaced(key, own)).slice(0, 3);
  step.send(directory, { kind: 'MixKeysAnnounced', epoch, revision: revisionOf(Object.values(published)), keys });
}

function takeOwnKeys(step: MixnetStep<Member>, own: readonly Announcement[]): void {
  const { state } = step;
  const kept = new Set(own.map(keyName));
  for (const key of [...state.own.map(keyName), ...state.retired]) {
    if (!kept.has(key)) step.observe('mix-key-erased', { key, isRetired: state.retired.includes(key) });
  }
  step.set({ own, retired: [], isBehind: false });
  announce(step);
}

export function hearDirectory(step: MixnetStep<Member>, { from, message }: EventOf<'MixKeysPublished'>): void {
  const { directory, epoch, published, layers, clients } = step.state;
  if (from !== directory) return step.reject('notTheDirectory');
  if (message.epoch < epoch || message.epoch === 0) return;
  const isMember = (node: NodeId): boolean => clients.includes(node) || layers.some((layer) => layer.includes(node));
  const isNew = ({ node, serial }: Announcement): boolean =>
    message.epoch > epoch || serial > (published[node]?.serial ?? -1);
  const keys = message.keys.filter((key) => key.epoch === message.epoch && isMember(key.node) && isNew(key));
  ask(step, { for: 'verifying', epoch: message.epoch, count: keys.length }, verifyKeys.call({ keys }));
}

function takePublished(step: MixnetStep<Member>, epoch: number, keys: readonly Announcement[]): void {
  const { state } = step;
  const isNewEpoch = epoch > state.epoch;
  step.set({
    published: {
      ...(isNewEpoch ? {} : state.published),
      ...Object.fromEntries(keys.map((key) => [key.node, key])),
    },
  });
  if (!isNewEpoch) return;
  // Without loops, only this gives a suspected mix another chance.
  if (state.options.loopEvery === null) step.set({ losses: {} });
  step.set({ epoch, overlapEndsAt: step.mono + state.options.overlap });
  turn(step);
}

/**
 * Announces the node's keys, erases the previous one after its overlap, and returns the ids of the probes that are
 * overdue.
 */
export function keepUp(step: MixnetStep<Member>): readonly string[] {
  const { own, epoch, overlapEndsAt, isBehind, probes } = step.state;
  if (isBehind || (step.mono >= overlapEndsAt && own.some((key) => key.epoch < epoch))) turn(step);
  else announce(step);
  const overdue = Object.keys(probes)
    .filter((id) => probes[id]!.dueAt <= step.mono)
    .sort();
  for (const id of overdue) settleProbe(step, id, 'lost');
  return overdue;
}

// Packets

export function openPacket(step: MixnetStep<Member>, packet: Pieces): void {
  const { geometry, own } = step.state;
  ask(step, { for: 'opening' }, unwrapPacket.call({ geometry, keys: own.map(keyName), packet }));
}

/** Handles the answers of the vault that mean the same to mixes and clients. */
export function takeAnswer(step: MixnetStep<Member>, ticket: Ticket, result: Value): void {
  if (ticket.for === 'keys') takeOwnKeys(step, result as readonly Announcement[]);
  if (ticket.for === 'verifying') {
    const keys = result as readonly Announcement[];
    if (keys.length < ticket.count) step.reject('badAnnouncement');
    takePublished(step, ticket.epoch, keys);
  }
  if (ticket.for === 'sending') {
    const { to, name, packet } = result as Outgoing;
    const { carries, attempt = 1 } = ticket;
    // A reply block comes from outside, and may name any first hop.
    if (carries === 'reply' && !step.state.layers[0]!.includes(to)) return step.reject('badReplyBlock');
    step.send(to, { kind: 'MixPacket', packet });
    step.observe('mix-packet-sent', { packet: name, to, carries, attempt });
  }
}

export const countRefusal = (step: MixnetStep<Member>, { reason }: EventOf<'vaultRefused'>): void =>
  step.reject(reason);

// Probes

/** A route through all layers that avoids suspected mixes. */
export function routeTo(step: MixnetStep<Member>, to: NodeId, purpose: string): Route | undefined {
  const { layers, published, losses, options } = step.state;
  const avoided = Object.keys(losses).filter((mix) => losses[mix]! >= options.suspectAfter);
  return drawRoute({ through: layers, to, keys: published, avoided, meanDelay: options.delay }, step.dice, purpose);
}

/** Expects something to come back over these routes, within their delays and `waitUs`. */
export function startProbe(step: MixnetStep<Member>, id: string, routes: readonly Route[], waitUs: Micros): void {
  const mixes = inIdOrder(new Set(routes.flatMap((route) => route.slice(0, -1).map(({ node }) => node))));
  const dueAt = routes.flat().reduce((sum, { delay }) => sum + delay, step.mono + waitUs);
  step.set({ probes: { ...step.state.probes, [id]: { mixes, dueAt } } });
}

/** A loss counts against every mix of a probe, since any may have caused it. A return clears them all. */
export function settleProbe(step: MixnetStep<Member>, id: string, fate: 'lost' | 'returned'): void {
  const { state } = step;
  const { suspectAfter } = state.options;
  for (const mix of state.probes[id]?.mixes ?? []) {
    const before = state.losses[mix] ?? 0;
    if (fate === 'lost') step.set({ losses: { ...state.losses, [mix]: before + 1 } });
    else if (before > 0) step.set({ losses: omitKey(state.losses, mix) });
    if (fate === 'lost' && before + 1 === suspectAfter) step.observe('mix-suspected', { mix });
    if (fate === 'returned' && before >= suspectAfter) step.observe('mix-trusted-again', { mix });
  }
  step.set({ probes: omitKey(state.probes, id) });
}

export const noText = new Uint8Array(0);

/** Sends a packet to the node itself. Loops avoid no mix, so they also find one that works again. */
export function sendLoop(step: MixnetStep<Member>, through: Layers): void {
  const { self, published, options, geometry, epoch } = step.state;
  const route = drawRoute(
    { through, to: self, keys: published, avoided: [], meanDelay: options.delay },
    step.dice,
    'loop',
  );
  if (route === undefined || route.length === 1) return;
  const letter: Letter = { kind: 'loop', id: drawId(step.dice), born: epoch, text: noText };
  startProbe(step, letter.id, [route], options.patience);
  ask(step, { for: 'sending', carries: 'loop' }, wrapLetter.call({ geometry, route, letter }));
}
