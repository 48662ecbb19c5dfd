/**
 * `orrery privacy enrol`: stores consents, budgets and encrypted rows at a stopped worker. It takes all persons, or
 * none, but for those whose signature does not hold here.
 */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { ActContext } from '../../../../crypto/acts.ts';
import { equalBytes } from '../../../../kernel/encoding/bytes.ts';
import { makeNodeId, parseNodeId, type NodeId } from '../../../../kernel/ids.ts';
import { counted } from '../../../../kernel/text/plain-words.ts';
import { DatasetRefused, decodeDataset, encodeDataset, selectSamples } from '../../../../ml/data/dataset.ts';
import { fewOf } from '../../../../ml/data/own-samples.ts';
import { personKeyOf } from '../../../../ml/data/persons/person-column.ts';
import { makeSpellingFinder } from '../../../../ml/data/persons/spelling.ts';
import { gunzipData } from '../../../../platform/gunzip.ts';
import { orRefuse } from '../../../../platform/refused.ts';
import { adviseOnLargeDelta } from '../../../../protocols/learning/private-training/delta-advice.ts';
import { rowsMaxOf } from '../../../../protocols/learning/private-training/enrolled-weights.ts';
import { readPersonalRows, type RowForm } from '../../../../protocols/learning/private-training/personal-rows.ts';
import type { TrainingConfig } from '../../../../protocols/learning/training/options.ts';
import { budgetFaults, type Limit } from '../../../../protocols/personal-data/budget.ts';
import {
  consentFaults,
  faultOfConsent,
  signedConsentSchemaId,
  type AnyConsent,
  type Use,
} from '../../../../protocols/personal-data/consent.ts';
import {
  describeNearMatches,
  describeUnmatched,
  judgeConsents,
  whyBudgetIsDoubled,
  whyTooManyPersons,
} from '../../../../protocols/personal-data/screening.ts';
import {
  accountsOf,
  enrolledPersons,
  enrolPerson,
  openRows,
  personalHandles,
  sealRows,
  signedBeforeAdvice,
  whyOutdated,
  type Account,
  type SealedRows,
} from '../../../../protocols/personal-data/store.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { exitCodes } from '../../../../terminal/exit-codes.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';
import { readDeclarations, type DeclarationFlags } from '../consent-flags.ts';
import { checkedConsent, now, readBytes, readDocuments, schemaIdOf, type Found } from './document-files.ts';
import { inOneEncoding } from './enrolled-encoding.ts';
import { numberOf } from './flag-values.ts';
import { siteKeyOf } from './signing.ts';
import { loadTraining, rowFormIn, type LoadedTraining } from './training-scenario.ts';
import { blobOfRows, findWorkerFolder, isOfTraining, peek, StoppedWorker, workerOf } from './worker-folder.ts';

export interface EnrolFlags extends DeclarationFlags {
  readonly consent: string;
  readonly rows?: string;
  readonly subjectColumn: string;
  readonly skipUnconsented?: boolean;
  readonly epsilon?: string;
  readonly id?: string;
  readonly set: readonly string[];
}

interface Enrolment {
  readonly node: NodeId;
  readonly use: Use;
  readonly limit: Limit | null;
  readonly consents: ReadonlyMap<string, AnyConsent>;
  /** Encoded data sets, by subject. */
  readonly rows: ReadonlyMap<string, Uint8Array>;
  /** Their `Encoding`, unless the data set is built in. */
  readonly encoding: string | undefined;
}

type Enrolled = NonNullable<ReturnType<StoppedWorker['enrolled']>>;

const otherDataRemedy = 'enrol all persons in one command, or use a new data product';
const staysEnrolled = 'An earlier enrolment stays in use until `orrery privacy revoke`.';
const revokedWords =
  'has revoked their consent, under this id or another spelling of it: only a new one that begins after the revocation counts';

function refuse(message: string): never {
  throw new CommandRefused(`${message}. No person was enrolled.`);
}

