/**
 * Carries out the fault `flood`, and measures the service that honest peers get meanwhile. It exists only in runs that
 * have one.
 */
import type { Flood } from '../../faults/kinds/flood.ts';
import type { Frame } from '../../host/frames.ts';
import type { Value } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { microsPerSecond, type Micros } from '../../kernel/time.ts';
import type { Chance } from '../chance.ts';
import type { WorldExtension } from '../extension.ts';
import type { SimLinks } from '../network/links.ts';
import type { InputIntake } from '../node/intake.ts';
import type { SimNode } from '../node/sim-node.ts';
import type { Timeline } from '../timeline.ts';
import type { Recorder } from '../watching/recorder.ts';
import type { SimWorldOptions } from '../world-options.ts';
import { FloodedListener, type ListenerState } from './flooded-listener.ts';

export interface FloodsParts {
  readonly timeline: Timeline;
  readonly chance: Chance;
  readonly nodes: ReadonlyMap<NodeId, SimNode>;
  readonly recorder: Recorder;
  readonly intake: InputIntake;
  readonly links: () => SimLinks;
  readonly isGuarded: boolean;
}

/** Load arrives in steps of this length. */
const stepUs = 10_000;
/** An honest frame is served if its receiver's role gets it within this time. */
const deadlineUs = microsPerSecond;
/** Load is dropped while this much of it waits for a link or a processor. */
const backlogUsMax = 10 * microsPerSecond;

type Active = {
  readonly fault: string;
  readonly node: NodeId;
  readonly flood: Flood;
  readonly since: Micros;
  readonly attempts: number;
};
type Awaited = readonly [client: NodeId, due: Micros, flooded: NodeId];
type Tally = readonly [served: number, missed: number];
/** A handshake at the listener of an incarnation of `node`; it has no ticket if it was refused. */
type Dial = {
  readonly node: NodeId;
  readonly dialer: NodeId;
  readonly incarnation: number;
  readonly ticket: number | null;
};

type State = {
  active: readonly Active[];
  isStepping: boolean;
  listeners: [NodeId, number, ListenerState][];
  dials: [string, Dial][];
  awaited: [number, Awaited][];
  tallies: [NodeId, Tally][];
};

/** Each node is in a network of its own. */
const addressOf = ({ index }: SimNode): string => `${172 + (index >> 16)}.${(index >> 8) & 255}.${index & 255}.1`;

export class Floods implements WorldExtension {
  readonly name = 'floods';
  readonly #parts: FloodsParts;
  #active: readonly Active[] = [];
  #isStepping = false;
  readonly #listeners = new Map<NodeId, { readonly incarnation: number; readonly listener: FloodedListener }>();
  /** By the pair of nodes. */
  #dials = new Map<string, Dial>();
  /** Honest frames from or to a flooded node, by their numbers; the oldest comes first. */
  #awaited = new Map<number, Awaited>();
  #tallies = new Map<NodeId, Tally>();

  /** Undefined for a run without a flood. */
  static of({ faults, environment }: SimWorldOptions, parts: Omit<FloodsParts, 'isGuarded'>): Floods | undefined {
    if (!faults.some(({ effect }) => effect.kind === 'flood')) return undefined;
    return new Floods({ ...parts, isGuarded: environment.network.isGuarded !== false });
  }

  constructor(parts: FloodsParts) {
    this.#parts = parts;
  }

