/**
 * The event loop of the discrete-event simulator.
 *
 * `advance` takes events from the timeline in the order of virtual time, and hands each to the part that handles its
 * kind. Those parts give inputs to actors, and turn the actors' commands into further events. assembly.ts builds them.
 *
 * The loop never awaits. When the result of a task is due but not yet computed, `advance` returns and its caller waits.
 * The trace does not depend on where a run is interrupted, nor on whether it continues from a checkpoint.
 */
import { isAwaited } from '../faults/calls/plan.ts';
import type { OperationOutcome } from '../host/operations.ts';
import type { TaskJob } from '../host/task-runner.ts';
import { installTripwires } from '../host/tripwires.ts';
import { assert } from '../kernel/assert.ts';
import { decode, encode, type Value, type ValueMap } from '../kernel/codec.ts';
import type { DrawKey } from '../kernel/draws.ts';
import type { NodeId } from '../kernel/ids.ts';
import type { Micros } from '../kernel/time.ts';
import { assembleWorld, requireNode, type WorldListener, type WorldParts } from './assembly.ts';
import { listRoots, loadParts, saveParts } from './checkpoint.ts';
import { recordHitsOfThrown } from './node/disk-reports.ts';
import type { SimNode } from './node/sim-node.ts';
import type { Recreation } from './playback/playback.ts';
import type { SimEvent } from './timeline.ts';
import { describeWaitingNode, type WaitingNode } from './watching/chart-states.ts';
import type { Counters } from './watching/recorder.ts';
import type { SimWorldOptions } from './world-options.ts';

/** Why a run is over. */
type EndReason =
  | 'concluded' // All awaited nodes have finished, or are gone for good.
  | 'called' // The scenario's calls and faults have been over for long enough.
  | 'quiet' // No event is left.
  | 'stalled' // Nothing new has happened for the configured time.
  | 'virtualTime' // The run has reached its limit of virtual time.
  | 'events'; // The run has reached its limit of inputs.

/** Why `advance` has returned: the run is over, a task's result must be awaited, or the call has reached its bounds. */
export type AdvanceResult =
  | { readonly kind: 'done'; readonly why: EndReason }
  | { readonly kind: 'waiting'; readonly job: TaskJob }
  | { readonly kind: 'budget' };

/** What a run needs of the world that it advances. The direct world (direct/world.ts) has this much too. */
export type RunningWorld = Pick<
  SimWorld,
  | 'begin'
  | 'advance'
  | 'now'
  | 'nextAt'
  | 'counters'
  | 'recreation'
  | 'pending'
  | 'lastProgressAt'
  | 'nodesUp'
  | 'activeFaults'
  | 'unfinished'
  | 'listAbandoned'
  | 'waits'
>;

/** One simulated network of nodes. Call `begin` or `restore`, and then `advance` until the run is done. */
export class SimWorld implements WorldListener {
  readonly #options: SimWorldOptions;
  readonly #parts: WorldParts;
  /** The run ends when these nodes have finished. */
  readonly #awaitedNodes: readonly SimNode[];
  /** Caches whether the awaited nodes are over. It holds until the lifecycle counts another start or stop. */
  #conclusion = { changes: -1, reached: false };
  /**
   * Runs may share a *start*: an identical first stretch, which one run simulates and the others load. At this time the
   * run *branches* to its own seed and faults (`RunBranch`). Undefined after that, or if the run shares no start.
   */
  #branchAt: Micros | undefined;

  constructor(options: SimWorldOptions) {
    installTripwires();
    this.#options = options;
    this.#branchAt = options.branch?.atUs;
    this.#parts = assembleWorld(options, this);

    const { timeline, chance, faults, byIndex } = this.#parts;
    this.#awaitedNodes = byIndex.filter(({ hosted }) => isAwaited(hosted, options.calls !== undefined));
    options.steer?.({ timeline, chance, faults, nodes: byIndex });
  }

