/** Starts a module of Orrery as a process or thread, with the code cache that the command line has. */
import { fork, type ChildProcess, type ForkOptions } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { Worker, type WorkerOptions } from 'node:worker_threads';
import { flushCompileCache } from './newer-node.ts';

/** A module by its path without an ending, which is .ts in a checkout and .js in a package. */
export function ownModule(path: string, from: string): URL {
  return new URL(`${path}${from.endsWith('.ts') ? '.ts' : '.js'}`, from);
}

const loader = ownModule('./code-cache/loader', import.meta.url);
const enableCompileCache = "process.getBuiltinModule('module').enableCompileCache()";
const preloads = [`--import=data:text/javascript,${enableCompileCache}`, `--import=${loader.href}`];

/** Messages to and from the process may hold bytes and maps. */
export function forkOwn(entry: URL, parameters: readonly string[], options: ForkOptions): ChildProcess {
  flushCompileCache(); // Node would store what this process has compiled only at its end.
  const flags = (options.execArgv ?? process.execArgv).filter((flag) => !preloads.includes(flag));
  return fork(entry, parameters, { serialization: 'advanced', ...options, execArgv: [...preloads, ...flags] });
}

/** The words of a command that starts the module. */
export const ownCommandWords = (entry: URL): string[] => [
  process.execPath,
  ...preloads,
  ...wasmFlags,
  fileURLToPath(entry),
];

/** The flags by which the user has chosen how Node compiles WebAssembly. */
export const wasmFlags: readonly string[] = process.execArgv.filter((flag) => /^--[\w-]*(?:wasm|liftoff)/u.test(flag));

/** By default V8 reserves 512 MiB of addresses for the code of each thread, which count against `ulimit -v`. */
export const threadLimits = { codeRangeSizeMb: 64 } as const;

/** The thread has the path of `entry` in `process.argv[1]`, where users' modules look for the main module. */
export function startOwnThread(entry: URL, options: WorkerOptions): Worker {
  const program = `${enableCompileCache};
    const { importModule } = await import(${JSON.stringify(loader)});
    await importModule(${JSON.stringify(entry)});`;
  const start = new URL(`data:text/javascript,${encodeURIComponent(program)}`);
  return new Worker(start, { ...options, resourceLimits: threadLimits, argv: [fileURLToPath(entry)] });
}
