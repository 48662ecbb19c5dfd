/**
 * Connects a follower to machines, event loops and promises. The methods are wrapped only while `why` replays a run, so
 * other runs pay nothing. No tap changes what a program can observe.
 */
import { promiseHooks } from 'node:v8';
import type { ValueMap } from '../../kernel/codec.ts';
import { programPayloadOf } from '../../kernel/user-code/program-payloads.ts';
import { bindings } from '../bindings/tables.ts';
import { compiled } from '../bundle/compiled.ts';
import { Connection } from '../machine/connection.ts';
import { Drive } from '../machine/files/drive.ts';
import { Volume } from '../machine/files/volume.ts';
import { Machine } from '../machine/machine.ts';
import { Tcp } from '../machine/tcp.ts';
import { Udp } from '../machine/udp.ts';
import { asyncFrames, promiseEvents } from '../runtime/isolate.ts';
import { Loop } from '../runtime/loop.ts';
import { NodeProcess } from '../runtime/node-process.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { sqliteTap } from '../sqlite/tap.ts';
import { spanOf } from '../wire/traffic.ts';
import type { Activity, FileCall, Wait } from './activity.ts';
import { Erasures } from './erasures.ts';
import type { Follower } from './follower.ts';
import { listenToStatements } from './statements.ts';
import { keyOfWay, type Way } from './writes.ts';

type Method = (...given: never[]) => unknown;
type Stores = Map<unknown, unknown> & { disable(store: unknown): void };

/**
 * Node keeps the frame of `AsyncLocalStorage` with each timer, tick and request, and sets it before their callbacks. A
 * mark stands in for the frame, and so says whose callback begins.
 */
class Mark {
  readonly frame: Stores | undefined;
  readonly wait: Wait | undefined;
  readonly poster: Activity | undefined;

  constructor(frame: unknown, wait: Wait | undefined, poster?: Activity) {
    this.frame = frame as Stores | undefined;
    this.wait = wait;
    this.poster = poster;
  }

  has = (store: unknown): boolean => this.frame?.has(store) ?? false;
  get = (store: unknown): unknown => this.frame?.get(store);
  disable = (store: unknown): void => this.frame?.disable(store);

  [Symbol.iterator](): Iterator<unknown> {
    return (this.frame ?? [])[Symbol.iterator]();
  }

  /** A program may print a timer. */
  [Symbol.for('nodejs.util.inspect.custom')](): unknown {
    return this.frame;
  }
}

class Taps {
  readonly undo: (() => void)[] = [];

  replace<Owner extends object, Name extends keyof Owner>(
    owner: Owner,
    name: Name,
    make: (original: Owner[Name]) => Owner[Name],
  ): void {
    const original = owner[name];
    Reflect.set(owner, name, make(original));
    this.undo.push(() => void Reflect.set(owner, name, original));
  }

  /** Calls `note` before each call of a method. */
  before<Name extends string, Owner extends Record<Name, Method>>(
    owner: Owner,
    name: Name,
    note: (self: Owner, ...given: Parameters<Owner[Name]>) => unknown,
  ): void {
    const wrap = (original: Owner[Name]): Method =>
      function (this: Owner, ...given: Parameters<Owner[Name]>): unknown {
        note(this, ...given);
        return Reflect.apply(original, this, given);
      };
    this.replace(owner, name, (original) => wrap(original) as Owner[Name]);
  }

  /** Calls `note` after each call of a method. */
  after<Name extends string, Owner extends Record<Name, Method>>(
    owner: Owner,
    name: Name,
    note: (self: Owner, result: ReturnType<Owner[Name]>, ...given: Parameters<Owner[Name]>) => unknown,
  ): void {
    const wrap = (original: Owner[Name]): Method =>
      function (this: Owner, ...given: Parameters<Owner[Name]>): unknown {
        const result = Reflect.apply(original, this, given) as ReturnType<Owner[Name]>;
        note(this, result, ...given);
        return result;
      };
    this.replace(owner, name, (original) => wrap(original) as Owner[Name]);
  }
}

