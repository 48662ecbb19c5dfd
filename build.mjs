/**
 * Builds what the package ships into dist: code and declarations, the pages, the examples, the SBOM and the notices.
 *
 * npm runs this as `prepare --when-installed` on three occasions. After `npm ci` in a checkout nothing is built,
 * because a checkout runs from its sources. `npm pack` and `npm publish` have built already, by `prepack`. A git
 * dependency, and a folder with `--install-links`, are packed without `prepack`, so that they are built here. npm sets
 * `npm_package_resolved` while it packs, and when the first `npx orrery` in a checkout links it, which needs no build.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { findBundledNode, isNewEnough } from './bin/bundled-node.mjs';

const { npm_package_resolved: packedFrom, npm_command: command, npm_config_local_prefix: project } = process.env;
const isLinked = command === 'exec' && project === process.cwd();
const isInstalled = packedFrom !== undefined && command !== 'pack' && command !== 'publish' && !isLinked;

const bundledNode = findBundledNode();

restoreNodeLink();
if (isInstalled || !process.argv.includes('--when-installed')) process.exitCode = await build();

/**
 * Makes the bundled Node the `node` of the checkout's scripts. npm 10 deletes that link when it skips the Node packages
 * of other platforms. It does so after the install scripts of all dependencies, so none of them can prevent it.
 */
function restoreNodeLink() {
  const programs = join('node_modules', '.bin');
  if (bundledNode === undefined || !existsSync(programs) || existsSync(join(programs, 'node'))) return;
  const name = basename(dirname(dirname(bundledNode)));
  spawnSync(`npm rebuild ${name} --ignore-scripts`, { shell: true, stdio: 'ignore' });
}

/** Gives the exit code. */
async function build() {
  const compiler = join('node_modules', 'typescript', 'bin', 'tsc');
  if (!existsSync(compiler)) {
    const reason = 'because its development dependencies are missing: run "npm ci" there first.';
    process.stderr.write(`Orrery cannot be built in ${process.cwd()}, ${reason}\n`);
    return 1;
  }
  rmSync('dist', { recursive: true, force: true });
  await buildExamples(join('dist', 'examples'), join('dist', 'compiled-examples'));
  // With another NODE_ENV, vite builds for development, with the paths of the sources.
  const env = { ...process.env, NODE_ENV: 'production' };
  // CI checks the types. Unions in declarations follow the order in which the compiler met their members, so it
  // gets one thread.
  const compiling = [compiler, '-p', 'tsconfig.build.json', '--noCheck', '--singleThreaded'];
  const node = isNewEnough ? process.execPath : (bundledNode ?? process.execPath);
  for (const step of [compiling, [join('tools', 'release', 'finish-build.ts')]]) {
    const { status, error } = spawnSync(node, step, { stdio: 'inherit', env });
    if (error !== undefined) throw error;
    if (status !== 0) return status ?? 1;
  }
  return 0;
}

/**
 * Copies the examples. Node reads no TypeScript inside node_modules, so an example that is run in place is loaded from
 * `compiled` (src/scenario/roles/orrery-imports.ts).
 */
async function buildExamples(folder, compiled) {
  const { transform } = await import('esbuild');
  cpSync('examples', folder, { recursive: true });
  for (const name of readdirSync(folder, { recursive: true })) {
    if (!name.endsWith('.ts') || name.endsWith('.test.ts')) continue;
    const text = readFileSync(join(folder, name), 'utf8');
    const { code } = await transform(text.replaceAll(/((?:from|import) '\.[^']+)\.ts'/gu, "$1.js'"), { loader: 'ts' });
    mkdirSync(dirname(join(compiled, name)), { recursive: true });
    writeFileSync(join(compiled, name.replace(/\.ts$/u, '.js')), code);
  }
}
