/** Finds and runs the Node that was installed with Orrery, for machines whose own Node is too old, and for Bun and Deno. */
import { spawn } from 'node:child_process';
import { createRequire } from 'node:module';
import { constants } from 'node:os';

const oldestMajor = 24;
const majorOf = (version) => Number.parseInt(version, 10);

/** Bun or Deno with its version, if one of them runs this process. Both also report a version of Node. */
function findOtherRuntime() {
  const { bun, deno } = process.versions;
  if (bun !== undefined) return `Bun ${bun}`;
  if (deno !== undefined) return `Deno ${deno}`;
  return undefined;
}

const otherRuntime = findOtherRuntime();

/** Whether a real Node runs this process. */
export const isNode = otherRuntime === undefined;

/** Whether Orrery can run in this process. It needs Node's hooks for modules, and V8's code cache. */
export const isNewEnough = isNode && majorOf(process.versions.node) >= oldestMajor;

/** Says in one line why Orrery cannot start, and sets the exit code of a refusal. */
export function refuse(sentence) {
  process.stderr.write(`${sentence}\n`);
  process.exitCode = 2;
}

/** Whether Deno runs this process without a permission that finding and starting Node takes. */
function lacksPermission() {
  const isGranted = (name) => globalThis.Deno.permissions.querySync({ name }).state === 'granted';
  return globalThis.Deno !== undefined && !['read', 'env', 'run'].every(isGranted);
}

/** The Node that Orrery's optional dependency for this platform brought; undefined if it is absent or too old. */
export function findBundledNode() {
  const platform = `${process.platform.replace('win32', 'win')}-${process.arch}`;
  const name = platform === 'darwin-arm64' ? `node-bin-${platform}` : `node-${platform}`;
  try {
    const require = createRequire(import.meta.url);
    const { version, bin } = require(`${name}/package.json`);
    return majorOf(version) < oldestMajor ? undefined : require.resolve(`${name}/${bin.node}`);
  } catch {
    return undefined;
  }
}

/** Runs a Node that is new enough with this process's streams and signals, and ends as it ends. */
export function runNode(args) {
  if (lacksPermission()) {
    refuse('Orrery runs on Node, which Deno may not start: use "deno run -A", or "npx orrery".');
    return;
  }
  const nodePath = isNewEnough ? process.execPath : findBundledNode();
  if (nodePath === undefined) {
    refuse(
      `Orrery needs Node ${oldestMajor} or later and this is ${otherRuntime ?? process.version}: ` +
        `install it from https://nodejs.org${isNode ? '' : ' and use "npx orrery"'}, ` +
        'or run "npm install --include=optional", which brings one for Linux, macOS and Windows on x64, ' +
        'and for Linux and macOS on arm64.',
    );
    return;
  }
  const child = spawn(nodePath, args, { stdio: 'inherit' });
  const release = guardAgainstOwnDeath(child.pid);
  // The child decides what a signal means, so this process must outlive it. A terminal sends Ctrl-C
  // to both processes by itself; passing it on as well would count as a second, impatient Ctrl-C.
  process.on('SIGINT', () => {
    if (!process.stdin.isTTY) child.kill('SIGINT');
  });
  for (const signal of ['SIGTERM', 'SIGHUP']) process.on(signal, () => child.kill(signal));
  child.on('error', (error) => {
    release();
    refuse(
      `Orrery could not start its Node at ${nodePath} (${error.code}), which on Linux needs glibc: ` +
        `install Node ${oldestMajor} or later for this system, and delete node_modules/.bin/node.`,
    );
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
