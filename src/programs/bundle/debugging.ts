/** What a debugger needs of a program: its source files, and a stop in them for `replay --break-at`. */
import type { Debugger, Session } from 'node:inspector';
import { dirname, posix, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ask, openSession, tryToAsk } from '../inspector.ts';
import { programFolder, type Bundle } from '../program.ts';
import type { CompiledBundle } from './compiled.ts';
import type { ProgramCode } from './find.ts';

const acceptsDebuggers = (): boolean =>
  process.features.inspector && process.getBuiltinModule('node:inspector').url() !== undefined;

/** The script of a bundle ends with its source map while a debugger may be attached. */
export function debuggedBundle({ bundle, texts, source, isCurrent }: ProgramCode): Bundle {
  if (!acceptsDebuggers()) return bundle;
  const root = resolve(dirname(source), posix.relative(posix.dirname(bundle.main), programFolder));
  const map = JSON.parse(bundle.map) as { readonly sources: readonly string[] };
  // An editor would show the files as they are now, which need not be what runs.
  const addressOf = (name: string): string =>
    isCurrent ? pathToFileURL(resolve(root, name)).href : `stored:///${name}`;
  const whole = { ...map, sources: map.sources.map(addressOf), sourcesContent: map.sources.map((name) => texts[name]) };
  const encoded = Buffer.from(JSON.stringify(whole)).toString('base64');
  return { ...bundle, code: `${bundle.code}\n//# sourceMappingURL=data:application/json;base64,${encoded}\n` };
}

/** V8 names at most so many at a time. */
const locationsPerAnswer = 1_000;

/** Where a debugger can stop in the program's own files, as opposed to its packages. */
function ownLocations(session: Session, scriptId: string, bundle: CompiledBundle): Debugger.Location[] {
  const isOwn = ({ lineNumber, columnNumber = 0 }: Debugger.Location): boolean =>
    bundle.placeOf(lineNumber + 1, columnNumber + 1)?.file.includes('node_modules/') === false;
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
  readonly #locations: readonly Debugger.Location[];
  #breakpoints: string[] = [];
  #isOver = false;

  constructor(bundle: CompiledBundle) {
    const session = this.#session;
    let scriptId = '';
    session.on('Debugger.scriptParsed', ({ params }) => {
      if (params.url.endsWith(bundle.filename) && params.sourceMapURL) scriptId = params.scriptId;
    });
    session.on('Debugger.paused', ({ params: { hitBreakpoints = [] } }) => {
      this.#isOver ||= hitBreakpoints.some((id) => this.#breakpoints.includes(id));
      if (this.#isOver) this.#clear();
    });
    ask(session, 'Debugger.enable');
    this.#locations = ownLocations(session, scriptId, bundle);
  }

  /** Takes a step of the node. Other nodes run the same script, so the breakpoints exist only meanwhile. */
  around<Result>(step: () => Result): Result {
    if (this.#isOver) return step();
    this.#breakpoints = this.#locations.flatMap((location) => {
      const reply = tryToAsk<Debugger.SetBreakpointReturnType>(this.#session, 'Debugger.setBreakpoint', { location });
      return reply instanceof Error ? [] : reply.breakpointId;
    });
    try {
      return step();
    } finally {
      this.#clear();
      // A session that is left would keep the user's own stops waiting after the debugger has gone.
      if (this.#isOver) ask(this.#session, 'Debugger.disable');
    }
  }

  #clear(): void {
    for (const breakpointId of this.#breakpoints.splice(0)) {
      ask(this.#session, 'Debugger.removeBreakpoint', { breakpointId });
    }
  }
}
