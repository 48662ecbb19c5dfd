/** `node:vm` within the program's one context. */
import { lentClass } from '../runtime/binding.ts';
import { realBinding } from '../runtime/internals.ts';
import type { Makers, Runtime } from '../runtime/runtime.ts';

const commonJsParameters = ['exports', 'require', 'module', '__filename', '__dirname'];

/** What Node's loaders need to compile CommonJS, and to tell it from an ES module. */
function moduleCompilers({ realm }: Runtime): object {
  type Detector = { containsModuleSyntax(code: string, filename: string): boolean };
  const { containsModuleSyntax } = realBinding<Detector>('contextify');
  return {
    containsModuleSyntax,
    compileFunctionForCJSLoader(code: string, filename: string, _: boolean, mayBeModule: boolean): object {
      try {
        return { function: realm.compile(code, commonJsParameters, filename) };
      } catch (error) {
        if (mayBeModule && containsModuleSyntax(code, filename)) return { canParseAsESM: true };
        throw error;
      }
    },
  };
}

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
    ...moduleCompilers(runtime),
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
