/**
 * Node's library makes a class for each of its 400 error codes, which takes a tenth of a process's start. A simulated
 * process makes a class when its code is first looked up.
 */

const maker = 'function E(';

/** This code is inserted as one line, so that the lines of the module keep their numbers. */
const lateMaker = `const lateCodes = new primordials.SafeMap();
  function E(...given) { lateCodes.set(given[0], given); }
  primordials.ObjectSetPrototypeOf(codes, new primordials.Proxy({}, {
    get(_, code) {
      if (!lateCodes.has(code)) return undefined;
      primordials.ReflectApply(makeErrorClass, undefined, lateCodes.get(code));
      return codes[code];
    },
  }));
  function makeErrorClass(`.replaceAll(/\n\s*/gu, ' ');

let changed: string | undefined;

/** The text of `internal/errors` with late classes. A text of an unknown form stays as it is, and is only slower. */
export function withLateErrors(source: string): string {
  if (changed !== undefined) return changed;
  const isKnown = source.split(maker).length === 2 && source.includes('const codes = {};');
  return (changed = isKnown ? source.replace(maker, lateMaker) : source);
}
