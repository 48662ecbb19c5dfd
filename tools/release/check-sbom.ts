/**
 * `node tools/release/check-sbom.ts FOLDER`: compares a release's SBOM with what `npm ci` has installed in its folder.
 *
 * The SBOM must be the one in the package, and must list Orrery's version and every installed package with the hash
 * that npm has checked. It also lists the packages of other platforms, so a component need not be installed.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { exitCodes } from '../../src/terminal/exit-codes.ts';
import { idAt, type Lock } from './lock.ts';

interface Component {
  readonly group?: string;
  readonly name: string;
  readonly version: string;
  readonly hashes?: readonly { readonly alg: string; readonly content: string }[];
}

interface Sbom {
  readonly metadata: { readonly component: Component };
  readonly components: readonly Component[];
}

const idOf = ({ group, name, version }: Component): string =>
  `${group === undefined ? '' : `${group}/`}${name}@${version}`;

/** The component's hash as npm writes it. */
function integrityOf({ hashes = [] }: Component): string | undefined {
  const digest = hashes.find(({ alg }) => alg === 'SHA-512')?.content;
  return digest && `sha512-${Buffer.from(digest, 'hex').toString('base64')}`;
}

function findFaults(folder: string): string[] {
  const read = (path: string): string => readFileSync(join(folder, path), 'utf8');
  const text = read('sbom.cdx.json');
  const sbom = JSON.parse(text) as Sbom;
  // npm writes this file after an installation, with the packages that it has put on the disk.
  const installed = (JSON.parse(read('node_modules/.package-lock.json')) as { readonly packages: Lock }).packages;
  const components = new Map(sbom.components.map((component) => [idOf(component), component]));

  const faults: string[] = [];
  if (text !== read('node_modules/orrery/dist/sbom.cdx.json')) faults.push('The package holds another SBOM.');
  for (const [path, { integrity }] of Object.entries(installed)) {
    const id = idAt(installed, path);
    const component = components.get(id);
    if (path === 'node_modules/orrery') {
      const described = idOf(sbom.metadata.component);
      if (described !== id) faults.push(`The SBOM describes ${described}, but ${id} is installed.`);
    } else if (component === undefined) {
      faults.push(`The SBOM lacks ${id}, which is installed.`);
    } else if (integrityOf(component) !== integrity) {
      faults.push(`The SBOM has another hash of ${id}.`);
    }
  }
  return faults;
}

try {
  const faults = findFaults(process.argv[2] ?? '.');
  for (const fault of faults) process.stderr.write(`${fault}\n`);
  process.stdout.write(`sbom=${faults.length === 0 ? 'matches' : 'differs'}\n`);
  process.exitCode = faults.length === 0 ? exitCodes.pass : exitCodes.fail;
} catch (error) {
  process.stderr.write(`${(error as Error).message}\nName the folder of a release in which "npm ci" has run.\n`);
  process.exitCode = exitCodes.invalid;
}
