/** What programs cannot use, and what their authors can do about it. */

export type Refusal = readonly [what: string, advice: string];

export const refusals = {
  threads: [
    'worker threads',
    'under test, do the work on the main thread. For pino, leave out `transport`, or pass a stream: pino(pretty({ sync: true }))',
  ],
  children: [
    'child processes',
    'import the other program and call it, or make it a role of the scenario and reach it over a socket. In place of a tool such as git, pass its answer in `env`',
  ],
  cluster: [
    'child processes',
    "in place of `cluster`, start the worker's code directly, and give its role one node for each worker; one node in all if the workers share files",
  ],
  http2: [
    'HTTP/2',
    'under test, serve the same handlers with node:http. For gRPC, use Connect (@connectrpc/connect-node) with httpVersion 1.1',
  ],
  addons: ['native addons', 'use a package in JavaScript or WebAssembly'],
  inspector: ['the inspector', 'debug the program with `orrery replay`'],
  wasi: ['WASI', 'give the WebAssembly module imports that are written in JavaScript'],
  loader: ['the loading of modules at run time', "name the project's folder as `program`"],
  hooks: ['module hooks in a thread', 'use `module.registerHooks`, or leave `module.register` out when under test'],
  types: ['the stripping of types at run time', 'keep the TypeScript in a file of the project'],
  heap: ['profiles and snapshots of the heap', 'take them outside the simulation'],
  locks: ['Web Locks', 'use a mutex that is written in JavaScript'],
  storage: ['Web Storage', 'keep the data in files'],
  tests: ['node:test', 'print observations, and state expectations in the scenario'],
} as const satisfies Record<string, Refusal>;

/** For all that the stand-in for TLS lacks. */
export const tlsAdvice = 'TLS is a stand-in without keys, so under test skip this call, and name the peer in a header';

/** What replaces popular packages that have a native addon, by a pattern of their files. */
const addonReplacements: readonly (readonly [RegExp, string])[] = [
  [/node_modules\/(?:pg-native|libpq)\//u, 'use pg itself in place of pg.native, and unset NODE_PG_FORCE_NATIVE'],
  [/prisma/iu, 'generate the Prisma client with engineType = "client", and give it the adapter @prisma/adapter-pg'],
];

/** What to use in place of the addon that a text names by its path. */
export const adviseOnAddon = (text: string): string =>
  addonReplacements.find(([pattern]) => pattern.test(text))?.[1] ?? refusals.addons[1];

/** Prisma looks for the file of its addon itself, and starts a child process to choose it. */
const missedAddonPattern =
  /Orrery does not simulate native addons|could not locate the Query Engine|child processes, which \S*prisma/u;

/** Advice for a process whose error or last output shows that it needs an addon or a thread; otherwise undefined. */
export function adviseOnLimit(text: string): string | undefined {
  // pino looks for the file of a transport before it starts the thread.
  if (text.includes('unable to determine transport target')) {
    return `orrery: the transports of pino need worker threads, which are not simulated: ${refusals.threads[1]}`;
  }
  if (/Cannot find module '\.prisma\/|@prisma\/client did not initialize/u.test(text)) {
    return `orrery: the project lacks the output of "prisma generate": ${adviseOnAddon('prisma')}`;
  }
  if (!missedAddonPattern.test(text)) return undefined;
  return `orrery: native addons are not simulated: ${adviseOnAddon(text)}`;
}

/** The refusal for all that a binding lacks. */
export const refusalsOfBindings: Readonly<Record<string, Refusal>> = {
  worker: refusals.threads,
  process_wrap: refusals.children,
  spawn_sync: refusals.children,
  http2: refusals.http2,
  wasi: refusals.wasi,
  ffi: refusals.addons,
  module_wrap: refusals.loader,
  modules: refusals.loader,
  heap_utils: refusals.heap,
  locks: refusals.locks,
  webstorage: refusals.storage,
};
