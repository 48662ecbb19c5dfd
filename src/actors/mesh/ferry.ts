/**
 * Lets a phone carry other nodes' frames, in *pieces*, as the carrier `mesh` (authoring/actors/carrier.ts).
 *
 * A piece has no receipt and no courier, and never reaches the disk: host/carriage repeats what is lost. A piece goes
 * straight to a neighbour that is its recipient. Otherwise it is flooded, and each relay notes from which neighbour the
 * pieces of each sender arrive. While the recipient answers, pieces follow those paths back instead of being flooded.
 */
import { timerId } from '../../authoring/actors/alarms.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { PrivateRef } from '../../kernel/vault.ts';
import { piecePace } from '../../protocols/mesh/bounds.ts';
import { filterKey } from '../../protocols/mesh/filter.ts';
import {
  decodePacket,
  encodePacket,
  packetId,
  packetOf,
  packetTypes,
  ttlMax,
  type Packet,
} from '../../protocols/mesh/packet.ts';
import { addressOf, openPiece, sealPiece } from '../../protocols/mesh/pieces.ts';
import { requestCards } from './cards.ts';
import {
  admits,
  askVault,
  neighbourOf,
  type Answer,
  type Ferry,
  type Lane,
  type PhoneStep,
  type VaultRequestOf,
} from './step.ts';

export const paceTimer = timerId('phone', 'pace');

/** After this long without a piece of its recipient, a sender floods again. That is longer than a full lane takes. */
const trustedUs = 3_000_000;
const seenMax = 512;
const waysMax = 1_000;
const arrivedMax = 256;

const idle: Ferry = {
  lanes: [],
  paceAt: null,
  seen: [],
  ways: [],
  heardAt: {},
  sending: null,
  receiving: null,
  arrived: [],
  slot: 0,
};

const ferryOf = (step: PhoneStep): Ferry => step.state.ferry ?? idle;
const change = (step: PhoneStep, changes: Partial<Ferry>): void =>
  step.set({ ferry: { ...ferryOf(step), ...changes } });

export function sendPiece(step: PhoneStep, id: string, input: ValueMap): void {
  const { self, phones } = step.state;
  const { to, content } = input as { to: NodeId; content: PrivateRef };
  if (ferryOf(step).sending !== null) return step.decline(id, 'busy');
  if (to === self || !phones!.includes(to)) return step.decline(id, 'unknownReceiver');
  askVault(step, { kind: 'sealed', id, to }, sealPiece.call({ from: self, to, content }));
}

export function takeSealed(step: PhoneStep, { id, to }: VaultRequestOf<'sealed'>, answer: Answer): void {
  if (answer.type === 'vaultRefused') {
    // The carriage repeats the piece, so a card from further away may come with a regular sync.
    if (answer.reason === 'unknownKey') requestCards(step, 1);
    return step.decline(id, answer.reason);
  }
  const { self, options } = step.state;
  const packet = packetOf(packetTypes.piece, addressOf(self), step.wallMs, answer.results[0] as Uint8Array, {
    recipient: addressOf(to),
    ttl: options.ttl,
    isResponse: step.mono - (ferryOf(step).heardAt[to] ?? -trustedUs) < trustedUs,
  });
  change(step, { sending: { id, packet } });
  pace(step);
}

/** `from` is null for a piece of its own. */
function nextHops(step: PhoneStep, { recipient, isResponse }: Packet, from: NodeId | null): readonly NodeId[] {
  const others = step.state.neighbours.map(({ node }) => node).filter((node) => node !== from);
  const way = isResponse ? ferryOf(step).ways.find(({ sender }) => sender === recipient) : undefined;
  const next = others.find((node) => addressOf(node) === recipient) ?? others.find((node) => node === way?.via);
  return next === undefined ? others : [next];
}

function enqueue(step: PhoneStep, packet: Packet, from: NodeId | null): void {
  const waiting = { bytes: encodePacket(packet), isOwn: from === null };
  for (const node of nextHops(step, packet, from)) {
    const { lanes } = ferryOf(step);
    const lane = lanes.find((one) => one.node === node) ?? { node, freeAt: 0, queue: [] };
    const others = lanes.filter((one) => one !== lane);
    if (!waiting.isOwn && lane.queue.length >= piecePace.queued) step.reject('laneFull');
    else change(step, { lanes: [...others, { ...lane, queue: [...lane.queue, waiting] }] });
  }
}

const allowanceUs = (piecePace.burst - 1) * piecePace.everyUs;

