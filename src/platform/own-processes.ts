/** Starts a module of Orrery as a process or thread, with the code cache that the command line has. */
import { fork } from 'node:child_process';
import type { ChildProcess, ForkOptions } from 'node:child_process';
import { flushCompileCache } from 'node:module';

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

/** What a `Worker` is given to run `entry`. */
export function threadEntry(entry: URL): URL {
  const program = `${enableCompileCache};
    const { importModule } = await import(${JSON.stringify(loader)});
    await importModule(${JSON.stringify(entry)});`;
  return new URL(`data:text/javascript,${encodeURIComponent(program)}`);
}
