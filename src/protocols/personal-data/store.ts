/**
 * A worker's personal data. Its vault has each person's key, consents and budgets. The rows lie outside of it, each
 * person's encrypted under that key. So destroying a key deletes the rows in every copy of the records.
 *
 * These functions run within acts, or in the vault of a stopped node.
 */
import { ActRefused, type ActContext } from '../../crypto/acts.ts';
import { keyBytes, nonceBytes } from '../../crypto/primitives.ts';
import { decode, encode, type ValueMap } from '../../kernel/codec.ts';
import { compareText, type NodeId } from '../../kernel/ids.ts';
import {
  budgetFaults,
  budgetOf,
  epsilonOf,
  faultOfBudget,
  isWithin,
  type Budget,
  type Charge,
  type Limit,
} from './budget.ts';
import { withBoundedCharge } from './charges.ts';
import { consentFaults, faultOfConsent, isConsent, revokeConsent, type AnyConsent, type Use } from './consent.ts';
import { mayReplace } from './signatures.ts';

/** The record that names the blob of `SealedRows`, where a worker's owner enrolled them. */
export const personalRowsKey = 'personal-rows';

/** A person takes three entries of a vault. */
export const personsMax = 20_000;

export type Person = { readonly subject: string; readonly dataProduct: string };

/** The rows of one person in one data product: an encoded dataset, encrypted. */
export type SealedRows = Person & { readonly nonce: Uint8Array; readonly sealed: Uint8Array };

const format = 1;

export const personalHandles = {
  format: 'personal/format',
  /** When the worker was restored from a backup, which holds no persons. */
  restored: 'personal/restored',
  key: ({ subject }: Pick<Person, 'subject'>): string => `personal/key/${subject}`,
  consent: ({ subject, dataProduct }: Person): string => `personal/consent/${subject}/${dataProduct}`,
  /** The revoked consents that later ones have replaced, and signed withdrawals of others than the stored one. */
  revoked: ({ subject, dataProduct }: Person): string => `personal/revoked/${subject}/${dataProduct}`,
  budget: ({ subject, dataProduct }: Person): string => `personal/budget/${subject}/${dataProduct}`,
} as const;

export const entriesAfterRestore = (at: string): ValueMap => ({
  [personalHandles.format]: format,
  [personalHandles.restored]: at,
});

/** Why rows are left out of a training. */
export const exclusions = {
  ...consentFaults,
  ...budgetFaults,
  deleted: 'the rows were deleted, or their key is lost',
  damagedRows: 'the encrypted rows are damaged',
} as const;

/** What to do if `enrolPerson` refuses with `signedBefore`. */
export const signedBeforeAdvice =
  'a signed consent is replaced only by a later one with the same key, and a revoked one by none that was signed before';

export type Exclusion = keyof typeof exclusions;

export const ownerOf = (node: NodeId, { subject, dataProduct }: Person): string => `${node}/${dataProduct}/${subject}`;

/** By data product, the `Encoding` of its rows as JSON. Built-in data sets and earlier enrolments have none. */
export type RowEncodings = ReadonlyMap<string, string>;

export const writeSealedRows = (rows: readonly SealedRows[], encodings: RowEncodings = new Map()): Uint8Array =>
  encode({ format, rows, ...(encodings.size > 0 && { encodings: [...encodings] }) });

export function readRowEncodings(bytes: Uint8Array): RowEncodings {
  const { encodings } = (decode(bytes) ?? {}) as { readonly encodings?: readonly (readonly [string, string])[] };
  return new Map(encodings);
}

/** Undefined for bytes that are damaged or of a later format. */
export function readSealedRows(bytes: Uint8Array): readonly SealedRows[] | undefined {
  const { format: found, rows } = (decode(bytes) ?? {}) as { format?: unknown; rows?: (Partial<SealedRows> | null)[] };
  const isSealed = (one: Partial<SealedRows> | null): one is SealedRows =>
    typeof one?.subject === 'string' &&
    typeof one.dataProduct === 'string' &&
    one.nonce instanceof Uint8Array &&
    one.sealed instanceof Uint8Array;
  return found === format && Array.isArray(rows) && rows.every(isSealed) ? rows : undefined;
}

/** Throws `ActRefused` for a vault that a later version wrote. */
export function hasPersonalData(vault: ActContext): boolean {
  const found = vault.get(personalHandles.format);
  if (found !== undefined && found !== format) throw new ActRefused('laterFormat');
  return found !== undefined;
}

