/** What programs cannot use, and what their authors can do about it. */

export type Refusal = readonly [what: string, advice: string];

export const refusals = {
  threads: ['worker threads', 'do the work on the main thread when under test, such as logging without a transport'],
  children: ['child processes', 'make the other program a role of the scenario'],
  http2: ['HTTP/2', 'use HTTP/1.1 when under test'],
  addons: ['native addons', 'use a package in JavaScript or WebAssembly'],
  inspector: ['the inspector', 'debug the program with `orrery replay`'],
  wasi: ['WASI', 'give the WebAssembly module imports that are written in JavaScript'],
  loader: ['the loading of modules at run time', "name the project's folder as `program`"],
  hooks: ['module hooks in a thread', 'use `module.registerHooks`, or leave `module.register` out when under test'],
  types: ['the stripping of types at run time', 'keep the TypeScript in a file of the project'],
  heap: ['profiles and snapshots of the heap', 'take them outside the simulation'],
  locks: ['Web Locks', 'use a mutex that is written in JavaScript'],
  storage: ['Web Storage', 'keep the data in files'],
  tests: ['node:test', 'print observations, and state properties in the scenario'],
} as const satisfies Record<string, Refusal>;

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
