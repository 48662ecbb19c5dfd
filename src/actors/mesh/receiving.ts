/**
 * What a phone does with a frame. A signed packet enters no store, and is not passed on, before the vault has verified
 * it.
 */
import { memoizeByIdentity } from '../../authoring/protocols/remembered.ts';
import type { Value } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { checkAnnounce, read, receiptBytes, type Read } from '../../protocols/mesh/acts.ts';
import { bounds, postsPerSenderMax } from '../../protocols/mesh/bounds.ts';
import { filterKey } from '../../protocols/mesh/filter.ts';
import { assemble, framesOf } from '../../protocols/mesh/fragments.ts';
import { keepMessage } from '../../protocols/mesh/inbox.ts';
import { decodePacket, packetId, packetTypes, ttlMax, type Packet } from '../../protocols/mesh/packet.ts';
import { ageRefusal, dayOf, findSeen, lastShownRecord, withShown } from '../../protocols/mesh/rules.ts';
import { receiveCard, relayCardRequest, retrySavingKeys } from './cards.ts';
import { carry, handOver, receiptPacket, store, takeReceipt } from './couriers.ts';
import { receivePiece } from './ferry.ts';
import { flood, noteDuplicate, onwardTtl, takeFlood } from './flooding.ts';
import { wakeReaders } from './owner.ts';
import {
  admits,
  askVault,
  changeNeighbour,
  check,
  findStored,
  neighbourOf,
  ownId,
  transmit,
  type Answer,
  type Arrival,
  type PhoneStep,
  type VaultRequestOf,
} from './step.ts';
import { answerSync, warnOfClock } from './sync.ts';

/** All receivers of one frame share its packet and id. */
const decoded = memoizeByIdentity(decodePacket);
const idOf = memoizeByIdentity(packetId);

export function receiveFrame(step: PhoneStep, from: NodeId, bytes: Uint8Array): void {
  const neighbour = neighbourOf(step, from);
  if (neighbour === undefined) return step.reject('notANeighbour');
  if (bytes[1] === packetTypes.piece) return receivePiece(step, from, bytes);
  if (!admits(step, from, 'frames')) return;
  const packet = decoded(bytes);
  if (typeof packet === 'string') return step.reject(packet);
  if (packet.type !== packetTypes.fragment) return receivePacket(step, from, packet, false);
  const { assemblies, whole, refusal } = assemble(neighbour.assemblies, packet.payload, step.mono);
  changeNeighbour(step, from, { assemblies });
  const inner = whole === undefined ? refusal : decodePacket(whole);
  if (typeof inner === 'string') step.reject(inner);
  else if (inner !== undefined) receivePacket(step, from, inner, true);
}

function receivePacket(step: PhoneStep, from: NodeId, packet: Packet, isFragmented: boolean): void {
  const { type, recipient, payload } = packet;
  if (type === packetTypes.sync) {
    if (!admits(step, from, 'syncs')) return;
    answerSync(step, neighbourOf(step, from)!, packet);
    retrySavingKeys(step);
    return relayCardRequest(step, packet);
  }
  if (type === packetTypes.card) return receiveCard(step, from, packet);
  if (type === packetTypes.receipt && payload.length !== receiptBytes) return step.reject('badReceipt');
  if (type === packetTypes.receipt && recipient === null) return takeReceipt(step, payload, 'courier');
  const arrival = { from, id: idOf(packet), packet, isFragmented };
  if (type === packetTypes.announce) {
    return check(step, arrival, checkAnnounce.call({ packet, day: dayOf(step.wallMs) }));
  }
  if (type === packetTypes.envelope) return receiveEnvelope(step, arrival);
  if (type !== packetTypes.post && type !== packetTypes.direct && type !== packetTypes.receipt) {
    return step.reject('unknownType');
  }
  if (packet.ttl === 0 || packet.ttl > ttlMax) return step.reject('badTtl');
  receiveFlood(step, arrival);
}

function receiveEnvelope(step: PhoneStep, arrival: Arrival): void {
  const { id, from } = arrival;
  if (findStored(step.state.carried, id) !== undefined) return noteDuplicate(step, id, from);
  checkIfTimely(step, arrival);
}

function rejectForAge(step: PhoneStep, refusal: 'expired' | 'fromTheFuture'): void {
  step.reject(refusal);
  if (refusal === 'fromTheFuture') warnOfClock(step, 'a sender', 'ahead of');
}

function checkIfTimely(step: PhoneStep, arrival: Arrival): void {
  const { packet } = arrival;
  const refusal = ageRefusal(packet.timestampMs, step.wallMs, step.state.options);
  if (refusal === undefined) check(step, arrival, read.call({ packet }));
  else rejectForAge(step, refusal);
}

/** An unsigned flood pays for each frame that its relay takes. */
const admitsFlood = (step: PhoneStep, { from, packet, isFragmented }: Arrival): boolean =>
  admits(step, from, 'floods', isFragmented ? framesOf(packet).length : 1);

/**
 * A copy with a higher TTL is passed on again, so that one whose TTL was lowered, or that took a detour, cannot end the
 * flood.
 */
