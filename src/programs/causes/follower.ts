/**
 * Divides the steps of programs into activities, and links each to those that it depends on. taps.ts tells it what
 * happens.
 */
import { hash } from 'node:crypto';
import { concatBytes } from '../../kernel/bytes.ts';
import { encode, type Value, type ValueMap } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { headBytes, payloadWords, requestIn } from '../../kernel/program-payloads.ts';
import type { StepCommand } from '../../kernel/step.ts';
import type { CompiledBundle } from '../bundle/compiled.ts';
import type { MachineInput } from '../machine/machine.ts';
import { addDeed, newActivity, type Activity, type Deed, type StepPlace } from './activity.ts';
import { Origin } from './origin.ts';

/** A callback that is to come, or a reaction to a promise. */
export interface Wait {
  readonly activity: Activity;
  readonly origin: Origin;
}

/** Later activities are not followed. */
const activitiesMax = 1_000_000;

const keyOf = (from: NodeId, to: NodeId, message: unknown): string =>
  `${from} ${to} ${hash('sha1', encode(message as Value), 'base64')}`;

/** Names one direction of a connection. */
export const wayOf = (connection: unknown, toClient: unknown): string => `${String(connection)} ${String(toClient)}`;

const messageWords: Readonly<Record<string, string>> = {
  Accept: 'is connected to',
  Connect: 'gets a connection from',
  End: 'sees the end of a connection with',
  Reset: 'has a connection reset by',
};

/** What an activity that begins with a message knows of itself. `from` is undefined on the loopback. */
function receiving({ kind, bytes }: ValueMap, from: NodeId | undefined, { sequence }: StepPlace): Partial<Activity> {
  if (!(bytes instanceof Uint8Array) || bytes.length === 0) {
    const words = from === undefined ? undefined : messageWords[String(kind)];
    return words === undefined ? {} : { words: `${words} ${from}`, isNotable: kind === 'Reset' };
  }
  const target = requestIn(bytes)?.split(' ')[1];
  return {
    words: `receives ${payloadWords(bytes)}${from === undefined ? '' : ` from ${from}`}`,
    isNotable: true,
    ...(target !== undefined && { request: { target, sequence } }),
  };
}

export class Follower {
  /** In the order of time. */
  readonly activities: Activity[] = [];
  /** The activity whose error has ended the run. */
  crashed: Activity | undefined;
  /** Undefined between steps, and in those that are not followed. */
  current: Activity | undefined;
  #step: StepPlace | undefined;
  #bundle: CompiledBundle | undefined;
  readonly #senders = new Map<string, Activity>();
  /** By the way of a connection, what has received its latest bytes. */
  readonly #receivers = new Map<string, Activity>();
  readonly #reactions = new WeakMap<object, Wait & { readonly awaited: object }>();
  readonly #settlers = new WeakMap<object, Activity>();
  /** By the reason, for this step. */
  readonly #rejecters = new Map<unknown, Activity>();

  /** The world is about to step a node. Undefined means that the step is not followed. */
  stepBegins(step: StepPlace | undefined): void {
    this.#step = this.activities.length < activitiesMax ? step : undefined;
    this.current = undefined;
    this.#rejecters.clear();
  }

  runs(bundle: CompiledBundle): void {
    this.#bundle = bundle;
  }

  #begin(parts: Partial<Activity>): Activity {
    this.current = newActivity(this.#step!, parts);
    this.activities.push(this.current);
    return this.current;
  }

