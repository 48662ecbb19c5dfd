/** `node:vm` within the program's one context. */
import { lentClass } from '../runtime/binding.ts';
import type { Makers, Runtime } from '../runtime/runtime.ts';

function contextify(runtime: Runtime): object {
  const { realm, library } = runtime;
  class ContextifyScript {
    readonly #code: string;

    constructor(code: string, filename: string) {
      this.#code = `${code}\n//# sourceURL=${encodeURI(filename)}`;
      // A syntax error belongs to the construction.
      realm.compile(code, [], filename);
    }

    static run(script: ContextifyScript): unknown {
      return Reflect.apply(library.primordials.eval, undefined, [script.#code]);
    }
  }
  const Script = lentClass(runtime, ContextifyScript);
  const runInContext = realm.own(function (this: ContextifyScript) {
    return ContextifyScript.run(this);
  });
  Object.assign(Script.prototype, { runInContext });
  return {
    ContextifyScript: Script,
    compileFunction: (code: string, filename: string, ...rest: unknown[]) => ({
      function: realm.compile(code, (rest[6] ?? []) as string[], filename),
    }),
    makeContext: () => runtime.refuse('further contexts (node:vm)', 'use `vm.runInThisContext` or `new Function`'),
  };
}

/** Node's library wants a second context only for regular expressions that a program cannot have changed. */
function internalUtil({ library }: Runtime): object {
  const vm = { runInNewContext: () => library.primordials };
  return library.original('internal/util', (id) => (id === 'vm' ? vm : library.require(id)));
}

export const scriptBindings: Makers = { contextify };
export const scriptModules: Makers = { 'internal/util': internalUtil };