/** All persons that were ever enrolled, or the data products of one. */
export function enrolledPersons(vault: ActContext, only?: string): Person[] {
  return vault.list(only === undefined ? 'personal/consent/' : `personal/consent/${only}/`).map((handle) => {
    const [subject, dataProduct] = handle.split('/').slice(2) as [string, string];
    return { subject, dataProduct };
  });
}

/** A person's stored consent, and the revoked ones that were kept before it. */
function historyOf(vault: Pick<ActContext, 'get'>, person: Person) {
  const earlier = vault.get(personalHandles.consent(person));
  const kept = (vault.get(personalHandles.revoked(person)) ?? []) as readonly AnyConsent[];
  return { earlier, all: isConsent(earlier) ? [...kept, earlier] : kept };
}

/** Why a consent cannot be enrolled. A restored worker has forgotten revocations, so its restore counts as one. */
export function whyOutdated(
  vault: Pick<ActContext, 'get'>,
  consent: AnyConsent,
): 'revoked' | 'signedBefore' | undefined {
  const { from } = consent.retention;
  const { all } = historyOf(vault, consent);
  // A consent may be revoked before it begins.
  const revokes = ({ revocation, hash }: AnyConsent): boolean =>
    revocation !== null && (from <= revocation.at || revokeConsent(consent, revocation.at).hash === hash);
  if (from <= ((vault.get(personalHandles.restored) ?? '') as string) || all.some(revokes)) return 'revoked';
  return all.some((one) => isConsent(one) && !mayReplace(consent, one)) ? 'signedBefore' : undefined;
}

/**
 * Stores a consent, and makes a key. Only a person's first consent to a data product opens a budget, so enrolling again
 * refunds nothing and replaces no lost record. A restored worker opens none. A new budget begins with
 * `charges`. Throws `ActRefused` if it is outdated.
 */
export function enrolPerson(
  vault: ActContext,
  node: NodeId,
  consent: AnyConsent,
  limit: Limit | null,
  charges: readonly Charge[] = [],
): void {
  if (!hasPersonalData(vault)) vault.put(personalHandles.format, format, 'disk');
  const fault = whyOutdated(vault, consent);
  if (fault !== undefined) throw new ActRefused(fault);
  const restoredAt = vault.get(personalHandles.restored);
  const { earlier, all } = historyOf(vault, consent);
  if (isConsent(earlier) && earlier.revocation !== null) vault.put(personalHandles.revoked(consent), all, 'disk');
  if (vault.get(personalHandles.key(consent)) === undefined) {
    vault.put(personalHandles.key(consent), vault.random(keyBytes), 'disk');
  }
  vault.put(personalHandles.consent(consent), consent, 'disk');
  if (
    (earlier ?? restoredAt) !== undefined ||
    limit === null ||
    vault.get(personalHandles.budget(consent)) !== undefined
  ) {
    return;
  }
  vault.put(
    personalHandles.budget(consent),
    budgetOf(vault.primitives, { owner: ownerOf(node, consent), limit, charges }),
    'disk',
  );
}

const boundTo = ({ subject, dataProduct }: Person): Uint8Array => encode([subject, dataProduct]);
const keyOf = (vault: ActContext, person: Person): Uint8Array | undefined =>
  vault.get(personalHandles.key(person)) as Uint8Array | undefined;

/** Encrypts a person's rows under that person's key; undefined if the person has no key. */
export function sealRows(
  vault: ActContext,
  { subject, dataProduct }: Person,
  rows: Uint8Array,
): SealedRows | undefined {
  const person = { subject, dataProduct };
  const key = keyOf(vault, person);
  const nonce = vault.random(nonceBytes.AESGCM);
  return key && { ...person, nonce, sealed: vault.primitives.seal('AESGCM', key, nonce, boundTo(person), rows) };
}

/** Returns whether a consent still stood. */
export function revokePerson(vault: ActContext, person: Person, at: string): boolean {
  const consent = vault.get(personalHandles.consent(person));
  if (!isConsent(consent) || consent.revocation !== null) return false;
  vault.put(personalHandles.consent(person), revokeConsent(consent, at), 'disk');
  return true;
}

/** Destroys the key, and revokes all consents. Budgets stay. Returns whether there was a key. */
export function deletePerson(vault: ActContext, subject: string, at: string): boolean {
  if (vault.get(personalHandles.key({ subject })) === undefined) return false;
  for (const person of enrolledPersons(vault, subject)) revokePerson(vault, person, at);
  vault.forget(personalHandles.key({ subject }));
  return true;
}

