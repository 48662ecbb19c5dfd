/**
 * Sync: a phone sends a filter of what it holds, and its neighbour answers with the cards, posts, envelopes and
 * receipts that are not in it. The payload of a request is one byte, 1 if the sender wants an announce, and the filter.
 * The timestamp is the filter's salt.
 */
import { concatBytes } from '../../kernel/bytes.ts';
import { responseFramesMax } from '../../protocols/mesh/bounds.ts';
import { buildFilter, readFilter } from '../../protocols/mesh/filter.ts';
import { packetOf, packetTypes, type Packet } from '../../protocols/mesh/packet.ts';
import { ageRefusal, dayOf } from '../../protocols/mesh/rules.ts';
import { handOver, receiptPacket } from './couriers.ts';
import { admits, ownId, transmit, type Neighbour, type PhoneStep } from './step.ts';

export function forgetExpired(step: PhoneStep): void {
  const { state } = step;
  const lives = ({ timestampMs }: Packet): boolean => ageRefusal(timestampMs, step.wallMs, state.options) !== 'expired';
  step.set({
    posts: state.posts.filter(({ packet }) => lives(packet)),
    carried: state.carried.filter(({ packet }) => lives(packet)),
    outbox: state.outbox.filter(({ envelope }) => lives(envelope)),
  });
}

export function requestSync(step: PhoneStep, neighbours: readonly Neighbour[]): void {
  const { state } = step;
  if (state.options.syncEvery === null || neighbours.length === 0) return;
  const keys = [...state.posts, ...state.carried, ...(state.cards ?? [])].map(({ key }) => key);
  for (const { receipt, lockKey } of state.carried) if (receipt !== null) keys.push(lockKey);
  const filter = buildFilter(keys, step.wallMs);
  for (const wants of [0, 1]) {
    const receivers = neighbours
      .filter(({ tagsDay }) => Number(tagsDay !== dayOf(step.wallMs)) === wants)
      .map(({ node }) => node);
    transmit(
      step,
      receivers,
      packetOf(packetTypes.sync, ownId(step), step.wallMs, concatBytes(Uint8Array.of(wants), filter)),
    );
  }
}

export function answerSync(step: PhoneStep, neighbour: Neighbour, { payload, timestampMs }: Packet): void {
  const { state } = step;
  const to = [neighbour.node];
  if (!admits(step, neighbour.node, 'syncs')) return;
  const holds = readFilter(payload.subarray(1), timestampMs);
  if (holds === undefined) return step.reject('badFilter');
  forgetExpired(step);
  let frames = payload[0] === 1 ? transmit(step, to, state.announce!) : 0;
  for (const { key, packet } of state.cards ?? []) {
    if (frames < responseFramesMax && !holds(key)) frames += transmit(step, to, packet);
  }
  for (const entry of state.carried) {
    if (frames >= responseFramesMax) break;
    if (entry.receipt === null) frames += holds(entry.key) ? 0 : handOver(step, entry, neighbour);
    else if (!holds(entry.lockKey) && holds(entry.key)) {
      frames += transmit(step, to, receiptPacket(step, entry.receipt));
    }
  }
  for (const { key, packet } of state.posts) {
    if (frames < responseFramesMax && !holds(key)) {
      frames += transmit(step, to, { ...packet, ttl: 1, isResponse: true });
    }
  }
}