  #isNow({ sequence }: Activity): boolean {
    return sequence === this.#step?.sequence;
  }

  takes(input: MachineInput): void {
    if (this.#step === undefined) return;
    const { type, message, from, peer, to, reason, id } = input;
    if (message !== undefined) return this.#receives(String(from), message as ValueMap);
    if (type === 'operation') this.#begin({ call: String(id) });
    else if (type === 'restored') this.#begin({ words: 'starts' });
    else if (type !== 'linkDown' && type !== 'sendRefused') this.#begin({});
    else this.#begin({ words: `loses its link to ${String(peer ?? to)} (${String(reason)})`, isNotable: true });
  }

  #receives(from: NodeId, message: ValueMap): void {
    const step = this.#step!;
    const key = keyOf(from, step.node, message);
    const trigger = this.#senders.get(key);
    this.#senders.delete(key);
    const parts = receiving(message, from === step.node ? undefined : from, step);
    // The scenario's own client is not part of the story.
    const isOfCaller = from === step.node && message['toClient'] === true && trigger?.call !== undefined;
    const way = wayOf(message['connection'], message['toClient']);
    // The body of a request may come after its head.
    const request = parts.isNotable === true ? this.#receivers.get(way)?.request : undefined;
    const activity = this.#begin(isOfCaller ? { trigger } : { trigger, ...(request && { request }), ...parts });
    if (parts.isNotable === true && 'connection' in message) this.#receivers.set(way, activity);
  }

  /** Bytes may be read some steps after they came. */
  reads(way: string): void {
    const receiver = this.#receivers.get(way);
    if (receiver !== undefined && this.current !== undefined) this.#goOn(receiver, 'reads the rest');
  }

  receivesOwn(message: ValueMap): void {
    if (this.current !== undefined) this.#receives(this.current.node, message);
  }

  sends(to: NodeId, message: unknown, sender: Activity | undefined = this.current): void {
    if (sender !== undefined) this.#senders.set(keyOf(sender.node, to, message), sender);
  }

  /** `way` names a connection, and is empty for a datagram. */
  writes(to: NodeId, way: string, bytes: Uint8Array): void {
    const activity = this.current;
    if (activity === undefined || bytes.length === 0) return;
    const isLocal = to === activity.node;
    const isOfCaller = isLocal && activity.call !== undefined && activity.request === undefined;
    if (isOfCaller) return;
    const last = activity.deeds.at(-1);
    const isSequel = last?.type === 'write' && last.way === way && way !== '';
    const deed: Deed = isSequel
      ? last
      : { type: 'write', to: isLocal ? undefined : to, way, head: new Uint8Array(), length: 0 };
    if (!isSequel) addDeed(activity, deed);
    deed.head = concatBytes(deed.head, bytes.subarray(0, headBytes - deed.head.length));
    deed.length += bytes.length;
  }

  issues(command: StepCommand): void {
    if (this.current === undefined) return;
    if (command.type === 'record') addDeed(this.current, command);
    if (command.type === 'answer' || command.type === 'decline') {
      addDeed(this.current, { type: 'answer', call: command.id });
    }
  }

  /** The deed, which the caller marks when it is done. */
  callsFiles(): Extract<Deed, { type: 'file' }> | undefined {
    const wait = this.waits();
    if (wait === undefined) return undefined;
    const deed = { type: 'file' as const, words: wait.origin.fileCall + wait.origin.atWords, isDone: false };
    addDeed(wait.activity, deed);
    return deed;
  }

  /** A call that did not wait has returned. One that printed, as loggers do, is told only by its lines. */
  endsFileCall(deed: Extract<Deed, { type: 'file' }>): void {
    deed.isDone = true;
    const deeds = this.current?.deeds ?? [];
    const place = deeds.indexOf(deed);
    if (place >= 0 && deed.words.startsWith('write') && deeds[place + 1]?.type === 'record') deeds.splice(place, 1);
  }

  waits(): Wait | undefined {
    if (this.current === undefined || this.#bundle === undefined) return undefined;
    return { activity: this.current, origin: new Origin(this.#bundle) };
  }

  /** A callback begins. `poster` has put it into the event loop, if it is one of input or output. */
  callsBack(wait: Wait | undefined, poster: Activity | undefined): void {
    if (this.current === undefined) return;
    const isEarlier = wait !== undefined && !this.#isNow(wait.activity);
    const kind = isEarlier || poster !== undefined ? wait?.origin.kind : undefined;
    if (wait === undefined || kind === 'other') this.#goOn(poster ?? this.current);
    else if (!isEarlier) this.current = wait.activity;
    else if (kind === 'timer') {
      const { atWords, ownPlace } = wait.origin;
      const words = atWords === '' ? 'a timer of Node fires' : `timer set${atWords} fires`;
      this.#begin({ words, trigger: wait.activity, isNotable: ownPlace !== undefined });
    } else {
      this.#begin({
        words: `${wait.origin.fileCall} of step ${wait.activity.sequence} returns`,
        trigger: wait.activity,
      });
    }
  }

  #goOn(activity: Activity, words = ''): void {
    if (this.#isNow(activity)) this.current = activity;
    else this.#begin({ trigger: activity, words });
  }

  /** `await` and `then` make a promise that stands for their reaction. */
  awaits(reaction: object, awaited: object): void {
    const wait = this.waits();
    if (wait !== undefined) this.#reactions.set(reaction, { ...wait, awaited });
  }

  settles(promise: object): void {
    if (this.current !== undefined) this.#settlers.set(promise, this.current);
  }

  rejects(reason: unknown): void {
    if (this.current !== undefined) this.#rejecters.set(reason, this.current);
  }

  reacts(reaction: object): void {
    if (this.current === undefined) return;
    // A promise that was resolved with another one now begins to wait for that.
    const adopter = this.#settlers.get(reaction);
    if (adopter !== undefined) return this.#goOn(adopter);
    const wait = this.#reactions.get(reaction);
    if (wait === undefined) return;
    const waiter = wait.activity;
    const settler = this.#settlers.get(wait.awaited) ?? waiter;
    if (this.#isNow(waiter) && (settler === waiter || !this.#isNow(settler))) {
      if (settler !== waiter) waiter.sources.add(settler);
      this.current = waiter;
      return;
    }
    const isSequel = this.#isNow(settler) && (settler.trigger === waiter || settler.waiter === waiter);
    this.current = isSequel ? settler : this.#begin({ trigger: settler, waiter });
    if (!this.#isNow(waiter)) this.current.resumes ??= wait.origin.ownPlace;
  }

  /** The last call before a step throws names the crash. */
  fails(error: unknown): void {
    this.crashed = this.#rejecters.get(error) ?? this.current;
  }
}
