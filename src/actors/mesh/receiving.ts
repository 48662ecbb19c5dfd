/**
 * What a phone does with a frame. A signed packet enters no store, and is not passed on, before the vault has verified
 * it.
 */
import type { Value } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { checkAnnounce, read, receiptBytes, type Read } from '../../protocols/mesh/acts.ts';
import { bounds, postsPerSenderMax } from '../../protocols/mesh/bounds.ts';
import { filterKey } from '../../protocols/mesh/filter.ts';
import { assemble, framesOf } from '../../protocols/mesh/fragments.ts';
import { decodePacket, packetId, packetTypes, ttlMax, type Packet } from '../../protocols/mesh/packet.ts';
import { ageRefusal, dayOf, findSeen, lastShownRecord, withShown } from '../../protocols/mesh/rules.ts';
import { rememberedByIdentity } from '../../protocols/remembered.ts';
import { observe, save } from '../define.ts';
import { carry, handOver, receiptPacket, store, takeReceipt } from './couriers.ts';
import { flood, noteDuplicate, onwardTtl, takeFlood } from './flooding.ts';
import { answerSync } from './sync.ts';
import {
  admits,
  changeNeighbour,
  check,
  findStored,
  neighbourOf,
  ownId,
  refuse,
  transmit,
  type Arrival,
  type Turn,
} from './turn.ts';

/** All receivers of one frame share its packet and id. */
const decoded = rememberedByIdentity(decodePacket);
const idOf = rememberedByIdentity(packetId);

export function receiveFrame(turn: Turn, from: NodeId, bytes: Uint8Array): void {
  const neighbour = neighbourOf(turn, from);
  if (neighbour === undefined) return refuse(turn, 'notANeighbour');
  if (!admits(turn, from, 'frames')) return;
  const packet = decoded(bytes);
  if (typeof packet === 'string') return refuse(turn, packet);
  if (packet.type !== packetTypes.fragment) return receivePacket(turn, from, packet, false);
  const { assemblies, whole, refusal } = assemble(neighbour.assemblies, packet.payload, turn.now);
  changeNeighbour(turn, from, { assemblies });
  const inner = whole === undefined ? refusal : decodePacket(whole);
  if (typeof inner === 'string') refuse(turn, inner);
  else if (inner !== undefined) receivePacket(turn, from, inner, true);
}

function receivePacket(turn: Turn, from: NodeId, packet: Packet, isFragmented: boolean): void {
  const { type, recipient, payload } = packet;
  if (type === packetTypes.sync) return answerSync(turn, neighbourOf(turn, from)!, packet);
  if (type === packetTypes.receipt && payload.length !== receiptBytes) return refuse(turn, 'badReceipt');
  if (type === packetTypes.receipt && recipient === null) return takeReceipt(turn, payload, 'courier');
  const arrival = { from, id: idOf(packet), packet, isFragmented };
  if (type === packetTypes.announce)
    return check(turn, arrival, checkAnnounce.call({ packet, day: dayOf(turn.nowMs) }));
  if (type === packetTypes.envelope) return receiveEnvelope(turn, arrival);
  if (type !== packetTypes.post && type !== packetTypes.direct && type !== packetTypes.receipt)
    return refuse(turn, 'unknownType');
  if (packet.ttl === 0 || packet.ttl > ttlMax) return refuse(turn, 'badTtl');
  receiveFlood(turn, arrival);
}

function receiveEnvelope(turn: Turn, arrival: Arrival): void {
  const { id, from } = arrival;
  if (findStored(turn.phone.carried, id) !== undefined) return noteDuplicate(turn, id, from);
  checkIfTimely(turn, arrival);
}

function checkIfTimely(turn: Turn, arrival: Arrival): void {
  const { packet } = arrival;
  const refusal = ageRefusal(packet.timestampMs, turn.nowMs, turn.phone.options);
  if (refusal === undefined) check(turn, arrival, read.call({ packet }));
  else refuse(turn, refusal);
}

/** An unsigned flood pays for each frame that its relay takes. */
const admitsFlood = (turn: Turn, { from, packet, isFragmented }: Arrival): boolean =>
  admits(turn, from, 'floods', isFragmented ? framesOf(packet).length : 1);

/**
 * A copy with a higher TTL is passed on again, so that one whose TTL was lowered, or that took a detour, cannot end the
 * flood.
 */
