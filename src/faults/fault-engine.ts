/**
 * Carries a scenario's faults out: waits for their triggers, applies and ends them, counts hits.
 *
 * An observation trigger is evaluated while the observing node's step is still handing over its commands,
 * so a fault can strike between two of them.
 */
import { assert } from '../kernel/assert.ts';
import type { Value, ValueMap } from '../kernel/codec.ts';
import { childKey, drawWord, purposes, type DrawKey } from '../kernel/draws.ts';
import type { NodeId } from '../kernel/ids.ts';
import type { MachineRoutes } from '../kernel/network/machines.ts';
import { interruptedKind } from '../kernel/storage/saves.ts';
import type { Micros } from '../kernel/time.ts';
import type { FrameFault, NodeFaults } from './define.ts';
import { endingWithin, isOverAtOnce, selectionsOf, victimsOf } from './effects.ts';
import type { Fault, Selection } from './faults.ts';
import { isDnsEffect } from './kinds/dns.ts';
import { waitsForWrite } from './kinds/kill.ts';
import { faultKindOf } from './registry.ts';
import type { FrameRule, NamedFrame, NamedFrames } from './rules.ts';
import { isObserver } from './selector-words.ts';
import { StruckNodes, type StruckNode } from './struck-nodes.ts';
import { TriggerMatches, type MatchCounts } from './trigger-matches.ts';

/** What the engine asks of a world: the simulator's loop, or the fault injector of live nodes. */
export interface FaultWorld extends NodeFaults {
  readonly now: Micros;
  /** Calls `begin` or `end` with a fault's id at a time that is now or later. */
  schedule(at: Micros, fault: string, what: FaultMoment): void;
  /** Ids of a role's nodes whose chart is in a state, or has a tag, of this name now. */
  nodesInState(role: string, state: string): NodeId[];
  /** In a re-created run: whether a life of the node ended now. The others of its machine have deaths of their own. */
  hasRecordedEnd?(node: NodeId): boolean;
  cutsChanged(): void;
  release(fault: string): void;
  hit(fault: string, what: string, node: NodeId): void;
}

export type FaultMoment = 'faultBegin' | 'faultEnd';

interface Active {
  readonly nodes: readonly NodeId[];
  readonly others: readonly NodeId[];
}

type LinkRule = Extract<FrameFault, { on: 'link' }>;

export class FaultEngine {
  readonly #world: FaultWorld;
  /** The root key of the draws of faults; it stays the same for the whole run, also after a reseed. */
  readonly #fixedRoot: DrawKey;
  readonly #faults: Map<string, Fault>;
  /** Faults that wait for an observation, by its kind. */
  readonly #awaited = new Map<string, Fault[]>();
  readonly #begun = new Set<string>();
  /** For each triggered fault that selects the `observer`, the node that made the observation. */
  #observers = new Map<string, NodeId>();
  readonly #active = new Map<string, Active>();
  #rules: FrameRule[] = [];
  readonly #named = new Map<string, NamedFrame>();
  readonly #partitions = new Map<string, Map<NodeId, number>>();
  /** Undefined where no nodes share a machine. */
  readonly #ways: MachineRoutes | undefined;
  readonly #struck = new StruckNodes();
  /** No fault begins after this time, and none lasts beyond it. */
  readonly #healAtUs: Micros;
  #matches = new TriggerMatches();

  constructor(
    world: FaultWorld,
    faults: readonly Fault[],
    fixedRoot: DrawKey,
    ways?: MachineRoutes,
    healAtUs = Infinity,
  ) {
    this.#healAtUs = healAtUs;
    this.#ways = ways;
    this.#world = world;
    this.#fixedRoot = fixedRoot;
    this.#faults = new Map(faults.map((fault) => [fault.id, fault]));
    for (const fault of faults) {
      const { trigger } = fault;
      if (trigger.kind !== 'record') continue;
      const waiting = this.#awaited.get(trigger.record) ?? [];
      this.#awaited.set(trigger.record, [...waiting, fault]);
    }
  }

  get rules(): readonly FrameRule[] {
    return this.#rules;
  }

  get named(): NamedFrames {
    return this.#named;
  }

