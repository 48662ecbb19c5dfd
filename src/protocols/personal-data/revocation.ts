/** The operation by which a person's revocation or erasure reaches a running node. */
import * as Schema from 'effect/Schema';
import { described } from '../../authoring/protocols/schemas/quantities.ts';
import { ActRefused, defineAct, type ActContext, type ActDefinition } from '../../crypto/acts.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import type { Micros } from '../../kernel/time.ts';
import { parseJson } from '../../kernel/values/plain-values.ts';
import { isPrivateRef, type VaultCall } from '../../kernel/vault.ts';
import { makeSpellingFinder, spellingKeyOf } from '../../ml/data/persons/spelling.ts';
import { isConsent, type AnyConsent } from './consent.ts';
import { Name, timestampOf } from './documents.ts';
import { hasWrongSignature, withdraws } from './signatures.ts';
import {
  deletePerson,
  enrolledPersons,
  hasPersonalData,
  personalHandles,
  readSealedRows,
  revokePerson,
} from './store.ts';

const Revocation = Schema.Struct({
  dataProduct: Schema.String,
  isNew: described(Schema.Boolean, 'False if it was revoked before.'),
  files: described(
    Schema.optionalKey(Schema.Array(Schema.String)),
    "Only for the data product `site` of a deployed site: its own files that still hold the person's rows.",
  ),
  ids: described(
    Schema.optionalKey(Schema.Array(Schema.String)),
    "Likewise: the person's ids as those files spell them.",
  ),
});
export type Revocation = typeof Revocation.Type;

/** The ids in a site's own files need not be names of enrolled persons. */
export const Subject = Schema.String.check(
  Schema.makeFilter((id: string) => id.length >= 1 && id.length <= 256, { expected: 'an id of 1 to 256 characters' }),
);

/** The reason with which a site declines `privacy.revoke`. The message says why, and what to do. */
export const siteNotErased = 'siteNotErased';

export const revocationOperations = {
  'privacy.revoke': {
    about: "Revokes a person's consents, and answers when that is on disk. The list is empty for an unknown person.",
    changes: true,
    input: Schema.Struct({
      subject: Subject,
      dataProduct: Schema.optionalKey(Name),
      delete: described(
        Schema.optionalKey(Schema.Boolean),
        "Also destroys the key of the person's rows, in all products.",
      ),
      withdrawal: described(
        Schema.optionalKey(Schema.String),
        "The person's signed withdrawal as JSON, to check and keep.",
      ),
    }),
    result: Schema.Array(Revocation),
    privateFields: ['subject', 'withdrawal'],
    whyEmpty: 'no such person is enrolled there, and only a deployed site erases persons of its own files',
  },
} as const;

/** The content of an operation's private field. Throws `ActRefused`. */
export function privateBytesOf(vault: ActContext, field: Value): Uint8Array {
  const bytes = isPrivateRef(field) ? vault.get(field.private) : undefined;
  if (bytes instanceof Uint8Array) return bytes;
  throw new ActRefused('badPrivateField');
}

/** Revokes the consent to one data product, or with null to all. */
export function revokeConsents(vault: ActContext, subject: string, only: Value, at: string): Revocation[] {
  return enrolledPersons(vault, subject)
    .filter(({ dataProduct }) => dataProduct === (only ?? dataProduct))
    .map((person) => ({ dataProduct: person.dataProduct, isNew: revokePerson(vault, person, at) }));
}

/** Why `privacy.revoke` is declined. */
export const revocationRefusals: Readonly<Record<string, string>> = {
  deleteTakesAllProducts: 'one key covers all rows of a person: leave the data product out',
  wrongWithdrawal: 'the withdrawal is unsigned, or of another person, key, site or use, or older than the consent',
};

/** The input of `privacy.revoke`. */
export type RevocationInput = (typeof revocationOperations)['privacy.revoke']['input']['Type'];