  #node(id: NodeId): SimNode {
    return this.#parts.nodes.get(id)!;
  }

  /** A node forgets its greylist when it restarts. */
  #listenerOf(id: NodeId, incarnation = this.#node(id).hosted.incarnation): FloodedListener {
    const known = this.#listeners.get(id);
    if (known?.incarnation === incarnation) return known.listener;
    const { timeline, recorder, isGuarded } = this.#parts;
    const listener = new FloodedListener({
      isGuarded,
      now: () => timeline.now,
      onRejected: (reason) => recorder.reject(id, reason),
    });
    this.#listeners.set(id, { incarnation, listener });
    return listener;
  }

  /** Begins a flood; null ends it. */
  setFlood(node: NodeId, fault: string, flood: Flood | null): boolean {
    const others = this.#active.filter((one) => one.fault !== fault || one.node !== node);
    this.#active =
      flood === null ? others : [...others, { fault, node, flood, since: this.#parts.timeline.now, attempts: 0 }];
    if (!this.#isStepping) this.#schedule();
    return true;
  }

  #schedule(): void {
    const { timeline, chance } = this.#parts;
    this.#isStepping = this.#active.length > 0;
    if (this.#isStepping) timeline.push(timeline.now + stepUs, chance.named('floods'), { kind: 'floods' });
  }

  step(): void {
    const { timeline, intake } = this.#parts;
    const { now } = timeline;
    const links = this.#parts.links();
    this.#active = this.#active.map((active) => {
      const node = this.#node(active.node);
      const attempts = Math.floor(((now - active.since) / microsPerSecond) * active.flood.perSecond);
      const backlogUs = Math.max(node.loadUs, links.backlogOf(node.index, now));
      if (node.up && !node.paused && backlogUs < backlogUsMax) {
        const listener = this.#listenerOf(node.id);
        const { processorUs, inBytes, outBytes } = listener.take(
          active.flood,
          active.attempts,
          attempts,
          backlogUs > stepUs,
        );
        links.occupy(node.index, inBytes, outBytes, now);
        if (processorUs > 0) intake.addLoad(node, processorUs);
      }
      return { ...active, attempts };
    });
    this.#expire();
    this.#schedule();
  }

  /** A node begins the handshake of a pair with another one. */
  beginHandshake(pair: string, dialer: NodeId, to: NodeId): void {
    this.endHandshake(pair, false);
    const node = this.#node(to);
    if (!node.up) return;
    const ticket = this.#listenerOf(to).begin(addressOf(this.#node(dialer))) ?? null;
    this.#dials.set(pair, { node: to, dialer, incarnation: node.hosted.incarnation, ticket });
  }

  /**
   * Ends the handshake of a pair, which the network may have completed. Returns whether the listener lets the dialer
   * in.
   */
  endHandshake(pair: string, isComplete: boolean): boolean {
    const dial = this.#dials.get(pair);
    this.#dials.delete(pair);
    if (dial === undefined || dial.incarnation !== this.#node(dial.node).hosted.incarnation) return true;
    const { node, dialer, ticket } = dial;
    if (ticket === null) return false;
    if (!isComplete) this.#listenerOf(node).abandon(ticket);
    if (!isComplete || !this.#listenerOf(node).prove(dialer, ticket)) return false;
    this.#listenerOf(dialer).locate(node, addressOf(this.#node(node)));
    return true;
  }

  noteSent({ from, to, number }: Frame): void {
    const isFlooded = (id: NodeId): boolean => this.#active.some(({ node }) => node === id);
    const client = isFlooded(to) ? from : to;
    if (from === to || (client === to && !isFlooded(from))) return;
    const receiver = this.#parts.nodes.get(to);
    if (receiver?.up !== true || !receiver.hosted.honest || !this.#node(from).hosted.honest) return;
    this.#awaited.set(number!, [client, this.#parts.timeline.now + deadlineUs, client === to ? from : to]);
  }

  /** The role of its receiver gets a frame. */
  noteHandled({ number }: Frame): void {
    const awaited = this.#awaited.get(number!);
    if (awaited !== undefined) this.#count(number!, awaited);
  }

  /** Frames that are under way when one of their nodes stops say nothing about a flood. */
  forgetFramesOf(node: NodeId): void {
    this.#expire();
    for (const [number, [client, , flooded]] of this.#awaited) {
      if (node === client || node === flooded) this.#awaited.delete(number);
    }
  }

  #count(number: number, [client, due]: Awaited): void {
    const [served, missed] = this.#tallies.get(client) ?? [0, 0];
    this.#tallies.set(client, this.#parts.timeline.now <= due ? [served + 1, missed] : [served, missed + 1]);
    this.#awaited.delete(number);
  }

  #expire(): void {
    for (const [number, awaited] of this.#awaited) {
      if (awaited[1] >= this.#parts.timeline.now) break;
      this.#count(number, awaited);
    }
  }

  /**
   * Observes the share of frames that were served. Each client has the same weight, so that a busy one cannot hide
   * those that are shut out.
   */
  finish(): void {
    this.#expire();
    const shares = [...this.#tallies.values()].map(([served, missed]) => served / (served + missed));
    if (shares.length === 0) return;
    const share = shares.reduce((sum, one) => sum + one, 0) / shares.length;
    this.#parts.recorder.observe('', 'world-floods-ended', { share, clients: shares.length });
    this.#tallies.clear();
  }

  roots(): Value[] {
    return [];
  }

  save(): State {
    return {
      active: this.#active,
      isStepping: this.#isStepping,
      dials: [...this.#dials],
      awaited: [...this.#awaited],
      tallies: [...this.#tallies],
      listeners: Array.from(this.#listeners, ([node, { incarnation, listener }]) => [
        node,
        incarnation,
        listener.save(),
      ]),
    };
  }

  load(saved: Value): void {
    const { active, isStepping, listeners, dials, awaited, tallies } = saved as State;
    this.#active = active;
    this.#isStepping = isStepping;
    this.#dials = new Map(dials);
    this.#awaited = new Map(awaited);
    this.#tallies = new Map(tallies);
    this.#listeners.clear();
    for (const [node, incarnation, state] of listeners) this.#listenerOf(node, incarnation).load(state);
  }
}
