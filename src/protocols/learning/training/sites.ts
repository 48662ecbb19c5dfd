/**
 * Prepares a training whose data stay at their sites.
 *
 * What all nodes share follows from the scenario alone. A site's data then go into the configuration of its worker
 * only: from `sites.folder` in a run, and from the node key `site` in a deployment (deployed-sites.ts).
 */
import { SectionRefused, type PrepareInput } from '../../../authoring/protocols/define.ts';
import { sha256Pure } from '../../../crypto/digest.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { consentDateIn } from '../../../kernel/consent-date.ts';
import { hashOfText, ShortHash } from '../../../kernel/hashing/short-hash.ts';
import { makeNodeId } from '../../../kernel/ids.ts';
import { counted, printable } from '../../../kernel/text/plain-words.ts';
import { DatasetRefused, encodeDataset, type Dataset } from '../../../ml/data/dataset.ts';
import { parseEncoding, type Encoding } from '../../../ml/data/encoding.ts';
import { packedFolderName } from '../../../ml/data/folder-names.ts';
import { fewOf } from '../../../ml/data/own-samples.ts';
import { unpackFolder, type FolderEntry } from '../../../ml/data/packed-folder.ts';
import type { ConsentDeclarations } from '../../../ml/data/persons/declarations.ts';
import { countUnits, readSite, type SiteParts } from '../../../ml/data/sites/site-data.ts';
import type { SiteReading } from '../../../ml/data/sites/site-opening.ts';
import {
  defaultPolicy,
  namedPersonColumn,
  policiesFileOf,
  type PoliciesOfSites,
  type SitePolicy,
} from '../../../ml/data/sites/site-policy.ts';
import { SiteRefused } from '../../../ml/data/sites/site-refused.ts';
import { samplesUnitFor } from '../../../ml/merging/merge.ts';
import { readForStatistics, type SiteStatistics, type WantedStatistics } from '../../../ml/statistics/site-reading.ts';
import type { TrainerData } from '../../../ml/training/trainer-calls.ts';
import { ownOptionsOf } from '../../data-sets/words.ts';
import type { RawPrivateOptions } from '../private-training/options.ts';
import { fitToEarlier, type EarlierFit } from './earlier-fit.ts';
import { chooseSteps } from './local-work.ts';
import {
  differentDataNote,
  readStartMetadata,
  encodingIn,
  asTrainedSection,
  type RawStartOptions,
} from './provenance.ts';
import { nameOfSite, notesOnSiteFeature, refuseSiteFeature, refuseSwappedNames } from './site-feature.ts';
import { hasAllFigures, noisesMetrics } from './site-metrics.ts';
import {
  batchAtSite,
  samplesForDistinct,
  faultOfCount,
  type SiteData,
  type SiteRefusal,
  type Sites,
  federatedRounds,
  type TrainingWay,
  type WithWay,
} from './site-options.ts';
import { reportUnappliedKeys, whyModelIsDeclined, whyPolicyDeclines, type RawJudgedOptions } from './site-policy.ts';
import {
  declaredEncoding,
  formatOf,
  hasSites,
  probeOf,
  sidesOf,
  withPrediction,
  type RawSiteOptions,
} from './site-shape.ts';
import { wantedStatistics, type RawStatisticsOptions } from './statistics.ts';

export type RawOptions = RawSiteOptions &
  RawStartOptions &
  RawJudgedOptions &
  Pick<RawPrivateOptions, 'consent'> &
  Parameters<typeof hasAllFigures>[0] &
  Parameters<typeof noisesMetrics>[0] &
  RawStatisticsOptions & {
    readonly seed: number;
    readonly batch?: number;
    readonly localEpochs?: number;
    readonly localSteps?: number;
    readonly localStepsMin?: number;
  };
type Files = WithWay<Pick<PrepareInput, 'files' | 'gunzip' | 'indices'>>;

