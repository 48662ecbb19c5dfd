/**
 * What the owner of a node can do with its contacts, sessions and settings. A change takes effect once it is on the
 * disk.
 */
import * as Schema from 'effect/Schema';
import { described } from '../../authoring/protocols/schemas/quantities.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { fromHex } from '../../kernel/encoding/bytes.ts';
import { rangeOf, type AddressRange } from '../../kernel/network/address-ranges.ts';
import { fingerprintOf } from '../../protocols/peers/handshake/identity.ts';
import {
  addressOf,
  AddressSchema,
  announcedRoute,
  callerRoute,
  contactsMax,
  isPlainAddress,
  KeySchema,
  PeerNameSchema,
  ProofSchema,
  type Contact,
  type Encryption,
  type PeerName,
  type Route,
} from '../../protocols/peers/sessions/contacts.ts';
import { closeCodes } from '../../protocols/peers/sessions/messages.ts';
import { endSearch, maySearch } from './discovery-search.ts';
import type { PeerOperation } from './part.ts';
import {
  contactNamed,
  contactRecord,
  contactWithKey,
  defaultName,
  dropContact,
  encryptionRecord,
  EncryptionSchema,
  isConfigured,
  isContact,
  saveRecord,
} from './session-contacts.ts';
import { isListed } from './session-guard.ts';
import { dial } from './session-handshake.ts';
import { abort, close, dialFailed, identityResult, incoming, isDialling, welcome } from './session-life.ts';
import type { Change, SessionStep } from './session-state.ts';

export interface SessionOperation extends PeerOperation {
  readonly run: (step: SessionStep, input: never, id: string) => void;
}

type Texts<Field extends string> = { readonly [Name in Field]?: string };

/** How many `keyExchange.start` may be under way for one peer. */
const dialsMax = 4;

/** The field `proof`, if there is one. */
const proofIn = ({ proof }: Texts<'proof'> = {}): Texts<'proof'> => (proof === undefined ? {} : { proof });

function expel(step: SessionStep, name: PeerName, reason: string): void {
  endSearch(step, name);
  for (const session of step.context.sessions) {
    if (session.peer === name) abort(step, session, closeCodes.normal, reason);
  }
  dialFailed(step, name, 'unknownPeer');
  dropContact(step, name);
}

/** `PartNode.dismiss`. */
export function dismiss(step: SessionStep, key: string): void {
  const contact = contactWithKey(step, key);
  if (contact?.introduced) expel(step, contact.name, 'disconnected');
}

/**
 * The sessions go on, because this end may be unable to dial. The parts end what they have under way with the former
 * name.
 */
function rename(step: SessionStep, former: PeerName, peer: PeerName): void {
  const renamed = <One extends { readonly peer: PeerName }>(one: One): One =>
    one.peer === former ? { ...one, peer } : one;
  step.context.sessions = step.context.sessions.map(renamed);
  step.context.outboxes = step.context.outboxes.map(renamed);
  dropContact(step, former);
  step.notices.push({ type: 'sessionDown', peer: former, reason: 'renamed' });
  if (step.current(peer) !== undefined) step.notices.push({ type: 'sessionUp', peer });
}

function apply(step: SessionStep, id: string, change: Change): void {
  if (change.type === 'encrypt') {
    const { encryption } = change;
    const stale = encryption.handshake === step.profile.encryption.handshake ? [] : step.context.sessions;
    for (const session of stale) abort(step, session, closeCodes.goingAway, 'handshakeChanged');
    step.set({ encryption });
    return step.finish(id, { result: encryption });
  }
  const { name, key } = change.contact;
  const former = contactWithKey(step, key)?.name ?? name;
  if (change.type === 'remove') {
    expel(step, former, 'notAllowed');
    step.notices.push({ type: 'sessionDown', peer: former, reason: 'removed' }, { type: 'contactRemoved', key });
  } else {
    if (former !== name) rename(step, former, name);
    welcome(step, change.contact);
  }
  if (change.type !== 'dial') return step.finish(id, { result: identityResult(name, key) });
  const operations = step.outbox(name)?.operations ?? [];
  if (operations.length >= dialsMax) return step.finish(id, { reason: 'tooManyHandshakes' });
  step.setOutbox(name, { operations: [...operations, id], ...proofIn(change) });
  endSearch(step, name);
  dial(step, name);
}

