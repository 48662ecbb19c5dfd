/**
 * The last step of build.mjs: bundles libraries and pages, checks licences, writes SBOM, notices and the modules
 * for `require`, removes private declarations, and gives the packed files fixed modes.
 */
import { chmodSync, globSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { buildPage } from '../../page/build.ts';
import { entryPoints } from '../../src/scenario/roles/orrery-imports.ts';
import { moduleRecorder, noticesOf, packageOfModule, type Bundled } from './bundled.ts';
import { pruneDeclarations } from './declarations.ts';
import { isBundled, librariesFolder, writeLibraries } from './libraries.ts';
import { licenceProblems } from './licences.ts';
import { installedIn, readLock, type Lock } from './lock.ts';
import { writeRequireModules } from './require-modules.ts';
import { sbomOf } from './sbom.ts';

const pages = { 'dist/page': '', 'dist/pages/peer': 'peer', 'dist/pages/chat': 'chat', 'dist/pages/live': 'live' };

async function writeBundles(lock: Lock): Promise<Bundled> {
  // The WebAssembly kernels contain parts of AssemblyScript's standard library.
  const bundled = new Map([['node_modules/assemblyscript', ['dist']]]);
  for (const folder of await writeLibraries(lock)) bundled.set(folder, [librariesFolder]);
  for (const [place, page] of Object.entries(pages)) {
    const modules: string[] = [];
    for (const [path, bytes] of await buildPage(page, [moduleRecorder((module) => modules.push(module))])) {
      mkdirSync(dirname(join(place, path)), { recursive: true });
      writeFileSync(join(place, path), bytes);
    }
    for (const folder of new Set(modules.map((module) => packageOfModule(lock, module)))) {
      if (folder !== undefined) bundled.set(folder, [...(bundled.get(folder) ?? []), place]);
    }
  }
  return bundled;
}

/**
 * npm packs a file with its mode, which depends on the umask of the checkout. It drops only the write bits of group and
 * others.
 */
function fixModes(): void {
  const { files } = JSON.parse(readFileSync('package.json', 'utf8')) as { readonly files: readonly string[] };
  for (const path of globSync([
    'package.json',
    'README.md',
    'LICENSE',
    ...files.flatMap((pattern) => [pattern, `${pattern}/**`]),
  ])) {
    const status = statSync(path);
    const mode = dirname(path) === 'bin' ? 0o755 : 0o644;
    if (status.isFile() && (status.mode & 0o7755) !== mode) chmodSync(path, mode);
  }
}

const lock = readLock('.');
const bundled = await writeBundles(lock);
const problems = licenceProblems(lock, new Set([...installedIn(lock).keys(), ...bundled.keys()]));
if (problems.length > 0) {
  process.stderr.write(`${problems.join('\n')}\n`);
  process.exitCode = 1;
} else {
  writeFileSync(join('dist', 'sbom.cdx.json'), sbomOf(lock, bundled));
  writeFileSync(join('dist', 'THIRD-PARTY-NOTICES.txt'), noticesOf('.', lock, bundled));
  writeRequireModules('dist');
  pruneDeclarations('dist', entryPoints().values(), (specifier) => isBundled(lock, specifier));
  fixModes();
}
