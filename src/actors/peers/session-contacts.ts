/** A peer's contacts and settings, and their records on the disk. */
import * as Schema from 'effect/Schema';
import { makeValidator } from '../../authoring/protocols/schemas/acceptance.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import { fromHex } from '../../kernel/encoding/bytes.ts';
import { compareText } from '../../kernel/ids.ts';
import { addressRanges } from '../../kernel/network/address-ranges.ts';
import { idOf } from '../../protocols/peers/handshake/identity.ts';
import {
  AddressSchema,
  chatModes,
  handshakes,
  KeySchema,
  PeerNameSchema,
  type Contact,
  type Encryption,
  type PeerName,
} from '../../protocols/peers/sessions/contacts.ts';
import { ownName, type SessionStep } from './session-state.ts';

const format = 1;

export const contactRecord = (key: string): string => `${ownName}/contact/${key}`;
export const encryptionRecord = `${ownName}/encryption`;

export const EncryptionSchema = Schema.Struct({
  handshake: Schema.Literals(handshakes),
  mode: Schema.Literals(chatModes),
});
const isEncryption = makeValidator(EncryptionSchema);
export const isContact = makeValidator(
  Schema.Struct({
    name: PeerNameSchema,
    key: KeySchema,
    address: Schema.NullOr(AddressSchema),
    metIn: Schema.optionalKey(Schema.Literals(addressRanges)),
  }),
);

export const contactNamed = ({ profile }: SessionStep, name: PeerName): Contact | undefined =>
  profile.contacts.find((one) => one.name === name);
export const contactWithKey = ({ profile }: SessionStep, key: string): Contact | undefined =>
  profile.contacts.find((one) => one.key === key);

/** The name of a peer that the owner has not named. */
export const defaultName = (key: string): PeerName => idOf(fromHex(key));

const byName = (a: Contact, b: Contact): number => compareText(a.name, b.name);

export function dropContact(step: SessionStep, name: PeerName): void {
  const { contacts, guests } = step.profile;
  step.set({ contacts: contacts.filter((one) => one.name !== name), guests: guests.filter((guest) => guest !== name) });
}

export function putContact(step: SessionStep, contact: Contact): void {
  dropContact(step, contact.name);
  step.set({ contacts: [...step.profile.contacts, contact].sort(byName) });
}

/** Saves a value with the number of its format, or removes the record if the value is null. */
export function saveRecord(step: SessionStep, key: string, value: Value, ticket: string = ''): void {
  step.save(key, value === null ? null : { format, value }, ticket);
}

/**
 * Whether the contact comes from the configuration or the scenario. Such a contact is never saved, so deleting it there
 * revokes it.
 */
export function isConfigured({ profile: { options, known } }: SessionStep, { name }: Contact): boolean {
  return (
    options.contacts.some((one) => one.name === name) || known.slice(0, known.length - options.outsiders).includes(name)
  );
}

/**
 * Restores the saved contacts. If a saved contact has the name or key of a configured one, the configured one is kept.
 */
export function restoreContacts(step: SessionStep, ofScenario: readonly Contact[], records: ValueMap): void {
  const found: Contact[] = [...step.profile.options.contacts.map((one) => ({ address: null, ...one })), ...ofScenario];
  for (const key of Object.keys(records)
    .filter((one) => one.startsWith(`${ownName}/`))
    .sort()) {
    const record = records[key] as ValueMap | null;
    const value = record?.['format'] === format ? record['value'] : undefined;
    if (key === encryptionRecord && isEncryption(value)) step.set({ encryption: value as Encryption });
    else if (isContact(value)) found.push(value as Contact);
    else step.reject('damagedRecord', { key });
  }
  const names = new Set<string>();
  const keys = new Set([step.profile.key]);
  const contacts: Contact[] = [];
  for (const contact of found) {
    if (names.has(contact.name) || keys.has(contact.key)) continue;
    names.add(contact.name);
    keys.add(contact.key);
    contacts.push(contact);
  }
  step.set({ contacts: contacts.sort(byName) });
}
