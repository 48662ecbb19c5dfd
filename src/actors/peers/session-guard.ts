/**
 * Rates, offences and bans.
 *
 * A forger must not get an honest peer banned. So a key answers only for the content of messages in a hardened session,
 * never for their timing or for frames that fail to open. An address answers for failed handshakes, unless a contact
 * uses it; its ban stops new incoming handshakes and nothing else.
 */
import type { Micros } from '../../kernel/time.ts';
import { addressOf } from '../../protocols/peers/sessions/contacts.ts';
import type { SessionLimits } from '../../protocols/peers/sessions/options.ts';
import { expiryOf, isLoopback, takeToken, withExpiry } from '../../protocols/peers/sessions/rules.ts';
import type { SessionStep, TableName } from './session-state.ts';

/** How long an address stays trusted after a contact has called from it: one day. */
const trustUs = 86_400_000_000;

export const isListed = (step: SessionStep, table: TableName, name: string): boolean =>
  expiryOf(step.profile.tables[table], name) > step.now;

export function list(step: SessionStep, table: TableName, name: string, until: Micros): void {
  const {
    limits,
    now,
    profile: { tables },
  } = step;
  if (limits !== null) {
    step.set({ tables: { ...tables, [table]: withExpiry(tables[table], name, until, now, limits.remembered) } });
  }
}

/** Takes a token from the bucket of an address or a key; false if it is empty. */
export function spend(step: SessionStep, rate: 'addressRate' | 'identityRate' | 'offenceRate', name: string): boolean {
  if (step.limits === null) return true;
  const fullAt = takeToken(expiryOf(step.profile.tables[rate], name), step.now, step.limits[rate]);
  if (fullAt !== undefined) list(step, rate, name, fullAt);
  return fullAt !== undefined;
}

/** Whether a contact of the owner is dialled at this address, or has called from it. */
export function isTrusted(step: SessionStep, address: string): boolean {
  return (
    isListed(step, 'trusted', address) ||
    step.profile.contacts.some(
      (one) => !one.introduced && one.address?.includes(address) === true && hostOf(one.address) === address,
    )
  );
}

const hostOf = (address: string): string =>
  address
    .replace(/^\w+:\/\//u, '')
    .replace(/(?::\d+)?(?:\/.*)?$/u, '')
    .replaceAll(/[[\]]/gu, '');

export function trust(step: SessionStep, link: string): void {
  if (!isTrusted(step, addressOf(link))) list(step, 'trusted', addressOf(link), step.now + trustUs);
}

/** Counts an offence; true if it brings a ban. */
export function punish(step: SessionStep, what: 'address' | 'key', name: string, reason: string): boolean {
  if (step.limits === null || isListed(step, 'bans', name) || spend(step, 'offenceRate', name)) return false;
  list(step, 'bans', name, step.now + step.limits.banFor);
  step.observe('ban-imposed', { what, name, reason });
  return true;
}

export function blameAddress(step: SessionStep, link: string, reason: string): void {
  const address = addressOf(link);
  if (step.limits !== null && !isLoopback(address) && !isTrusted(step, address)) {
    punish(step, 'address', address, reason);
  }
}

/**
 * Why the first message of a handshake is refused before any cryptography. `fresh` is its ephemeral key or its
 * challenge.
 */
export function refusalOfCaller(
  limits: SessionLimits,
  step: SessionStep,
  link: string,
  fresh: string,
): string | undefined {
  const {
    context: { sessions },
    profile: { guests },
  } = step;
  const address = addressOf(link);
  // Callers behind a local proxy cannot be told apart, so there each connection counts as an address.
  const origin = isLoopback(address) ? link : address;
  if (isListed(step, 'greetings', fresh)) return 'replayed';
  if (!spend(step, 'addressRate', origin)) return 'addressRate';
  const strangers = sessions.filter(({ peer }) => peer === '' || guests.includes(peer));
  if (strangers.filter((one) => one.link === link || addressOf(one.link) === origin).length >= limits.perAddress) {
    return 'addressFull';
  }
  list(step, 'greetings', fresh, step.now + limits.rememberFor);
  return undefined;
}
