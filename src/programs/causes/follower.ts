/**
 * Divides the steps of programs into activities, and links each to those that it depends on. taps.ts tells it what
 * happens.
 */
import { hash } from 'node:crypto';
import { callOfAttempt } from '../../faults/calls/plan.ts';
import { encode, type Value, type ValueMap } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { StepCommand } from '../../kernel/step.ts';
import { programPayloadOf, requestIn } from '../../kernel/user-code/program-payloads.ts';
import type { CompiledBundle } from '../bundle/compiled.ts';
import type { Route } from '../machine/connection.ts';
import type { MachineInput } from '../machine/machine.ts';
import type { Masker } from '../wire/masker.ts';
import { latin1Of } from '../wire/reading.ts';
import { spanOf, Traffic, type Span } from '../wire/traffic.ts';
import {
  addDeed,
  newActivity,
  type Activity,
  type FileCall,
  type Statement,
  type StepPlace,
  type Wait,
  type Write,
} from './activity.ts';
import { Origin } from './origin.ts';
import { Waits } from './waits.ts';
import { keyOfWay, reverse, Writes, type Way } from './writes.ts';

/** Later activities are not followed. */
const activitiesMax = 1_000_000;

const keyOf = (from: NodeId, to: NodeId, message: unknown): string =>
  `${from} ${to} ${hash('sha1', encode(message as Value), 'base64')}`;

const messageWords: Readonly<Record<string, string>> = {
  Accept: 'is connected to',
  Connect: 'gets a connection from',
};

/** The other end of a connection, with its port if it is the server. */
const describePeer = ({ peer, isClient, remote }: Route): string =>
  isClient ? `${peer}:${remote.port || remote.address}` : peer;

/** `reason` is `EOF`, or the name of an error. */
function describeEnding(peer: string, reason: string): string {
  if (reason === 'EOF') return `its connection is closed by ${peer}`;
  if (reason === 'ECONNREFUSED') return `its connection is refused by ${peer}`;
  return `its connection with ${peer} ${reason === 'ETIMEDOUT' ? 'times out' : 'is reset'} (${reason})`;
}

const inboundOf = ({ name, isClient }: Route): Way => ({ connection: name, toClient: isClient });

/** What an activity that begins with a message knows of itself. `from` is undefined on the loopback. */
function receiving(message: ValueMap, from: NodeId | undefined, { sequence }: StepPlace): Partial<Activity> {
  const span = spanOf(message);
  if (span === undefined) {
    const words = from === undefined ? undefined : messageWords[String(message['kind'])];
    return words === undefined ? {} : { words: `${words} ${from}` };
  }
  const target = requestIn(programPayloadOf(message)!)?.split(' ')[1];
  return { received: { span, from }, isNotable: true, ...(target !== undefined && { request: { target, sequence } }) };
}

/** Collects the activities of one run. Most methods are named after the event that they are told of. */
export class Follower {
  /** In the order of time. */
  readonly activities: Activity[] = [];
  /** The activity whose error has ended the run. */
  crashed: Activity | undefined;
  /** Undefined between steps, and in those that are not followed. */
  current: Activity | undefined;
  readonly written: Writes;
  readonly #waits = new Waits();
  /** The statement of SQLite that is running. It stands for its file calls. */
  #statement: Statement | undefined;
  #step: StepPlace | undefined;
  #bundle: CompiledBundle | undefined;
  readonly #senders = new Map<string, Activity>();
  /** For each direction of a connection, the activity that has received its latest bytes. */
  readonly #receivers = new Map<string, Activity>();
  /** The activities that begin with the end of a connection. One step may have several. */
  readonly #losses = new WeakSet<Activity>();
  /** The connections that have left HTTP for another protocol. */
  readonly #upgraded = new Set<string>();
  /** Where each promise was made and, if it stands for a reaction, what that waits for. */
  readonly #promises = new WeakMap<object, { readonly made: Wait; readonly awaited: object | undefined }>();
  readonly #settlers = new WeakMap<object, Wait>();
  /** By the reason, for this step. */
  readonly #rejecters = new Map<unknown, Activity>();

  constructor(masker: Masker) {
    this.written = new Writes(new Traffic(masker));
  }