function saveThenApply(step: SessionStep, id: string, change: Change): void {
  step.set({ saving: [...step.profile.saving, { ...change, id }] });
  if (change.type === 'encrypt') saveRecord(step, encryptionRecord, change.encryption, id);
  else saveRecord(step, contactRecord(change.contact.key), change.type === 'remove' ? null : change.contact, id);
}

export function saveEnded(step: SessionStep, id: string, isSaved: boolean): void {
  const change = step.profile.saving.find((one) => one.id === id);
  if (!isSaved) step.reject('saveFailed');
  if (change === undefined) return;
  step.set({ saving: step.profile.saving.filter((one) => one !== change) });
  if (isSaved) apply(step, id, change);
  else step.finish(id, { reason: 'saveFailed' });
}

/** Why a contact cannot be added. One name stands for one key, also among those that are being saved. */
function conflictOf(step: SessionStep, { name, key }: Contact): string | undefined {
  const { contacts, saving, guests } = step.profile;
  const all = [...contacts, ...saving.flatMap((change) => (change.type === 'encrypt' ? [] : [change.contact]))];
  if (key === step.profile.key) return 'ownKey';
  if (all.some((one) => one.name === name && one.key !== key)) return 'nameTaken';
  const keepsName = (one: Contact): boolean => isConfigured(step, one) || !contacts.includes(one);
  if (all.some((one) => one.key === key && one.name !== name && keepsName(one))) return 'keyHasAnotherName';
  return all.length - guests.length >= contactsMax && contactWithKey(step, key) === undefined
    ? 'tooManyContacts'
    : undefined;
}

function addContact(step: SessionStep, id: string, change: Exclude<Change, { type: 'encrypt' }>): void {
  const { contact } = change;
  const reason = conflictOf(step, contact);
  if (reason !== undefined) return step.finish(id, { reason });
  const known = contactWithKey(step, contact.key);
  const isStored =
    known?.name === contact.name &&
    known.address === contact.address &&
    known.metIn === contact.metIn &&
    !known.introduced &&
    !step.profile.guests.includes(contact.name);
  (isStored || isConfigured(step, contact) ? apply : saveThenApply)(step, id, change);
}

function rangeOfContact(step: SessionStep, contact: Contact | undefined): AddressRange {
  const place = contact && (contact.address ?? step.current(contact.name)?.link);
  return contact?.metIn ?? (place === undefined ? 'public' : rangeOf(addressOf(place)));
}

/** An introducer may only repeat what a stranger told it, so a public name gets no leave to resolve to its range. */
function introducedRoute(step: SessionStep, address: string | null, introducer: string): Route {
  if (address?.includes(':') !== true) return { address };
  const range = rangeOfContact(step, contactWithKey(step, introducer));
  return announcedRoute(address, rangeOf(address) === range ? range : 'public');
}

/** An address that the owner writes is dialled wherever it lies. */
function chosenRoute(written: string | undefined, known: Contact | undefined): Route | undefined {
  if (written !== undefined) return { address: written };
  if (known === undefined || known.address === null) return undefined;
  return known.metIn === undefined ? { address: known.address } : announcedRoute(known.address, known.metIn);
}

/** `PartNode.introduce`. */
export function introduce(step: SessionStep, key: string, told: string | null, introducer = ''): Contact | undefined {
  const address = told !== null && isPlainAddress(told) ? told : null;
  const known = contactWithKey(step, key);
  if (known !== undefined || step.profile.options.strangers === 'refuse' || !isContact({ name: key, key, address })) {
    return known;
  }
  const route = introducedRoute(step, address, introducer);
  const contact: Contact = { name: defaultName(key), key, ...route, introduced: true };
  // Half of the places stay free for the owner's own contacts.
  if (step.profile.contacts.length >= contactsMax / 2 || conflictOf(step, contact) !== undefined) return undefined;
  welcome(step, contact);
  return contact;
}

