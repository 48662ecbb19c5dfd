/**
 * Sync: a phone sends a filter of what it holds, and its neighbour answers with the posts, envelopes and receipts that
 * are not in it. The payload of a request is one byte, 1 if the sender wants an announce, and the filter. The timestamp
 * is the filter's salt.
 */
import { concatBytes } from '../../kernel/bytes.ts';
import { responseFramesMax } from '../../protocols/mesh/bounds.ts';
import { buildFilter, readFilter } from '../../protocols/mesh/filter.ts';
import { packetOf, packetTypes, type Packet } from '../../protocols/mesh/packet.ts';
import { ageRefusal, dayOf } from '../../protocols/mesh/rules.ts';
import { handOver, receiptPacket } from './couriers.ts';
import { admits, ownId, refuse, transmit, type Neighbour, type Turn } from './turn.ts';

export function forgetExpired({ phone, nowMs }: Turn): void {
  const lives = ({ timestampMs }: Packet): boolean => ageRefusal(timestampMs, nowMs, phone.options) !== 'expired';
  phone.posts = phone.posts.filter(({ packet }) => lives(packet));
  phone.carried = phone.carried.filter(({ packet }) => lives(packet));
  phone.outbox = phone.outbox.filter(({ envelope }) => lives(envelope));
}

export function requestSync(turn: Turn, neighbours: readonly Neighbour[]): void {
  const { phone, nowMs } = turn;
  if (phone.options.syncEvery === null || neighbours.length === 0) return;
  const keys = [...phone.posts, ...phone.carried].map(({ key }) => key);
  for (const { receipt, lockKey } of phone.carried) if (receipt !== null) keys.push(lockKey);
  const filter = buildFilter(keys, nowMs);
  for (const wants of [0, 1]) {
    const receivers = neighbours
      .filter(({ tagsDay }) => Number(tagsDay !== dayOf(nowMs)) === wants)
      .map(({ node }) => node);
    transmit(
      turn,
      receivers,
      packetOf(packetTypes.sync, ownId(turn), nowMs, concatBytes(Uint8Array.of(wants), filter)),
    );
  }
}

export function answerSync(turn: Turn, neighbour: Neighbour, { payload, timestampMs }: Packet): void {
  const { phone } = turn;
  const to = [neighbour.node];
  if (!admits(turn, neighbour.node, 'syncs')) return;
  const holds = readFilter(payload.subarray(1), timestampMs);
  if (holds === undefined) return refuse(turn, 'badFilter');
  forgetExpired(turn);
  let frames = payload[0] === 1 ? transmit(turn, to, phone.announce!) : 0;
  for (const entry of phone.carried) {
    if (frames >= responseFramesMax) break;
    if (entry.receipt === null) frames += holds(entry.key) ? 0 : handOver(turn, entry, neighbour);
    else if (!holds(entry.lockKey) && holds(entry.key))
      frames += transmit(turn, to, receiptPacket(turn, entry.receipt));
  }
  for (const { key, packet } of phone.posts) {
    if (frames < responseFramesMax && !holds(key))
      frames += transmit(turn, to, { ...packet, ttl: 1, isResponse: true });
  }
}