/**
 * Why each consent cannot be enrolled. A new id also takes over the revocations of its other spellings, or another
 * export of the same table would undo them.
 */
function findOutdated(vault: ActContext, consents: readonly AnyConsent[]): ReturnType<typeof whyOutdated>[] {
  const enrolled = new Set(enrolledPersons(vault).map(({ subject }) => subject));
  const findAlike = makeSpellingFinder(enrolled);
  return consents.map((consent) => {
    const alike = enrolled.has(consent.subject) ? [] : findAlike(consent.subject);
    const isRevoked = alike.some((subject) => whyOutdated(vault, { ...consent, subject }) === 'revoked');
    return isRevoked ? 'revoked' : whyOutdated(vault, consent);
  });
}

/** Decides who is left out of an enrolment at the node with this folder, and tells its owner. */
export class Screening {
  /** Whether a person without a valid consent is left out. Otherwise the command is refused. */
  readonly skipsUnconsented: boolean;
  readonly leftOut: Set<string> = new Set();
  /** The persons of whom the owner's own files say that they do not consent, each with the place that says so. */
  readonly objectors: Map<string, string> = new Map();
  readonly #folder: () => string | undefined;
  readonly #say: (line: string) => void;
  #site: string | undefined;

  constructor(
    folder: () => string | undefined,
    flags: Pick<EnrolFlags, 'skipUnconsented'>,
    say: (line: string) => void,
  ) {
    this.#folder = folder;
    this.skipsUnconsented = flags.skipUnconsented === true;
    this.#say = say;
  }

  leaveOut(subject: string, why: string, effect: string = staysEnrolled): [] {
    this.leftOut.add(subject);
    this.#say(`warning: ${fewOf([subject])} is left out: ${why}. ${effect}`);
    return [];
  }

  /** Under `skipsUnconsented`: leaves out the persons who have withdrawn, or signed, since these consents were made. */
  skipOutdated(consents: readonly AnyConsent[]): void {
    const folder = this.skipsUnconsented ? this.#folder() : undefined;
    if (folder === undefined) return;
    const faults = peek(findWorkerFolder(folder, undefined, true), (vault) => findOutdated(vault, consents));
    for (const [at, { subject }] of consents.entries()) {
      if (faults[at] === 'signedBefore') this.leaveOut(subject, signedBeforeAdvice);
      if (faults[at] === 'revoked') this.leaveOut(subject, `this person ${revokedWords}`, 'Their rows stay unused.');
    }
  }

  /** Refuses if an objector is enrolled for this use, because leaving them out would keep their earlier rows in use. */
  refuseEnrolledObjectors(use: Use): void {
    const folder = this.objectors.size > 0 ? this.#folder() : undefined;
    if (folder === undefined) return;
    const places = new Map(Array.from(this.objectors, ([subject, place]) => [personKeyOf(subject), place]));
    const inUse = peek(findWorkerFolder(folder, undefined, true), (vault) =>
      enrolledPersons(vault).filter((person) => {
        if (!places.has(personKeyOf(person.subject))) return false;
        const fault = faultOfConsent(vault.get(personalHandles.consent(person)), person.subject, use);
        return fault === undefined || fault === 'notYetValid';
      }),
    ).map(({ subject }) => subject);
    if (inUse.length === 0) return;
    const words = `${places.get(personKeyOf(inUse[0]!))} says that ${fewOf(inUse)} no longer consents, but the earlier enrolment is still in use`;
    refuse(`${words}: run \`orrery privacy revoke\` for each such person, and repeat this command`);
  }

  /** Removes the persons who are left out so far. */
  dropLeftOut(consents: Map<string, AnyConsent>): void {
    for (const subject of this.leftOut) consents.delete(subject);
  }

