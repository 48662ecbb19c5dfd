/**
 * Erases a person at a site, whose node may run or be stopped.
 *
 * The site's files belong to its owner, and Orrery never changes them. An erasure lists the person in the node's folder,
 * and every later reading of the site leaves that person's rows out (ml/data/sites/site-persons.ts).
 */
import { existsSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import type { ValueMap } from '../../../kernel/codec.ts';
import { DatasetRefused } from '../../../ml/data/dataset.ts';
import type { FolderEntry } from '../../../ml/data/packed-folder.ts';
import { spellingKeyOf } from '../../../ml/data/persons/spelling.ts';
import { findIdColumnOfSite } from '../../../ml/data/sites/site-opening.ts';
import type { PersonRules } from '../../../ml/data/sites/site-persons.ts';
import { defaultPolicy, namedPersonColumn, type SitePolicy } from '../../../ml/data/sites/site-policy.ts';
import { SiteRefused } from '../../../ml/data/sites/site-refused.ts';
import { readSiteTable, type WantedColumn } from '../../../ml/data/sites/site-table.ts';
import type { CodePageClues } from '../../../ml/data/table/code-page.ts';
import { partitionKeysOf } from '../../../ml/data/table/partition-keys.ts';
import { quoted } from '../../../ml/data/table/values.ts';
import { gunzipData } from '../../../platform/gunzip.ts';
import { FolderRefused } from '../../../platform/refused.ts';
import { RawSitePolicy } from '../../../protocols/learning/training/site-policy.ts';
import type { Revocation } from '../../../protocols/personal-data/revocation.ts';
import { readSitePolicy, type SitePaths } from '../../../scenario/site-policy-file.ts';
import { readSiteTables } from '../data/site-tables.ts';
import { addErased, readErased, readLastSite, type SiteLocation } from './erased-persons.ts';

/** What a site's tables hold of some persons. */
export interface FoundRows {
  /** The paths of the files with their rows. */
  readonly files: readonly string[];
  /** Their ids as those files spell them. */
  readonly ids: readonly string[];
  /** When any table of the site last changed, in milliseconds since 1970. */
  readonly changedAtMs: number;
}

/** The values of a column in one file, or the refusal of that file. */
function readColumn(
  entry: FolderEntry & CodePageClues,
  column: WantedColumn,
): readonly string[] | SiteRefused | DatasetRefused {
  const file = { ...entry, isTest: false, keys: partitionKeysOf(entry.name) };
  try {
    return readSiteTable([file], [column], {}, gunzipData).columns[0]!.categories;
  } catch (error) {
    if (error instanceof SiteRefused || error instanceof DatasetRefused) return error;
    throw error;
  }
}

/**
 * The ids in one file. Undefined if it has no such column, or is set aside and is no table. A training on text may find
 * other rows in a file than a training on numbers does (table/prose.ts), so the file is read in both ways.
 */
function readIds(entry: FolderEntry & CodePageClues, name: string): readonly string[] | undefined {
  const asNumbers = readColumn(entry, { name, as: 'category' });
  const asText = readColumn(entry, { name, as: 'text' });
  const textIds = asText instanceof Error ? undefined : asText;
  if (asNumbers instanceof Error) {
    if (textIds !== undefined) return textIds;
    if (asNumbers instanceof SiteRefused || entry.aside !== undefined) return undefined;
    throw asNumbers;
  }
  const found = new Set(asNumbers.map(spellingKeyOf));
  return [...asNumbers, ...(textIds ?? []).filter((id) => !found.has(spellingKeyOf(id)))];
}

/**
 * Looks for these persons, in any spelling, in all tables of a site, also in those that no training reads. `column`
 * has the ids. Throws `FolderRefused`.
 */
export async function findRows(site: string, column: string, persons: readonly string[]): Promise<FoundRows> {
  const keys = new Set(persons.map(spellingKeyOf));
  try {
    const { entries } = await readSiteTables(dirname(site), basename(site), {});
    const isFolder = statSync(site).isDirectory();
    const tables = entries.flatMap((entry) => {
      const ids = readIds({ ...entry, knownTexts: persons }, column)?.filter((id) => keys.has(spellingKeyOf(id)));
      return ids === undefined ? [] : [{ path: isFolder ? join(site, entry.name) : site, ids }];
    });
    if (tables.length === 0) throw new FolderRefused(`${site} has no table with the column ${quoted(column)}`, site);

    const holding = tables.filter(({ ids }) => ids.length > 0);
    const changes = [site, ...tables.map(({ path }) => path)].map((path) => statSync(path).ctimeMs);
    return {
      files: holding.map(({ path }) => path),
      ids: [...new Set(holding.flatMap(({ ids }) => ids))],
      changedAtMs: changes.reduce((latest, time) => Math.max(latest, time)),
    };
  } catch (error) {
    if (!(error instanceof DatasetRefused) && (error as NodeJS.ErrnoException).syscall === undefined) throw error;
    throw new FolderRefused(`${site} cannot be read (${(error as Error).message})`, site);
  }
}

/** Makes the paths of a node's keys absolute. */
export function locateSite({ site, policy }: SitePaths, isReadByTrainer: boolean): SiteLocation {
  return {
    ...(site !== undefined && { site: resolve(site) }),
    ...(policy !== undefined && { policy: resolve(policy) }),
    isReadByTrainer,
  };
}

/**
 * The site of a node that is in no training: the one that it last read, or else the one that its configuration names.
 * Undefined if the node is no site. Throws `FolderRefused`.
 */
export function findSiteOf(folder: string, configured: SitePaths | undefined): SiteLocation | undefined {
  const last = readLastSite(folder);
  const isLastThere = last?.site !== undefined && existsSync(last.site);
  return isLastThere || configured?.site === undefined ? last : locateSite(configured, last?.isReadByTrainer ?? false);
}

/** The outcome of an erasure. */
export interface SiteErasure extends Pick<FoundRows, 'changedAtMs'> {
  /** Empty if the site has no rows of the person, and has not erased that person before. */
  readonly revocations: readonly Revocation[];
}

const byHand = "remove the person's rows from the site's own files, and start the node again";

type PersonColumn = { readonly site: string; readonly column: string } | { readonly whyNone: string };

/** Undefined also where such a training would stop. */
function tryFindingColumn(entries: readonly FolderEntry[], rules: PersonRules): string | undefined {
  try {
    return findIdColumnOfSite(entries, { ...rules, gunzip: gunzipData });
  } catch (error) {
    if (error instanceof SiteRefused || error instanceof DatasetRefused) return undefined;
    throw error;
  }
}

/**
 * The column of persons in a site's tables: the one that its policy names, or else the one that a training finds.
 * Undefined if there is none, or if a training with `privacy` finds another one. Throws `FolderRefused`.
 */
export async function findColumnIn(site: string, written: ValueMap | undefined): Promise<string | undefined> {
  const policy = (written as SitePolicy | undefined) ?? defaultPolicy;
  if (policy.person !== undefined) return namedPersonColumn(policy);
  try {
    const { entries } = await readSiteTables(dirname(site), basename(site), {});
    const [column, underPrivacy = column] = [false, true].map((isPrivate) =>
      tryFindingColumn(entries, { policy, isPrivate }),
    );
    return column === underPrivacy ? column : undefined;
  } catch (error) {
    if (error instanceof DatasetRefused) return undefined;
    if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
    throw new FolderRefused(`${site} cannot be read (${(error as Error).message})`, site);
  }
}

/** Where a site names its persons, or why it names none. Throws `FolderRefused`. */
export async function findPersonColumn(location: SiteLocation): Promise<PersonColumn> {
  const { site } = location;
  if (site === undefined) return { whyNone: `only the site's trainer knows where its data are: ${byHand}` };
  const column = await findColumnIn(site, (await readSitePolicy(location, RawSitePolicy))?.policy);
  if (column !== undefined) return { site, column };
  const remedy = `name the column of ids as person in its policy.yaml and repeat this, or ${byHand}`;
  return { whyNone: `the site cannot tell whose the rows in ${site} are: ${remedy}` };
}

/**
 * Lists a person as erased, unless the site has no rows of that person. If the person `isEnrolled` at the same node, a
 * site that names no persons is no failure, and the command warns of it. Throws `FolderRefused`.
 */
export async function eraseAtSite(
  folder: string,
  location: SiteLocation,
  subject: string,
  isEnrolled: boolean,
): Promise<SiteErasure> {
  try {
    const found = await findPersonColumn(location);
    if ('column' in found) return await listPerson(folder, found.site, found.column, subject);
    if (isEnrolled) return { revocations: [], changedAtMs: 0 };
    throw new FolderRefused(found.whyNone, location.site ?? folder);
  } catch (error) {
    if (!(error instanceof FolderRefused) || !isEnrolled) throw error;
    const state = "the person's enrolment has ended, but any rows in the site's own files stay in use";
    throw new FolderRefused(`${state}: ${error.message}`, folder);
  }
}

async function listPerson(folder: string, site: string, column: string, subject: string): Promise<SiteErasure> {
  const { files, ids, changedAtMs } = await findRows(site, column, [subject]);

  const isNew = !readErased(folder).some((id) => spellingKeyOf(id) === spellingKeyOf(subject));
  if (isNew && files.length === 0) return { revocations: [], changedAtMs };
  if (isNew) addErased(folder, subject);
  return { revocations: [{ dataProduct: 'site', isNew, files, ids }], changedAtMs };
}
