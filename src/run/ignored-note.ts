/** Names the files that a run has read although git ignores them. */
import { dirname, relative, sep } from 'node:path';
import { counted, printable } from '../kernel/text/plain-words.ts';
import { IgnoreRules } from '../platform/ignored-files.ts';

/** More files of one ignored folder, such as the output of a build, are only counted. */
const namesPerFolderMax = 5;
/** Replaces that limit in a folder that is not ignored as a whole, where a build writes beside the sources. */
const singleNamesMax = 20;

/** A sentence about these absolute paths. */
export function describeIgnored(paths: readonly string[]): string {
  const rules = new IgnoreRules();
  const findOutermost = (folder: string): string =>
    rules.ignores(dirname(folder), true) && folder !== dirname(folder) ? findOutermost(dirname(folder)) : folder;
  const groups = Map.groupBy([...new Set(paths)].sort(), (path) => findOutermost(dirname(path)));

  const names = [...groups].flatMap(([folder, files]) => {
    const namesMax = rules.ignores(folder, true) ? namesPerFolderMax : singleNamesMax;
    if (files.length <= namesMax) return files.map((path) => relative('.', path));
    return `${counted(files.length, 'file')} in ${relative('.', folder) || '.'}${sep}`;
  });
  return printable(`The run read files that git ignores, so its folder may reveal them: ${names.join(', ')}.`);
}