  /** The checked manifest, unless it is signed wrongly or for another site. */
  check(found: Found): Found<AnyConsent>[] {
    if (schemaIdOf(found) !== signedConsentSchemaId) return [checkedConsent(found)];
    this.#site ??= siteKeyOf(this.#folder() ?? refuse("signed consents are enrolled on their node's machine"));
    const subject = String((found.value as Partial<AnyConsent>).subject);
    try {
      const checked = checkedConsent(found);
      if (checked.value.signed!.site === this.#site) return [checked];
      return this.leaveOut(subject, `${found.where} is signed for another site than ${this.#site}`);
    } catch (error) {
      if (error instanceof CommandRefused) return this.leaveOut(subject, error.message);
      throw error;
    }
  }
}

/** By subject. A consent that begins later is taken; the worker waits for it. The first one completes the use. */
export function readConsents(
  path: string,
  wanted: Pick<Use, 'at'> & Partial<Use>,
  screening?: Screening,
): Map<string, AnyConsent> {
  const files = orRefuse('read', path, () =>
    statSync(path).isDirectory()
      ? readdirSync(path)
          .filter((name) => /^[^.].*\.jsonl?$/iu.test(name))
          .sort()
          .map((name) => join(path, name))
      : [path],
  );
  if (files.length === 0) refuse(`${path} has no .json or .jsonl file: \`orrery privacy consent\` writes manifests`);
  const all = files.flatMap(readDocuments).flatMap((found) => screening?.check(found) ?? checkedConsent(found));
  const places = new Map(all.map(({ where, value }) => [value, where]));
  const manifests = [...places.keys()];
  const first = manifests.find(({ revocation }) => revocation === null) ?? manifests[0];
  if (first === undefined) refuse(`${path} has no consent that holds here`);
  const use = { purpose: first.purpose, dataProduct: first.dataProduct, ...wanted };
  const source = wanted.purpose === undefined ? 'the first one covers' : 'the scenario needs';

  const consents = new Map<string, AnyConsent>();
  for (const [subject, { consent, fault, second }] of judgeConsents(manifests, use)) {
    if (second !== undefined) refuse(`${places.get(second)} is a second consent of ${subject}: keep one of them`);
    if (fault === undefined || fault === 'notYetValid') {
      consents.set(subject, consent);
      continue;
    }
    const where = places.get(consent)!;
    const why = consentFaults[fault] + (consent.subject === subject ? '' : ` under the spelling ${consent.subject}`);
    const uses = `it covers ${consent.purpose} on ${consent.dataProduct}, and ${source} ${use.purpose} on ${use.dataProduct}`;
    const remedy = fault === 'otherUse' ? uses : 'get a new consent, or give --skip-unconsented';
    if (screening?.skipsUnconsented !== true) refuse(`${where} (${subject}): ${why}: ${remedy}`);
    screening.leaveOut(subject, `${where}: ${why}`);
    if (fault === 'revoked') screening.objectors.set(subject, where);
  }
  screening?.skipOutdated([...consents.values()]);
  screening?.dropLeftOut(consents);
  return consents.size > 0 ? consents : refuse(`${path} has no consent that holds here`);
}

function readRows(
  training: LoadedTraining,
  subjects: ReadonlySet<string>,
  flags: EnrolFlags,
  say: (line: string) => void,
  screening: Screening,
): Map<string, Uint8Array> {
  const { rows: name } = flags;
  if (name === undefined && readDeclarations(flags) !== undefined) refuse('a column needs a table: give --rows');
  if (training.options['train'] === null) {
    if (name !== undefined) refuse('the quadratic model learns from no rows: leave --rows out');
    return new Map(Array.from(subjects, (subject) => [subject, new Uint8Array(0)]));
  }
  return name === undefined ? new Map() : readRowsOf(subjects, name, rowFormIn(training), flags, say, screening);
}

/** Encoded data sets, by subject. `screening` may leave out further persons. Throws `CommandRefused`. */
export function readRowsOf(
  subjects: ReadonlySet<string>,
  name: string,
  form: RowForm,
  flags: DeclarationFlags & { readonly subjectColumn?: string },
  say: (line: string) => void,
  screening?: Screening,
): Map<string, Uint8Array> {
  const { subjectColumn = 'subject' } = flags;
  const declarations = readDeclarations(flags);
  try {
    const file = { name, bytes: readBytes(name, 512) };
    const isExcluded = (subject: string): boolean =>
      subject === '' ? screening?.skipsUnconsented === true : !subjects.has(subject);
    const read = readPersonalRows(file, form, subjectColumn, gunzipData, isExcluded, now(), { declarations });
    const { persons, excluded, unconsenting, notes, warnings } = read;
    for (const warning of warnings) say(`warning: ${name}: ${warning}`);
    if (persons.has('') && (subjects.size + (screening?.leftOut.size ?? 0) > 1 || subjectColumn !== 'subject')) {
      refuse(
        `${name} has no column "${subjectColumn}" that says whose each row is: add it, or name another with --subject-column`,
      );
    }
    const [only] = subjects;
    const rows = new Map(Array.from(persons, ([subject, data]) => [subject || only!, encodeDataset(data)]));
    const contradicted = [...subjects].filter((subject) => unconsenting.has(subject) || excluded.has(''));
    if (contradicted.length > 0 && screening?.skipsUnconsented !== true) {
      const words = `${name} says that ${fewOf(contradicted)} did not consent or no longer does, although there is a manifest`;
      refuse(`${words}: correct one of the two, or give --skip-unconsented`);
    }
    for (const subject of unconsenting) if (subject !== '') screening?.objectors.set(subject, name);
    for (const subject of contradicted) screening?.leaveOut(subject, `${name} says that this person does not consent`);

    const strangers = [...excluded].filter((subject) => subject !== '' && !screening?.leftOut.has(subject));
    if (strangers.length > 0) {
      const words = `${name} has rows of ${fewOf(strangers)}, who gave no consent`;
      const near = describeNearMatches(strangers, subjects);
      if (!screening?.skipsUnconsented) {
        refuse(`${words}: add the manifests, or give --skip-unconsented${near && `. ${near}`}`);
      }
      say(`${words}: ${counted(strangers.length, 'person')} left out. ${staysEnrolled}${near && ` ${near}.`}`);
    }
    for (const note of notes) say(`${name}: ${note}`);
    return rows;
  } catch (error) {
    if (error instanceof DatasetRefused) refuse(error.message);
    throw error;
  }
}

const layoutOf = (rows: Uint8Array): Uint8Array =>
  rows.length === 0 ? rows : encodeDataset(selectSamples(decodeDataset(rows, 'rows'), []));

/** A worker refuses to train if the rows of its persons differ in their layout. */
function requireSameLayout(vault: ActContext, kept: readonly SealedRows[], { rows, use }: Enrolment): void {
  const [fresh] = rows.values();
  if (fresh === undefined) return;
  for (const one of kept) {
    const opened = openRows(vault, one, use);
    if (typeof opened === 'string') continue;
    if (equalBytes(layoutOf(opened), layoutOf(fresh))) return;
    refuse(`the rows of ${one.subject} were enrolled for another data set: ${otherDataRemedy}`);
  }
}

/** Changes the vault, and gives the blob of all rows. */
function enrolAll(vault: ActContext, before: Enrolled, enrolment: Enrolment, notes: string[]): Uint8Array {
  const {
    node,
    use: { dataProduct },
    limit,
    consents,
    rows,
  } = enrolment;
  // Rows whose key is gone are dropped, so that they do not pass for those of a person who consents again.
  const kept = before.rows.filter(
    (one) =>
      vault.get(personalHandles.key(one)) !== undefined && !(one.dataProduct === dataProduct && rows.has(one.subject)),
  );
  const holding = new Set(kept.filter((one) => one.dataProduct === dataProduct).map(({ subject }) => subject));
  const lacking = [...consents.keys()].filter((subject) => !rows.has(subject) && !holding.has(subject));
  if (lacking.length > 0) {
    refuse(`${describeUnmatched(lacking)}. Give the rows with --rows, or leave those manifests out`);
  }
  const tooMany = whyTooManyPersons(kept.length + rows.size);
  if (tooMany !== undefined) refuse(`${tooMany}: enrol the others at another worker`);
  const given = [...consents.values()];
  const faults = findOutdated(vault, given);
  const enrolled = enrolledPersons(vault)
    .filter((one) => one.dataProduct === dataProduct)
    .map(({ subject }) => subject);
  for (const [at, consent] of given.entries()) {
    const fault = faults[at];
    if (fault === 'signedBefore') refuse(`${consent.subject}: ${signedBeforeAdvice}`);
    if (fault === 'revoked') refuse(`${consent.subject} ${revokedWords}. --skip-unconsented enrols the others`);
  }
  const doubled = limit === null ? undefined : whyBudgetIsDoubled(consents.keys(), enrolled);
  if (doubled !== undefined) refuse(doubled);
  for (const consent of given) enrolPerson(vault, node, consent, limit);
  const all = inOneEncoding(
    vault,
    dataProduct,
    { kept, added: rows },
    {
      current: enrolment.encoding,
      stored: before.encodings.get(dataProduct),
      isTraining: before.keys.some((key) => isOfTraining(node, key)),
    },
  );
  if (typeof all === 'string') {
    refuse(`the earlier rows were enrolled for another data set (${all}): ${otherDataRemedy}`);
  }
  if (all.note !== undefined) notes.push(all.note);
  requireSameLayout(vault, all.kept, { ...enrolment, rows: all.added });
  const encodings = new Map(before.encodings);
  if (all.encoding === undefined) encodings.delete(dataProduct);
  else encodings.set(dataProduct, all.encoding);
  const sealed = Array.from(all.added, ([subject, bytes]) => sealRows(vault, { subject, dataProduct }, bytes)!);
  return blobOfRows([...all.kept, ...sealed], encodings);
}

/** What the owner might not expect of the persons that were just enrolled. */
function remarksOn(accounts: readonly Account[], { limit, use, consents }: Enrolment, key: string): string[] {
  const own = accounts.filter(({ subject, dataProduct }) => dataProduct === use.dataProduct && consents.has(subject));
  const remark = (words: string, applies: (account: Account) => boolean): string[] => {
    const concerned = own.filter(applies).map(({ subject }) => subject);
    return concerned.length === 0 ? [] : [`${fewOf(concerned)}: ${words}.`];
  };
  const faults = limit === null ? [] : (['missingBudget', 'damagedBudget', 'foreignBudget'] as const);
  const subjects = accounts.filter(({ dataProduct }) => dataProduct === use.dataProduct).map(({ subject }) => subject);
  const warnings = adviseOnLargeDelta(limit?.delta ?? 0, subjects.length, 'person', key);
  return [
    ...warnings.map((sentence) => `warning: ${sentence}`),
    ...remark(consentFaults.notYetValid, ({ consent }) => consent === 'notYetValid'),
    ...remark(
      'the budget keeps its earlier limit and all its charges',
      (one) =>
        one.charges.length > 0 ||
        (one.limit !== null && (one.limit.epsilon !== limit?.epsilon || one.limit.delta !== limit.delta)),
    ),
    ...faults.flatMap((fault) =>
      remark(
        `${budgetFaults[fault]}, and enrolling again opens no new one, so nothing is released`,
        ({ budget }) => budget === fault,
      ),
    ),
  ];
}

/** Tells of a weight that the scenario limits. If only the default would limit it, the enrolment is refused. */
function checkWeight({ options, way }: LoadedTraining, { node, consents }: Enrolment, rows: number): string[] {
  const { enrolledWeights, privacy } = options as unknown as TrainingConfig;
  const [count, unit] = privacy === undefined ? [rows, 'row'] : [consents.size, 'person'];
  const countMax = enrolledWeights === undefined ? Infinity : rowsMaxOf(enrolledWeights, node);
  if (count <= countMax) return [];
  const remedy = `give each worker's ${unit}s in ${way.key}.consent.rowsAt, in the scenario of every node`;
  const excess = `${node} will weigh as if it had only ${counted(countMax, unit)}: ${remedy}`;
  return typeof enrolledWeights!.rowsMax === 'number' ? refuse(excess) : [`warning: ${excess}.`];
}

/** The persons are enrolled by now, so a failure here is no failure of the command. */
function compactOrWarn(worker: StoppedWorker, warn: (line: string) => void): void {
  try {
    worker.compact();
  } catch (error) {
    if (!(error instanceof CommandRefused)) throw error;
    warn(`Replaced rows may remain in the file, encrypted: ${error.message}`);
  }
}

export async function enrol(
  name: string,
  given: string,
  flags: EnrolFlags,
  surroundings: Surroundings,
): Promise<number> {
  const { terminal } = surroundings;
  const folder = findWorkerFolder(given, flags.id, true);
  const node = workerOf(folder, flags.id);
  const training = await loadTraining(name, flags.set, 'deployed', surroundings);
  const { file, scenario, way } = training;
  const { consent: terms, privacy, modelProvenance } = training.options as unknown as TrainingConfig;
  if (terms === undefined) {
    refuse(`the workers of ${file} train on dealt rows: set ${way.key}.consent.rows to enrolled`);
  }
  // An owner of the market takes only the data set, the purpose and the budget from the scenario.
  const isWorker = parseNodeId(node)?.role !== 'owner';
  if (isWorker && !scenario.nodes[way.role]?.some((index) => makeNodeId(way.role, index) === node)) {
    refuse(`${file} has no ${node}: correct --id`);
  }
  if (privacy === undefined && flags.epsilon !== undefined) {
    refuse(`${file} has no ${way.key}.privacy: leave --epsilon out`);
  }
  const own = flags.epsilon === undefined ? undefined : numberOf('--epsilon', flags.epsilon, [0.001, 1e6]);
  const limit = privacy === undefined ? null : { epsilon: own ?? privacy.epsilon, delta: privacy.delta };
  const use = { purpose: terms.purpose, dataProduct: terms.dataProduct, at: now() };
  const screening = new Screening(() => folder, flags, terminal.words);
  const consents = readConsents(flags.consent, use, screening);
  const read = readRows(training, new Set(consents.keys()), flags, terminal.words, screening);
  screening.refuseEnrolledObjectors(use);
  screening.dropLeftOut(consents);
  if (consents.size === 0) refuse(`${flags.consent} has no consent that holds here`);
  const enrolment = { node, use, limit, consents, rows: read, encoding: modelProvenance?.encoding };
  const worker = new StoppedWorker(folder);
  try {
    const remedy = 'restore records.sqlite, or move it away and enrol all persons again';
    const before =
      worker.enrolled() ?? refuse(`the enrolled rows in ${folder} are damaged or of a later Orrery: ${remedy}`);
    const rows = [...enrolment.rows.values()].reduce(
      (sum, one) => sum + (one.length && decodeDataset(one, 'rows').labels.length),
      0,
    );
    const notes = isWorker ? checkWeight(training, enrolment, rows) : [];
    await worker.changeWithRows((vault) => enrolAll(vault, before, enrolment, notes));
    if (before.rows.length > 0) compactOrWarn(worker, terminal.words);
    const accounts = worker.change((vault) => accountsOf(vault, node, use.at));
    terminal.result(`Enrolled ${counted(consents.size, 'person')} with ${counted(rows, 'new row')} at ${node}.`);
    for (const remark of [...notes, ...remarksOn(accounts, enrolment, way.key)]) terminal.words(remark);
    if (flags.rows !== undefined) {
      terminal.words(`${flags.rows} still has the rows in the clear, and no deletion reaches it.`);
    }
  } catch (error) {
    if (error instanceof DatasetRefused) refuse(error.message);
    throw error;
  } finally {
    worker.close();
  }
  return exitCodes.pass;
}
