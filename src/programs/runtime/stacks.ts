/** Stack traces of a program: with the places of its source files, and without Orrery's frames. */
import { compiled } from '../bundle/compiled.ts';
import type { Runtime } from './runtime.ts';

type Errors = { defaultPrepareStackTrace(error: unknown, frames: readonly string[]): string };

/** The frames that a program may see. Those below its event loop depend on who steps it. */
function framesOf({ program }: Runtime, sites: readonly NodeJS.CallSite[]): string[] {
  const bundle = compiled(program.bundle);
  const frames: string[] = [];
  for (const site of sites) {
    const file = site.getFileName() ?? '';
    if (/\/programs\/runtime\/(?:loop|node-process)\.[jt]s$/u.test(file) && frames.length > 0) break;
    if (file === 'node:vm') break;
    if (file === bundle.filename) {
      const [line, column] = [site.getLineNumber()!, site.getColumnNumber()!];
      const place = bundle.placeOf(line, column);
      if (place !== undefined) frames.push(String(site).replace(`${file}:${line}:${column}`, () => place));
    } else if (file === '' || file.startsWith('node:')) frames.push(String(site));
  }
  return frames;
}

export function mapStacks(runtime: Runtime): void {
  const { realm, library } = runtime;
  const prepare = (error: unknown, sites: NodeJS.CallSite[]): string =>
    library.require<Errors>('internal/errors').defaultPrepareStackTrace(error, framesOf(runtime, sites));
  const value = realm.own(prepare, 'ErrorPrepareStackTrace');
  Object.defineProperty(realm.global.Error, 'prepareStackTrace', { value, writable: true, configurable: true });
}

/** The innermost place on the stack that is a file of the program or of a package. */
export function callerIn({ program }: Runtime): string {
  const bundle = compiled(program.bundle);
  const holder: { stack?: readonly NodeJS.CallSite[] } = {};
  const { prepareStackTrace, stackTraceLimit } = Error;
  Object.assign(Error, { prepareStackTrace: (_: Error, sites: unknown) => sites, stackTraceLimit: 100 });
  Error.captureStackTrace(holder);
  const sites = holder.stack!.filter((site) => site.getFileName() === bundle.filename);
  Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  const places = sites.map((site) => bundle.placeOf(site.getLineNumber()!, site.getColumnNumber()!));
  return places.find((place) => place !== undefined) ?? 'the program';
}

/** An uncaught error, as Node would print it. */
export function wordsOfUncaught({ library }: Runtime, error: unknown): string {
  try {
    return `uncaught ${library.require<{ inspect(value: unknown): string }>('internal/util/inspect').inspect(error)}`;
  } catch {
    return 'an uncaught value that cannot be shown';
  }
}
