/**
 * Who could have got a message, by the world's record of radio links alone, and who did.
 *
 * A journey is a path whose links are crossed one after another in time (B. Bui-Xuan, A. Ferreira and A. Jarry,
 * "Computing shortest, fastest, and foremost journeys in dynamic networks", 2003). No option of the protocol but the
 * lifetime limits it.
 */
import type { NodeId } from '../../kernel/ids.ts';
import { observing, type SeenObservation } from '../../kernel/properties.ts';
import type { Micros } from '../../kernel/time.ts';
import type { MeshData } from './observations.ts';
import { ttlMax } from './packet.ts';

const { isKind } = observing<MeshData>();

/** How long a link has to stand for a message to cross it. */
export const crossingUs = 2_000_000;

/** One end's view of a link; `until` is null while it stands. */
type Contact = { readonly peer: NodeId; readonly from: Micros; until: Micros | null };
type Sent = { from: NodeId; to: NodeId | null; at: Micros; until: Micros; deliveredAt: Record<NodeId, Micros> };

/** The honest phones with their links, and their messages by name. */
export type History = {
  contacts: Record<NodeId, Contact[]>;
  sent: Record<string, Sent>;
  adversaries: NodeId[];
  /** Links with an end that is not known as an honest phone. A live link may come up before its phone has keys. */
  early?: (readonly [NodeId, NodeId])[];
};

export const historyKinds = [
  'phone-started',
  'world-adversary-started',
  'world-radio-linked',
  'world-radio-unlinked',
  'world-killed',
  'mesh-sent',
  'mesh-delivered',
];

export const emptyHistory = (): History => ({ contacts: {}, sent: {}, adversaries: [] });

function noteLink(history: History, a: NodeId, b: NodeId, at: Micros): void {
  const contactsOfA = history.contacts[a];
  const contactsOfB = history.contacts[b];
  if (contactsOfA === undefined || contactsOfB === undefined) return void (history.early ??= []).push([a, b]);
  contactsOfA.push({ peer: b, from: at, until: null });
  contactsOfB.push({ peer: a, from: at, until: null });
}

export function note(history: History, seen: SeenObservation): void {
  const { contacts, sent, adversaries } = history;
  const { kind, node, at } = seen;
  if (kind === 'world-adversary-started') adversaries.push(node);
  if (kind === 'phone-started' && !adversaries.includes(node)) contacts[node] ??= [];
  if (isKind(seen, 'mesh-sent')) {
    const { message, to, lifetime } = seen.data;
    sent[message] = { from: node, to, at, until: at + lifetime, deliveredAt: {} };
  }
  const delivered = isKind(seen, 'mesh-delivered') ? sent[seen.data.message] : undefined;
  if (delivered !== undefined) delivered.deliveredAt[node] ??= at;
  if (isKind(seen, 'world-radio-linked')) noteLink(history, node, seen.data.peer, at);
  if (kind === 'phone-started') for (const [a, b] of history.early?.splice(0) ?? []) noteLink(history, a, b, at);
  if (kind !== 'world-radio-unlinked' && kind !== 'world-killed') return;
  const ended = isKind(seen, 'world-radio-unlinked') ? [node, seen.data.peer] : [node];
  history.early &&= history.early.filter((ends) => !ended.every((end) => ends.includes(end)));
  for (const contact of contacts[node] ?? []) {
    if (contact.until !== null || (isKind(seen, 'world-radio-unlinked') && contact.peer !== seen.data.peer)) continue;
    contact.until = at;
    contacts[contact.peer]!.findLast((back) => back.peer === node)!.until = at;
  }
}

/** The phones within `ttlMax` links that all stand from the sending for one crossing. */
function withinTtl({ contacts }: History, { from, at }: Sent, until: Micros): Set<NodeId> {
  const found = new Set([from]);
  const stands = (contact: Contact): boolean =>
    contact.from <= at && at + crossingUs <= Math.min(contact.until ?? until, until);
  for (let hops = 0, edge = [from]; hops < ttlMax; hops += 1) {
    edge = [...new Set(edge.flatMap((node) => contacts[node]!.filter(stands).map(({ peer }) => peer)))].filter(
      (node) => !found.has(node),
    );
    for (const node of edge) found.add(node);
  }
  return found;
}

/** The phones at which some journey arrives in time, each with its earliest arrival. */
function byJourney({ contacts }: History, { from, at }: Sent, until: Micros): Map<NodeId, Micros> {
  const arrivals = new Map([[from, at]]);
  const improved = new Set([from]);
  for (const node of improved) {
    improved.delete(node);
    const here = arrivals.get(node)!;
    for (const contact of contacts[node]!) {
      const arrival = Math.max(here, contact.from) + crossingUs;
      if (arrival > Math.min(contact.until ?? until, until) || arrival >= (arrivals.get(contact.peer) ?? Infinity)) {
        continue;
      }
      arrivals.set(contact.peer, arrival);
      improved.add(contact.peer);
    }
  }
  return arrivals;
}

/** One message and one of its recipients. */
export interface Fate {
  readonly message: string;
  readonly from: NodeId;
  readonly to: NodeId;
  readonly kind: 'private' | 'public';
  readonly sentAt: Micros;
  readonly reach: 'path' | 'couriers' | 'none';
  /** Null if it was not delivered. */
  readonly delayUs: Micros | null;
}

export function fatesOf(history: History, endAt: Micros): Fate[] {
  const phones = Object.keys(history.contacts).sort();
  return Object.entries(history.sent).flatMap(([message, sent]) => {
    const { from, at: sentAt, deliveredAt } = sent;
    if (!(from in history.contacts)) return [];
    const until = Math.min(sent.until, endAt);
    const near = withinTtl(history, sent, until);
    const far = byJourney(history, sent, until);
    return phones
      .filter((to) => to !== from && (sent.to ?? to) === to)
      .map((to): Fate => ({
        message,
        from,
        to,
        sentAt,
        kind: sent.to === null ? 'public' : 'private',
        reach: near.has(to) ? 'path' : far.has(to) ? 'couriers' : 'none',
        delayUs: to in deliveredAt ? deliveredAt[to]! - sentAt : null,
      }));
  });
}