function startExchange(step: SessionStep, input: Texts<'peer' | 'key' | 'address' | 'proof'>, id: string): void {
  const key = input.key ?? contactNamed(step, input.peer ?? '')?.key;
  if (key === undefined) return step.finish(id, { reason: 'keyRequired' });
  const known = contactWithKey(step, key);
  const name = input.peer ?? known?.name ?? defaultName(key);
  // In a scenario a node's name is its address.
  const scenarioRoute = step.profile.known.length > 0 && input.peer !== undefined ? { address: input.peer } : undefined;
  const route = chosenRoute(input.address, known) ?? scenarioRoute;
  if (route === undefined && !maySearch(step)) return step.finish(id, { reason: 'noAddress' });
  addContact(step, id, { type: 'dial', contact: { name, key, address: null, ...route }, ...proofIn(input) });
}

/** The key that a text means: a name, a fingerprint with or without spaces, or the key itself. */
function keyMeant(step: SessionStep, text: string): string | undefined {
  const digits = text.replaceAll(' ', '').toLowerCase();
  if (/^[0-9a-f]{64}$/u.test(digits)) return digits;
  const candidates = [...incoming(step, 'waiting'), ...step.profile.contacts];
  return (contactNamed(step, text) ?? candidates.find(({ key }) => defaultName(key) === digits))?.key;
}

function acceptExchange(
  step: SessionStep,
  input: { readonly peer: string } & Texts<'name' | 'address'>,
  id: string,
): void {
  const key = keyMeant(step, input.peer);
  if (key === undefined) return step.finish(id, { reason: 'unknownPeer' });
  const known = contactWithKey(step, key);
  const session = step.context.sessions.find((one) => one.key === key);
  const route = chosenRoute(input.address, known) ?? (session === undefined ? { address: null } : callerRoute(session));
  const name = input.name ?? known?.name ?? defaultName(key);
  addContact(step, id, { type: 'accept', contact: { name, key, ...route } });
}

function removePeer(step: SessionStep, { peer }: { readonly peer: string }, id: string): void {
  const key = keyMeant(step, peer) ?? '';
  const contact = contactWithKey(step, key);
  if (contact !== undefined) {
    return isConfigured(step, contact)
      ? step.finish(id, { reason: 'configured' })
      : saveThenApply(step, id, { type: 'remove', contact });
  }
  const requests = incoming(step, 'waiting').filter((one) => one.key === key);
  for (const session of requests) abort(step, session, closeCodes.normal, 'notAllowed');
  step.finish(
    id,
    requests.length === 0 ? { reason: 'unknownPeer' } : { result: identityResult(defaultName(key), key) },
  );
}

function disconnect(step: SessionStep, { peer }: { readonly peer?: PeerName }, id: string): void {
  if (peer !== undefined && contactNamed(step, peer) === undefined) return step.finish(id, { reason: 'unknownPeer' });
  const isMeant = (one: { readonly peer: PeerName }): boolean => peer === undefined || one.peer === peer;
  const sessions = step.context.sessions.filter((one) => isMeant(one) && one.stage !== 'closing');
  for (const outbox of step.context.outboxes.filter(isMeant)) endSearch(step, outbox.peer);
  for (const session of sessions) {
    close(step, session, peer === undefined ? closeCodes.shutdown : closeCodes.normal, 'disconnected');
  }
  for (const outbox of step.context.outboxes.filter(isMeant)) dialFailed(step, outbox.peer, 'disconnected');
  step.finish(id, { result: { closed: sessions.length } });
}

const describeKey = (key: string): ValueMap => ({ key, fingerprint: fingerprintOf(fromHex(key)) });

function statusOf(step: SessionStep, { name, key }: Contact): string {
  if (step.current(name) !== undefined) return 'connected';
  if (isListed(step, 'bans', key)) return 'banned';
  return isDialling(step, name) || step.outbox(name) !== undefined ? 'connecting' : 'offline';
}

function listPeers(step: SessionStep, _: ValueMap, id: string): void {
  const { key, contacts, encryption, refused } = step.profile;
  const peers = contacts.map((contact) => {
    const { name, address, introduced = false } = contact;
    const session = step.current(name);
    // The key of the session, so that comparing fingerprints reveals a man in the middle of `compatible`.
    const handshake = session === undefined ? null : encryption.handshake;
    return {
      name,
      ...describeKey((session ?? contact).key),
      address,
      status: statusOf(step, contact),
      handshake,
      introduced,
      ...proofIn(session),
    };
  });
  const requests = incoming(step, 'waiting').map((one) => ({
    ...describeKey(one.key),
    address: addressOf(one.link),
    ...proofIn(one),
  }));
  step.finish(id, { result: { ...describeKey(key), peers, requests, refused } });
}

