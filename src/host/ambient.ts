/**
 * Lists the *ambient* globals, which would give an actor a time, a random number or facts about its machine.
 *
 * host/tripwires wraps each of them in a *tripwire*, which reports its use. The list has the globals of every engine,
 * and programs that run in Node add Node's modules (platform/tripwires). The globals that Node's console needs
 * (process.nextTick, process.env) are left out, so that a role can print while it runs.
 */

/** One function or getter that no actor may use. */
export interface AmbientApi {
  /** The object that has the function or getter, itself or through its prototypes. */
  readonly owner: object;
  readonly name: string;
  /** The name under which a finding reports it. */
  readonly api: string;
  /** Advice in the finding: why it is forbidden, and what to use instead. */
  readonly advice: string;
}

export const timeAdvice =
  'an actor learns the time from its stamp (event.at, event.mono) or, in a handler, from node.now()';
export const chanceAdvice = 'an actor learns chance from its dice (choose, uniform, expand)';
export const timerAdvice = 'an actor learns of passing time through the `after` of its chart';
export const machineAdvice = 'it differs between machines, and an actor knows its configuration and its events only';
export const placeAdvice = 'it follows the locale or time zone of a machine, and an actor runs alike on all of them';

/** The functions of Math that the entry point `orrery` has in a portable form. */
const portableMath: readonly string[] = ['exp', 'log', 'pow', 'sin', 'cos'];

function adviseOnMath(name: string): string {
  const remedy = portableMath.includes(name)
    ? `import { ${name} } from 'orrery'`
    : `build it from { ${portableMath.join(', ')} } of 'orrery'`;
  return `its last bits differ between engines: ${remedy}`;
}

/** The functions of Math that IEEE 754 or ECMAScript define to the last bit. */
const exactMath = new Set([
  'abs',
  'min',
  'max',
  'floor',
  'ceil',
  'trunc',
  'round',
  'sign',
  'sqrt',
  'fround',
  'imul',
  'clz32',
]);

/** The functions of `process` that report on the process and its machine. */
const processMeters = [
  'cpuUsage',
  'threadCpuUsage',
  'resourceUsage',
  'memoryUsage',
  'availableMemory',
  'constrainedMemory',
  'cwd',
];

/** The names of `owner`'s own functions and getters. */
function listFunctionsAndGetters(owner: object): string[] {
  return Object.entries(Object.getOwnPropertyDescriptors(owner))
    .filter(([name, { value, get }]) => name !== 'constructor' && (typeof value === 'function' || get !== undefined))
    .map(([name]) => name);
}

/** Tripwires on every function and getter of an object; none if the engine lacks the object. */
function wiresOnAll(owner: unknown, title: string, advice: string): AmbientApi[] {
  if (owner === null || (typeof owner !== 'object' && typeof owner !== 'function')) return [];
  return listFunctionsAndGetters(owner).map((name) => ({ owner, name, api: `${title}.${name}`, advice }));
}

/** Tripwires on the named functions or getters, anywhere in the prototype chain. */
function wiresOn(owner: unknown, title: string, names: readonly string[], advice: string): AmbientApi[] {
  if (owner === null || (typeof owner !== 'object' && typeof owner !== 'function')) return [];
  return names.map((name) => ({ owner, name, api: title === '' ? name : `${title}.${name}`, advice }));
}

/** A global, or a part of a global, by its path; undefined if the engine lacks it. */
function globalAt(...path: readonly string[]): unknown {
  let value: unknown = globalThis;
  for (const name of path) {
    value = value === undefined || value === null ? undefined : Reflect.get(value as object, name);
  }
  return value;
}

/** Date methods that depend on the local time zone or locale. */
function localDateMethods(): string[] {
  const exact = /UTC|ISO|JSON|GMT|Temporal|valueOf|^[gs]etTime$/u;
  return listFunctionsAndGetters(Date.prototype).filter((name) => !exact.test(name));
}

function intlWires(): AmbientApi[] {
  const intl = globalAt('Intl');
  if (typeof intl !== 'object' || intl === null) return [];
  return Object.getOwnPropertyNames(intl).flatMap((name) => {
    const member: unknown = Reflect.get(intl, name);
    if (typeof member !== 'function') return [];
    const wire: AmbientApi = { owner: intl, name, api: `Intl.${name}`, advice: placeAdvice };
    return [wire, ...wiresOnAll(member.prototype, `Intl.${name}`, placeAdvice)];
  });
}

function localeWires(): AmbientApi[] {
  const local = ['toLocaleString', 'toLocaleLowerCase', 'toLocaleUpperCase', 'localeCompare'];
  return ['String', 'Number', 'BigInt', 'Array'].flatMap((type) => {
    const owner = globalAt(type, 'prototype') as object;
    return wiresOn(
      owner,
      type,
      local.filter((name) => Object.hasOwn(owner, name)),
      placeAdvice,
    );
  });
}

/** All tripwires on globals except those on Date itself, which is constructed as well as called. */
export function listAmbientApis(): AmbientApi[] {
  const mathematics = globalAt('Math') as object;
  const inexact = listFunctionsAndGetters(mathematics).filter((name) => name !== 'random' && !exactMath.has(name));
  return [
    ...wiresOn(Date, 'Date', ['now'], timeAdvice),
    ...wiresOn(Date.prototype, 'Date', localDateMethods(), placeAdvice),
    ...wiresOn(mathematics, 'Math', ['random'], chanceAdvice),
    ...inexact.flatMap((name) => wiresOn(mathematics, 'Math', [name], adviseOnMath(name))),
    ...wiresOnAll(globalAt('Performance', 'prototype'), 'performance', timeAdvice),
    ...wiresOn(globalAt('performance'), 'performance', ['now', 'timeOrigin'], timeAdvice),
    ...wiresOn(globalAt('Event', 'prototype'), 'Event', ['timeStamp'], timeAdvice),
    ...wiresOnAll(globalAt('Temporal', 'Now'), 'Temporal.Now', timeAdvice),
    ...wiresOnAll(globalAt('Crypto', 'prototype'), 'crypto', chanceAdvice),
    ...wiresOnAll(globalAt('SubtleCrypto', 'prototype'), 'crypto.subtle', chanceAdvice),
    ...wiresOn(globalAt('process', 'hrtime'), 'process.hrtime', ['bigint'], timeAdvice),
    ...wiresOn(globalAt('process'), 'process', ['hrtime', 'uptime'], timeAdvice),
    ...wiresOn(globalAt('process'), 'process', processMeters, machineAdvice),
    ...wiresOn(globalThis, '', ['setTimeout', 'setInterval', 'setImmediate', 'queueMicrotask'], timerAdvice),
    ...intlWires(),
    ...localeWires(),
  ];
}
