/** Enrols persons at a running owner. A refusal enters the journal, so it is one word and quotes nothing. */
import * as Schema from 'effect/Schema';
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import { makeValidator } from '../../../authoring/protocols/schemas/acceptance.ts';
import { ActRefused, defineAct, type ActContext } from '../../../crypto/acts.ts';
import { decode } from '../../../kernel/codec.ts';
import { toHex } from '../../../kernel/encoding/bytes.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { limits } from '../../../kernel/limits.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { parseJson } from '../../../kernel/values/plain-values.ts';
import { DatasetRefused, decodeDataset, encodeDataset, joinDatasets } from '../../../ml/data/dataset.ts';
import { namedPersonColumn, type SitePolicy } from '../../../ml/data/sites/site-policy.ts';
import { readPersonalRows, type RowForm } from '../../learning/private-training/personal-rows.ts';
import { faultOfConsent, grantConsent, isConsent, type AnyConsent } from '../../personal-data/consent.ts';
import { timestampOf } from '../../personal-data/documents.ts';
import { privateBytesOf } from '../../personal-data/revocation.ts';
import { hasWrongSignature } from '../../personal-data/signatures.ts';
import {
  accountsOf,
  enrolPerson,
  personalHandles,
  personsMax,
  readRowEncodings,
  readSealedRows,
  sealRows,
  unsealRows,
  writeSealedRows,
  type SealedRows,
} from '../../personal-data/store.ts';
import { budgetDefaults, type InputOf, type ownerAdvice } from './operations.ts';
import { ProductShape, readingOf } from './shape.ts';

/** An owner, its sealed rows, and its wall clock as a timestamp. */
export type Home = {
  readonly node: NodeId;
  readonly held: BlobRef | null;
  readonly at: string;
  readonly policy?: SitePolicy;
};

type Enrolment = Home & InputOf<'market.enrol'>;
type RowsBySubject = ReadonlyMap<string, Uint8Array>;

/** Earlier persons keep their places among the sealed rows. New ones begin at `firstNew`. */
export type Enrolled = {
  readonly held: BlobRef;
  readonly persons: number;
  readonly firstNew: number;
  readonly otherBudgets: number;
};

const EncodedRows = Schema.Array(Schema.Tuple([Schema.String, Schema.Uint8Array]));

function refuse(reason: keyof typeof ownerAdvice): never {
  throw new ActRefused(reason);
}

function rowsOf({ rows, encodedRows, policy, at }: Enrolment, form: RowForm, vault: ActContext): RowsBySubject {
  if (rows !== undefined) {
    if (encodedRows !== undefined) refuse('badRows');
    const file = { name: 'rows', bytes: privateBytesOf(vault, rows) };
    const subjectColumn = namedPersonColumn(policy) ?? 'subject';
    const reading = { declarations: policy?.consentColumns };
    const { persons } = readPersonalRows(file, form, subjectColumn, () => refuse('badRows'), undefined, at, reading);
    if (persons.has('')) refuse('noPersonColumn');
    return new Map(Array.from(persons, ([subject, data]) => [subject, encodeDataset(data)]));
  }
  const pairs = decode(privateBytesOf(vault, encodedRows ?? null));
  if (!Schema.is(EncodedRows)(pairs)) refuse('badRows');
  for (const [, bytes] of pairs) {
    if (joinDatasets([form.empty, decodeDataset(bytes, 'rows')], 'rows').labels.length === 0) refuse('badRows');
  }
  return new Map(pairs);
}

function tableOf(input: Enrolment, vault: ActContext): { rows: RowsBySubject; encoding?: string } {
  if (input.rows === undefined && input.encodedRows === undefined) return { rows: new Map() };
  const shape = parseJson(input.shape);
  if (!makeValidator(ProductShape, 'refused')(shape)) refuse('badShape');
  try {
    const { encoding, form } = readingOf(shape as ProductShape);
    return { rows: rowsOf(input, form, vault), encoding: JSON.stringify(encoding) };
  } catch (error) {
    if (error instanceof SectionRefused) refuse('badShape');
    if (error instanceof DatasetRefused) refuse('badRows');
    throw error;
  }
}