function setEncryption(step: SessionStep, input: Partial<Encryption>, id: string): void {
  const { encryption } = step.profile.saving.findLast((change) => change.type === 'encrypt') ?? step.profile;
  saveThenApply(step, id, { type: 'encrypt', encryption: { ...encryption, ...input } });
}

const identityFields = { key: KeySchema, fingerprint: Schema.String };
const peerFields = { peer: PeerNameSchema, ...identityFields };
const meant = described(Schema.String.check(Schema.isMaxLength(100)), 'The name, fingerprint or key of the peer.');
const optionalName = described(Schema.optionalKey(PeerNameSchema), 'What this node calls the peer.');
const optionalKey = described(Schema.optionalKey(KeySchema), 'Its public key.');
const optionalAddress = described(Schema.optionalKey(AddressSchema), 'Where to dial the peer.');
const optionalProof = described(
  Schema.optionalKey(ProofSchema),
  "Shows that the caller knows the secret of a chat's invitation.",
);

export const sessionOperations: readonly SessionOperation[] = [
  {
    name: 'peers.list',
    about: "Shows this node's key, its contacts, the strangers that wait, and what it has refused.",
    readOnly: true,
    input: Schema.Struct({}),
    result: Schema.Struct({
      ...identityFields,
      peers: Schema.Array(
        Schema.Struct({
          name: PeerNameSchema,
          ...identityFields,
          address: Schema.NullOr(Schema.String),
          status: Schema.Literals(['connected', 'connecting', 'offline', 'banned']),
          handshake: Schema.NullOr(EncryptionSchema.fields.handshake),
          introduced: described(Schema.Boolean, 'Whether the peer is known only from a group chat.'),
          proof: optionalProof,
        }),
      ),
      requests: Schema.Array(Schema.Struct({ ...identityFields, address: Schema.String, proof: optionalProof })),
      refused: Schema.Record(Schema.String, Schema.Int),
    }),
    run: listPeers,
  },
  {
    name: 'peers.disconnect',
    about: 'Closes the sessions with one peer, or with all.',
    input: Schema.Struct({ peer: optionalName }),
    result: Schema.Struct({ closed: Schema.Int }),
    run: disconnect,
  },
  {
    name: 'peers.remove',
    about: 'Deletes a contact, or turns away a stranger that waits.',
    input: Schema.Struct({ peer: meant }),
    result: Schema.Struct(peerFields),
    run: removePeer,
  },
  {
    name: 'encryption.get',
    about: 'Shows the handshake and the mode of new chats.',
    readOnly: true,
    input: Schema.Struct({}),
    result: EncryptionSchema,
    run: (step, _, id) => step.finish(id, { result: step.profile.encryption }),
  },
  {
    name: 'encryption.set',
    about: 'Sets the handshake or the mode of new chats. Another handshake ends all sessions.',
    input: Schema.Struct({
      handshake: described(
        Schema.optionalKey(EncryptionSchema.fields.handshake),
        'Both ends need the same. `compatible` is unsafe.',
      ),
      mode: described(
        Schema.optionalKey(EncryptionSchema.fields.mode),
        'How new chats are encrypted inside the sessions.',
      ),
    }),
    result: EncryptionSchema,
    run: setEncryption,
  },
  {
    name: 'keyExchange.start',
    about: 'Adds a contact if it is new, and opens a session with fresh keys.',
    input: Schema.Struct({ peer: optionalName, key: optionalKey, address: optionalAddress, proof: optionalProof }),
    result: Schema.Struct({ ...peerFields, status: Schema.Literals(['connected', 'awaitingAcceptance']) }),
    run: startExchange,
  },
  {
    name: 'keyExchange.accept',
    about:
      'Makes a contact of a stranger that waits, or of a key that may call later. With another name, it renames a contact.',
    input: Schema.Struct({ peer: meant, name: optionalName, address: optionalAddress }),
    result: Schema.Struct(peerFields),
    run: acceptExchange,
  },
];