  /** The world is about to step a node. Undefined means that the step is not followed. */
  stepBegins(step: StepPlace | undefined): void {
    this.#step = this.activities.length < activitiesMax ? step : undefined;
    this.current = undefined;
    this.#bundle = this.#statement = undefined;
    this.#rejecters.clear();
    this.#waits.restart();
  }

  /** The run is over, so that its connections can be decoded. Handshakes and pings are not worth telling. */
  finish(): void {
    const { traffic } = this.written;
    for (const activity of this.activities) {
      const { received, deeds } = activity;
      if (received !== undefined && traffic.isRoutine(received.span)) activity.isNotable = false;
      deeds.splice(0, Infinity, ...deeds.filter((deed) => deed.type !== 'write' || !traffic.isRoutine(deed.span)));
    }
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
    const { type, message, from, id } = input;
    if (message !== undefined) return this.#receives(String(from), message as ValueMap);
    if (type === 'operation') this.#begin({ call: callOfAttempt(String(id)) });
    else if (type === 'restored') this.#begin({ words: 'starts' });
    else this.#begin({});
  }

  #receives(from: NodeId, message: ValueMap): void {
    const step = this.#step!;
    const key = keyOf(from, step.node, message);
    const trigger = this.#senders.get(key);
    this.#senders.delete(key);
    const parts = receiving(message, from === step.node ? undefined : from, step);
    // The scenario's own client is not part of the story.
    const isOfCaller = from === step.node && message['toClient'] === true && trigger?.call !== undefined;
    const span = parts.received?.span;
    // The body of a request may come after its head. After an upgrade, messages belong to no request.
    const earlier = span && this.#receivers.get(keyOfWay(span))?.request;
    const request = earlier !== undefined && !this.#upgraded.has(span!.connection) ? earlier : undefined;
    const activity = this.#begin(isOfCaller ? { trigger } : { trigger, ...(request && { request }), ...parts });
    if (span === undefined) return;

