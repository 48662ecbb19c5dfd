/** How a peer tells its seeds its address, and how a seed stores addresses and answers questions about them. */
import { assert } from '../../kernel/assert.ts';
import type { Value } from '../../kernel/codec.ts';
import { checkAddress, proveAddress, type AddressClaim } from '../../protocols/peers/discovery/acts.ts';
import type { AddressChallenged, AddressProved, AddressWanted } from '../../protocols/peers/discovery/protocol.ts';
import { addressOf, isPlainAddress } from '../../protocols/peers/sessions/contacts.ts';
import { firstOfLargestGroup } from '../../protocols/peers/sessions/rules.ts';
import { discoveryOf, isSeedLink, repeatQuestions, takeFound } from './discovery-search.ts';
import { spend } from './session-guard.ts';
import type { KeptAddress, SessionStep } from './session-state.ts';

/** Marks the timer and the vault's tickets of discovery. */
export const discoveryName = 'sessions-discovery';

const renewalUs = 60_000_000;

/** An address is kept long enough to survive one lost renewal. */
const keptUs = 3 * renewalUs;

/** What the vault was asked to do, and for whom. */
export type DiscoveryTicket = { readonly act: 'prove' | 'check'; readonly link: string; readonly claim: AddressClaim };

const ticketOf = (ticket: DiscoveryTicket): Value => [discoveryName, ticket];

/** In a scenario a node's name is its address. A live peer behind a proxy may have no address to advertise. */
function ownAddress(step: SessionStep): string | undefined {
  const { self, options } = step.profile;
  return discoveryOf(step)!.kademlia === undefined ? self : options.advertise;
}

function offerAddress(step: SessionStep, seed: string): void {
  if (ownAddress(step) !== undefined) step.send(seed, { kind: 'AddressOffered', key: step.profile.key });
}

/** Offers this peer's address to its seeds, and drops other peers' expired addresses. A timer repeats the call. */
export function renewAddresses(step: SessionStep): void {
  const discovery = discoveryOf(step);
  if (discovery === undefined) return;

  for (const seed of discovery.seeds) offerAddress(step, seed);
  step.set({ addresses: keptAddresses(step) });
  step.wakeAt(step.now + renewalUs, discoveryName);
}

/**
 * Repeats the offer and the questions to a seed that has just connected, because it may have restarted or missed them.
 * Other links are ignored.
 */
export function greetSeed(step: SessionStep, link: string): void {
  if (!isSeedLink(step, link)) return;
  offerAddress(step, link);
  repeatQuestions(step, link);
}

function takeChallenge(step: SessionStep, link: string, { challenge }: AddressChallenged): void {
  const address = isSeedLink(step, link) ? ownAddress(step) : undefined;
  if (address === undefined) return step.reject('notASeed', { link });
  if (!spend(step, 'addressRate', `challenges of ${link}`)) return step.reject('addressRate', { link });

  const claim = { key: step.profile.key, address, challenge };
  step.vault(ticketOf({ act: 'prove', link, claim }), proveAddress.call(claim));
}

const keptAddresses = ({ profile: { addresses = [] }, now }: SessionStep): readonly KeptAddress[] =>
  addresses.filter(({ provedAt }) => now < provedAt + keptUs);

function takeOffer(step: SessionStep, link: string): void {
  const { key: seedKey, incarnation } = step.profile;
  step.send(link, { kind: 'AddressChallenged', challenge: { seedKey, incarnation, atUs: Math.floor(step.now) } });
}

function takeProof(step: SessionStep, link: string, message: AddressProved): void {
  const { key, address, challenge } = message;
  const ageUs = step.now - challenge.atUs;
  const isOwnChallenge = challenge.seedKey === step.profile.key && challenge.incarnation === step.profile.incarnation;
  if (!isOwnChallenge || ageUs < 0 || ageUs > renewalUs) return step.reject('staleProof', { link });
  if (!isPlainAddress(address)) return step.reject('badAddress', { link });
  if (!spend(step, 'addressRate', `proofs of ${addressOf(link)}`)) return step.reject('addressRate', { link });

  step.vault(ticketOf({ act: 'check', link, claim: { key, address, challenge } }), checkAddress.call(message));
}

/**
 * Stores a proved address. Keys cost nothing, so a full table evicts an address of the origin with the most entries.
 */
function keepAddress(step: SessionStep, link: string, { key, address, challenge }: AddressClaim): void {
  const entries = keptAddresses(step);
  const previousEntry = entries.find((candidate) => candidate.key === key);
  if (previousEntry !== undefined && challenge.atUs <= previousEntry.provedAt) return;

  // The first origin stays, because another seed could relay this seed's challenge to the peer, and deliver the proof
  // from its own origin.
  const origin = previousEntry?.address === address ? previousEntry.origin : addressOf(link);
  const entry: KeptAddress = { key, address, origin, provedAt: challenge.atUs };
  const allEntries = [...entries.filter((candidate) => candidate !== previousEntry), entry];
  const entriesMax = step.limits!.remembered;
  const evicted =
    allEntries.length > entriesMax ? firstOfLargestGroup(allEntries, (candidate) => candidate.origin) : undefined;
  const addresses = allEntries.filter((candidate) => candidate !== evicted);
  assert(addresses.length <= entriesMax, 'a seed keeps more addresses than its limit');

  step.set({ addresses });
  if (previousEntry?.address !== address) step.observe('peer-address-kept', { key, address });
}

function takeQuestion(step: SessionStep, link: string, { key }: AddressWanted): void {
  const entry = keptAddresses(step).find((candidate) => candidate.key === key);
  if (entry !== undefined) step.send(link, { kind: 'AddressFound', key, address: entry.address });
}

/** Continues once the vault has made or accepted a proof. */
export function finishProof(step: SessionStep, { act, link, claim }: DiscoveryTicket, result: Value): void {
  if (act === 'check') keepAddress(step, link, claim);
  else step.send(link, { kind: 'AddressProved', ...claim, proof: result });
}

type Handler = (step: SessionStep, link: string, message: never) => void;

function onlyAtSeed(handle: Handler): Handler {
  return (step, link, message) => {
    const isSeed = discoveryOf(step)?.kademlia?.isSeed ?? isSeedLink(step, step.profile.self);
    if (isSeed) handle(step, link, message);
    else step.reject('notASeed', { link });
  };
}

/** The handlers of the discovery protocol, by kind. */
export const discoveryHandlers: Readonly<Record<string, Handler>> = {
  AddressOffered: onlyAtSeed(takeOffer),
  AddressChallenged: takeChallenge,
  AddressProved: onlyAtSeed(takeProof),
  AddressWanted: onlyAtSeed(takeQuestion),
  AddressFound: takeFound,
};
