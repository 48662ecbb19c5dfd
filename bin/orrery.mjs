#!/usr/bin/env node
/**
 * The launcher: makes sure that Orrery runs on Node 26 or later, and hands over to the command line.
 *
 * It is plain JavaScript, because the Node that starts it may be too old to read TypeScript. On an
 * older Node, Bun or Deno it runs itself again under the Node that was installed next to Orrery, with the
 * same arguments, streams and signals, and ends as that process ended. It does the same under `ulimit -v`,
 * which needs flags of Node. It knows no verb and no flag of Orrery.
 */
import { existsSync } from 'node:fs';
import module from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { isNewEnough, isNode, needsCapSettings, refuse, runNode } from './bundled-node.mjs';

// Arguments are shown to everybody on the machine, and an address with a user in it may hold a
// password. The title takes their place there.
if (process.argv.some((argument) => /:\/\/[^/]*@/u.test(argument))) process.title = 'orrery';

const launcherPath = fileURLToPath(import.meta.url);

// Node would not understand the flags of Bun or Deno.
const nodeFlags = isNode ? process.execArgv : [];

if (isUnderPlugAndPlay()) {
  refuse(
    "Orrery needs a node_modules folder, which Yarn's Plug'n'Play does not make: " +
      'run "yarn config set nodeLinker node-modules" and then "yarn install".',
  );
} else if (isNewEnough && !needsCapSettings) await runHere();
else runNode([...nodeFlags, launcherPath, ...process.argv.slice(2)]);

/** Whether Yarn resolves the imports of this copy. It does not find the libraries that are bundled in dist. */
function isUnderPlugAndPlay() {
  return Boolean(module.findPnpApi?.(launcherPath));
}

/** Runs the command line in this process; its return value is the exit code. */
async function runHere() {
  // Node's own cache serves the loader, and the modules that the loader leaves to Node.
  module.enableCompileCache?.();
  const path = modulePath('cli/main');
  if (!existsSync(path)) {
    refuse(
      `This copy of Orrery was installed without being built: ${path} is missing. ` +
        'npm builds it unless scripts are switched off: run "npm install" for it again without --ignore-scripts.',
    );
    return;
  }
  const commandLine = await importCommandLine(path);
  if (commandLine !== undefined) process.exitCode = await commandLine.main(process.argv.slice(2));
}

/** Gives undefined, after saying so, if a package that Orrery depends on is not installed. */
async function importCommandLine(path) {
  try {
    const { importModule } = await import(pathToFileURL(modulePath('platform/code-cache/loader')).href);
    return await importModule(pathToFileURL(path).href);
  } catch (error) {
    const missing = /^Cannot find package '([^']+)'/u.exec(error?.message)?.[1];
    if (missing === undefined) throw error;
    refuse(`Orrery needs the package ${missing}, which is not installed: run "npm install" in its project.`);
    return undefined;
  }
}

/** The sources in a checkout; the built files where Orrery is installed, as Node reads no .ts there. */
function modulePath(name) {
  const root = dirname(dirname(launcherPath));
  const source = join(root, 'src', `${name}.ts`);
  const isInstalled = root.split(/[\\/]/u).includes('node_modules');
  return !isInstalled && existsSync(source) ? source : join(root, 'dist', `${name}.js`);
}