function drain(step: PhoneStep, { node, freeAt, queue }: Lane): Lane {
  let sent = 0;
  let until = freeAt;
  for (; sent < queue.length && until - step.mono <= allowanceUs; sent += 1) {
    step.send(node, { kind: 'MeshFrame', bytes: queue[sent]!.bytes });
    until = Math.max(until, step.mono) + piecePace.everyUs;
  }
  return { node, freeAt: until, queue: queue.slice(sent) };
}

/** Sends what the lanes allow. `carry.send` is answered when its piece has left, so it waits without neighbours. */
export function pace(step: PhoneStep): void {
  const own = ferryOf(step).sending;
  if (own !== null && own.packet !== null && step.state.neighbours.length > 0) {
    enqueue(step, own.packet, null);
    change(step, { sending: { ...own, packet: null } });
  }
  const { sending, paceAt } = ferryOf(step);
  const linked = ferryOf(step).lanes.filter(({ node }) => neighbourOf(step, node) !== undefined);
  const lanes = linked.map((lane) => drain(step, lane));
  change(step, { lanes });
  const busy = lanes.filter(({ queue }) => queue.length > 0);
  if (sending?.packet === null && !busy.some(({ queue }) => queue.some(({ isOwn }) => isOwn))) {
    change(step, { sending: null });
    step.answer(sending.id, null);
  }
  const dueAt = Math.min(...busy.map(({ freeAt }) => freeAt - allowanceUs));
  if (dueAt >= (paceAt ?? Infinity)) return;
  change(step, { paceAt: dueAt });
  step.arm(paceTimer, dueAt - step.mono);
}

export function paceAgain(step: PhoneStep): void {
  change(step, { paceAt: null });
  pace(step);
}

/**
 * A copy that may go further is passed on again, so that one whose TTL was lowered, or that was told to follow a way,
 * cannot end a flood.
 */
export function receivePiece(step: PhoneStep, from: NodeId, bytes: Uint8Array): void {
  if (!admits(step, from, 'pieces')) return;
  const packet = decodePacket(bytes);
  if (typeof packet === 'string') return step.reject(packet);
  if (packet.ttl === 0 || packet.ttl > ttlMax) return step.reject('badTtl');
  if (packet.recipient === null) return step.reject('badHeader');
  const { self, options } = step.state;
  if (packet.sender === addressOf(self)) return;
  const key = filterKey(packetId(packet));
  const ttl = Math.min(packet.ttl, options.ttl) - 1;
  const reach = packet.isResponse ? ttl : ttlMax + ttl;
  const isOwn = packet.recipient === addressOf(self);
  const before = ferryOf(step).seen.findLast((one) => one.key === key);
  if (before !== undefined && (isOwn || reach <= before.reach)) return;
  const ways = ferryOf(step).ways.filter(({ sender }) => sender !== packet.sender);
  change(step, {
    seen: ferryOf(step)
      .seen.slice(1 - seenMax)
      .concat({ key, reach }),
    ways: [...ways, { sender: packet.sender, via: from }].slice(-waysMax),
  });
  if (isOwn) return open(step, packet);
  if (ttl === 0) return;
  enqueue(step, { ...packet, ttl }, from);
  pace(step);
}

function open(step: PhoneStep, { sender, payload }: Packet): void {
  const { self, phones } = step.state;
  const { arrived, slot } = ferryOf(step);
  const from = phones!.find((node) => addressOf(node) === sender);
  if (from === undefined) return step.reject('wrongSender');
  if (arrived.length >= arrivedMax) return step.reject('piecesUnread');
  askVault(step, { kind: 'opened', from }, openPiece.call({ from, to: self, payload, slot }));
}

export function takeOpened(step: PhoneStep, { from }: VaultRequestOf<'opened'>, answer: Answer): void {
  if (answer.type === 'vaultRefused') {
    // A sender that has lost its vault has new keys.
    if (step.state.cards !== undefined) requestCards(step, 1);
    return step.reject(answer.reason);
  }
  const { arrived, slot, heardAt } = ferryOf(step);
  change(step, {
    arrived: [...arrived, answer.results[0] as PrivateRef],
    slot: (slot + 1) % arrivedMax,
    heardAt: { ...heardAt, [from]: step.mono },
  });
  handIn(step);
}

export function awaitPieces(step: PhoneStep, id: string): void {
  if (ferryOf(step).receiving !== null) return step.decline(id, 'busy');
  change(step, { receiving: id });
  handIn(step);
}

function handIn(step: PhoneStep): void {
  const { receiving, arrived } = ferryOf(step);
  if (receiving === null || arrived.length === 0) return;
  change(step, { receiving: null, arrived: [] });
  step.answer(receiving, { contents: arrived });
}
