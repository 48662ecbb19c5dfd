/**
 * Finds and runs the Node that was installed with Orrery, for machines whose own Node is too old, and for Bun and Deno.
 * Under `ulimit -v`, it runs Node with settings that fit the cap.
 */
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { constants, totalmem } from 'node:os';

const oldestMajor = 26;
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

/** The cap of `ulimit -v` in MiB; undefined without one. Only Linux enforces it. */
function readAddressCapMib() {
  if (process.platform !== 'linux') return undefined;
  try {
    const bytes = /^Max address space +(\d+)/mu.exec(readFileSync('/proc/self/limits', 'latin1'))?.[1];
    return bytes && Number(bytes) / 2 ** 20;
  } catch {
    return undefined; // A sandbox may hide /proc.
  }
}

const addressCapMib = readAddressCapMib();
const pagesFlag = '--wasm-max-mem-pages';

/** Whether this process has a cap on virtual memory, and lacks the settings for it, which only a new process takes. */
export const needsCapSettings = addressCapMib !== undefined && !process.execArgv.join().includes(pagesFlag);

/**
 * The flags and variables under which Node fits into a cap. By default V8 reserves 8 GiB of addresses for each memory of
 * WebAssembly, and glibc reserves 64 MiB for each thread. No setting changes a result.
 */
function settingsFor(capMib) {
  const nodeMib = 1_400;
  // A thread has up to four memories that can grow. The fifth share is for its heap and its data.
  const sharesPerThread = 5;
  // A larger cap goes in equal parts to more threads and to larger memories.
  const threads = Math.max(1, Math.floor(Math.sqrt(capMib / 1_900)));
  const memoryMib = Math.min(4_096, Math.max(48, (capMib - nodeMib) / sharesPerThread / (threads + 1)));
  const pagesPerMib = 16;
  return {
    flags: ['--disable-wasm-trap-handler', `${pagesFlag}=${Math.floor(memoryMib * pagesPerMib)}`],
    variables: { MALLOC_ARENA_MAX: '1', ORRERY_THREADS_MAX: String(threads) },
  };
}

/** The exit code of the verdict `aborted`. */
const abortedCode = 26;
/** Node ends with one of these when it gets no memory in a place where it cannot throw. */
const fatalSignals = new Set(['SIGABRT', 'SIGTRAP', 'SIGSEGV', 'SIGILL', 'SIGBUS']);

/** Names the limit that has probably ended a process, which then cannot say so itself. Gives the exit code for it. */
function explainEnd(code, signal) {
  const gigabytes = (bytes) => `${(bytes / 1e9).toFixed(1)} GB`;
  const say = (sentence) => process.stderr.write(`orrery: ${sentence}\n`);
  if (addressCapMib !== undefined && (code === abortedCode || fatalSignals.has(signal))) {
    const cap = `\`ulimit -v\` caps the virtual memory of a process at ${gigabytes(addressCapMib * 2 ** 20)}`;
    say(`${cap}. If memory has run out, raise that cap, or ask the cluster for more.`);
    return abortedCode;
  }
  const limitBytes = process.constrainedMemory?.() || Infinity;
  if (signal === 'SIGKILL' && limitBytes < totalmem()) {
    say(`the process was killed, as it is when it exceeds its memory limit of ${gigabytes(limitBytes)}.`);
  }
  return code;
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
  const { flags = [], variables } = addressCapMib === undefined ? {} : settingsFor(addressCapMib);
  const child = spawn(nodePath, [...flags, ...args], { stdio: 'inherit', env: { ...variables, ...process.env } });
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
    const exitCode = explainEnd(code, signal);
    if (exitCode !== null) {
      process.exitCode = exitCode;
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