  /** Queues the events that are known from the start. Call it once, and not on a restored world. */
  begin(): void {
    const { timeline, chance, lifecycle, faults, extensions } = this.#parts;
    lifecycle.scheduleStarts(this.#options.environment.startStaggerUs);
    for (const { atUs, salt } of this.#options.reseed) {
      timeline.push(atUs, chance.named(`reseed ${salt}`), { kind: 'reseed', salt });
    }
    faults.schedule(0, this.#branchAt);
    for (const extension of extensions) extension.begin?.();
  }

  // The loop.

  /** Handles at most `limit` events, and only those that are due before `beforeUs`. */
  advance(limit: number, beforeUs?: Micros): AdvanceResult {
    const { extensions, recorder, byIndex } = this.#parts;
    try {
      const result = this.#handleEvents(limit, beforeUs);
      if (result.kind === 'done') for (const extension of extensions) extension.finish?.();
      return result;
    } catch (error) {
      recordHitsOfThrown(recorder, byIndex, error);
      throw error;
    }
  }

  #handleEvents(limit: number, beforeUs?: Micros): AdvanceResult {
    const { virtualTimeMaxUs, eventsMax, blobs } = this.#options;
    const { timeline, recorder, network } = this.#parts;
    const { calls, stallDetector } = this.#parts.optional;
    for (let count = 0; count < limit; count += 1) {
      if (beforeUs !== undefined && (timeline.nextAt ?? Infinity) >= beforeUs) break;
      if (this.#branchAt !== undefined && (timeline.nextAt ?? Infinity) >= this.#branchAt) this.#branch();

      const at = timeline.nextAt;
      // Before the run branches, it must not end as `called` or `stalled`, because its own faults are not queued yet.
      const mayEndIdle = this.#branchAt === undefined;
      if (this.#areAwaitedNodesOver() && !this.#hasWorkLeft(at)) return { kind: 'done', why: 'concluded' };
      if (recorder.counters.inputs >= eventsMax) return { kind: 'done', why: 'events' };
      if (at === undefined) return { kind: 'done', why: 'quiet' };
      if (mayEndIdle && calls?.endsBefore(at) === true) return { kind: 'done', why: 'called' };
      if (at > virtualTimeMaxUs) {
        timeline.skipTo(virtualTimeMaxUs);
        return { kind: 'done', why: 'virtualTime' };
      }
      if (mayEndIdle && stallDetector?.isStalledAt(at) === true) return { kind: 'done', why: 'stalled' };

      const event = timeline.peek()!;
      const { kind } = event;
      const job = kind === 'computed' ? this.#jobToAwait(event) : undefined;
      if (job !== undefined) {
        if (blobs.holdsLargeBlobs) blobs.collect(this.#roots());
        return { kind: 'waiting', job };
      }

      const key = timeline.nextKey!;
      timeline.next();
      // Most events are frames, so they skip the switch.
      if (kind === 'frame') network.arrive(event);
      else this.#dispatch(event, key);
      if (blobs.collectionDue) blobs.collect(this.#roots());
    }
    return { kind: 'budget' };
  }

  #areAwaitedNodesOver(): boolean {
    const { lifecycle } = this.#parts;
    const { changes } = lifecycle;
    if (this.#conclusion.changes !== changes) {
      const reached = this.#awaitedNodes.length > 0 && !this.#awaitedNodes.some((node) => lifecycle.isExpected(node));
      this.#conclusion = { changes, reached };
    }
    return this.#conclusion.reached;
  }

  /** Whether the run must go on although its awaited nodes are over. The next event is due at `nextAt`. */
  #hasWorkLeft(nextAt: Micros | undefined): boolean {
    const { supervisor, playback, calls } = this.#parts.optional;
    // In a recording, live nodes may have got inputs after the awaited nodes had finished.
    const hasRecordedInputs = (nextAt ?? Infinity) <= (playback?.lastInputAt ?? -1);
    return supervisor?.isBusy === true || hasRecordedInputs || calls?.driver.isBusy === true;
  }

  /** The job whose result is due with this event, if it is still being computed. */
  #jobToAwait(event: Extract<SimEvent, { kind: 'computed' }>): TaskJob | undefined {
    const job = this.#parts.compute.findJob(event.node, event.incarnation, event.task, event.key);
    return job === undefined || job.answer() !== undefined ? undefined : job;
  }

  /**
   * Gives an attacker what it has overheard. If the attacker has not started yet, this is put off until just after its
   * start. Otherwise it would miss the first updates of the nodes that started before it.
   */
  #tellOverheard(overheard: Extract<SimEvent, { kind: 'overheard' }>, key: DrawKey): void {
    const { nodes, intake, timeline } = this.#parts;
    const node = requireNode(nodes, overheard.node);
    const isFirstStart = (event: SimEvent): boolean =>
      event.kind === 'start' && event.node === node.id && event.incarnation === 0;
    const start = node.up ? undefined : timeline.entries().find(({ value }) => isFirstStart(value));
    if (start === undefined) intake.inform(node, overheard.event, key);
    else timeline.push(start.at + 1, key, overheard);
  }

  /** Hands an event to its part. Draws about the event use `key`, which it got when it was queued, before any reseed. */
  #dispatch(event: Exclude<SimEvent, { kind: 'frame' }>, key: DrawKey): void {
    const parts = this.#parts;
    const { optional } = parts;
    optional.restarts?.noteEvent(event);
    switch (event.kind) {
      case 'timer':
        return parts.timers.fire(event, key);
      case 'wake':
        return parts.intake.wake(parts.byIndex[event.node]!, event.incarnation);
      case 'computed':
        return parts.lifecycle.completeTask(event, key);
      case 'saved':
        return parts.lifecycle.completeSave(event, key);
      case 'start':
        return this.#startNode(event);
      case 'restart':
        return optional.restarts!.restart(event);
      case 'leaving':
        return parts.lifecycle.continueLeaving(event);
      case 'roster':
        return parts.lifecycle.tellRoster(requireNode(parts.nodes, event.node), key);
      case 'connect':
        return parts.network.connect(event);
      case 'viewDown':
        return parts.network.noticeClose(event, key);
      case 'keepAlive':
        return parts.network.checkKeepAlive(event);
      case 'resume':
        return parts.network.resume(event);
      case 'giveUp':
        return parts.network.giveUp(event, key);
      case 'told':
        return parts.recordedEvents!.tell(event, key);
      case 'overheard':
        return this.#tellOverheard(event, key);
      case 'faultBegin':
        return parts.faults.begin(event.fault);
      case 'faultEnd':
        parts.faults.end(event.fault);
        return this.#parts.network.retryDials();
      case 'attacker':
        return optional.attackers?.of(event.fault)?.wake?.();
      case 'call':
        return optional.calls!.driver.due(event.moment);
      case 'carriage':
        return optional.carriage!.handleTurn(event.carrier, event.incarnation, event.turn);
      case 'supervisor':
        return optional.supervisor!.handleEvent(event, key);
      case 'radio':
        return optional.radio!.step();
      case 'devices':
        return optional.devices!.step();
      case 'floods':
        return optional.floods!.step();
      case 'reseed':
        parts.chance.reseed(event.salt);
        this.#reseedNodes();
    }
  }