function receiveFlood(turn: Turn, arrival: Arrival): void {
  const { id, packet, from } = arrival;
  const isPost = packet.type === packetTypes.post;
  const isOwn = !isPost && packet.recipient === ownId(turn);
  const seen = findSeen(turn.phone.seen, id);
  if (seen !== undefined) {
    const goesFurther =
      !isOwn && onwardTtl(turn, packet) > seen.ttl && onwardTtl(turn, packet) < turn.phone.options.ttl;
    if (goesFurther && (isPost || admitsFlood(turn, arrival))) return takeFlood(turn, arrival, true);
    if (isPost && packet.isResponse) keepPost(turn, id, packet);
    return noteDuplicate(turn, id, from);
  }
  if (isPost) return findStored(turn.phone.posts, id) === undefined ? checkIfTimely(turn, arrival) : undefined;
  if (!admitsFlood(turn, arrival)) return;
  takeFlood(turn, arrival, !isOwn);
  if (isOwn && packet.type === packetTypes.receipt) takeReceipt(turn, packet.payload, 'flood');
  else if (isOwn) check(turn, arrival, read.call({ packet }));
}

/** Keeps a verified post for sync, if there is room. */
export function keepPost(turn: Turn, id: string, packet: Packet): boolean {
  const { phone } = turn;
  const ofSender = phone.posts.filter((one) => one.packet.sender === packet.sender);
  if (ofSender.some((one) => one.id === id)) return true;
  const hasRoom = phone.posts.length < bounds.posts && ofSender.length < postsPerSenderMax;
  if (hasRoom) phone.posts = [...phone.posts, { id, key: filterKey(id), packet }];
  else refuse(turn, 'tooManyPosts');
  return hasRoom;
}

/** The vault has found a packet genuine. */
export function takeChecked(turn: Turn, arrival: Arrival, result: Value): void {
  const { id, packet, from } = arrival;
  if (packet.type === packetTypes.announce) return takeAnnounce(turn, from, result as string[]);
  if (result === null) return carry(turn, id, packet, [from]);
  if (packet.type === packetTypes.post) takeFlood(turn, arrival, keepPost(turn, id, packet) || !packet.isResponse);
  show(turn, result as Read, arrival);
}

function takeAnnounce(turn: Turn, from: NodeId, tags: readonly string[]): void {
  const before = neighbourOf(turn, from)!;
  changeNeighbour(turn, from, { tags, tagsDay: dayOf(turn.nowMs) });
  if (before.tagsDay !== null) return;
  const waiting = turn.phone.carried.filter(({ receipt, tag }) => receipt === null && tags.includes(tag));
  for (const entry of waiting) handOver(turn, entry, { ...before, tags });
}

/** A message is shown only when the disk says that it was, so that no restart shows it again. */
function show(turn: Turn, opened: Read, arrival: Arrival): void {
  const { phone, commands, nowMs } = turn;
  const { message, sentAtMs } = opened;
  if (phone.showing.some((one) => one.read.message === message)) return;
  if (phone.shown.messages.some((one) => one.message === message)) return acknowledge(turn, opened, arrival);
  const refusal = sentAtMs <= phone.shown.floorMs ? 'expired' : ageRefusal(sentAtMs, nowMs, phone.options);
  if (refusal !== undefined) return refuse(turn, refusal);
  if (phone.showing.length >= bounds.showing) return refuse(turn, 'diskTooSlow');
  phone.shown = withShown(phone.shown, message, sentAtMs);
  phone.showing = [...phone.showing, { read: opened, arrival }];
  commands.push(save(...lastShownRecord(phone.shown), message));
}

/** The disk has answered. After a failure a later copy of the message may be shown. */
export function finishShowing(turn: Turn, message: string, isSaved: boolean): void {
  const { phone, commands } = turn;
  const { read: opened, arrival } = phone.showing.find((one) => one.read.message === message)!;
  phone.showing = phone.showing.filter((one) => one.read !== opened);
  if (!isSaved) {
    phone.shown = { ...phone.shown, messages: phone.shown.messages.filter((one) => one.message !== message) };
    phone.posts = phone.posts.filter(({ id }) => id !== arrival.id);
    phone.seen = phone.seen.filter(({ id }) => id !== arrival.id);
    return;
  }
  const { type, ttl, isResponse } = arrival.packet;
  const by =
    type === packetTypes.envelope ? 'courier' : type === packetTypes.direct ? 'direct' : isResponse ? 'sync' : 'flood';
  const hops = by === 'direct' || by === 'flood' ? phone.options.ttl - ttl + 1 : null;
  commands.push(
    observe('mesh-delivered', { message, author: opened.author, by, hops, isFragmented: arrival.isFragmented }),
  );
  acknowledge(turn, opened, arrival);
}

/** The receipt goes back the way that the message came. */
function acknowledge(turn: Turn, { receipt, author }: Read, { id, packet, from }: Arrival): void {
  if (receipt === null) return;
  if (packet.type === packetTypes.direct) return flood(turn, { ...receiptPacket(turn, receipt), recipient: author });
  if (findStored(turn.phone.carried, id) === undefined) store(turn, id, packet);
  takeReceipt(turn, receipt, 'courier');
  transmit(turn, [from], receiptPacket(turn, receipt));
}
