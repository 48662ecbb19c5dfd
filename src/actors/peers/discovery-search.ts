/**
 * The search for a contact that does not answer at its address. Each seed may name one address, and these are dialled
 * in turn. A search never adds a contact, and changes an address only when the contact has proved its key there.
 */
import { assert } from '../../kernel/assert.ts';
import { rangeOf } from '../../kernel/network/address-ranges.ts';
import { seedsMax, type DiscoveryOptions } from '../../protocols/peers/discovery/options.ts';
import type { AddressFound } from '../../protocols/peers/discovery/protocol.ts';
import {
  addressOf,
  announcedRoute,
  isPlainAddress,
  linkTo,
  type PeerName,
  type Route,
} from '../../protocols/peers/sessions/contacts.ts';
import {
  contactNamed,
  contactRecord,
  contactWithKey,
  isConfigured,
  putContact,
  saveRecord,
} from './session-contacts.ts';
import type { Search, Session, SessionStep } from './session-state.ts';

/** The failures of a dial that another address could mend. */
const addressFailures: ReadonlySet<string> = new Set([
  'noAddress',
  'localAddress',
  'refused',
  'unreachable',
  'timeout',
  'reset',
  'closed',
  'version',
  'proxyRefused',
  'proxyTimeout',
  'handshakeTimeout',
  'otherHandshake',
  'wrongKey',
  'notAuthentic',
  'reflected',
]);

/** The options of discovery; undefined while discovery is off. */
export const discoveryOf = (step: SessionStep): DiscoveryOptions | undefined => step.profile.options.discovery;

/** Whether a link leads to one of this peer's seeds. */
export const isSeedLink = (step: SessionStep, link: string): boolean =>
  discoveryOf(step)?.seeds.includes(addressOf(link)) === true;

/** Under the handshake `compatible`, a seed could name its own address and pose as the contact. */
export const maySearch = (step: SessionStep): boolean =>
  discoveryOf(step) !== undefined && step.profile.encryption.handshake === 'hardened';

/** The search for a peer, if one is under way. */
export const findRunningSearch = (step: SessionStep, peer: PeerName): Search | undefined =>
  step.outbox(peer)?.search ?? undefined;

function startSearch(step: SessionStep, peer: PeerName, reason: string): Search | undefined {
  const contact = contactNamed(step, peer);
  if (contact === undefined || step.profile.guests.includes(peer) || !addressFailures.has(reason)) return undefined;

  assert(step.limits !== null, 'discovery is refused without limits');
  for (const seed of discoveryOf(step)!.seeds) step.send(seed, { kind: 'AddressWanted', key: contact.key });
  return { reason, until: step.now + Math.ceil(step.limits.timeout / 2), found: [], dialled: 0 };
}

/** After a failed dial: starts a search or continues it, and plans the next dial. False if nothing is left to try. */
export function continueSearch(step: SessionStep, peer: PeerName, reason: string): boolean {
  if (!maySearch(step) || step.current(peer) !== undefined) return false;
  const search = findRunningSearch(step, peer) ?? startSearch(step, peer, reason);
  if (search === undefined) return false;

  const hasUntried = search.dialled < search.found.length;
  if (!hasUntried && step.now >= search.until) return false;

  const retryAt = hasUntried ? step.now : search.until;
  step.setOutbox(peer, { search, retryAt });
  step.wakeAt(retryAt);
  return true;
}

/** Asks a seed that has just connected for the peers that are being searched. */
export function repeatQuestions(step: SessionStep, seed: string): void {
  for (const { peer, search } of step.context.outboxes) {
    const contact = search && contactNamed(step, peer);
    if (contact) step.send(seed, { kind: 'AddressWanted', key: contact.key });
  }
}

/** Adds a seed's answer to the search that asked for it. */
export function takeFound(step: SessionStep, seed: string, { key, address }: AddressFound): void {
  if (!isSeedLink(step, seed)) return step.reject('notASeed', { link: seed });
  if (!isPlainAddress(address)) return step.reject('badAddress', { link: seed });

  const contact = contactWithKey(step, key);
  const search = contact && findRunningSearch(step, contact.name);
  if (contact === undefined || search === undefined || search.found.length >= seedsMax) return;
  if (search.found.some((one) => one.seed === seed || one.route.address === address)) return;

  // Any peer can give a seed a name. So a public name must resolve to a public address, even if the seed is local.
  const range = discoveryOf(step)!.kademlia?.range ?? 'public';
  const route = announcedRoute(address, rangeOf(address) === range ? range : 'public');
  const hasJustFailed = address === contact.address && search.reason !== 'localAddress';
  if (hasJustFailed) return;

  const { name } = contact;
  step.setOutbox(name, { search: { ...search, found: [...search.found, { seed, route }] } });
  if (step.outbox(name)!.retryAt === null) return; // An earlier answer is being dialled.
  step.setOutbox(name, { retryAt: step.now });
  step.wakeAt(step.now);
}

/** The next found route, which then counts as dialled. Its address is null if there is none. */
export function takeNextRoute(step: SessionStep, peer: PeerName, search: Search): Route {
  const next = search.found[search.dialled];
  if (next === undefined || !maySearch(step)) return { address: null };
  step.setOutbox(peer, { search: { ...search, dialled: search.dialled + 1 } });
  return next.route;
}

/** Ends the search for a peer, if there is one. */
export function endSearch(step: SessionStep, peer: PeerName): void {
  if (findRunningSearch(step, peer) !== undefined) step.setOutbox(peer, { search: null, retryAt: null });
}

/** Ends the search for the peer of a session that has keys. If a seed named its address, the contact keeps that. */
export function finishSearch(step: SessionStep, { peer, key, link, side }: Session): void {
  const found = findRunningSearch(step, peer)?.found.find(({ route }) => linkTo(route.address!, route.metIn) === link);
  endSearch(step, peer);
  const contact = found && contactNamed(step, peer);
  if (found === undefined || contact?.key !== key || side !== 'initiator') return;

  const moved = { ...contact, ...found.route };
  putContact(step, moved);
  if (!isConfigured(step, contact) && !contact.introduced) saveRecord(step, contactRecord(key), moved);
  step.observe('peer-found', { peer, address: moved.address });
}