function tapCallbacks(taps: Taps, follower: Follower): void {
  taps.replace(asyncFrames, 'current', (current) => () => {
    const wait = follower.waits();
    return wait === undefined ? current() : new Mark(current(), wait);
  });
  taps.replace(asyncFrames, 'set', (set) => (frame) => {
    if (!(frame instanceof Mark)) return set(frame);
    follower.callsBack(frame.wait, frame.poster);
    set(frame.frame);
  });
  taps.replace(bindings, 'async_context_frame', () => ({ realm }: Runtime) => ({
    getContinuationPreservedEmbedderData: realm.own(() => asyncFrames.current()),
    setContinuationPreservedEmbedderData: realm.own((frame: unknown) => asyncFrames.set(frame)),
  }));
  const posted = (frame: unknown): Mark =>
    frame instanceof Mark
      ? new Mark(frame.frame, frame.wait, follower.current)
      : new Mark(frame, undefined, follower.current);
  taps.replace(
    Loop.prototype,
    'post',
    (post) =>
      function (this: Loop, call, frame = asyncFrames.current()): void {
        post.call(this, call, posted(frame));
      },
  );
}

/** Only the first reason for the end of a connection is noted, and not the end of its process. */
function tapConnections(taps: Taps, follower: Follower): void {
  const ended = new WeakSet<Connection>();
  let isProcessEnding = false;
  const close = (connection: Connection, type: 'close' | 'reset'): void => {
    if (!ended.has(connection) && !isProcessEnding) follower.changesConnection(type, connection.route);
    ended.add(connection);
  };
  const lose = (connection: Connection, reason: string): void => {
    if (!ended.has(connection)) follower.losesConnection(connection.route, reason);
    ended.add(connection);
  };

  taps.before(Tcp.prototype, 'closeAll', () => (isProcessEnding = true));
  taps.after(Tcp.prototype, 'closeAll', () => (isProcessEnding = false));
  taps.after(Tcp.prototype, 'open', (_, opened) => {
    if (opened instanceof Connection) follower.changesConnection('connect', opened.route);
  });
  taps.before(Connection.prototype, 'end', (connection) => close(connection, 'close'));
  taps.before(Connection.prototype, 'reset', (connection) => close(connection, 'reset'));
  taps.before(Connection.prototype, 'fail', lose);
  taps.after(Connection.prototype, 'peerDied', (connection) => lose(connection, 'EOF'));
  taps.after(Connection.prototype, 'receive', (connection, _, { kind }) => kind === 'End' && lose(connection, 'EOF'));
}

function tapNetwork(taps: Taps, follower: Follower): void {
  /** Bytes leave at the end of a step. By connection and direction. */
  const writers = new Map<string, Activity | undefined>();
  const writtenBytes = new WeakMap<Connection, number>();
  const outboundOf = ({ route }: Connection): Way => ({ connection: route.name, toClient: !route.isClient });
  const noteWriter = (connection: Connection): unknown =>
    writers.set(keyOfWay(outboundOf(connection)), follower.current);

  taps.after(Connection.prototype, 'write', (connection, error, bytes) => {
    if (error !== undefined) return;
    const start = writtenBytes.get(connection) ?? 0;
    writtenBytes.set(connection, start + bytes.length);
    noteWriter(connection);
    follower.writes(connection.route.peer, { ...outboundOf(connection), start, end: start + bytes.length }, bytes);
  });
  taps.before(Connection.prototype, 'end', noteWriter);
  taps.before(Connection.prototype, 'read', ({ route }) => follower.reads(route));
  taps.before(Tcp.prototype, 'send', (_, to, segment) => {
    const span = spanOf(segment);
    const writer = span && follower.written.within(span).at(-1)?.activity;
    follower.sends(to, segment, writer ?? ('bytes' in segment ? writers.get(keyOfWay(segment)) : undefined));
  });
  for (const stack of [Tcp.prototype, Udp.prototype] as { receive(from: string, message: ValueMap): void }[]) {
    taps.before(stack, 'receive', (_, from, message) => {
      if (from === follower.current?.node) follower.receivesOwn(message);
    });
  }
  taps.before(Machine.prototype, 'issue', (_, command) => {
    if (command.type !== 'send' || 'connection' in command.message) return follower.issues(command);
    const span = spanOf(command.message);
    if (span !== undefined) follower.writes(command.to, span, programPayloadOf(command.message)!);
    follower.sends(command.to, command.message);
  });
}