/** The persons who still have a key, although all of their retentions have ended. */
export function findExpired(vault: ActContext, at: string): ReadonlySet<string> {
  const persons = enrolledPersons(vault);
  const expired = new Set(persons.filter((person) => keyOf(vault, person) !== undefined).map(({ subject }) => subject));
  for (const person of persons) {
    const consent = vault.get(personalHandles.consent(person));
    if (!isConsent(consent) || consent.retention.until > at) expired.delete(person.subject);
  }
  return expired;
}

/** Destroys the keys of the persons of `findExpired`, and returns those persons. */
export function deleteExpired(vault: ActContext, at: string): ReadonlySet<string> {
  const expired = findExpired(vault, at);
  for (const subject of expired) vault.forget(personalHandles.key({ subject }));
  return expired;
}

/** The plaintext of rows under any consent, for their own person. Undefined without the key, or if they are damaged. */
export function unsealRows(vault: ActContext, rows: SealedRows): Uint8Array | undefined {
  const key = keyOf(vault, rows);
  return key && vault.primitives.open('AESGCM', key, rows.nonce, boundTo(rows), rows.sealed);
}

/** The plaintext of rows that a valid consent covers. */
export function openRows(vault: ActContext, rows: SealedRows, use: Use): Uint8Array | Exclusion {
  const fault = faultOfConsent(vault.get(personalHandles.consent(rows)), rows.subject, use);
  const key = keyOf(vault, rows);
  if (fault !== undefined || key === undefined) return key === undefined && fault !== 'expired' ? 'deleted' : fault!;
  return unsealRows(vault, rows) ?? 'damagedRows';
}

/** A person's state at a worker. A budget that has a fault is not shown, because nothing in it can be trusted. */
export type Account = Person & {
  readonly consent: Exclude<keyof typeof consentFaults, 'otherUse'> | 'valid';
  readonly purpose: string | null;
  readonly until: string | null;
  readonly hasKey: boolean;
  readonly budget: Exclude<keyof typeof budgetFaults, 'spentBudget'> | 'intact';
  readonly limit: Limit | null;
  /** The ε at the limit's δ. */
  readonly spent: number | null;
  readonly charges: readonly Charge[];
};

/** The account of every person who has a consent or a budget, in the order of their names. */
export function accountsOf(vault: ActContext, node: NodeId, at: string): Account[] {
  const names = ['personal/consent/', 'personal/budget/'].flatMap((prefix) =>
    vault.list(prefix).map((one) => one.slice(prefix.length)),
  );
  return [...new Set(names)].sort(compareText).map((name): Account => {
    const [subject = '', dataProduct = ''] = name.split('/');
    const person = { subject, dataProduct };
    const stored = vault.get(personalHandles.consent(person));
    const record = vault.get(personalHandles.budget(person));
    const consent = isConsent(stored) ? stored : undefined;
    const consentStatus =
      faultOfConsent(stored, subject, { dataProduct, purpose: consent?.purpose ?? '', at }) ?? 'valid';
    const fault = faultOfBudget(vault.primitives, record, ownerOf(node, person));
    const { limit = null, charges = [] } = fault === undefined ? (record as Budget) : {};
    return {
      ...person,
      consent: consentStatus === 'otherUse' ? 'invalidConsent' : consentStatus,
      purpose: consent?.purpose ?? null,
      until: consent?.retention.until ?? null,
      hasKey: keyOf(vault, person) !== undefined,
      budget: fault ?? 'intact',
      limit,
      spent: limit && epsilonOf(charges, limit.delta),
      charges,
    };
  });
}

/** A person's budget, if its record is intact. */
export function readBudget(vault: ActContext, node: NodeId, person: Person): Budget | Exclusion {
  const record = vault.get(personalHandles.budget(person));
  return faultOfBudget(vault.primitives, record, ownerOf(node, person)) ?? (record as Budget);
}

/** The budget after a charge, if that stays within its own limit and within `limit`. The caller stores it. */
export function chargedBudget(
  vault: ActContext,
  node: NodeId,
  person: Person,
  charge: Charge,
  limit?: Limit,
): Budget | Exclusion {
  const budget = readBudget(vault, node, person);
  if (typeof budget === 'string') return budget;
  const { owner, limit: own } = budget;
  const charges = withBoundedCharge(budget.charges, charge);
  return isWithin(charges, own) && isWithin(charges, limit ?? own)
    ? budgetOf(vault.primitives, { owner, limit: own, charges })
    : 'spentBudget';
}
