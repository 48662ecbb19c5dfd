/**
 * How phones spread *cards*, the signed packets from which they learn each other's keys (protocols/mesh/keys.ts). A
 * phone passes a new card on at once, and gets the cards that it has missed by sync (sync.ts).
 */
import type { Keep } from '../../crypto/acts.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { filterKey } from '../../protocols/mesh/filter.ts';
import { beginWithCards, keepCard, saveKeys, type Begun, type Card } from '../../protocols/mesh/keys.ts';
import { packetId, type Packet } from '../../protocols/mesh/packet.ts';
import {
  askVault,
  findStored,
  takeOwnAnnounce,
  transmit,
  type Answer,
  type KnownCard,
  type PhoneStep,
  type VaultRequestOf,
} from './step.ts';
import { offeredCards, requestSync } from './sync.ts';

/** With the regular requests, this stays within a link's rate of syncs. */
export const askEveryUs = 2_000_000;

function toKnownCard(card: Card): KnownCard {
  const id = packetId(card.packet);
  return { ...card, id, key: filterKey(id) };
}

export function makeKeys(step: PhoneStep, keep: Keep): void {
  askVault(step, { kind: 'begun' }, beginWithCards.call({ self: step.state.self, nowMs: step.wallMs, keep }));
}

/** If the disk fails, the keys stay in memory until `retrySavingKeys` succeeds. */
export function takeBegun(step: PhoneStep, answer: Answer): void {
  if (answer.type === 'vaultRefused') {
    step.reject(answer.reason);
    step.set({ hasUnsavedKeys: true });
    return makeKeys(step, 'memory');
  }
  const { announce, cards } = answer.results[0] as Begun;
  step.set({ cards: cards.map(toKnownCard) });
  takeOwnAnnounce(step, announce);
}

/** Tries the disk again, at each request to sync. */
export function retrySavingKeys(step: PhoneStep): void {
  if (step.state.hasUnsavedKeys === true) askVault(step, { kind: 'keysSaved' }, saveKeys.call({}));
}

/** Once the keys are on the disk, the neighbours get this phone's card. */
export function takeKeysSaved(step: PhoneStep, answer: Answer): void {
  if (answer.type === 'vaultRefused') return step.reject(answer.reason);
  const { cards, neighbours, self } = step.state;
  const receivers = neighbours.map(({ node }) => node);
  step.set({ hasUnsavedKeys: false });
  transmit(step, receivers, cards!.find(({ node }) => node === self)!.packet);
}

export function receiveCard(step: PhoneStep, from: NodeId, packet: Packet, keep: Keep = 'disk'): void {
  const { cards, self } = step.state;
  if (cards === undefined) return step.reject('unknownType');
  if (findStored(cards, packetId(packet)) !== undefined) return;
  const retry = keep === 'memory' && { isRetry: true };
  askVault(step, { kind: 'card', from, packet, ...retry }, keepCard.call({ self, packet, keep }));
}

/** Only the first replacement is sent at once, so that two phones with one node key cannot flood each other. */
function replaceOwnCard(step: PhoneStep, card: Card): void {
  const { cards, neighbours, hasReplacedCard } = step.state;
  const index = cards!.findIndex(({ node }) => node === card.node);
  if (card.packet.timestampMs <= cards![index]!.packet.timestampMs) return step.reject('formerCard');

  step.set({ cards: cards!.with(index, toKnownCard(card)), hasReplacedCard: true });
  const isOffered = offeredCards(step).some(({ node }) => node === card.node);
  const receivers = hasReplacedCard === true || !isOffered ? [] : neighbours.map(({ node }) => node);
  transmit(step, receivers, card.packet);
}

export function takeCard(step: PhoneStep, { from, packet, isRetry }: VaultRequestOf<'card'>, answer: Answer): void {
  if (answer.type === 'vaultRefused') {
    step.reject(answer.reason);
    // The retry fails too if it replaces a card on the disk. Sync then brings the card again.
    if (answer.call < 0 && isRetry !== true) receiveCard(step, from, packet, 'memory');
    return;
  }
  const result = answer.results[0] as NodeId | Card;
  if (typeof result !== 'string') return replaceOwnCard(step, result);

  const { cards, neighbours } = step.state;
  const card = toKnownCard({ node: result, packet });
  step.set({ cards: [...cards!.filter(({ node }) => node !== card.node), card] });
  const others = neighbours.map(({ node }) => node).filter((node) => node !== from);
  transmit(step, others, packet);
}

/** Asks the phones within `ttl` links for their cards, unless this one has just asked. */
export function requestCards(step: PhoneStep, ttl: number): void {
  const { askedAt = -askEveryUs, neighbours } = step.state;
  if (step.mono - askedAt < askEveryUs || neighbours.length === 0) return;
  step.set({ askedAt: step.mono });
  requestSync(step, neighbours, ttl);
}

/** A `send` waits for a card. The phone's first request goes to its neighbours, and later ones beyond them. */
export function askForCards(step: PhoneStep): void {
  const { askedAt, options } = step.state;
  requestCards(step, askedAt === undefined ? 1 : options.ttl);
}

/** Passes on a neighbour's request, if this phone lacks a card too. `takeCard` passes the answer back. */
export function relayCardRequest(step: PhoneStep, request: Packet): void {
  const { cards, phones, options, waiting = [] } = step.state;
  // A waiting `send` asks further than any relay, and must not lose its turn to one.
  if (waiting.some(({ kind }) => kind === 'send')) return;

  const ttl = Math.min(request.ttl, options.ttl) - 1;
  if (ttl > 0 && cards !== undefined && cards.length < phones!.length) requestCards(step, ttl);
}
