/** Reads and checks the files of `orrery market offer`, before the node is asked anything. */
import { SectionRefused } from '../../../../../authoring/protocols/define.ts';
import { encode } from '../../../../../kernel/codec.ts';
import { limits } from '../../../../../kernel/limits.ts';
import { requireText } from '../../../../../kernel/text/text-encoding.ts';
import { fewOf } from '../../../../../ml/data/own-samples.ts';
import { adviseOnLargeDelta } from '../../../../../protocols/learning/private-training/delta-advice.ts';
import type { RowForm } from '../../../../../protocols/learning/private-training/personal-rows.ts';
import { budgetDefaults, ownerAdvice, type InputOf } from '../../../../../protocols/market/home/operations.ts';
import { ProductShape, readingOf } from '../../../../../protocols/market/home/shape.ts';
import type { AnyConsent } from '../../../../../protocols/personal-data/consent.ts';
import { whyBudgetIsDoubled } from '../../../../../protocols/personal-data/screening.ts';
import { personsMax } from '../../../../../protocols/personal-data/store.ts';
import { problemText, type KeyPath } from '../../../../../scenario/problems.ts';
import { decodeStrictly } from '../../../../../scenario/text/schema-problems.ts';
import { parseSource, placeOf, plainValue } from '../../../../../scenario/text/source.ts';
import { CommandRefused } from '../../../../../terminal/command-refused.ts';
import { readDeclarations, type DeclarationFlags } from '../../../../learning/cli/consent-flags.ts';
import { now, readBytes } from '../../../../learning/cli/privacy/document-files.ts';
import { readConsents, readRowsOf, Screening } from '../../../../learning/cli/privacy/enrol.ts';
import { numberOf } from '../../../../learning/cli/privacy/flag-values.ts';

export interface EnrolmentFlags extends DeclarationFlags {
  readonly consent?: string;
  readonly rows?: string;
  readonly shape?: string;
  readonly subjectColumn?: string;
  readonly skipUnconsented?: boolean;
  readonly budget?: string;
  readonly delta?: string;
}

export interface Enrolment {
  readonly purpose: string;
  readonly batches: readonly InputOf<'market.enrol'>[];
}

type Say = (line: string) => void;
type Table = { readonly shape: string; readonly rows: ReadonlyMap<string, Uint8Array> };

/** A manifest, or the name beside a person's rows, is smaller. */
const personBytesMax = 1_280;

function readShape(file: string): { readonly shape: string; readonly form: RowForm } {
  const parsed = parseSource(requireText(file, readBytes(file, 1), CommandRefused), file);
  if (parsed.kind === 'broken') throw new CommandRefused(problemText(parsed.problem));
  const placed = (path: KeyPath, message: string): string => problemText({ ...placeOf(parsed.root, path), message });
  const decoded = decodeStrictly(ProductShape, plainValue(parsed.root));
  if (decoded.kind === 'refused') {
    throw new CommandRefused(decoded.problems.map(({ path, message }) => placed(path, message)).join('\n'));
  }
  const shape = decoded.value as ProductShape;
  if (shape.columns === undefined && shape.shape === undefined) {
    throw new CommandRefused(placed([], 'name the features, as in columns: { age: { mean: 55, deviation: 15 } }'));
  }
  try {
    return { shape: JSON.stringify(shape), form: readingOf(shape).form };
  } catch (error) {
    throw error instanceof SectionRefused ? new CommandRefused(placed(error.path.slice(1), error.message)) : error;
  }
}

function readTable(
  flags: EnrolmentFlags,
  subjects: ReadonlySet<string>,
  say: Say,
  screening: Screening,
): Table | undefined {
  if (flags.rows === undefined) {
    if (flags.shape === undefined && flags.subjectColumn === undefined) return undefined;
    throw new CommandRefused('--shape and --subject-column describe rows: give --rows too');
  }
  if (flags.shape === undefined) {
    const example =
      '{ label: outcome, classes: [well, ill], columns: { age: { mean: 55, deviation: 15 }, ward: [a, b] } }';
    const why = 'Requesters see the columns, classes and scaling, so none of them is taken from the rows';
    throw new CommandRefused(`--rows needs --shape, a file such as ${example}. ${why}`);
  }
  const { shape, form } = readShape(flags.shape);
  const rows = readRowsOf(subjects, flags.rows, form, flags, say, screening);
  return { shape, rows };
}

/** Each group fits into the private fields of one call. */
function groupsOf(consents: Iterable<AnyConsent>, table: Table | undefined): AnyConsent[][] {
  const groups: AnyConsent[][] = [];
  let room = 0;
  for (const consent of consents) {
    const bytes = personBytesMax + (table?.rows.get(consent.subject)?.length ?? 0);
    if (bytes > limits.vaultEntryBytesMax) {
      throw new CommandRefused(`${fewOf([consent.subject])}: ${ownerAdvice.entryTooLarge}`);
    }
    if (bytes > room) {
      groups.push([]);
      room = limits.vaultEntryBytesMax;
    }
    groups.at(-1)!.push(consent);
    room -= bytes;
  }
  return groups;
}

function rowFieldsOf(group: readonly AnyConsent[], { shape, rows }: Table): Partial<InputOf<'market.enrol'>> {
  const pairs = group.filter(({ subject }) => rows.has(subject)).map(({ subject }) => [subject, rows.get(subject)!]);
  return { shape, encodedRows: encode(pairs) };
}

/** Undefined if the flags enrol no person. `folder` gives that of the owner's node. Throws `CommandRefused`. */
export function readEnrolment(
  product: string,
  flags: EnrolmentFlags,
  say: Say,
  folder = (): string | undefined => undefined,
): Enrolment | undefined {
  if (flags.rows === undefined && readDeclarations(flags) !== undefined) {
    throw new CommandRefused('a column needs a table: give --rows');
  }
  if (flags.consent === undefined) {
    if (
      (flags.rows ?? flags.shape ?? flags.subjectColumn ?? flags.skipUnconsented ?? flags.budget ?? flags.delta) ===
      undefined
    ) {
      return undefined;
    }
    throw new CommandRefused('rows and budgets belong to persons: give their manifests with --consent');
  }
  const epsilon =
    flags.budget === undefined ? budgetDefaults.epsilon : numberOf('--budget', flags.budget, [0.001, 1e6]);
  const delta = flags.delta === undefined ? budgetDefaults.delta : numberOf('--delta', flags.delta, [1e-30, 0.5]);
  const screening = new Screening(folder, flags, say);
  const consents = readConsents(flags.consent, { at: now() }, screening);
  const { purpose, dataProduct } = [...consents.values()][0]!;
  if (dataProduct !== product) {
    throw new CommandRefused(`${flags.consent} has consents to ${dataProduct}, not to ${product}: offer that name`);
  }
  if (consents.size > personsMax) throw new CommandRefused(ownerAdvice.tooManyPersons);
  const table = readTable(flags, new Set(consents.keys()), say, screening);
  screening.refuseEnrolledObjectors({ purpose, dataProduct, at: now() });
  screening.dropLeftOut(consents);
  const doubled = whyBudgetIsDoubled(consents.keys());
  if (doubled !== undefined) throw new CommandRefused(doubled);
  for (const sentence of adviseOnLargeDelta(delta, consents.size, 'person')) say(`warning: ${sentence}`);
  const batches = groupsOf(consents.values(), table).map((group) => ({
    product,
    epsilon,
    delta,
    consents: JSON.stringify(group),
    ...(table && rowFieldsOf(group, table)),
  }));
  return { purpose, batches };
}
