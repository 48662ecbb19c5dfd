/** Reads a site's files for statistics, as far as its policy allows. */
import { counted } from '../../kernel/text/plain-words.ts';
import type { FolderEntry } from '../data/packed-folder.ts';
import { dropRowsWithGaps, fillFeatures } from '../data/sites/column-filling.ts';
import { keepHeldOut } from '../data/sites/kept-held-out.ts';
import { scaledPart } from '../data/sites/scaled-part.ts';
import { refuseMisfits, refusingUnreadable, unfitRows } from '../data/sites/site-data.ts';
import { openSite, openSiteTable, type SiteReading } from '../data/sites/site-opening.ts';
import { allows } from '../data/sites/site-policy.ts';
import { SiteRefused } from '../data/sites/site-refused.ts';
import { countPersons } from '../data/sites/site-split.ts';
import { categoryFinder } from '../data/table/category-names.ts';
import type { StatisticsColumn } from '../models/models.ts';
import type { ColumnValues } from './columns.ts';
import { packColumns, packHeldOut } from './site-sums.ts';

/** What a site is asked for. */
export type WantedStatistics = { readonly isNoised: boolean } & (
  | { readonly of: 'columns'; readonly columns: readonly StatisticsColumn[] }
  /** A training with `privacy` holds out other rows than one without. */
  | { readonly of: 'auc'; readonly followsPrivacy: boolean }
);

export interface SiteStatistics {
  /** The blob of `sumAtSite`. */
  readonly packed: Uint8Array;
  /** The persons whose rows the sums may cover. */
  readonly persons: number;
  /** Only for an AUC at a simulated site: see `keepHeldOut`. */
  readonly splitMark?: number | undefined;
  /** Whether a column identifies the persons. Otherwise each row counts as one. */
  readonly namesPersons: boolean;
  /** For the site's owner alone. It goes on from "has". */
  readonly description: string;
  readonly warnings: readonly string[];
}

function readColumns(
  site: FolderEntry,
  reading: SiteReading,
  wanted: WantedStatistics & { of: 'columns' },
): SiteStatistics {
  // With a decimal mark of its choice, the coordinator could change a single 1.234, and subtract two sums.
  const opened = openSiteTable(site, {
    ...reading,
    options: {},
    isPrivate: wanted.isNoised,
    treatsRowsSingly: wanted.isNoised,
  });
  const { table, warnings, notes } = opened;
  const { policy } = reading;

  const persons = Uint32Array.from({ length: table.rows }, (_, row) => opened.persons.of(row));
  const count = new Set(persons).size;
  if (count < policy.personsMin) {
    const detail = `It has ${counted(count, 'person')}, and personsMin is ${policy.personsMin}.`;
    throw new SiteRefused(unfitRows, [detail, ...warnings].join(' '));
  }

  const values = wanted.columns.map(({ name, categories }): ColumnValues => {
    const own = table.columns[opened.columns.findIndex((column) => column.name === name)]!;
    if (categories === undefined) return { values: own.values, persons };
    const placeOf = categoryFinder(categories);
    return {
      values: own.values,
      persons,
      cellOf: own.categories.map((one) => placeOf(one) ?? categories.length),
    };
  });
  const description = [`${counted(table.rows, 'row')} of ${counted(count, 'person')}.`, ...notes].join(' ');
  return {
    packed: packColumns(wanted, values, policy),
    persons: count,
    namesPersons: opened.persons.ids !== undefined,
    description,
    warnings,
  };
}

function readHeldOut(
  site: FolderEntry,
  reading: SiteReading,
  wanted: WantedStatistics & { of: 'auc' },
): SiteStatistics {
  const { policy, encoding, vocabulary } = reading;
  if (!allows(policy.metrics, 'auc')) throw new SiteRefused('its policy does not allow the metric auc');

  const { isNoised, followsPrivacy } = wanted;
  const asTrained = {
    ...reading,
    isPrivate: isNoised || followsPrivacy,
    splitsSingly: followsPrivacy,
    treatsRowsSingly: isNoised,
  };
  const opened = openSite(site, asTrained);
  refuseMisfits(site, asTrained, opened);
  const { samples, columns, persons, isLearnable, notes } = opened;
  const { split, splitMark, warnings: ofSplit } = keepHeldOut(opened.split, opened, asTrained);
  const warnings = [...opened.warnings, ...ofSplit];
  const rules = { policy, persons, treatsRowsSingly: wanted.isNoised };
  const complete = dropRowsWithGaps(split.test, columns, rules);
  const rows = complete.filter(isLearnable);
  fillFeatures(columns, { train: split.train, test: complete }, rules);

  // The size of the split alone decides on a refusal, since the scenario can move that of `rows` to the limit.
  const heldOut = countPersons(split.test, persons);
  if (heldOut < policy.personsMin) {
    const detail = `It holds out ${counted(heldOut, 'person')}, and personsMin is ${policy.personsMin}.`;
    throw new SiteRefused(unfitRows, [detail, ...ofSplit].join(' '));
  }

  const scored = wanted.isNoised || countPersons(rows, persons) >= policy.personsMin ? rows : [];
  const data = scored.length === 0 ? null : scaledPart(samples, scored, encoding, vocabulary);
  const packed = packHeldOut(data, Uint32Array.from(scored, persons.of), policy);
  const description = `${counted(split.test.length, 'held-out row')}, of which ${scored.length} are scored.`;
  return {
    packed,
    persons: heldOut,
    splitMark,
    namesPersons: persons.ids !== undefined,
    description: [description, ...notes].join(' '),
    warnings,
  };
}

/** `site` holds the site's files as a packed folder. Throws `SiteRefused`. */
export function readForStatistics(site: FolderEntry, reading: SiteReading, wanted: WantedStatistics): SiteStatistics {
  return refusingUnreadable(site, reading, () =>
    wanted.of === 'columns' ? readColumns(site, reading, wanted) : readHeldOut(site, reading, wanted),
  );
}
