// The names of the globals, of `process` and of all built-in modules, apart from those that docs say are missing.
import { builtinModules } from 'node:module';

const absentGlobals = ['EventSource', 'Storage', 'localStorage', 'sessionStorage'];
const absentOfProcess = ['addUncaughtExceptionCaptureCallback'];
/** These stand-ins can be imported, but have only the names that packages ask for. */
const partial = /^(?:inspector|repl|node:sqlite|node:test$|node:ffi)/u;

const show = (title, names, absent = []) =>
  console.log(
    title,
    names
      .filter((name) => !name.startsWith('_') && !absent.includes(name))
      .sort()
      .join(' '),
  );

show('globals', Object.getOwnPropertyNames(globalThis), absentGlobals);
show('enumerable', Object.keys(globalThis), absentGlobals);
const defined = Object.getOwnPropertyNames(globalThis).filter((name) => !absentGlobals.includes(name));
show(
  'without a value',
  defined.filter((name) => globalThis[name] === undefined),
);
show(
  'process',
  Object.keys(process).filter((name) => name === 'exitCode' || process[name] !== undefined),
  absentOfProcess,
);
for (const name of builtinModules) {
  const module = process.getBuiltinModule(name);
  show(name, partial.test(name) ? [] : Object.keys(module).filter((key) => module[key] !== undefined));
}