/**
 * A round can weigh at least this many sites with the largest count of rows, or four times the scenario's number of
 * sites.
 */
const fullSitesMin = 64;

export function makeSiteSettings(raw: RawSiteOptions, workers: number, { key }: TrainingWay = federatedRounds): Sites {
  const { samplesMax = 10_000_000 } = raw.sites ?? {};
  const samplesUnit = samplesUnitFor(samplesMax * Math.max(fullSitesMin, 4 * workers));
  return {
    format: formatOf(raw.sites),
    samplesMax,
    samplesUnit,
    ...(key !== federatedRounds.key && { sectionKey: key }),
  };
}

type OtherRawOptions = {
  readonly trainer?: string;
  readonly aggregate?: unknown;
  readonly clientTest?: number;
  readonly consentColumns?: ConsentDeclarations;
  readonly person?: unknown;
};

/** Throws `SectionRefused` for options that cannot work with sites. */
export function refuseOptionsUnfitForSites(raw: RawSiteOptions & OtherRawOptions): void {
  refuseSiteFeature(raw);
  if (formatOf(raw.sites) === null && raw.trainer === undefined) {
    const ways = 'write training.sites, as `orrery data show FILE --sites` does, or name a trainer that reads them';
    throw new SectionRefused(`the shape of the sites' data is unknown: ${ways}`, ['dataset']);
  }
  if (raw.aggregate === 'fltrust') {
    const why = 'fltrust trains on data at the aggregators, and with dataset: sites they have none';
    throw new SectionRefused(`${why}: take another rule, such as median`, ['aggregate']);
  }
  const remedy = "move this key into each site's policy.yaml";
  if (raw.person !== undefined) {
    throw new SectionRefused(`only a site's owner says which column identifies persons: ${remedy}`, ['person']);
  }
  if (Object.values(raw.consentColumns ?? {}).some((declared) => declared !== 'ignore')) {
    throw new SectionRefused(`only a site's owner says who consents: ${remedy}`, ['consentColumns']);
  }
  if (raw.clientTest !== undefined) {
    throw new SectionRefused('sites hold out their own test data: leave this key out', ['clientTest']);
  }
}

interface FittedShape extends EarlierFit {
  readonly probe: Dataset;
}

/** The shape of the data as the model of `start` or `resume` needs it; undefined if the trainer reads the data. */
export function fittedShape(raw: RawOptions, files: Files['files']): FittedShape | undefined {
  const declared = declaredEncoding(raw);
  if (declared === undefined) return undefined;
  const earlierEncoding = encodingIn(readStartMetadata(raw, files) ?? {}) ?? declared;
  const fitted = fitToEarlier(declared, earlierEncoding, raw);
  return { ...fitted, probe: probeOf(fitted.encoding, raw.sites?.vocabulary) };
}

/** What a trainer builds its model from. A section that was prepared elsewhere has the encoding already. */
export function dataForTrainer(raw: RawOptions, files: Files['files'], prepared: ValueMap | undefined): TrainerData {
  const encoding = prepared && parseEncoding(asTrainedSection(prepared).modelProvenance?.encoding);
  return (encoding ? probeOf(encoding, raw.sites?.vocabulary) : fittedShape(raw, files)?.probe) ?? {};
}

export function packedName({ sites }: RawSiteOptions, path: string, holds: 'site' | 'sites'): string | undefined {
  const format = formatOf(sites);
  if (format === null) return undefined;
  const [, height, width] = sidesOf(sites?.shape ?? []);
  return packedFolderName({ path, format, holds, size: format === 'images' ? { height, width } : undefined });
}

export const folderOf = ({ sites }: RawSiteOptions): string => (sites?.folder ?? 'sites').replace(/\/$/u, '');

const sitesFileOf = (raw: RawSiteOptions): string | undefined => packedName(raw, folderOf(raw), 'sites');

