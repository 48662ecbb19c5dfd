/** The `require` that a script is given. It has Node's modules, and explains why it has nothing else. */
import { extname } from 'node:path';
import { findAddonStandIn } from '../bindings/addons/addons.ts';
import { makeUncalledAddon } from '../bindings/addons/uncalled.ts';
import type { Runtime } from './runtime.ts';
import { callerIn } from './stacks.ts';

function adviseOnRequiredFile(name: string): string {
  if (/^\.(?:txt|md|html|css|ya?ml|wasm|sql|proto)$/u.test(extname(name))) {
    return 'It is no module: list it under `files`, and read it with node:fs.';
  }
  return "If this module exists, name the project's folder as `program`, so that Node's own loader looks for it.";
}

/** A program may catch the errors, as it would under Node: many fall back on JavaScript without their addon. */
export function required(runtime: Runtime, name: string, isImport = false): unknown {
  const module = runtime.library.builtIn(name) ?? findAddonStandIn(runtime, name);
  if (module !== undefined) return module;
  const { Error: OwnError } = runtime.realm.global;
  if (String(name).endsWith('.node')) {
    const importing = `${callerIn(runtime)} loads ${name}`;
    if (runtime.addons.admit(importing)) return makeUncalledAddon(runtime, name);
    const what = `Orrery does not simulate native addons, and ${importing}`;
    throw Object.assign(new OwnError(`${what}: use a package in JavaScript instead`), { code: 'ERR_DLOPEN_FAILED' });
  }
  const error = new OwnError(`Cannot find module '${name}'\n${adviseOnRequiredFile(String(name))}`);
  throw Object.assign(error, { code: isImport ? 'ERR_MODULE_NOT_FOUND' : 'MODULE_NOT_FOUND' });
}

/** The promise of an `import()` in evaluated code, which the bundler has not seen. */
export function imported(runtime: Runtime, name: string): Promise<unknown> {
  const { promise, resolve, reject } = runtime.library.primordials.Promise.withResolvers();
  try {
    const module = required(runtime, name, true);
    resolve(Object.assign(Object.create(null), module, { default: module }));
  } catch (error) {
    reject(error);
  }
  return promise;
}