function manifestsOf({ product, consents, madeUp }: Enrolment, rows: RowsBySubject, vault: ActContext): unknown {
  if (madeUp === undefined) {
    return consents === undefined ? [] : parseJson(new TextDecoder().decode(privateBytesOf(vault, consents)));
  }
  if (vault.primitives.isDeployed === true || consents !== undefined) refuse('madeUpConsents');
  const { purpose, until } = madeUp;
  const retention = { from: timestampOf(0), until };
  return Array.from(rows.keys(), (subject) => grantConsent({ subject, dataProduct: product, purpose, retention }));
}

/** By subject. A consent that begins later is taken, and its person joins the product then. */
function consentsOf(input: Enrolment, rows: RowsBySubject, vault: ActContext): ReadonlyMap<string, AnyConsent> {
  const manifests = manifestsOf(input, rows, vault);
  if (!Array.isArray(manifests) || !manifests.every(isConsent)) refuse('invalidConsent');
  const site = vault.signatures.ownKey?.();
  for (const consent of manifests) {
    if (hasWrongSignature(vault.primitives, consent)) refuse('invalidConsent');
    if (site && consent.signed && consent.signed.site !== toHex(site)) refuse('otherSite');
    const fault = faultOfConsent(consent, consent.subject, { ...consent, at: input.at });
    if (fault !== undefined && fault !== 'notYetValid') refuse(fault);
    if (consent.dataProduct !== input.product) refuse('otherUse');
  }
  const consents = new Map(manifests.map((consent) => [consent.subject, consent]));
  if ([...rows.keys()].some((subject) => !consents.has(subject))) refuse('rowsWithoutConsent');
  return consents;
}

function encodingsWith(
  stored: Uint8Array,
  { product }: Enrolment,
  encoding: string | undefined,
  keepsRows: () => boolean,
): Map<string, string> {
  const encodings = new Map(readRowEncodings(stored));
  if (encoding === undefined || encoding === encodings.get(product)) return encodings;
  if (keepsRows()) refuse('otherShape');
  return encodings.set(product, encoding);
}

/** The vault changes first. If the node stops before it has saved `held`, the same call completes the enrolment. */
export const enrolPersons = defineAct('home/enrol', (input: Enrolment, vault): Enrolled => {
  const { node, product, held, epsilon = budgetDefaults.epsilon, delta = budgetDefaults.delta } = input;
  if (vault.get(personalHandles.restored) !== undefined) refuse('restored');
  const { rows, encoding } = tableOf(input, vault);
  const consents = consentsOf(input, rows, vault);
  const stored = held === null ? writeSealedRows([]) : vault.blobs.read(held);
  const before = readSealedRows(stored) ?? refuse('damagedRows');
  const places = new Map(before.flatMap((one, place) => (one.dataProduct === product ? [[one.subject, place]] : [])));
  const keepsRows = (subject: string): boolean =>
    !rows.has(subject) && places.has(subject) && unsealRows(vault, before[places.get(subject)!]!) !== undefined;
  const encodings = encodingsWith(stored, input, encoding, () => [...places.keys()].some(keepsRows));
  const sealed: SealedRows[] = [...before];
  for (const [subject, consent] of consents) {
    if (!rows.has(subject) && !keepsRows(subject)) refuse('consentWithoutRows');
    enrolPerson(vault, node, consent, { epsilon, delta });
    if (rows.has(subject)) sealed[places.get(subject) ?? sealed.length] = sealRows(vault, consent, rows.get(subject)!)!;
    if (sealed.length > personsMax) refuse('tooManyPersons');
  }
  const bytes = writeSealedRows(sealed, encodings);
  if (bytes.length > limits.blobBytesMax) refuse('tooManyPersons');
  const otherBudgets = accountsOf(vault, node, input.at)
    .filter(({ subject, dataProduct }) => dataProduct === product && consents.has(subject))
    .filter(({ limit }) => limit?.epsilon !== epsilon || limit.delta !== delta).length;
  return { held: vault.blobs.write(bytes), persons: consents.size, firstNew: before.length, otherBudgets };
});
