/** The operation by which a person's revocation reaches a running node. */
import * as Schema from 'effect/Schema';
import { ActRefused, defineAct, type ActContext } from '../../crypto/acts.ts';
import type { BlobRef } from '../../kernel/blobs.ts';
import type { Value } from '../../kernel/codec.ts';
import type { Micros } from '../../kernel/time.ts';
import { isPrivateRef } from '../../kernel/vault.ts';
import { described } from '../quantities.ts';
import { Name, timestampOf } from './documents.ts';
import { enrolledPersons, hasPersonalData, readSealedRows, revokePerson } from './store.ts';

const Revocation = Schema.Struct({
  dataProduct: Schema.String,
  isNew: described(Schema.Boolean, 'False if it was revoked before.'),
});
export type Revocation = typeof Revocation.Type;

export const revocationOperations = {
  'privacy.revoke': {
    about: "Revokes a person's consents, and answers when that is on disk. The list is empty for an unknown person.",
    changes: true,
    input: Schema.Struct({ subject: Name, dataProduct: Schema.optionalKey(Name) }),
    result: Schema.Array(Revocation),
    privateFields: ['subject'],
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

type Request = {
  /** A reference, so that journals hold no subjects. */
  readonly subject: Value;
  readonly dataProduct: Value;
  readonly rows: BlobRef | null;
  readonly atUs: Micros;
};

/** `places` are those of the revoked rows among the sealed ones. */
export type Revoked = { readonly revocations: readonly Revocation[]; readonly places: readonly number[] };

export const revokeSubject = defineAct('privacy/revoke', (request: Request, vault): Revoked => {
  const { dataProduct, rows, atUs } = request;
  const subject = new TextDecoder().decode(privateBytesOf(vault, request.subject));
  const revocations = hasPersonalData(vault) ? revokeConsents(vault, subject, dataProduct, timestampOf(atUs)) : [];
  const products = new Set(revocations.map((one) => one.dataProduct));
  const sealed = (rows && readSealedRows(vault.blobs.read(rows))) ?? [];
  const places = sealed.flatMap((one, place) =>
    one.subject === subject && products.has(one.dataProduct) ? place : [],
  );
  return { revocations, places };
});
