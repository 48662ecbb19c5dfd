// The names of the globals, of `process` and of all built-in modules, apart from those that docs say are missing.
import { builtinModules } from 'node:module';

const absentGlobals = ['EventSource', 'Storage', 'localStorage', 'sessionStorage'];
/** These serve debuggers, coverage and the REPL. */
const absentMembers = ['addUncaughtExceptionCaptureCallback', 'context', 'createTask', 'takeCoverage', 'stopCoverage'];
/** These stand-ins can be imported, but have only the names that packages ask for. */
const partial = /^(?:inspector|repl|node:test$|node:ffi)/u;

const show = (title, names, absent = absentMembers) =>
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
);
// The order counts, because Node's modules of TLS import each other.
for (const name of ['tls', ...builtinModules]) {
  const module = process.getBuiltinModule(name);
  show(name, partial.test(name) ? [] : Object.keys(module).filter((key) => module[key] !== undefined));
}