/** The data file of a run with its sites' policies. The file is missing if no site has a policy. */
export function policyFiles(raw: RawSiteOptions): string[] {
  const hasFolder = formatOf(raw.sites) !== null || raw.sites?.folder !== undefined;
  return hasSites(raw) && hasFolder ? [policiesFileOf(folderOf(raw))] : [];
}

/** The data files of a run that stand for its sites. Deployed nodes do not read them. */
export const simulatedFiles = (raw: RawSiteOptions): string[] =>
  hasSites(raw) ? [sitesFileOf(raw) ?? [], policyFiles(raw)].flat() : [];

export function sitesIn(name: string, bytes: Uint8Array): readonly FolderEntry[] {
  try {
    return unpackFolder({ name, bytes });
  } catch (error) {
    throw error instanceof DatasetRefused ? new SectionRefused(error.message, ['dataset']) : error;
  }
}

/** Why a site's policy declines a scenario. An AUC needs both the statistics and their model to be allowed. */
export function whyDeclined(
  policy: SitePolicy,
  raw: RawOptions,
  personColumn = namedPersonColumn(policy),
): string | undefined {
  if (personColumn !== undefined && raw.privacy?.mechanism === 'dp-sgd' && formatOf(raw.sites) === null) {
    const why = 'a column identifies its persons, and dp-sgd cannot group the rows that a trainer reads itself';
    return `${why}: declare the columns under sites, or use dp-fedavg (if each row is another person, its owner can write person: off)`;
  }
  const limitsRows = [policy.files, policy.columns, policy.consentColumns].some((key) => key !== undefined);
  if (limitsRows && formatOf(raw.sites) === null) {
    const why =
      'its policy has files, columns or consentColumns, which do not bind a trainer that reads the data itself';
    return `${why}: declare the columns under sites`;
  }
  if (raw.statistics === 'columns') return whyPolicyDeclines(policy, { ...raw, model: 'statistics' });
  return whyPolicyDeclines(policy, raw) ?? (raw.statistics && whyModelIsDeclined(policy, 'statistics'));
}

type ReadSite = SiteParts | SiteStatistics;

/** Noise for a larger ε hides no row, so a site then guards its small groups as it does without noise. */
const protectingEpsilonMax = 100;

function scaledColumnsOf({ sites }: RawSiteOptions): string[] {
  const declaredColumns = Object.entries({ ...sites?.columns, ...sites?.targets });
  return declaredColumns.filter(([, column]) => Object.hasOwn(Object(column) as object, 'mean')).map(([name]) => name);
}

/** Reads one site under its policy. */
export function readOneSite(
  raw: RawOptions,
  encoding: Encoding,
  site: FolderEntry,
  policy: SitePolicy,
  {
    gunzip,
    way,
    erased,
    at,
    siteName,
    secret,
    heldOutSoFar,
    startsPersonal,
  }: Pick<Files, 'gunzip' | 'way'> &
    Pick<SiteReading, 'erased' | 'at' | 'siteName' | 'secret' | 'heldOutSoFar' | 'startsPersonal'>,
  wanted: WantedStatistics | undefined,
): ReadSite | SiteRefused {
  const { privacy } = raw;
  const reading = {
    format: formatOf(raw.sites)!,
    encoding,
    vocabulary: raw.sites?.vocabulary,
    options: ownOptionsOf(raw),
    scaledColumns: scaledColumnsOf(raw),
    isPrivate: privacy !== undefined,
    splitsSingly: privacy !== undefined,
    treatsRowsSingly: privacy !== undefined && Number(privacy.epsilon) <= protectingEpsilonMax,
    drawsPersons: privacy?.mechanism === 'dp-sgd',
    wantsScoredRows: noisesMetrics(raw),
    wantsAllRows: raw.sites?.heldOut === 0,
    policy,
    erased,
    at,
    siteName,
    secret,
    heldOutSoFar,
    startsPersonal,
    gunzip,
    sha256: sha256Pure,
  };
  try {
    if (wanted !== undefined) return readForStatistics(site, reading, wanted);
    const parts = readSite(site, reading);
    const testRows = reading.drawsPersons ? 0 : parts.test.labels.length;
    const fault = faultOfCount(Math.max(countUnits(parts.train), testRows), makeSiteSettings(raw, 1, way));
    return fault === undefined ? parts : new SiteRefused(fault);
  } catch (error) {
    if (error instanceof SiteRefused) return error;
    throw error;
  }
}

