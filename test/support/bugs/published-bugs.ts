/** The bugs of the benchmark: each BUG.yaml in a folder of test/canaries/published or test/canaries/small. */
import { globSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

export interface PublishedBug {
  /** `PROTOCOL/BUG` */
  readonly name: string;
  /** The absolute paths of the scenario to hunt, and of the one with written faults. */
  readonly file: string;
  readonly witness: string;
  /** The setting of its sound twin. */
  readonly healthy: string;
  /** Whether a comment line `# Held out` says that the search was not tuned on the bug. */
  readonly isHeldOut: boolean;
}

/** Deep bugs from papers and bug reports, most of them in consensus. */
export const publishedBugs = (): PublishedBug[] => bugsIn('published');

/** Bugs that were planted in small systems of other families. */
export const smallBugs = (): PublishedBug[] => bugsIn('small');

function bugsIn(collection: string): PublishedBug[] {
  const folder = fileURLToPath(new URL(`../../canaries/${collection}`, import.meta.url));
  const paths = globSync('*/*.yaml', { cwd: folder }).filter((path) => !path.endsWith('.witness.yaml'));
  return paths.sort().map((path) => {
    const name = `${dirname(path)}/${basename(path, '.yaml')}`;
    const file = join(folder, path);
    return {
      name,
      file,
      witness: join(folder, `${name}.witness.yaml`),
      healthy: `${dirname(path)}.bug=none`,
      isHeldOut: /^# Held out\b/mu.test(readFileSync(file, 'utf8')),
    };
  });
}
