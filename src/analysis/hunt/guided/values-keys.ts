/** The keys under which a guided hunt stores and finds the finds and corpora of a scenario's values. */
import { dirname, relative, sep } from 'node:path';
import { youngerKey } from '../../../scenario/registry.ts';
import { plainValue } from '../../../scenario/text/source.ts';
import type { Planned } from '../plan.ts';
import { keyOf } from './keys.ts';

export interface ValuesKeys {
  /** The key of new files. */
  readonly written: string;
  /** The keys of all files that belong to these values, with `written` among them. */
  readonly accepted: ReadonlySet<string>;
}

/** The marks that the scenario of a stored key may have had. */
const storedMarks = [1, 2, 3, 4, 5, 6, 7];

/**
 * The keys of a scenario's files below `folder`. The mark of a stored scenario changes no run, so it is no part of a new
 * key. The keys that Orrery 0.5.0 stored contain it, as `draws` at the place of its line. The user may have deleted that
 * line since, so each mark is accepted at each place.
 */
export function makeValuesKeys({ scenario, subject, keyedRoot = subject.root }: Planned, folder: string): ValuesKeys {
  const markKey = youngerKey('draws', subject.registry);
  const omitted = new Set(['about', youngerKey('edition', subject.registry), markKey]);
  const values = Object.entries(plainValue(keyedRoot) ?? {}).filter(([key]) => !omitted.has(key));
  // The paths of role files are relative, so equal paths in another folder name other files.
  const place = scenario.roleFiles.length === 0 ? [] : relative(folder, dirname(scenario.file)).split(sep);

  const written = keyOf([values, place]);
  const accepted = new Set([written]);
  for (let index = 0; index <= values.length; index += 1) {
    for (const mark of storedMarks) accepted.add(keyOf([values.toSpliced(index, 0, [markKey, mark]), place]));
  }
  return { written, accepted };
}
