#!/usr/bin/env node
/**
 * The launcher: makes sure that Orrery runs on Node 24 or later, and hands over to the command line.
 *
 * It is plain JavaScript, because the Node that starts it may be too old to read TypeScript. On an
 * older Node it runs itself again under the Node that npm installed next to Orrery, with the same
 * arguments, streams and signals, and ends as that process ended. It knows no verb and no flag.
 */
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import module from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

// Arguments are shown to everybody on the machine, and an address with a user in it may hold a
// password. The title takes their place there.
if (process.argv.some((argument) => /:\/\/[^/]*@/u.test(argument))) process.title = 'orrery';

const oldestMajor = 24;
const launcherPath = fileURLToPath(import.meta.url);
const majorOf = (version) => Number.parseInt(version, 10);

if (majorOf(process.versions.node) >= oldestMajor) {
  await runHere();
} else {
  const nodePath = findBundledNode();
  if (nodePath === undefined) {
    process.stderr.write(
      `Orrery needs Node ${oldestMajor} or later and this is ${process.version}: ` +
        'install it from https://nodejs.org, or run "npm install --include=optional", which brings its own.\n',
    );
    process.exitCode = 2;
  } else {
    await runUnder(nodePath);
  }
}

/** Runs the command line in this process; its return value is the exit code. */
async function runHere() {
  // Node's own cache serves the loader, and the modules that the loader leaves to Node.
  module.enableCompileCache?.();
  const path = modulePath('cli/main');
  if (!existsSync(path)) {
    process.stderr.write(
      `This copy of Orrery was installed without being built: ${path} is missing. ` +
        'npm builds it unless scripts are switched off: run "npm install" for it again without --ignore-scripts.\n',
    );
    process.exitCode = 2;
    return;
  }
  const { importModule } = await import(pathToFileURL(modulePath('platform/code-cache/loader')).href);
  const { main } = await importModule(pathToFileURL(path).href);
  process.exitCode = await main(process.argv.slice(2));
}

/** The sources in a checkout; the built files where Orrery is installed, as Node reads no .ts there. */
function modulePath(name) {
  const root = dirname(dirname(launcherPath));
  const source = join(root, 'src', `${name}.ts`);
  const isInstalled = root.split(/[\\/]/u).includes('node_modules');
  return !isInstalled && existsSync(source) ? source : join(root, 'dist', `${name}.js`);
}

/** The Node that the optional dependency `node` brought, own or hoisted; undefined if absent or too old. */
function findBundledNode() {
  try {
    const require = module.createRequire(import.meta.url);
    const manifestPath = require.resolve('node/package.json');
    if (majorOf(require(manifestPath).version) < oldestMajor) return undefined;
    const binary = join(dirname(manifestPath), 'bin', process.platform === 'win32' ? 'node.exe' : 'node');
    return existsSync(binary) ? binary : undefined;
  } catch {
    return undefined;
  }
}

/** Runs the same command under another Node and ends as it ends. */
async function runUnder(nodePath) {
  const { constants } = await import('node:os');
  const child = spawn(nodePath, [...process.execArgv, launcherPath, ...process.argv.slice(2)], { stdio: 'inherit' });
  const release = guardAgainstOwnDeath(child.pid);
  // The child decides what a signal means, so this process must outlive it. A terminal sends Ctrl-C
  // to both processes by itself; passing it on as well would count as a second, impatient Ctrl-C.
  process.on('SIGINT', () => {
    if (!process.stdin.isTTY) child.kill('SIGINT');
  });
  for (const signal of ['SIGTERM', 'SIGHUP']) process.on(signal, () => child.kill(signal));
  child.on('error', (error) => {
    process.stderr.write(`Orrery could not start its Node at ${nodePath}: ${error.message}\n`);
    process.exitCode = 2;
  });
  child.on('exit', (code, signal) => {
    release();
    if (signal === null) {
      process.exitCode = code;
      return;
    }
    process.removeAllListeners(signal);
    // A parent sees the signal itself; the exit code stands in where a signal cannot be sent so.
    process.exitCode = 128 + (constants.signals[signal] ?? 0);
    process.kill(process.pid, signal);
  });
}

/**
 * Has a process end when this one is killed, which can pass nothing on: a shell beside it, whose input ends with this
 * process, kills it then. Windows ends child processes by itself. Returns what takes the guard away.
 */
function guardAgainstOwnDeath(pid) {
  if (pid === undefined || process.platform === 'win32') return () => {};
  const shell = spawn('/bin/sh', ['-c', 'read -r _; kill -KILL "$0"', String(pid)], {
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true, // A terminal's Ctrl-C is not meant for it.
  });
  shell.on('error', () => {}); // Where there is no shell, there is no guard.
  return () => {
    shell.kill('SIGKILL');
    shell.stdin.destroy();
  };
}
