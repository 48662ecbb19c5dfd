/** Message ports and broadcast channels within one process. */
import { owned } from '../runtime/binding.ts';
import { defineLazy } from '../runtime/globals.ts';
import { realBinding } from '../runtime/internals.ts';
import type { Makers, Runtime } from '../runtime/runtime.ts';
import { Clone, type Movable } from './clone.ts';

/** One end of a channel. A transfer gives it to another port. */
interface End {
  port: object;
  /** The ends that are joined, with this one. */
  readonly group: Set<End>;
  readonly isBroadcast: boolean;
  readonly inbox: ({ readonly data: unknown; readonly ports: object[] } | 'close')[];
  isStarted: boolean;
}

type Transfer = Iterable<object> | { readonly transfer?: Iterable<object> } | null | undefined;

const symbolOf = (name: string): symbol => realBinding('symbols')[name] as symbol;

class Ports implements Movable {
  readonly #runtime: Runtime;
  /** A closed port has no end. */
  readonly #ends = new WeakMap<object, End | undefined>();
  readonly #broadcasts = new Map<string, Set<End>>();
  readonly #Port: { readonly prototype: object };
  #emit: ((this: object, data: unknown, ports: object[], type: string) => void) | undefined;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
    this.#Port = this.#classOf('MessagePort', () => {
      throw Object.assign(new runtime.realm.global.TypeError('Illegal constructor'), {
        code: 'ERR_CONSTRUCT_CALL_INVALID',
      });
    });
    const { active } = runtime.loop;
    const methods: Record<string, (end: End, ...given: never[]) => unknown> = {
      postMessage: (end, value, transfer) => this.#send(end, value, transfer),
      start: (end) => this.#start(end),
      close: (end) => this.#close(end),
      ref: (end) => void active.add(end),
      unref: (end) => void active.delete(end),
      hasRef: (end) => active.has(end),
    };
    const ends = this.#ends;
    for (const [name, method] of Object.entries(methods)) {
      const call = function (this: object, ...given: never[]): unknown {
        const end = ends.get(this);
        return end && method(end, ...given);
      };
      Reflect.set(this.#Port.prototype, name, runtime.realm.own(call, name));
    }
  }

  #classOf(name: string, construct: (this: object) => void): { readonly prototype: object } {
    return Object.defineProperty(this.#runtime.realm.own(construct), 'name', { value: name });
  }

  members(): object {
    const open = (group: Set<End>): object => this.#open(group, false);
    const MessageChannel = this.#classOf('MessageChannel', function () {
      const group = new Set<End>();
      Object.assign(this, { port1: open(group), port2: open(group) });
    });
    const methods = owned(this.#runtime, {
      structuredClone: (value: unknown, options: { transfer: object[] }) =>
        new Clone(this.#runtime, this).of(value, options.transfer),
      broadcastChannel: (name: string) => {
        if (!this.#broadcasts.has(name)) this.#broadcasts.set(name, new Set());
        return this.#open(this.#broadcasts.get(name)!, true);
      },
      stopMessagePort: (port: object) => void Object.assign(this.#ends.get(port) ?? {}, { isStarted: false }),
      receiveMessageOnPort: (port: object) => {
        const inbox = this.#ends.get(port)?.inbox ?? [];
        const [first] = inbox;
        if (typeof first !== 'object') return symbolOf('no_message_symbol');
        inbox.shift();
        return first.data;
      },
    });
    return { ...methods, MessagePort: this.#Port, MessageChannel };
  }

  isPort(value: object): boolean {
    return this.#ends.has(value);
  }

  moved(port: object): object {
    const end = this.#ends.get(port);
    const { DOMException } = this.#runtime.library.binding<typeof globalThis>('messaging');
    if (end === undefined) throw new DOMException('MessagePort in transfer list is already detached', 'DataCloneError');
    this.#detach(end);
    return this.#attach(end);
  }

  #open(group: Set<End>, isBroadcast: boolean): object {
    const end = { port: {}, group, isBroadcast, inbox: [], isStarted: false };
    group.add(end);
    return this.#attach(end);
  }

  #attach(end: End): object {
    const port = Object.create(this.#Port.prototype) as Record<symbol, () => void>;
    Object.assign(end, { port, isStarted: false });
    this.#ends.set(port, end);
    port[symbolOf('oninit')]!();
    return port;
  }

  #detach(end: End): void {
    const port = end.port as Record<symbol, () => void>;
    this.#ends.set(port, undefined);
    this.#runtime.loop.active.delete(end);
    this.#runtime.loop.postClose(() => port[symbolOf('handle_onclose')]!());
  }

  #send(from: End, value: unknown, transfer: Transfer): boolean {
    const list =
      transfer === undefined || transfer === null || Symbol.iterator in transfer ? transfer : transfer.transfer;
    const others = [...from.group].filter((end) => end !== from);
    if (others.length === 0) new Clone(this.#runtime, this).of(value, list ?? []);
    for (const end of others) {
      const clone = new Clone(this.#runtime, this);
      end.inbox.push({ data: clone.of(value, list ?? []), ports: this.#runtime.realm.adopt(clone.ports) });
      this.#wake(end);
    }
    return true;
  }

  #start(end: End): void {
    end.isStarted = true;
    this.#wake(end);
  }

  #close(end: End): void {
    end.group.delete(end);
    end.inbox.length = 0;
    this.#detach(end);
    if (end.isBroadcast) return;
    for (const other of end.group) {
      other.inbox.push('close');
      this.#wake(other);
    }
  }

  /** Each message is a callback of its own. */
  #wake(end: End): void {
    const { loop, library } = this.#runtime;
    const deliver = (): void => {
      const [next] = end.inbox;
      if (next === 'close') return this.#close(end);
      if (next === undefined || !end.isStarted) return;
      end.inbox.shift();
      this.#emit ??= library.runForContext('messageport')['emitMessage'] as () => void;
      this.#emit.call(end.port, next.data, next.ports, 'message');
    };
    for (let left = end.isStarted ? end.inbox.length : 1; left > 0; left -= 1) loop.post(deliver);
  }
}

function messaging(runtime: Runtime): object {
  const binding = {};
  let exceptions: Record<string, unknown> | undefined;
  for (const name of ['DOMException', 'QuotaExceededError']) {
    defineLazy(binding, name, () => (exceptions ??= runtime.library.runForContext('domexception'))[name]);
  }
  return Object.assign(binding, new Ports(runtime).members());
}

export const messagingBindings: Makers = {
  messaging,
  // Orrery itself may run in a worker thread.
  worker: () => ({ isMainThread: true, isInternalThread: false, ownsProcessState: true, threadId: 0, threadName: '' }),
};