    this.#receivers.set(keyOfWay(span), activity);
    this.written.arrive(span, activity);
  }

  /** Bytes may be read some steps after they came. */
  reads(route: Route): void {
    const receiver = this.#receivers.get(keyOfWay(inboundOf(route)));
    if (receiver !== undefined && this.current !== undefined) this.#goOn(receiver);

    // Bytes cannot be the answer to a write that has not arrived.
    const latest = route.isClient ? this.written.latestOn(reverse(inboundOf(route))) : undefined;
    this.#waits.restart(latest?.receiver === undefined && receiver?.received !== undefined ? undefined : latest);
  }

  /** The program opens, closes or resets a connection. */
  changesConnection(type: 'connect' | 'close' | 'reset', route: Route): void {
    if (this.current === undefined || route.peer === this.current.node) return;

    const wait = this.waits();
    if (type === 'connect') this.written.openers.set(route.name, wait);
    addDeed(this.current, { type, peer: describePeer(route), wait });
  }

  /** The peer or the network ends a connection. That follows from the write that it leaves without an answer. */
  losesConnection(route: Route, reason: string): void {
    if (this.current === undefined || route.peer === this.current.node) return;

    const words = describeEnding(describePeer(route), reason);
    const trigger = this.#losses.has(this.current) ? this.current.trigger : this.current;
    const activity = this.#begin({
      words,
      trigger,
      isNotable: true,
      ...(route.isClient && { lostConnection: route.name }),
    });
    this.#losses.add(activity);
    this.#receivers.set(keyOfWay(inboundOf(route)), activity);
    if (!route.isClient) return;

    const latest = this.written.latestOn(reverse(inboundOf(route)));
    const source = (latest ?? this.written.openers.get(route.name))?.activity;
    if (source !== undefined && latest?.answer?.receiver === undefined) activity.sources.add(source);
  }

  receivesOwn(message: ValueMap): void {
    if (this.current !== undefined) this.#receives(this.current.node, message);
  }

  sends(to: NodeId, message: unknown, sender: Activity | undefined = this.current): void {
    if (sender !== undefined) this.#senders.set(keyOf(sender.node, to, message), sender);
  }

  /** Also to be called in steps that are not followed, since a connection is decoded from its beginning. */
  writes(to: NodeId, span: Span, bytes: Uint8Array): void {
    this.written.traffic.add(span, bytes);
    if (latin1Of(bytes.subarray(0, 12)) === 'HTTP/1.1 101') this.#upgraded.add(span.connection);

    const activity = this.current;
    if (activity === undefined || bytes.length === 0) return;
    const isLocal = to === activity.node;
    const isOfCaller = isLocal && activity.call !== undefined && activity.request === undefined;
    if (isOfCaller) return;

    const last = activity.deeds.at(-1);
    if (last?.type === 'write' && last === this.written.latestOn(span) && last.span.end === span.start) {
      last.span = { ...last.span, end: span.end };
      return;
    }
    const write: Write = {
      type: 'write',
      activity,
      to: isLocal ? undefined : to,
      span,
      wait: this.waits(),
      settled: [],
    };
    this.written.add(write);
    addDeed(activity, write);
  }

  /** A statement of SQLite begins. Gives the function that takes its result. */
  runsStatement(text: string): (result: string) => void {
    const activity = this.current;
    if (activity === undefined) return () => {};

    const statement: Statement = { type: 'statement', activity, text, wait: this.waits() };
    addDeed(activity, statement);
    this.#statement = statement;
    return (result) => {
      if (this.current !== undefined) statement.result = result;
      this.#statement = undefined;
    };
  }

  issues(command: StepCommand): void {
    if (this.current === undefined) return;
    if (command.type === 'record') addDeed(this.current, command);
    if (command.type === 'answer' || command.type === 'decline') {
      addDeed(this.current, { type: 'answer', call: command.id });
    }
  }

  /** The deed, which the caller marks when it is done. */
  callsFiles(): FileCall | undefined {
    const wait = this.#statement === undefined ? this.waits() : undefined;
    if (wait === undefined) return undefined;
    const deed = { type: 'file' as const, words: wait.origin.fileCall + wait.origin.atWords, isDone: false };
    addDeed(wait.activity, deed);
    return deed;
  }

  /** A call that did not wait has returned. A call that printed, as loggers do, is told only by its lines. */
  endsFileCall(deed: FileCall): void {
    deed.isDone = true;
    const deeds = this.current?.deeds ?? [];
    const place = deeds.indexOf(deed);
    if (place >= 0 && deed.words.startsWith('write') && deeds[place + 1]?.type === 'record') deeds.splice(place, 1);
  }

  /** Captures where the program is now; undefined in a step that is not followed. */
  waits(): Wait | undefined {
    if (this.current === undefined || this.#bundle === undefined) return undefined;
    return this.#waits.make(this.current, new Origin(this.#bundle));
  }

  /** A callback begins. `poster` has put it into the event loop, if it is one of input or output. */
  callsBack(wait: Wait | undefined, poster: Activity | undefined): void {
    if (this.current === undefined) return;
    this.#waits.resume(wait);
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

  #goOn(activity: Activity): void {
    if (this.#isNow(activity)) this.current = activity;
    else this.#begin({ trigger: activity });
  }

  /** `await` and `then` make a promise that stands for their reaction to `awaited`. */
  makes(promise: object, awaited: object | undefined): void {
    const made = this.waits();
    if (made !== undefined) this.#promises.set(promise, { made, awaited });
  }

  settles(promise: object): void {
    const wait = this.waits();
    if (wait === undefined) return;

    this.#settlers.set(promise, { ...wait, isSettlement: true });
    const made = this.#promises.get(promise)?.made;
    if (made !== undefined) this.#waits.settle(made);
  }

  rejects(reason: unknown): void {
    if (this.current !== undefined) this.#rejecters.set(reason, this.current);
  }

  reacts(reaction: object): void {
    if (this.current === undefined) return;
    // A promise that was resolved with another one now begins to wait for that.
    const adopter = this.#settlers.get(reaction);
    this.#waits.resume(adopter);
    if (adopter !== undefined) return this.#goOn(adopter.activity);

    const { made: wait, awaited } = this.#promises.get(reaction) ?? {};
    if (wait === undefined || awaited === undefined) return;
    const settling = this.#settlers.get(awaited);
    this.#waits.resume(wait, settling);

    const waiter = wait.activity;
    const settler = settling?.activity ?? waiter;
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