  /** Adds a timed fault, or replaces the one of its id. The caller queues its beginning. */
  define(fault: Fault): void {
    const { id, effect } = fault;
    this.#faults.set(id, fault);
    if (effect.kind !== 'link') return;
    this.#rules = this.#rules.map((rule) => (rule.fault === id ? { ...rule, link: effect.link } : rule));
  }

  /** Puts every fault that has a time within a span into the queue; a named frame is watched for from time 0. */
  schedule(fromUs: Micros = 0, beforeUs: Micros = Infinity): void {
    const isWithin = (at: Micros): boolean => at >= fromUs && at < beforeUs && at <= this.#healAtUs;
    for (const { id, effect, trigger } of this.#faults.values()) {
      // A queued event of time 0 could come after a program's start, and so miss its first writes or look-ups.
      const waitsFromStart =
        (waitsForWrite(effect) || isDnsEffect(effect)) && trigger.kind === 'time' && trigger.atUs === 0;
      if (faultKindOf(effect).fromStart === true || waitsFromStart) {
        if (isWithin(0)) this.begin(id);
      } else if (trigger.kind === 'time' && isWithin(trigger.atUs)) {
        this.#world.schedule(trigger.atUs, id, 'faultBegin');
      }
    }
  }

  /** Matches an honest node's observation against the triggers. Effects without an offset apply before this returns. */
  recorded(kind: string, data: ValueMap, observer: NodeId): void {
    if (kind === interruptedKind) this.#stopInWrite(observer);
    const waiting = this.#awaited.size === 0 ? undefined : this.#awaited.get(kind);
    if (waiting === undefined) return;
    for (const fault of waiting) {
      const { trigger } = fault;
      if (this.#begun.has(fault.id) || trigger.kind !== 'record') continue;
      if (this.#world.now + trigger.offsetUs > this.#healAtUs) continue;
      if (!this.#matches.fires(fault.id, trigger, data, this.#world.now)) continue;
      this.#begun.add(fault.id);
      if (selectionsOf(fault.effect).some(isObserver)) this.#observers.set(fault.id, observer);
      if (trigger.offsetUs > 0) this.#world.schedule(this.#world.now + trigger.offsetUs, fault.id, 'faultBegin');
      else this.begin(fault.id);
    }
  }

  #select(selection: Selection, fault: string): readonly NodeId[] {
    // The shrinker may try such a fault at a fixed time, where it selects no node.
    if (isObserver(selection)) return [this.#observers.get(fault) ?? []].flat();
    return selection.kind === 'nodes' ? selection.nodes : this.#world.nodesInState(selection.role, selection.state);
  }

  /** The nodes that a fault on these strikes: their whole machines. */
  withMates(nodes: readonly NodeId[]): readonly NodeId[] {
    return this.#ways?.withMates(nodes) ?? nodes;
  }

  begin(id: string): void {
    const planned = this.#faults.get(id);
    assert(planned !== undefined, `fault "${id}" is unknown`);
    const fault = { ...planned, effect: endingWithin(planned.effect, Math.max(1, this.#healAtUs - this.#world.now)) };
    this.#begun.add(id);
    if (!this.#isWithinLimit(fault)) return;
    this.#apply(fault);
    const { effect } = fault;
    if ('forUs' in effect && effect.forUs !== undefined) {
      this.#world.schedule(this.#world.now + effect.forUs, id, 'faultEnd');
    }
  }

  /** Whether a fault strikes no more nodes than may be struck at one time; they count from now on. */
  #isWithinLimit({ id, trigger, effect }: Fault): boolean {
    const atOnce = trigger.kind === 'record' ? trigger.atOnce : undefined;
    if (atOnce === undefined) return true;
    return this.#struck.take(
      victimsOf(effect)
        .flatMap((who) => this.#select(who, id))
        .filter((node) => this.#world.members?.isAbsent(node) !== true),
      atOnce,
      this.#world.now,
    );
  }

  #apply(fault: Fault): void {
    const { effect, id } = fault;
    const frames = faultKindOf(effect).frames?.(effect);
    switch (frames?.on) {
      case undefined: {
        const selected = selectionsOf(effect).flatMap((who) => this.#select(who, id));
        if (waitsForWrite(effect)) return this.#awaitWrite(id, effect.inWrite, selected);
        const isRecorded = selected.every((node) => this.#world.hasRecordedEnd?.(node) === true);
        return this.#strikeNodes(
          fault,
          faultKindOf(effect).sparesMates || isRecorded ? selected : this.withMates(selected),
        );
      }
      case 'cut':
        return this.#beginPartition(id, frames.sides);
      case 'link':
        return this.#beginRule(id, frames, this.#select(frames.from, id), this.#select(frames.to, id));
      case 'frame':
        this.#named.set(frames.frame, { fault: id, verdict: frames.verdict, delayUs: frames.delayUs });
    }
  }

  #strikeNodes({ id, effect }: Fault, nodes: readonly NodeId[]): void {
    const kind = faultKindOf(effect);
    if (!isOverAtOnce(effect)) this.#active.set(id, { nodes, others: [] });
    const betweenUs = kind.betweenNodesUs?.(effect);
    if (betweenUs !== undefined && nodes.length > 1) {
      // The fault stays active on the other nodes, and its end strikes the next of them.
      this.#active.set(id, { nodes: nodes.slice(1), others: [] });
      this.#world.schedule(this.#world.now + betweenUs, id, 'faultEnd');
    }
    for (const node of betweenUs === undefined ? nodes : nodes.slice(0, 1)) {
      if (kind.strike?.(effect, node, this.#world, id) === true) this.#world.hit(id, effect.kind, node);
    }
  }

  /** Tells the programs of a fault with `inWrite` at which point of their file calls they are to be stopped. */
  #awaitWrite(id: string, killPoint: number, nodes: readonly NodeId[]): void {
    this.#active.set(id, { nodes, others: [] });
    for (const node of nodes) this.#world.faultDisk(node, id, { killPoint });
  }

  /** A program has reached the point for which the earliest of its faults with `inWrite` waits. */
  #stopInWrite(node: NodeId): void {
    const waiting = [...this.#active].find(
      ([id, { nodes }]) => nodes.includes(node) && waitsForWrite(this.#faults.get(id)!.effect),
    );
    if (waiting === undefined) return; // A role may have an observation of the same name.

    const [id, { nodes }] = waiting;
    if (nodes.length === 1) this.#active.delete(id);
    else this.#active.set(id, { nodes: nodes.filter((other) => other !== node), others: [] });
    this.#stopAfterWait(this.#faults.get(id)!, node, { countsAsHit: true });
  }

  /** Ends the wait of a fault with `inWrite` on one node, and stops its machine. */
  #stopAfterWait({ id, effect }: Fault, node: NodeId, { countsAsHit }: { readonly countsAsHit: boolean }): void {
    assert(waitsForWrite(effect), `fault "${id}" waits for no write`);
    const { kind, restartAfterUs } = effect;
    const downUs = restartAfterUs && Math.min(restartAfterUs, this.#healAtUs - this.#world.now);
    for (const member of this.withMates([node])) {
      if (this.#world.killNode(member, kind, downUs) && countsAsHit) this.#world.hit(id, kind, member);
    }
    this.#world.faultDisk(node, id, null);
  }

  #beginPartition(id: string, sides: readonly Selection[]): void {
    const sideOf = new Map<NodeId, number>();
    const selected = sides.map((who, side) => ({
      side,
      nodes: this.#select(who, id),
      isByState: who.kind === 'state',
    }));
    for (const { side, nodes } of selected) for (const node of nodes) sideOf.set(node, side);
    // A machine is on one side. A node that is selected by its state takes its machine along.
    for (const { side, nodes } of selected.toSorted((a, b) => Number(a.isByState) - Number(b.isByState))) {
      const shared = nodes.map((node) => this.withMates([node])).filter(({ length }) => length > 1);
      for (const node of shared.flat()) sideOf.set(node, side);
    }
    this.#partitions.set(id, sideOf);
    this.#world.cutsChanged();
  }

  #beginRule(id: string, frames: LinkRule, from: readonly NodeId[], to: readonly NodeId[]): void {
    this.#active.set(id, { nodes: from, others: to });
    this.#rules = [...this.#rules, this.#ruleOf(id, frames, from, to)];
  }

  #ruleOf(id: string, { link, messages }: LinkRule, from: readonly NodeId[], to: readonly NodeId[]): FrameRule {
    const word = drawWord(childKey(this.#fixedRoot, `fault ${id}`), purposes.rule);
    const ways = this.#ways;
    if (ways !== undefined && messages === undefined) {
      const senders = ways.withMates(from);
      const receivers = ways.withMates(to);
      const machineOf = new Map([...senders, ...receivers].map((node) => [node, ways.firstOf(node)]));
      return { fault: id, word, from: new Set(senders), to: new Set(receivers), link, machineOf };
    }
    return {
      fault: id,
      word,
      from: new Set(from),
      to: new Set(to),
      link,
      ...(messages === undefined ? {} : { messages }),
    };
  }

  end(id: string): void {
    const fault = this.#faults.get(id)!;
    const { effect } = fault;
    const kind = faultKindOf(effect);
    const active = this.#active.get(id);
    this.#active.delete(id);
    if (waitsForWrite(effect)) {
      // A written fault that has not met its point must not let the run pass.
      for (const node of active?.nodes ?? []) this.#stopAfterWait(fault, node, { countsAsHit: fault.drawn });
      return;
    }
    if (kind.betweenNodesUs?.(effect) !== undefined) return this.#strikeNodes(fault, active?.nodes ?? []);
    switch (kind.frames?.(effect).on) {
      case undefined:
        for (const node of active?.nodes ?? []) kind.relieve?.(effect, node, this.#world, id);
        return;
      case 'cut':
        this.#partitions.delete(id);
        return this.#world.cutsChanged();
      case 'link':
        this.#rules = this.#rules.filter((rule) => rule.fault !== id);
        return this.#world.release(id);
      case 'frame':
        for (const [frame, named] of this.#named) if (named.fault === id) this.#named.delete(frame);
    }
  }

  /** Which partition separates two nodes; empty when none does. */
  cutBy(a: NodeId, b: NodeId): string {
    return this.#partitions.size === 0 ? '' : this.#partitionBetween(a, b);
  }

  #partitionBetween(a: NodeId, b: NodeId): string {
    for (const [id, sideOf] of this.#partitions) {
      const left = sideOf.get(a);
      const right = sideOf.get(b);
      if (left !== undefined && right !== undefined && left !== right) return id;
    }
    return '';
  }

  /** Ids of faults that are in force. */
  activeFaults(): string[] {
    return [...new Set([...this.#partitions.keys(), ...this.#active.keys()])].sort();
  }

  activeEffects(): Fault['effect'][] {
    return this.activeFaults().map((id) => this.#faults.get(id)!.effect);
  }

  save(): Value {
    return {
      begun: [...this.#begun],
      active: [...this.#active].map(([id, { nodes, others }]) => ({ id, nodes, others })),
      rules: this.#rules.map((rule) => rule.fault),
      named: [...this.#named].map(([frame, { fault }]) => ({ frame, fault })),
      partitions: [...this.#partitions].map(([id, sides]) => ({
        id,
        sides: [...sides].map(([node, side]) => ({ node, side })),
      })),
      struck: this.#struck.save(),
      matches: this.#matches.save(),
      ...(this.#observers.size > 0 && { observers: [...this.#observers] }),
    };
  }

  load(saved: Value): void {
    const state = saved as unknown as {
      begun: string[];
      active: { id: string; nodes: NodeId[]; others: NodeId[] }[];
      rules: string[];
      named: { frame: string; fault: string }[];
      partitions: { id: string; sides: { node: NodeId; side: number }[] }[];
      struck: StruckNode[];
      matches?: MatchCounts;
      observers?: [string, NodeId][];
    };
    this.#observers = new Map(state.observers);
    this.#begun.clear();
    for (const id of state.begun) this.#begun.add(id);
    this.#active.clear();
    for (const { id, nodes, others } of state.active) this.#active.set(id, { nodes, others });
    this.#rules = state.rules.map((id) => {
      const { nodes, others } = this.#active.get(id)!;
      const { effect } = this.#faults.get(id)!;
      return this.#ruleOf(id, faultKindOf(effect).frames!(effect) as LinkRule, nodes, others);
    });
    this.#named.clear();
    for (const { fault } of state.named) this.#apply(this.#faults.get(fault)!);
    this.#struck.load(state.struck);
    this.#matches = new TriggerMatches(state.matches);
    this.#partitions.clear();
    for (const { id, sides } of state.partitions) {
      this.#partitions.set(id, new Map(sides.map(({ node, side }) => [node, side])));
    }
  }
}
