/** Gives each worker of a simulated training the persons of a user's own table (`consent.tables`). */
import * as Schema from 'effect/Schema';
import { primitivesPure } from '../../../crypto/primitives-pure.ts';
import { encode, type ValueMap } from '../../../kernel/codec.ts';
import { makeNodeId } from '../../../kernel/ids.ts';
import { printable } from '../../../kernel/text/plain-words.ts';
import { decodeText } from '../../../kernel/text/text-encoding.ts';
import { DatasetRefused, encodeDataset, type NamedFile } from '../../../ml/data/dataset.ts';
import { parseJson } from '../../../ml/data/encoding.ts';
import { quoted } from '../../../ml/data/table/values.ts';
import { SectionRefused, type PrepareInput } from '../../define.ts';
import { isConsent } from '../../personal-data/consent.ts';
import { Name } from '../../personal-data/documents.ts';
import { hasWrongSignature } from '../../personal-data/signatures.ts';
import type { ConsentOptions, PrivateWords } from './options.ts';
import { readPersonalRows, rowFormOf, type RowForm } from './personal-rows.ts';

/** The subjects who consent to this use. A run has neither the date nor a site's key, so it checks neither. */
function readConsenting({ name, bytes }: NamedFile, { purpose, dataProduct }: ConsentOptions): Set<string> {
  const decoded = decodeText(bytes);
  if (decoded.kind === 'refused') throw new DatasetRefused(name, decoded.message);
  const text = decoded.text.trim();
  const documents = parseJson(text) ?? text.split(/[\r\n]\s*/u).map(parseJson);
  const manifests = [documents].flat().map((value, at) => {
    if (isConsent(value) && !hasWrongSignature(primitivesPure, value)) return value;
    const fault = isConsent(value) ? 'has a wrong signature' : 'does not match its schema or hash';
    throw new DatasetRefused(name, `manifest ${at + 1} ${fault}: replace or remove it`);
  });
  const ofUse = manifests.filter((one) => one.purpose === purpose && one.dataProduct === dataProduct);
  const subjects = new Set(ofUse.map(({ subject }) => subject));
  for (const { subject, revocation } of ofUse) if (revocation !== null) subjects.delete(subject);
  return subjects;
}

type Files = Pick<PrepareInput, 'files' | 'gunzip'>;
type TableWords = Parameters<typeof rowFormOf>[0] & PrivateWords;

/** Reads one worker's table. Throws `DatasetRefused`. */
function readPersons(consent: ConsentOptions, index: number, form: RowForm, { files, gunzip }: Files) {
  const { rows, consents, subjectColumn } = consent.tables![index]!;
  const fileOf = (name: string): NamedFile => ({ name, bytes: files.get(name)! });
  const subjects = consents === undefined ? undefined : readConsenting(fileOf(consents), consent);
  const isExcluded = subjects && ((subject: string): boolean => subject !== '' && !subjects.has(subject));
  const { persons, excluded, notes } = readPersonalRows(fileOf(rows), form, subjectColumn, gunzip, isExcluded);
  if (persons.has('')) throw new DatasetRefused(rows, `there is no column ${quoted(subjectColumn)}: set subjectColumn`);
  if (persons.size === 0) {
    throw new DatasetRefused(rows, `no person consents to ${consent.purpose} on ${consent.dataProduct} in ${consents}`);
  }
  const unfit = [...persons.keys()].find((subject): boolean => !Schema.is(Name)(subject));
  if (unfit !== undefined) throw new DatasetRefused(rows, `${quoted(unfit)} cannot be a subject: use a pseudonym`);
  const consented = `${persons.size} of ${persons.size + excluded.size} persons consent.`;
  return { persons, notes: [consented, ...notes].map((note) => printable(`${rows}: ${note}`)) };
}

/** Says which persons and rows of the tables are left out. Empty for unusable tables, which `dealTables` reports. */
export function notesOnTables(words: TableWords, input: Files): string[] {
  const { consent } = words;
  if (consent?.tables === undefined) return [];
  try {
    const form = rowFormOf(words, input);
    return consent.tables.flatMap((_, index) => readPersons(consent, index, form, input).notes);
  } catch (error) {
    if (error instanceof DatasetRefused || error instanceof SectionRefused) return [];
    throw error;
  }
}

/** The options `ownPersons` of the nodes with this role. Throws `SectionRefused`. */
export function dealTables(words: TableWords, input: PrepareInput, role: string): { ofNodes?: ValueMap } {
  const { consent } = words;
  if (consent?.tables === undefined) return {};
  const form = rowFormOf(words, input);
  const indices = input.indices?.[role] ?? [...Array(input.counts[role]).keys()];
  try {
    const entries = indices.map((index) => {
      const node = makeNodeId(role, index);
      if (index >= consent.tables!.length) throw new DatasetRefused(node, 'it has no table: add one');
      const { persons } = readPersons(consent, index, form, input);
      const pairs = Array.from(persons, ([subject, data]) => [subject, encodeDataset(data)]);
      return [node, { ownPersons: input.write(encode(pairs)) }];
    });
    return { ofNodes: Object.fromEntries(entries) };
  } catch (error) {
    throw error instanceof DatasetRefused ? new SectionRefused(error.message, ['consent', 'tables']) : error;
  }
}