/** A process blocks within an activity, which goes on afterwards. After a kill, nothing that it does has happened. */
function tapBlocking(taps: Taps, follower: Follower): void {
  taps.replace(
    Machine.prototype,
    'block',
    (block) =>
      function (this: Machine): void {
        const { current } = follower;
        block.call(this);
        follower.current = current;
      },
  );
  taps.replace(
    Machine.prototype,
    'interrupt',
    (interrupt) =>
      function (this: Machine, point): void {
        interrupt.call(this, point);
        follower.stepBegins(undefined);
      },
  );
}

function tapFiles(taps: Taps, follower: Follower, disputedValue: string | undefined): void {
  const erasures = disputedValue === undefined ? undefined : new Erasures(follower, disputedValue);
  const attribute = <Result>(deed: FileCall | undefined, work: () => Result): (() => Result) =>
    erasures === undefined ? work : () => erasures.run(deed, work);
  taps.before(Volume.prototype, 'change', (volume) => erasures?.watch(volume));
  taps.before(Volume.prototype, 'write', (volume) => erasures?.watch(volume));

  taps.replace(
    Drive.prototype,
    'call',
    (call) =>
      function <Result>(this: Drive, work: () => Result) {
        const deed = follower.callsFiles();
        const result = (call<Result>).call(this, attribute(deed, work));
        if (deed !== undefined) follower.endsFileCall(deed);
        return result;
      },
  );
  taps.replace(
    Drive.prototype,
    'request',
    (request) =>
      function (this: Drive, work, done): void {
        const deed = follower.callsFiles();
        const finish: typeof done = (result) => {
          if (deed !== undefined) deed.isDone = true;
          done(result);
        };
        Reflect.apply(request, this, [attribute(deed, work), finish]);
      },
  );
}

function tapPromises(taps: Taps, follower: Follower): void {
  type Hook = (promise: object, parent?: object) => void;
  const init: Hook = (promise, parent) => follower.makes(promise, parent);
  const before: Hook = (promise) => follower.reacts(promise);
  const settled: Hook = (promise) => follower.settles(promise);
  const stop = promiseHooks.createHook({ init, before, settled });
  taps.undo.push(() => void stop());
  // V8 has one hook of each kind, and a program may have set its own.
  const chainHooks =
    (ours: Hook | undefined, theirs: unknown): Hook =>
    (promise, parent) => {
      ours?.(promise, parent);
      (theirs as Hook | undefined)?.(promise, parent);
    };
  const ordered = [init, before, undefined, settled];
  taps.replace(promiseEvents, 'hooksOf', () => (hooks) => ordered.map((ours, index) => chainHooks(ours, hooks[index])));
  taps.before(promiseEvents, 'deliver', (_, ...given) => follower.rejects(given.at(-1)));
}

/** Programs that start from now on are followed. Gives the function that ends it. */
export function tapPrograms(follower: Follower, disputedValue?: string): () => void {
  const taps = new Taps();
  taps.before(Machine.prototype, 'take', (_, input) => follower.takes(input));
  let running: Runtime | undefined;
  taps.before(NodeProcess.prototype, 'run', (process) => {
    running = process;
    follower.runs(compiled(process.program.bundle));
  });
  // Node keeps no frames until this is first read.
  taps.before(Loop.prototype, 'start', () => running?.library.require('internal/async_context_frame')['enabled']);
  taps.before(NodeProcess.prototype, 'uncaught', (_, error) => follower.fails(error));
  taps.before(NodeProcess.prototype, 'exit', () => follower.fails(Symbol('exit')));
  tapCallbacks(taps, follower);
  tapConnections(taps, follower);
  tapNetwork(taps, follower);
  tapBlocking(taps, follower);
  tapFiles(taps, follower, disputedValue);
  taps.replace(sqliteTap, 'ran', () => listenToStatements(follower));
  tapPromises(taps, follower);
  return () => {
    for (const undo of taps.undo.toReversed()) undo();
  };
}
