/** Gives each worker of a simulated training the persons of a user's own table (`consent.tables`). */
import * as Schema from 'effect/Schema';
import { SectionRefused, type PrepareInput } from '../../../authoring/protocols/define.ts';
import { primitivesPure } from '../../../crypto/primitives-pure.ts';
import { encode, type ValueMap } from '../../../kernel/codec.ts';
import { consentDateIn, ConsentDateMissing } from '../../../kernel/consent-date.ts';
import { makeNodeId } from '../../../kernel/ids.ts';
import { counted, printable } from '../../../kernel/text/plain-words.ts';
import { decodeText } from '../../../kernel/text/text-encoding.ts';
import { parseJson } from '../../../kernel/values/plain-values.ts';
import { DatasetRefused, encodeDataset, type Dataset, type NamedFile } from '../../../ml/data/dataset.ts';
import { fewOf } from '../../../ml/data/own-samples.ts';
import { adviseOnKey } from '../../../ml/data/persons/declarations.ts';
import { quoted } from '../../../ml/data/table/values.ts';
import { consentFaults, isConsent, type AnyConsent } from '../../personal-data/consent.ts';
import { expandDay, Name } from '../../personal-data/documents.ts';
import {
  describeNearMatches,
  describeUnmatched,
  judgeConsents,
  whyBudgetIsDoubled,
  whyTooManyPersons,
  type Verdict,
} from '../../personal-data/screening.ts';
import { hasWrongSignature } from '../../personal-data/signatures.ts';
import { federatedRounds, type WithWay } from '../training/site-options.ts';
import type { ConsentOptions, RawPrivateOptions } from './options.ts';
import { readPersonalRows, rowFormOf, type PersonalRows, type RowForm } from './personal-rows.ts';

/** A run has no site's key, so it does not check for which site a manifest is signed. */
function readManifests({ name, bytes }: NamedFile): AnyConsent[] {
  const decoded = decodeText(bytes);
  if (decoded.problem !== undefined) throw new DatasetRefused(name, decoded.problem.message);
  const text = decoded.text.trim();
  const documents = parseJson(text) ?? text.split(/[\r\n]\s*/u).map(parseJson);
  return [documents].flat().map((value, at) => {
    if (isConsent(value) && !hasWrongSignature(primitivesPure, value)) return value;
    const fault = isConsent(value) ? 'has a wrong signature' : 'does not match its schema or hash';
    throw new DatasetRefused(name, `manifest ${at + 1} ${fault}: replace or remove it`);
  });
}

type Files = Pick<PrepareInput, 'files' | 'gunzip'>;
type RawTableOptions = Parameters<typeof rowFormOf>[0] & RawPrivateOptions;
type Verdicts = ReadonlyMap<string, Verdict>;

function describeFaults(verdicts: Verdicts, date: string | undefined): string[] {
  const faultySubjects = [...verdicts.keys()].filter((subject) => verdicts.get(subject)!.fault !== undefined);
  const byFault = Map.groupBy(faultySubjects, (subject) => verdicts.get(subject)!.fault!);
  return Array.from(byFault, ([fault, subjects]) => {
    const when = fault === 'expired' || fault === 'notYetValid' ? ` on ${date}` : '';
    return `It leaves out ${counted(subjects.length, 'person')}, because ${consentFaults[fault]}${when}: ${fewOf(subjects)}.`;
  });
}

/** Describes the manifests that `orrery privacy enrol` would refuse, although a run can go on with them. */
function describeRefusable(verdicts: Verdicts, table: PersonalRows, rows: string): string[] {
  const { persons, excluded } = table;
  const consentingSubjects = [...verdicts.keys()].filter((subject) => verdicts.get(subject)!.fault === undefined);
  const unmatchedSubjects = consentingSubjects.filter((subject) => !persons.has(subject) && !excluded.has(subject));
  const subjectsWithTwoConsents = consentingSubjects.filter((subject) => verdicts.get(subject)!.second !== undefined);
  const refusalClause = 'which `orrery privacy enrol` refuses';
  const sentences: string[] = [];
  if (unmatchedSubjects.length > 0) {
    const nearMatches = describeNearMatches(unmatchedSubjects, [...persons.keys(), ...excluded]);
    sentences.push(
      `${describeUnmatched(unmatchedSubjects)} in ${rows}, ${refusalClause}.${nearMatches && ` ${nearMatches}.`}`,
    );
  }
  if (subjectsWithTwoConsents.length > 0) {
    sentences.push(`It has a second consent of ${fewOf(subjectsWithTwoConsents)}, ${refusalClause}.`);
  }
  return sentences;
}

function refuseUnusable({ persons }: PersonalRows, rows: string, subjectColumn: string): void {
  if (persons.has('')) throw new DatasetRefused(rows, `there is no column ${quoted(subjectColumn)}: set subjectColumn`);
  const unfitSubject = [...persons.keys()].find((subject): boolean => !Schema.is(Name)(subject));
  if (unfitSubject !== undefined) {
    throw new DatasetRefused(rows, `${quoted(unfitSubject)} cannot be a subject: use a pseudonym`);
  }
  const tooMany = whyTooManyPersons(persons.size);
  if (tooMany !== undefined) throw new DatasetRefused(rows, `${tooMany}: divide the table among more workers`);
}

