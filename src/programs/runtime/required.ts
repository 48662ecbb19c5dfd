/** The `require` that a bundle is given. It has Node's modules, and explains why it has nothing else. */
import { extname } from 'node:path';
import type { Runtime } from './runtime.ts';
import { callerIn } from './stacks.ts';

function adviceFor(name: string): string {
  if (/^\.(?:txt|md|html|css|ya?ml|wasm|sql|proto)$/u.test(extname(name))) {
    return 'It is no module: list it under `files`, and read it with node:fs.';
  }
  return `Modules are found before the run. If this one exists, write its name out, as in require('${name}').`;
}

/** A program may catch the errors, as it would under Node: many fall back on JavaScript without their addon. */
export function required(runtime: Runtime, name: string): unknown {
  const module = runtime.library.builtIn(name);
  if (module !== undefined) return module;
  const { Error: OwnError } = runtime.realm.global;
  if (String(name).endsWith('.node')) {
    const what = `Orrery does not simulate native addons, and ${callerIn(runtime)} loads ${name}`;
    throw Object.assign(new OwnError(`${what}: use a package in JavaScript instead`), { code: 'ERR_DLOPEN_FAILED' });
  }
  const error = new OwnError(`Cannot find module '${name}'\n${adviceFor(String(name))}`);
  throw Object.assign(error, { code: 'MODULE_NOT_FOUND' });
}