interface SimulatedSite {
  readonly name: string;
  /** Its packed files. Undefined where the trainer reads the data. */
  readonly bytes?: Uint8Array;
  /** Undefined if the site has no policy.yaml. */
  readonly policy: SitePolicy | undefined;
  /** Undefined where the trainer reads the data. */
  readonly parts: ReadSite | SiteRefused | undefined;
}

/** Caches the sites by their packed bytes, because they are read for the notes, and again for each run of a process. */
const lastRead = new WeakMap<Uint8Array, { readonly key: string; readonly sites: readonly SimulatedSite[] }>();

/** The policies of a run's sites. Undefined if none has one. */
export function policiesIn(raw: RawOptions, files: ReadonlyMap<string, Uint8Array>): PoliciesOfSites | undefined {
  const bytes = files.get(policiesFileOf(folderOf(raw)));
  return bytes && (JSON.parse(new TextDecoder().decode(bytes)) as PoliciesOfSites);
}

/** Reads the sites of a run. Undefined in a deployment, and where trainers read the data of sites without policies. */
function simulatedSites(
  raw: RawOptions,
  encoding: Encoding | undefined,
  input: Files,
): readonly SimulatedSite[] | undefined {
  const policies = policiesIn(raw, input.files);
  const refusalOf = (policy: SitePolicy = defaultPolicy): SiteRefused | undefined => {
    const reason = whyDeclined(policy, raw);
    return reason === undefined ? undefined : new SiteRefused(reason);
  };
  if (encoding === undefined) return policies?.map(({ name, policy }) => ({ name, policy, parts: refusalOf(policy) }));

  const bytes = input.files.get(sitesFileOf(raw)!);
  if (bytes === undefined) return undefined;
  const refusals = policies?.map(({ policy }) => refusalOf(policy)?.message);
  const wanted = wantedStatistics(raw, input);
  const date = consentDateIn(input.files);
  const key = JSON.stringify([
    date,
    wanted,
    encoding,
    raw.sites,
    ownOptionsOf(withPrediction(raw)),
    raw.privacy,
    noisesMetrics(raw),
    nameOfSite(raw, 0),
    policies,
    refusals,
    input.way,
  ]);
  const cached = lastRead.get(bytes);
  if (cached?.key === key) return cached.sites;

  const sites = sitesIn(folderOf(raw), bytes).map((site, index): SimulatedSite => {
    const ports = { ...input, at: date, siteName: nameOfSite(raw, index) };
    const policy = policies?.find(({ name }) => name === site.name)?.policy;
    const parts = refusalOf(policy) ?? readOneSite(raw, encoding, site, policy ?? defaultPolicy, ports, wanted);
    return { name: site.name, bytes: site.bytes, policy, parts };
  });
  lastRead.set(bytes, { key, sites });
  return sites;
}

/**
 * Writes a site's data as blobs, and returns its option `site`. `rowsMin` is left out if `plannedRows`, the rows behind
 * one update, already reach that minimum. A deployed site passes no `plannedRows`, because it does not trust its
 * coordinator's plan.
 */
