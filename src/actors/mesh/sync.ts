/**
 * Sync: a phone sends a filter of what it holds, and its neighbour answers with the cards, posts, envelopes and
 * receipts that are not in it. The payload of a request is one byte, 1 if the sender wants an announce, and the filter.
 * The timestamp is the filter's salt. A TTL above 1 asks the neighbour to fetch the cards that it lacks itself.
 */
import { concatBytes } from '../../kernel/encoding/bytes.ts';
import { responseFramesMax } from '../../protocols/mesh/bounds.ts';
import { buildFilter, readFilter } from '../../protocols/mesh/filter.ts';
import { packetOf, packetTypes, type Packet } from '../../protocols/mesh/packet.ts';
import { ageRefusal, dayOf, skewMsMax } from '../../protocols/mesh/rules.ts';
import { handOver, receiptPacket } from './couriers.ts';
import { ownId, transmit, type KnownCard, type Neighbour, type PhoneStep } from './step.ts';

export function forgetExpired(step: PhoneStep): void {
  const { state } = step;
  const lives = ({ timestampMs }: Packet): boolean => ageRefusal(timestampMs, step.wallMs, state.options) !== 'expired';
  step.set({
    posts: state.posts.filter(({ packet }) => lives(packet)),
    carried: state.carried.filter(({ packet }) => lives(packet)),
    outbox: state.outbox.filter(({ envelope }) => lives(envelope)),
  });
}

export function requestSync(step: PhoneStep, neighbours: readonly Neighbour[], ttl: number = 1): void {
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
      packetOf(packetTypes.sync, ownId(step), step.wallMs, concatBytes(Uint8Array.of(wants), filter), { ttl }),
    );
  }
}

/**
 * Warns the phone's owner that its clock differs too much from another phone's. Both phones do so, because the phone
 * that is behind refuses the other's messages.
 */
export function warnOfClock(step: PhoneStep, other: string, side: 'ahead of' | 'behind'): void {
  // Phones without fixed neighbours are never live, and have no log.
  if (step.state.options.neighbours === undefined) return;

  const difference = `over ${skewMsMax / 60_000} minutes ${side} this phone's`;
  const warning = `the clock of ${other} is ${difference}, so messages are refused: set the clock that is wrong`;
  step.observe('phone-clock-differs', { warning });
}

/**
 * A phone withholds the card of unsaved keys, because a restart would lose all messages that are sealed for them. A
 * carrier offers it all the same: lost pieces are sent again.
 */
export function offeredCards({ state }: PhoneStep): readonly KnownCard[] {
  const { cards = [], self, hasUnsavedKeys, ferry } = state;
  return hasUnsavedKeys === true && ferry === undefined ? cards.filter(({ node }) => node !== self) : cards;
}

export function answerSync(step: PhoneStep, neighbour: Neighbour, { payload, timestampMs }: Packet): void {
  const { state } = step;
  const to = [neighbour.node];
  const holds = readFilter(payload.subarray(1), timestampMs);
  if (holds === undefined) return step.reject('badFilter');

  const hasMessages = state.outbox.length + state.posts.length > 0;
  if (hasMessages && step.wallMs - timestampMs > skewMsMax) warnOfClock(step, neighbour.node, 'behind');

  forgetExpired(step);
  let frames = payload[0] === 1 ? transmit(step, to, state.announce!) : 0;
  for (const { key, packet } of offeredCards(step)) {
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
