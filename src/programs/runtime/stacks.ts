/** Stack traces of a program: with the places of its source files, and without Orrery's frames. */
import { compiled, type Place } from '../bundle/compiled.ts';
import { captureSites } from '../call-sites.ts';
import { isImage, type Bundle } from '../program.ts';
import { lentClass } from './binding.ts';
import { routeStacks } from './isolate.ts';
import type { Runtime } from './runtime.ts';

interface Errors {
  ErrorPrepareStackTrace(error: unknown, sites: readonly object[]): unknown;
  prepareStackTraceCallback(global: object, error: unknown, sites: readonly object[]): unknown;
}

export interface StackFrame {
  readonly site: NodeJS.CallSite;
  /** Undefined in Node's library, in V8's built-ins and in evaluated code. */
  readonly place: Place | undefined;
}

/** The frames that a program may see. Those below its event loop depend on who steps it. */
function framesOf({ program }: Runtime, sites: readonly NodeJS.CallSite[]): StackFrame[] {
  const bundle = compiled(program.bundle);
  const frames: StackFrame[] = [];
  for (const site of sites) {
    const file = site.getFileName() ?? '';
    if (file === 'node:vm' || /[\\/]programs[\\/]runtime[\\/]loop\.[jt]s$/u.test(file)) break;
    const place = bundle.placeOf(file, site.getLineNumber()!, site.getColumnNumber()!);
    if (place !== undefined || file === '' || file.startsWith('node:')) frames.push({ site, place });
  }
  return frames;
}

const wordsOf = ({ file, line, column }: Place): string => `${file}:${line}:${column}`;

const passedOn = `getThis getTypeName getFunction getFunctionName getMethodName getEvalOrigin getPromiseIndex getPosition
  getScriptHash getEnclosingLineNumber getEnclosingColumnNumber isToplevel isEval isNative isConstructor isAsync
  isPromiseAll`;

/** What a program's own `Error.prepareStackTrace` gets in place of V8's call sites. */
class CallSite {
  readonly #site: NodeJS.CallSite;
  readonly #place: Place | undefined;
  readonly #printedPlace: Place | undefined;

  /** Packages find their caller's file by its site, so the site of a file on the disk keeps V8's file name. */
  constructor({ site, place }: StackFrame, bundle: Bundle) {
    this.#site = site;
    const file = site.getFileName() ?? '';
    if (!isImage(bundle)) this.#place = place;
    // The disk has TypeScript as it was written, so its lines are those of the source.
    else if (bundle.lenient && place && /\.[cm]?tsx?$/u.test(file)) this.#place = { ...place, file };
    this.#printedPlace = place;
  }

  getFileName(): string | null {
    return this.#place?.file ?? this.#site.getFileName();
  }

  getScriptNameOrSourceURL(): string | null {
    return this.#place?.file ?? this.#site.getScriptNameOrSourceURL();
  }

  getLineNumber(): number | null {
    return this.#place?.line ?? this.#site.getLineNumber();
  }

  getColumnNumber(): number | null {
    return this.#place?.column ?? this.#site.getColumnNumber();
  }

  toString(): string {
    const site = this.#site;
    const place = this.#printedPlace;
    if (place === undefined) return String(site);
    return String(site).replace(`${site.getFileName()}:${site.getLineNumber()}:${site.getColumnNumber()}`, () =>
      wordsOf(place),
    );
  }

  static {
    for (const name of passedOn.split(/\s+/u)) {
      Reflect.set(this.prototype, name, function (this: CallSite): unknown {
        return this.#site[name as 'getThis']();
      });
    }
  }
}

export function mapStacks(runtime: Runtime): void {
  const { realm, library } = runtime;
  const errors = library.require<Errors>('internal/errors');
  let Site: typeof CallSite | undefined;
  routeStacks(realm.global, (error, sites) => {
    const Own = (Site ??= lentClass(runtime, CallSite));
    const seen = framesOf(runtime, sites).map((frame) => new Own(frame, runtime.program.bundle));
    return errors.prepareStackTraceCallback(realm.global, error, realm.adopt(seen));
  });
  const value = errors.ErrorPrepareStackTrace;
  Object.defineProperty(realm.global.Error, 'prepareStackTrace', { value, writable: true, configurable: true });
}

const sitesMax = 300;

const sitesNow = (): readonly NodeJS.CallSite[] => captureSites(sitesMax)();

export const framesNow = (runtime: Runtime): StackFrame[] => framesOf(runtime, sitesNow());

/** The innermost place on the stack that is a file of the program or of a package. */
export function findCaller(runtime: Runtime): string | undefined {
  const bundle = compiled(runtime.program.bundle);
  const frames = framesOf(
    runtime,
    sitesNow().filter((site) => bundle.has(site.getFileName())),
  );
  // better-sqlite3 only passes calls on to its addon, so its own lines say nothing.
  const first = frames.find(({ place }) => !place!.file.includes('node_modules/better-sqlite3')) ?? frames[0];
  return first && wordsOf(first.place!);
}

/** The caller, as the subject of a sentence. */
export const callerIn = (runtime: Runtime): string => findCaller(runtime) ?? 'the program';

const frameInText = /^ +at (?:.*\()?(?!node:)([^\s()]+:\d+:\d+)\)?$/gmu;

const missingFilePattern = /ENOENT: no such file or directory, \w+ '(?:\/app\/|[^/])|Cannot find module '.*\.json'/u;
const missingFileAdvice = 'A program finds only those files of its project that its role names under `files`.';

/** Some libraries, such as Sequelize, give an error the stack of an empty one, so Node prints no message for it. */
function withLostMessage(printed: string, error: unknown): string {
  return printed.replace(/^\w*Error:? ?(?=\n)/u, (heading) => {
    const { name, message } = error as Partial<Error>;
    return message ? `${name}: ${message}` : heading;
  });
}

/** An uncaught error, as Node would print it. Its first line, by which hunts tell crashes apart, names its place. */
export function wordsOfUncaught({ library }: Runtime, error: unknown): string {
  try {
    const { inspect } = library.require<{ inspect(value: unknown, options?: object): string }>('internal/util/inspect');
    // A report leaves out frames, so the brace that opens an error's properties gets a line of its own.
    const parted = withLostMessage(inspect(error), error)
      .replaceAll(/^( *) {4}(at .*) \{$/gmu, '$1    $2\n$1{')
      .replace(/^\[(.*)\] \{\n/u, '$1\n{\n');
    // The first line of an object that is no error would say nothing.
    const isOpen = /^(?:\w+ )?[{[]\n/u.test(parted);
    const text = isOpen ? inspect(error, { breakLength: Infinity, compact: true }) : parted;
    const places = Array.from(text.matchAll(frameInText), ([, place]) => place!);
    const place = places.find((one) => !one.includes('node_modules/')) ?? places[0];
    const advice = missingFilePattern.test(text) ? `\n${missingFileAdvice}` : '';
    return `uncaught ${place === undefined ? text : text.replace(/$/mu, () => ` at ${place}`)}${advice}`;
  } catch {
    return 'an uncaught value that cannot be shown';
  }
}