export function writeSiteData(
  raw: RawOptions,
  parts: ReadSite | SiteRefused,
  write: PrepareInput['write'],
  plannedRows = 0,
): SiteData | SiteRefusal {
  if (parts instanceof SiteRefused) return { refused: parts.message };
  if ('packed' in parts) {
    const noisedField = raw.privacy !== undefined && { noisedPersons: parts.persons };
    return { train: write(parts.packed), test: null, samples: 0, testSamples: 0, ...noisedField };
  }
  const samples = countUnits(parts.train);
  const testSamples = parts.test.labels.length;
  // Groups of scores count persons, so the evaluation must know which person each row belongs to.
  const owners = hasAllFigures(raw) && parts.testedPersons && { owners: parts.testedPersons };
  const test = testSamples === 0 ? null : write(encodeDataset({ ...owners, ...parts.test }));
  const testFiguresField = test !== null && !parts.isTestReleasable && ({ keepsTestFigures: true } as const);
  const classesField = parts.areClassesReleasable && ({ releasesClasses: true } as const);
  const { rowsMin = 0, batchMin } = parts;
  const minimumFields = { ...(rowsMin > plannedRows && { rowsMin }), ...(batchMin !== undefined && { batchMin }) };
  const scoredField = parts.scored && { scored: write(encodeDataset(parts.scored)) };
  const train = write(encodeDataset(parts.train));
  return { train, test, samples, testSamples, ...testFiguresField, ...classesField, ...minimumFields, ...scoredField };
}

/** The option that tells whether the ε of a site that Orrery has read holds for whole persons. */
export const unitOption = ({ privacy }: RawOptions, parts: ReadSite | SiteRefused): ValueMap =>
  privacy === undefined || parts instanceof SiteRefused ? {} : { namesPersons: parts.namesPersons };

/** Gives each worker of a run its site. Throws `SectionRefused`. */
export function dealSites(
  raw: RawOptions,
  encoding: Encoding | undefined,
  input: WithWay<PrepareInput>,
): { ofNodes?: ValueMap } {
  const sites = simulatedSites(raw, encoding, input);
  if (sites === undefined) return {};

  const { role } = input.way ?? federatedRounds;
  const indices = input.indices?.[role] ?? [...Array(input.counts[role]).keys()];
  const folders = sites.map(({ name }) => name);
  refuseSwappedNames(raw, folders, role);
  const plannedRows = (raw.localSteps ?? raw.localStepsMin ?? Infinity) * (raw.batch ?? 1);
  const entries = indices.map((index) => {
    const worker = makeNodeId(role, index);
    const site = sites[index];
    if (site === undefined) {
      const found = `${folderOf(raw)} has ${counted(sites.length, 'site')} (${fewOf(sites.map(({ name }) => name))})`;
      throw new SectionRefused(`${found}, so ${worker} has none: add a folder, or take fewer ${role}s`, ['sites']);
    }
    const { policy, parts } = site;
    const data = parts && { site: writeSiteData(raw, parts, input.write, plannedRows), ...unitOption(raw, parts) };
    return [worker, { ...data, ...(policy && { policy }) }] as const;
  });
  return { ofNodes: Object.fromEntries(entries) };
}

/** One hash of the files and the splits of all simulated sites that draw held-out rows. Undefined if none does. */
export function markSiteSplits(raw: RawOptions, encoding: Encoding | undefined, input: Files): number | undefined {
  const marks = (simulatedSites(raw, encoding, input) ?? []).flatMap(({ bytes, parts }) => {
    if (bytes === undefined || parts instanceof SiteRefused || parts?.splitMark === undefined) return [];
    const view = new DataView(bytes.buffer, bytes.byteOffset);
    return new ShortHash().begin().bytes(view, 0, bytes.length).number(parts.splitMark).end();
  });
  return marks.length === 0 ? undefined : hashOfText(marks.join());
}

/** Describes the data of a site, in words that continue "This site has". */
export function describeParts(parts: ReadSite, raw: RawOptions, policy: SitePolicy): string {
  if ('packed' in parts) return parts.description;
  const { train, test, notes } = parts;
  const rows = train.labels.length;
  const sizes = `${counted(rows, 'sample')} for training and ${test.labels.length} for testing.`;
  const unit = parts.namesPersons ? 'whole persons' : 'single rows, since no column identifies persons';
  const unitNotes = raw.privacy?.mechanism === 'dp-sgd' ? [`DP-SGD protects ${unit}.`] : [];
  return [sizes, ...notes, ...notesOnBatch(raw, parts, policy), ...unitNotes].join(' ');
}