  #startNode(event: Extract<SimEvent, { kind: 'start' }>): void {
    const { nodes, lifecycle, extensions } = this.#parts;
    const wasPoweredOff = requireNode(nodes, event.node).status === 'dark';
    lifecycle.start(event);
    for (const extension of extensions) extension.nodeStarted?.(event.node);
    if (wasPoweredOff) this.#parts.network.retryDials();
  }

  /** Leaves the shared start: from now on the run has its own seed and its own faults. */
  #branch(): void {
    const { atUs, seed } = this.#options.branch!;
    this.#branchAt = undefined;
    this.#parts.chance.branch(seed);
    this.#reseedNodes();
    this.#parts.faults.schedule(atUs);
  }

  #reseedNodes(): void {
    const { byIndex, chance } = this.#parts;
    for (const node of byIndex) node.reseed(chance.root);
  }

  // What the parts report. `WorldExtension` describes these hooks.

  observed(kind: string, data: ValueMap, node: NodeId): void {
    for (const extension of this.#parts.extensions) extension.observed?.(kind, data, node);
    this.triggerFaults(kind, data, node);
  }

  /** Begins the faults that wait for this observation. Within a shared start, no observation triggers a fault. */
  triggerFaults(kind: string, data: ValueMap, node: NodeId): void {
    if (this.#branchAt === undefined) this.#parts.faults.recorded(kind, data, node);
  }

  answered(node: NodeId, operation: string, outcome: OperationOutcome, shown?: Value): void {
    for (const extension of this.#parts.extensions) extension.answered?.(node, operation, outcome, shown);
  }

  nodeStopped(node: NodeId): void {
    for (const extension of this.#parts.extensions) extension.nodeStopped?.(node);
  }

  // Questions about the run.

  get now(): Micros {
    return this.#parts.timeline.now;
  }

  /** When the next event is due; undefined if no event is left. */
  get nextAt(): Micros | undefined {
    return this.#parts.timeline.nextAt;
  }

  get counters(): Counters {
    return this.#parts.recorder.counters;
  }

  /** How much of a live run's recording has happened again; undefined without a recording. */
  get recreation(): Recreation | undefined {
    return this.#parts.optional.playback?.recreationOf(this.counters.inputs);
  }

  /** How many events wait in the queue. */
  get pending(): number {
    return this.#parts.timeline.size;
  }

  /** When the run last made progress; undefined if it has no stall limit. */
  get lastProgressAt(): Micros | undefined {
    return this.#parts.optional.stallDetector?.lastProgressAt;
  }

  nodesUp(): number {
    return this.#parts.byIndex.filter(({ up }) => up).length;
  }

  activeFaults(): string[] {
    return this.#parts.faults.activeFaults();
  }

  /** The awaited nodes that are still running, or will start again. */
  unfinished(): NodeId[] {
    return this.#awaitedNodes.filter((node) => this.#parts.lifecycle.isExpected(node)).map((node) => node.id);
  }

  /** The awaited nodes if all of them are gone for good and none has finished; otherwise an empty list. */
  listAbandoned(): NodeId[] {
    const { lifecycle } = this.#parts;
    const mayComplete = (node: SimNode): boolean => lifecycle.hasFinished(node) || lifecycle.isExpected(node);
    return this.#awaitedNodes.some(mayComplete) ? [] : this.#awaitedNodes.map((node) => node.id);
  }

  /** The nodes that are up, each with the innermost states of its chart. */
  waits(): readonly WaitingNode[] {
    return this.#parts.byIndex.filter(({ up }) => up).map(({ hosted }) => describeWaitingNode(hosted));
  }

  // Checkpoints.

  *#roots(): Generator<Value> {
    yield* this.#options.pinned;
    yield* listRoots(this.#parts);
  }

  /** Returns the whole state as canonical bytes. A world with the same options continues from them in the same way. */
  checkpoint(): Uint8Array {
    return encode(this.save());
  }

  restore(bytes: Uint8Array): void {
    const saved = decode(bytes);
    assert(saved !== undefined, 'a checkpoint is not canonical');
    this.load(saved);
  }

  /** Returns the whole state as a plain value. Any number of worlds may load it, because none of them changes it. */
  save(): Value {
    const { blobs } = this.#options;
    blobs.collect(this.#roots());
    return { ...saveParts(this.#parts, blobs), branchAt: this.#branchAt ?? null };
  }

  load(saved: Value): void {
    loadParts(this.#parts, this.#options.blobs, saved);
    this.#branchAt = (saved as { branchAt: Micros | null }).branchAt ?? undefined;
    this.#conclusion = { changes: -1, reached: false };
  }
}