function receiveFlood(step: PhoneStep, arrival: Arrival): void {
  const { state } = step;
  const { id, packet, from } = arrival;
  const isPost = packet.type === packetTypes.post;
  const isOwn = !isPost && packet.recipient === ownId(step);
  const seen = findSeen(state.seen, id);
  if (seen !== undefined) {
    const goesFurther = !isOwn && onwardTtl(step, packet) > seen.ttl && onwardTtl(step, packet) < state.options.ttl;
    if (goesFurther && (isPost || admitsFlood(step, arrival))) return takeFlood(step, arrival, true);
    if (isPost && packet.isResponse) keepPost(step, id, packet);
    return noteDuplicate(step, id, from);
  }
  if (isPost) return findStored(state.posts, id) === undefined ? checkIfTimely(step, arrival) : undefined;
  if (!admitsFlood(step, arrival)) return;
  takeFlood(step, arrival, !isOwn);
  if (isOwn && packet.type === packetTypes.receipt) takeReceipt(step, packet.payload, 'flood');
  else if (isOwn) check(step, arrival, read.call({ packet }));
}

/** Keeps a verified post for sync, if there is room. */
export function keepPost(step: PhoneStep, id: string, packet: Packet): boolean {
  const { state } = step;
  const sendersPosts = state.posts.filter((one) => one.packet.sender === packet.sender);
  if (sendersPosts.some((one) => one.id === id)) return true;
  const hasRoom = state.posts.length < bounds.posts && sendersPosts.length < postsPerSenderMax;
  if (hasRoom) step.set({ posts: [...state.posts, { id, key: filterKey(id), packet }] });
  else step.reject('tooManyPosts');
  return hasRoom;
}

/** The vault has found a packet genuine. */
export function takeChecked(step: PhoneStep, arrival: Arrival, result: Value): void {
  const { id, packet, from } = arrival;
  if (packet.type === packetTypes.announce) return takeAnnounce(step, from, result as string[]);
  if (result === null) return carry(step, id, packet, [from]);
  if (packet.type === packetTypes.post) takeFlood(step, arrival, keepPost(step, id, packet) || !packet.isResponse);
  show(step, result as Read, arrival);
}

function takeAnnounce(step: PhoneStep, from: NodeId, tags: readonly string[]): void {
  const before = neighbourOf(step, from)!;
  changeNeighbour(step, from, { tags, tagsDay: dayOf(step.wallMs) });
  if (before.tagsDay !== null) return;
  const waiting = step.state.carried.filter(({ receipt, tag }) => receipt === null && tags.includes(tag));
  for (const entry of waiting) handOver(step, entry, { ...before, tags });
}

/** A message is shown only when the disk says that it was, so that no restart shows it again. */
function show(step: PhoneStep, opened: Read, arrival: Arrival): void {
  const { state } = step;
  const { message, sentAtMs } = opened;
  if (state.showing.some((one) => one.read.message === message)) return;
  if (state.shown.messages.some((one) => one.message === message)) return acknowledge(step, opened, arrival);
  const refusal = sentAtMs <= state.shown.floorMs ? 'expired' : ageRefusal(sentAtMs, step.wallMs, state.options);
  if (refusal !== undefined) return rejectForAge(step, refusal);
  if (state.showing.length >= bounds.showing) return step.reject('diskTooSlow');
  if (opened.isOwners !== true) return saveShown(step, opened, arrival);
  askVault(step, { kind: 'kept', read: opened, arrival }, keepMessage.call({ packet: arrival.packet }));
}

/** A message that finds no room in the inbox gets no receipt. */
export function takeKept(step: PhoneStep, { read: opened, arrival }: VaultRequestOf<'kept'>, answer: Answer): void {
  if (answer.type === 'vaultDone') return saveShown(step, opened, arrival);
  step.reject(answer.reason);
  if (answer.call < 0) forgetArrival(step, arrival);
}

/** Lets a later copy of the packet be shown. */
function forgetArrival(step: PhoneStep, arrival: Arrival): void {
  const { posts, seen } = step.state;
  step.set({ posts: posts.filter(({ id }) => id !== arrival.id), seen: seen.filter(({ id }) => id !== arrival.id) });
}

function saveShown(step: PhoneStep, opened: Read, arrival: Arrival): void {
  const { state } = step;
  const { message, sentAtMs } = opened;
  step.set({
    shown: withShown(state.shown, message, sentAtMs),
    showing: [...state.showing, { read: opened, arrival }],
  });
  step.save(...lastShownRecord(state.shown), message);
}

/** The disk has answered. After a failure a later copy of the message may be shown. */
export function finishShowing(step: PhoneStep, message: string, isSaved: boolean): void {
  const { state } = step;
  const { read: opened, arrival } = state.showing.find((one) => one.read.message === message)!;
  step.set({ showing: state.showing.filter((one) => one.read !== opened) });
  if (opened.isOwners === true) wakeReaders(step);
  if (!isSaved) {
    step.set({
      shown: { ...state.shown, messages: state.shown.messages.filter((one) => one.message !== message) },
    });
    return forgetArrival(step, arrival);
  }
  const { type, ttl, isResponse } = arrival.packet;
  const by =
    type === packetTypes.envelope ? 'courier' : type === packetTypes.direct ? 'direct' : isResponse ? 'sync' : 'flood';
  const hops = by === 'direct' || by === 'flood' ? state.options.ttl - ttl + 1 : null;
  step.observe('mesh-delivered', { message, author: opened.author, by, hops, isFragmented: arrival.isFragmented });
  acknowledge(step, opened, arrival);
}

/** The receipt goes back the way that the message came. */
function acknowledge(step: PhoneStep, { receipt, author }: Read, { id, packet, from }: Arrival): void {
  if (receipt === null) return;
  if (packet.type === packetTypes.direct) return flood(step, { ...receiptPacket(step, receipt), recipient: author });
  if (findStored(step.state.carried, id) === undefined) store(step, id, packet);
  takeReceipt(step, receipt, 'courier');
  transmit(step, [from], receiptPacket(step, receipt));
}
