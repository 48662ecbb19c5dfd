/** The parser of HTTP is lent. Its list of connections reads the real clock, so that is simulated. */
import type { Micros } from '../../kernel/time.ts';
import type { Clock } from '../machine/clock.ts';
import { realBinding } from '../runtime/internals.ts';
import type { Makers, Runtime } from '../runtime/runtime.ts';

type Callback = (...given: unknown[]) => unknown;

interface NativeParser {
  [slot: number]: Callback;
  initialize(type: number, resource: object, headerBytesMax?: number, lenience?: number, connections?: object): void;
  execute(bytes: Uint8Array): unknown;
  finish(): unknown;
  pause(): void;
  resume(): void;
  getCurrentBuffer(): Uint8Array;
  remove(): void;
  close(): void;
}

const callbacks = ['kOnMessageBegin', 'kOnHeaders', 'kOnHeadersComplete', 'kOnBody', 'kOnMessageComplete'] as const;
type CallbackName = (typeof callbacks)[number];
type NativeClass = (new () => NativeParser) & Readonly<Record<CallbackName | 'REQUEST', number>>;

const nativeClass = (): NativeClass => realBinding<{ HTTPParser: NativeClass }>('http_parser').HTTPParser;

/** Versions of Node differ in whether a connection is idle before its first byte. */
function isIdleAtFirst(): boolean {
  const { ConnectionsList } = realBinding<{ ConnectionsList: new () => { idle(): unknown[] } }>('http_parser');
  const Native = nativeClass();
  const parser = new Native();
  const list = new ConnectionsList();
  parser.initialize(Native.REQUEST, {}, 0, 0, list);
  const isIdle = list.idle().length > 0;
  parser.remove();
  parser.close();
  return isIdle;
}

/** The request that a connection of a server is receiving. */
interface Progress {
  readonly sinceUs: Micros;
  /** False while a new connection waits for its first byte. */
  readonly hasBegun: boolean;
  hasHeaders: boolean;
  hasExpired: boolean;
}

class Connections {
  /** A connection between two requests has no progress. */
  readonly progress = new Map<Parser, Progress | undefined>();
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  begin(parser: Parser, hasBegun: boolean): void {
    this.progress.set(parser, { sinceUs: this.#clock.monoUs, hasBegun, hasHeaders: false, hasExpired: false });
  }

  #where(holds: (progress: Progress | undefined) => boolean): Parser[] {
    return [...this.progress].filter(([, progress]) => holds(progress)).map(([parser]) => parser);
  }

  all(): Parser[] {
    return this.#where(() => true);
  }

  idle(): Parser[] {
    const takesNew = isIdleAtFirst();
    return this.#where((progress) => progress === undefined || (takesNew && !progress.hasBegun));
  }

  /** Gives each connection once. A time-out of 0 is none. */
  expired(headersMs: number, requestMs: number): Parser[] {
    const isSwapped = requestMs > 0 && headersMs > requestMs;
    const [forHeadersMs, forAllMs] = isSwapped ? [requestMs, headersMs] : [headersMs, requestMs];
    return this.#where((progress) => {
      if (progress === undefined || progress.hasExpired) return false;
      const isPast = (limitMs: number): boolean => limitMs > 0 && this.#clock.monoUs - progress.sinceUs > limitMs * 1e3;
      return (progress.hasExpired = isPast(forAllMs) || (!progress.hasHeaders && isPast(forHeadersMs)));
    });
  }
}

/** Node's library puts its callbacks into numbered slots. */
class Parser {
  [slot: number]: Callback | null | undefined;
  readonly #runtime: Runtime;
  readonly #native: NativeParser;
  #connections: Connections | undefined;
  /** What a callback has thrown. Native code would report it to Orrery's own process. */
  #thrown: { readonly error: unknown } | undefined;

  constructor(runtime: Runtime) {
    const Native = nativeClass();
    this.#runtime = runtime;
    this.#native = new Native();
    for (const name of callbacks) this.#native[Native[name]] = (...given) => this.#called(name, Native[name], given);
    runtime.natives.add(this);
  }

  #called(name: CallbackName, slot: number, given: unknown[]): unknown {
    if (this.#thrown !== undefined) return -1;
    this.#track(name);
    try {
      return this[slot]?.(...given.map(this.#runtime.realm.adopt));
    } catch (error) {
      this.#thrown = { error };
      return -1;
    }
  }

  #track(name: CallbackName): void {
    const connections = this.#connections;
    if (connections === undefined) return;
    const progress = connections.progress.get(this);
    if (name === 'kOnMessageBegin') connections.begin(this, true);
    else if (name === 'kOnMessageComplete') connections.progress.set(this, undefined);
    else if (name === 'kOnHeadersComplete' && progress !== undefined) progress.hasHeaders = true;
  }

  #outcome(result: unknown): unknown {
    const thrown = this.#thrown;
    this.#thrown = undefined;
    if (thrown !== undefined) throw thrown.error;
    return this.#runtime.realm.adopt(result);
  }

  initialize(type: number, _: object, headerBytesMax?: number, lenience?: number, connections?: Connections): void {
    this.#native.initialize(type, {}, headerBytesMax ?? 0, lenience ?? 0);
    this.#connections = connections ?? undefined;
    this.#connections?.begin(this, false);
  }

  execute(bytes: Uint8Array): unknown {
    return this.#outcome(this.#native.execute(bytes));
  }

  finish(): unknown {
    return this.#outcome(this.#native.finish());
  }

  pause(): void {
    this.#native.pause();
  }

  resume(): void {
    this.#native.resume();
  }

  getCurrentBuffer(): Uint8Array {
    return this.#runtime.realm.adopt(this.#native.getCurrentBuffer());
  }

  getAsyncId(): number {
    return 0;
  }

  remove(): void {
    this.#connections?.progress.delete(this);
    this.#connections = undefined;
  }

  /** Node's library keeps the parser for another connection. */
  free(): void {
    this.remove();
  }

  close(): void {
    if (this.#runtime.natives.delete(this)) this.#native.close();
  }
}

function httpParser(runtime: Runtime): object {
  class HTTPParser extends Parser {
    constructor() {
      super(runtime);
    }
  }
  class ConnectionsList extends Connections {
    constructor() {
      super(runtime.machine.clock);
    }
  }
  const constants = Object.entries(nativeClass()).filter(([, value]) => typeof value === 'number');
  return { HTTPParser: Object.assign(HTTPParser, Object.fromEntries(constants)), ConnectionsList };
}

export const httpBindings: Makers = { http_parser: httpParser };
