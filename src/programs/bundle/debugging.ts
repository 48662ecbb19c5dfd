/** What a debugger needs of a program: its source files, and a stop in them for `replay --break-at`. */
import type { Debugger, Session } from 'node:inspector';
import { dirname, posix, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ask, openSession, tryToAsk } from '../inspector.ts';
import { isImage, programFolder, type Bundle, type Image } from '../program.ts';
import type { CompiledBundle } from './compiled.ts';
import type { ProgramCode } from './find.ts';
import { findImageRoot } from './start/scripts.ts';

const acceptsDebuggers = (): boolean =>
  process.features.inspector && process.getBuiltinModule('node:inspector').url() !== undefined;

/** The code of an image's own modules, each with what `linkMap` makes of its source map. */
function linkMapsOfImage(image: Image, linkMap: (map: string) => string): Image['compiled'] {
  const modules = Object.entries(image.files ?? {}).filter(([path]) => /\.[cm]?js$/u.test(path) || path in image.maps);
  const entries = modules.map(([path, base64]) => {
    const code = image.compiled[path] ?? Buffer.from(base64, 'base64').toString();
    // JavaScript is its own source, line by line.
    const mappings = `AAAA${';AACA'.repeat(code.split('\n').length - 1)}`;
    const unchanged = { version: 3, sources: [posix.relative(programFolder, path)], names: [], mappings };
    return [path, code + linkMap(image.maps[path] ?? JSON.stringify(unchanged))] as const;
  });
  return { ...image.compiled, ...Object.fromEntries(entries) };
}

/** The code of a bundle ends with its source map while a debugger may be attached. */
export function debuggedBundle({ bundle, texts, source, isCurrent }: ProgramCode): Bundle | Image {
  if (!acceptsDebuggers()) return bundle;
  const root =
    isImage(bundle) && isCurrent
      ? findImageRoot(source)
      : resolve(dirname(source), posix.relative(posix.dirname(bundle.main), programFolder));
  // An editor would show the files as they are now, which need not be what runs.
  const addressOf = (name: string): string =>
    isCurrent ? pathToFileURL(resolve(root, name)).href : `stored:///${name}`;
  const linkMap = (text: string): string => {
    const map = JSON.parse(text) as { readonly sources: readonly string[] };
    const whole = {
      ...map,
      sources: map.sources.map(addressOf),
      sourcesContent: map.sources.map((name) => texts[name]),
    };
    const encoded = Buffer.from(JSON.stringify(whole)).toString('base64');
    return `\n//# sourceMappingURL=data:application/json;base64,${encoded}\n`;
  };

  if (isImage(bundle)) return { ...bundle, compiled: linkMapsOfImage(bundle, linkMap) };
  return { ...bundle, code: bundle.code + linkMap(bundle.map) };
}

/** V8 lists at most this many locations in one answer. */
const locationsPerAnswer = 1_000;

/** Where a debugger can stop in the program's own files, as opposed to its packages. */
function ownLocations(
  session: Session,
  { scriptId, url }: Debugger.ScriptParsedEventDataType,
  bundle: CompiledBundle,
): Debugger.Location[] {
  const isOwn = ({ lineNumber, columnNumber = 0 }: Debugger.Location): boolean =>
    bundle.placeOf(url, lineNumber + 1, columnNumber + 1)?.file.includes('node_modules/') === false;
  const own: Debugger.Location[] = [];
  for (let start: Debugger.Location = { scriptId, lineNumber: 0, columnNumber: 0 }; ;) {
    const reply = tryToAsk<Debugger.GetPossibleBreakpointsReturnType>(session, 'Debugger.getPossibleBreakpoints', {
      start,
    });
    const locations = reply instanceof Error ? [] : reply.locations;
    own.push(...locations.filter(isOwn));
    const last = locations[locationsPerAnswer - 1];
    if (last === undefined) return own;
    start = { scriptId, lineNumber: last.lineNumber, columnNumber: (last.columnNumber ?? 0) + 1 };
  }
}

/** Stops an attached debugger once, at the next statement of a program's own files that one node executes. */
export class Stop {
  readonly #session = openSession();
  readonly #locations: Debugger.Location[] = [];
  #isInStep = false;
  readonly #breakpoints: string[] = [];
  #isOver = false;

  constructor(bundle: CompiledBundle) {
    const session = this.#session;
    const scripts: Debugger.ScriptParsedEventDataType[] = [];
    // A module may be compiled in the very step that is to stop.
    const addLocations = (): void => {
      const locations = scripts.splice(0).flatMap((script) => ownLocations(session, script, bundle));
      this.#locations.push(...locations);
      if (this.#isInStep && !this.#isOver) this.#set(locations);
    };
    let isEnabled = false;
    session.on('Debugger.scriptParsed', ({ params }) => {
      if (bundle.has(params.url) && params.sourceMapURL?.startsWith('data:')) scripts.push(params);
      if (isEnabled) addLocations();
    });
    session.on('Debugger.paused', ({ params: { hitBreakpoints = [] } }) => {
      this.#isOver ||= hitBreakpoints.some((id) => this.#breakpoints.includes(id));
      if (this.#isOver) this.#clear();
    });
    ask(session, 'Debugger.enable');
    isEnabled = true;
    addLocations();
  }

  /** Takes a step of the node. Other nodes run the same script, so the breakpoints exist only meanwhile. */
  around<Result>(step: () => Result): Result {
    if (this.#isOver) return step();
    this.#set(this.#locations);
    this.#isInStep = true;
    try {
      return step();
    } finally {
      this.#isInStep = false;
      this.#clear();
      // A session that is left would keep the user's own stops waiting after the debugger has gone.
      if (this.#isOver) ask(this.#session, 'Debugger.disable');
    }
  }

  #set(locations: readonly Debugger.Location[]): void {
    for (const location of locations) {
      const reply = tryToAsk<Debugger.SetBreakpointReturnType>(this.#session, 'Debugger.setBreakpoint', { location });
      if (!(reply instanceof Error)) this.#breakpoints.push(reply.breakpointId);
    }
  }

  #clear(): void {
    for (const breakpointId of this.#breakpoints.splice(0)) {
      ask(this.#session, 'Debugger.removeBreakpoint', { breakpointId });
    }
  }
}