interface WorkersTable {
  readonly persons: ReadonlyMap<string, Dataset>;
  readonly notes: readonly string[];
}

/** Reads one worker's table. Throws `DatasetRefused`. */
function readTable(consent: ConsentOptions, index: number, form: RowForm, input: WithWay<Files>): WorkersTable {
  const { files, gunzip, way = federatedRounds } = input;
  const { purpose, dataProduct } = consent;
  const { rows, consents, subjectColumn, consentColumns } = consent.tables![index]!;
  const date = consentDateIn(files);
  if (consents !== undefined && date === undefined) throw new ConsentDateMissing(consents);
  const fileOf = (name: string): NamedFile => ({ name, bytes: files.get(name)! });
  const use = { purpose, dataProduct, at: date && expandDay(date) };
  const verdicts = consents === undefined ? undefined : judgeConsents(readManifests(fileOf(consents)), use);
  const consentsTo = (subject: string): boolean => verdicts?.has(subject) === true && !verdicts.get(subject)!.fault;
  const isExcluded = verdicts && ((subject: string): boolean => subject !== '' && !consentsTo(subject));
  const reading = { declarations: consentColumns, advice: adviseOnKey(`in its entry of ${way.key}.consent.tables`) };
  const table = readPersonalRows(fileOf(rows), form, subjectColumn, gunzip, isExcluded, use.at, reading);
  refuseUnusable(table, rows, subjectColumn);

  const { persons, excluded, warnings: rowWarnings } = table;
  const manifestWarnings = verdicts
    ? [...describeFaults(verdicts, date), ...describeRefusable(verdicts, table, rows)]
    : [];
  if (persons.size === 0) {
    const reasons = [...manifestWarnings, ...rowWarnings].map((sentence) => ` ${sentence}`).join('');
    const where = consents === undefined ? '' : ` in ${consents}`;
    throw new DatasetRefused(rows, `no person consents to ${purpose} on ${dataProduct}${where}.${reasons}`);
  }

  const consentNote = `${persons.size} of ${persons.size + excluded.size} persons consent.`;
  const isAssumed = verdicts === undefined && excluded.size === 0;
  const assumptionWarnings = isAssumed
    ? ['All its persons count as consenting, because no manifests are named under consents.']
    : [];
  const notes = [
    ...[consentNote, ...table.notes].map((note) => `${rows}: ${note}`),
    ...[...assumptionWarnings, ...rowWarnings].map((warning) => `warning: ${rows}: ${warning}`),
    ...manifestWarnings.map((warning) => `warning: ${consents}: ${warning}`),
  ];
  return { persons, notes };
}

/** Says which tables, persons and rows are left out. Empty for unusable tables, which `dealTables` reports. */
export function notesOnTables(raw: RawTableOptions, input: WithWay<Files & Pick<PrepareInput, 'indices'>>): string[] {
  const { consent } = raw;
  if (consent?.tables === undefined) return [];
  const { role } = input.way ?? federatedRounds;
  const workers = new Set(input.indices?.[role] ?? consent.tables.keys());
  try {
    const form = rowFormOf(raw, input);
    const notes = consent.tables.flatMap(({ rows }, index) => {
      if (workers.has(index)) return readTable(consent, index, form, input).notes;
      const remedy = `raise nodes.${role}, or remove the table`;
      return `warning: ${rows}: This table is unused, because there is no ${makeNodeId(role, index)}: ${remedy}.`;
    });
    return notes.map((note) => printable(note));
  } catch (error) {
    if (error instanceof DatasetRefused || error instanceof SectionRefused) return [];
    throw error;
  }
}

/** The options `ownPersons` of the nodes with this role. Throws `SectionRefused`. */
export function dealTables(raw: RawTableOptions, input: PrepareInput, role: string): { ofNodes?: ValueMap } {
  const { consent } = raw;
  if (consent?.tables === undefined) return {};
  const form = rowFormOf(raw, input);
  const indices = input.indices?.[role] ?? [...Array(input.counts[role]).keys()];
  try {
    const entries = indices.map((index) => {
      const node = makeNodeId(role, index);
      if (index >= consent.tables!.length) throw new DatasetRefused(node, 'it has no table: add one');
      const { persons } = readTable(consent, index, form, input);
      const doubled = raw.privacy && whyBudgetIsDoubled(persons.keys());
      if (doubled !== undefined) throw new DatasetRefused(consent.tables![index]!.rows, doubled);
      const pairs = Array.from(persons, ([subject, data]) => [subject, encodeDataset(data)]);
      return [node, { ownPersons: input.write(encode(pairs)) }];
    });
    return { ofNodes: Object.fromEntries(entries) };
  } catch (error) {
    throw error instanceof DatasetRefused ? new SectionRefused(error.message, ['consent', 'tables']) : error;
  }
}
