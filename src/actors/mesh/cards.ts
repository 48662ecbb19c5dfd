/** Cards: a phone passes a new one on at once, and sync brings those that it has missed. */
import type { Keep } from '../../crypto/acts.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { filterKey } from '../../protocols/mesh/filter.ts';
import { beginWithCards, keepCard, type Begun, type Card } from '../../protocols/mesh/keys.ts';
import { packetId, type Packet } from '../../protocols/mesh/packet.ts';
import {
  askVault,
  findStored,
  takeOwnAnnounce,
  transmit,
  type Answer,
  type ErrandOf,
  type KnownCard,
  type PhoneStep,
} from './step.ts';
import { requestSync } from './sync.ts';

/** With the regular requests, this stays within a link's rate of syncs. */
export const askEveryUs = 2_000_000;

function known(card: Card): KnownCard {
  const id = packetId(card.packet);
  return { ...card, id, key: filterKey(id) };
}

export function makeKeys(step: PhoneStep, keep: Keep): void {
  askVault(step, { kind: 'begun' }, beginWithCards.call({ self: step.state.self, nowMs: step.wallMs, keep }));
}

/** If the disk fails, the keys last until the phone stops. */
export function takeBegun(step: PhoneStep, answer: Answer): void {
  if (answer.type === 'vaultRefused') {
    step.reject(answer.reason);
    return makeKeys(step, 'memory');
  }
  const { announce, cards } = answer.results[0] as Begun;
  step.set({ cards: cards.map(known) });
  takeOwnAnnounce(step, announce);
}

export function receiveCard(step: PhoneStep, from: NodeId, packet: Packet, keep: Keep = 'disk'): void {
  const { cards, self } = step.state;
  if (cards === undefined) return step.reject('unknownType');
  if (findStored(cards, packetId(packet)) !== undefined) return;
  askVault(step, { kind: 'card', from, packet }, keepCard.call({ self, packet, keep }));
}

export function takeCard(step: PhoneStep, { from, packet }: ErrandOf<'card'>, answer: Answer): void {
  if (answer.type === 'vaultRefused') {
    step.reject(answer.reason);
    return answer.call < 0 ? receiveCard(step, from, packet, 'memory') : undefined;
  }
  const { cards, neighbours } = step.state;
  const card = known({ node: answer.results[0] as NodeId, packet });
  step.set({ cards: [...cards!.filter(({ node }) => node !== card.node), card] });
  const others = neighbours.map(({ node }) => node).filter((node) => node !== from);
  transmit(step, others, packet);
}

/** The phone lacks a card that it needs. */
export function askForCards(step: PhoneStep): void {
  const { askedAt = -askEveryUs, neighbours } = step.state;
  if (step.mono - askedAt < askEveryUs || neighbours.length === 0) return;
  step.set({ askedAt: step.mono });
  requestSync(step, neighbours);
}