/** Revokes the consent that a signed withdrawal concerns, and keeps the withdrawal against all that was signed before. */
function takeWithdrawal(vault: ActContext, { subject, dataProduct: only }: RevocationInput, json: string): Revocation {
  const given = parseJson(json);
  if (!isConsent(given) || hasWrongSignature(vault.primitives, given)) throw new ActRefused('wrongWithdrawal');
  const { dataProduct } = given;
  const handle = personalHandles.consent({ subject, dataProduct });
  const stored = vault.get(handle);
  if (!isConsent(stored) || !withdraws(given, stored) || dataProduct !== (only ?? dataProduct)) {
    throw new ActRefused('wrongWithdrawal');
  }
  const isNew = revokePerson(vault, stored, given.revocation!.at);
  const kept = (vault.get(personalHandles.revoked(stored)) ?? []) as readonly AnyConsent[];
  const isKept = [stored, ...kept].some(({ hash }) => hash === given.hash);
  // That of another consent would not show what the rows were used under.
  if (isNew && given.signed!.signature === stored.signed!.signature) vault.put(handle, given, 'disk');
  else if (!isKept) vault.put(personalHandles.revoked(stored), [...kept, given], 'disk');
  return { dataProduct, isNew };
}

/** Revokes and deletes as `privacy.revoke` says, at a running or a stopped node. Throws `ActRefused`. */
export function applyRevocation(vault: ActContext, input: RevocationInput, at: string): Omit<Revoked, 'places'> {
  const { subject, dataProduct = null, withdrawal, delete: deletes = false } = input;
  if (deletes && dataProduct !== null) throw new ActRefused('deleteTakesAllProducts');
  if (!hasPersonalData(vault) || !Schema.is(Name)(subject)) return { revocations: [] };
  const signed = withdrawal === undefined ? undefined : takeWithdrawal(vault, input, withdrawal);
  // Another spelling may be another person, so it keeps its key, which could not be brought back.
  const alike = makeSpellingFinder(enrolledPersons(vault).map((person) => person.subject))(subject);
  const only = deletes ? null : (signed?.dataProduct ?? dataProduct);
  const ofAlike = alike.flatMap((other) => revokeConsents(vault, other, only, at));
  if (signed !== undefined && !deletes) return { revocations: [signed] };
  const all = revokeConsents(vault, subject, dataProduct, at);
  if (all.length === 0 && !deletes) return { revocations: ofAlike };
  const revocations = all.map((one) => (one.dataProduct === signed?.dataProduct ? signed : one));
  return deletes && deletePerson(vault, subject, at) ? { revocations, isErased: true } : { revocations };
}

type Request = {
  /** A reference, so that journals hold no subjects. */
  readonly subject: Value;
  readonly dataProduct: Value;
  readonly delete?: Value;
  readonly withdrawal?: Value;
  readonly rows: BlobRef | null;
  readonly atUs: Micros;
};

/** `places` are those of the revoked rows among the sealed ones. `isErased` is set if this call destroyed their key. */
export type Revoked = {
  readonly revocations: readonly Revocation[];
  readonly places: readonly number[];
  readonly isErased?: true;
};

function revoke(request: Request, vault: ActContext): Revoked {
  const { dataProduct, withdrawal, rows, atUs } = request;
  const textOf = (field: Value): string => new TextDecoder().decode(privateBytesOf(vault, field));
  const subject = textOf(request.subject);
  const input = {
    subject,
    delete: request.delete === true,
    ...(typeof dataProduct === 'string' && { dataProduct }),
    ...(withdrawal !== undefined && { withdrawal: textOf(withdrawal) }),
  };
  const applied = applyRevocation(vault, input, timestampOf(atUs));
  const products = new Set(applied.revocations.map((one) => one.dataProduct));
  const sealed = (rows && readSealedRows(vault.blobs.read(rows))) ?? [];
  const key = spellingKeyOf(subject);
  const places = sealed.flatMap((one, place) =>
    spellingKeyOf(one.subject) === key && products.has(one.dataProduct) ? place : [],
  );
  return { ...applied, places };
}

/** Carries out `privacy.revoke`. An erasure is one write of the vault, so a kill leaves all of it or nothing. */
export const revokeSubject: ActDefinition<Request, Revoked> = {
  ...defineAct('privacy/revoke', revoke),
  clearsCompute: (result) => (result as Revoked).isErased === true,
};

/** The call of `revokeSubject` for the input of the operation. */
export const revocationCall = (input: ValueMap, rows: BlobRef | null, atUs: Micros): VaultCall =>
  revokeSubject.call({ subject: null, dataProduct: null, ...input, rows, atUs });
