/** The user's copy of fast-check. It is optional, so it is loaded when a helper first draws values. */
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import type * as FastCheck from 'fast-check';

let loaded: typeof FastCheck | undefined;

function load(): typeof FastCheck {
  try {
    // By its name, `require` would load version 4's CommonJS build, which does not share the user's settings.
    // Version 5 has only the ES module, and so no field `module`.
    const require = createRequire(import.meta.url);
    const manifest = require.resolve('fast-check/package.json');
    const { module: moduleFile } = require(manifest) as { module?: string };
    return require(moduleFile === undefined ? 'fast-check' : join(dirname(manifest), moduleFile));
  } catch (cause) {
    throw new Error('this helper of orrery/testing needs fast-check: run `npm install --save-dev fast-check`', {
      cause,
    });
  }
}

export const fc: typeof FastCheck = new Proxy(Object.create(null), {
  get: (_, name) => Reflect.get((loaded ??= load()), name),
});