function notesOnBatch(raw: RawOptions, parts: SiteParts, policy: SitePolicy): string[] {
  const { batch, privacy, localEpochs = 1 } = raw;
  if (batch === undefined || privacy?.mechanism === 'dp-sgd') return [];
  const localSteps = chooseSteps({ ...raw, batch, localEpochs }, parts.train.labels.length);
  if (localSteps !== undefined) {
    const { groupMin, personsMin } = policy;
    const { rowsMin = personsMin, batchMin = groupMin } = parts;
    const note = `It raises the batch until a step has ${counted(batchMin, 'row')}, and an update ${rowsMin} different ones.`;
    return batch < Math.max(batchMin, personsMin, samplesForDistinct(rowsMin) / localSteps) ? [note] : [];
  }
  const usedBatch = batchAtSite(batch, parts.train.labels.length, policy, parts.batchMin);
  const unit = parts.batchMin === undefined ? 'rows' : 'persons';
  return usedBatch === batch
    ? []
    : [`It takes batches of ${usedBatch}, so that none has fewer ${unit} than its groupMin.`];
}

/** Beyond this many sites, only warnings are shown. */
const notedSitesMax = 10;

function notesOnSite(
  { name, policy = defaultPolicy, parts }: SimulatedSite,
  index: number,
  raw: RawOptions,
  role: string,
): string[] {
  const path = `${folderOf(raw)}/${name}`;
  const who = `${path}, the site of ${makeNodeId(role, index)},`;
  if (parts instanceof SiteRefused) return [`warning: ${who} is refused: ${parts.message}. ${parts.detail}`.trim()];
  const siteWarnings = parts?.warnings ?? reportUnappliedKeys(policy);
  const warnings = siteWarnings.map((warning) => `warning: ${path}: ${warning}`);
  if (index >= notedSitesMax) return warnings;
  const dataNotes = parts === undefined ? [] : [`${who} has ${describeParts(parts, raw, policy)}`];
  const approvalNotes =
    policy.approval === 'required' ? [`${path}: Its owner approves, unless a line of operate says otherwise.`] : [];
  return [...dataNotes, ...approvalNotes, ...warnings];
}

export function notesOnMissingPolicies(raw: RawOptions, input: Files): string[] {
  if (policyFiles(raw).every((name) => input.files.has(name))) return [];
  const places = `${folderOf(raw)}/policy.yaml or ${folderOf(raw)}/NAME/policy.yaml`;
  return [printable(`Site policies: none found, so the defaults apply. A policy belongs in ${places}.`)];
}

/** Notes on which worker has which site, and on what is wrong with each site. Throws `SectionRefused`. */
export function notesOnSites(raw: RawOptions, input: Files): readonly string[] {
  const { encoding, notes = [] } = fittedShape(raw, input.files) ?? {};
  const sites = simulatedSites(raw, encoding, input) ?? [];
  const { role } = input.way ?? federatedRounds;
  const workers = new Set(input.indices?.[role] ?? sites.keys());
  const unusedSites = sites.filter((_, index) => !workers.has(index)).map(({ name }) => name);
  const siteNotes = sites.flatMap((site, index) => (workers.has(index) ? notesOnSite(site, index, raw, role) : []));
  if (unusedSites.length > 0) {
    siteNotes.push(`Sites without a worker are left out: ${fewOf(unusedSites)}. Raise nodes.${role}.`);
  }
  const modelNotes = notes.length === 0 ? [] : [[differentDataNote, ...notes].join(' ')];
  return [...notesOnSiteFeature(raw), ...siteNotes, ...modelNotes].map((note) => printable(note));
}
