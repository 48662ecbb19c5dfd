/**
 * The world `direct`: it runs the same actors as the simulator, without a network, disks or durations.
 *
 * A message goes straight to its receiver, a save succeeds at once, and a task takes no time. So the clocks stand still
 * while any work is left, and no heartbeat or time-out comes between the steps of a round. Only when all nodes wait, as
 * for the first election, do the clocks jump to the next timer. That waiting is no result: the run reports the time 0.
 *
 * The world knows nothing about rounds but the observation that closes one. Whatever changes in the actors therefore
 * changes here too. scenario/direct.ts refuses the scenarios whose results would depend on what this world leaves out.
 */
import type { ProgressDefinition } from '../../authoring/actors/system.ts';
import { standInPrimitives } from '../../crypto/stand-in-primitives.ts';
import { isAwaited } from '../../faults/calls/plan.ts';
import { messageEvent, readAgain, type Frame } from '../../host/frames.ts';
import type { TaskJob } from '../../host/task-runner.ts';
import { installTripwires } from '../../host/tripwires.ts';
import { blobsForActs } from '../../host/vault-ports.ts';
import { InvariantViolation, present } from '../../kernel/assert.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import { EventQueue } from '../../kernel/collections/queue.ts';
import type { ComputeCommand, InputEvent } from '../../kernel/contract.ts';
import { compareNodeIds, type NodeId } from '../../kernel/ids.ts';
import { microsPerSecond, type Micros } from '../../kernel/time.ts';
import { Chance } from '../chance.ts';
import { Taps } from '../faults/taps.ts';
import { SimCompute } from '../node/compute.ts';
import { describeWaitingNode, type WaitingNode } from '../watching/chart-states.ts';
import { Recorder, type Counters } from '../watching/recorder.ts';
import type { SimWorldOptions } from '../world-options.ts';
import type { AdvanceResult, RunningWorld } from '../world.ts';
import { DirectNode, type ArmedTimer, type DirectDependencies } from './node.ts';

/** The values that name blobs. Both lists are lazy, and valid only until the world's next step. */
export interface BlobRoots {
  /** The pinned values, the state of all nodes, and the inputs and tasks that are waiting. */
  readonly all: Iterable<Value>;
  /** The state of the nodes that adversaries wrap. Only these nodes can keep a transient blob for longer. */
  readonly ofAdversaries: Iterable<Value>;
}

export interface DirectWorldOptions extends SimWorldOptions {
  readonly progress: Pick<ProgressDefinition, 'closed' | 'field'>;
  /** Is called between two steps, once for each round that has closed. The world itself frees no blobs. */
  readonly afterRound: (roots: BlobRoots) => void;
}

/** If the clocks advance this far without a round closing, the nodes only repeat their requests, so the run ends. */
const waitingUsMax = 600 * microsPerSecond;

/** A queue whose `take` costs the same at any length, which `Array.prototype.shift` does not promise. */
class Fifo<Item> {
  #items: Item[] = [];
  #taken = 0;

  get first(): Item | undefined {
    return this.#items[this.#taken];
  }

  get waiting(): readonly Item[] {
    return this.#items.slice(this.#taken);
  }

  add(item: Item): void {
    this.#items.push(item);
  }

  take(): Item | undefined {
    const item = this.first;
    this.#taken += 1;
    if (2 * this.#taken >= this.#items.length) {
      this.#items = this.#items.slice(this.#taken);
      this.#taken = 0;
    }
    return item;
  }
}

/** Runs the nodes of one scenario. Call `begin`, and then `advance` until the run is done. */
export class DirectWorld implements RunningWorld {
  // `RunningWorld` requires these members. They are constant, because this world reports no time and has no recording.
  readonly now = 0;
  readonly nextAt = undefined;
  readonly lastProgressAt = undefined;
  readonly recreation = undefined;
  readonly pending = 0;

  readonly #options: DirectWorldOptions;
  readonly #recorder: Recorder;
  readonly #compute: SimCompute;
  readonly #taps: Taps;
  /** In id order. */
  readonly #nodes = new Map<NodeId, DirectNode>();
  readonly #awaitedNodes: readonly DirectNode[];
  readonly #inputs = new Fifo<{ readonly node: DirectNode; readonly event: InputEvent }>();
  readonly #tasks = new Fifo<{ readonly node: DirectNode; readonly command: ComputeCommand }>();
  readonly #timers = new EventQueue<ArmedTimer>(() => 0);
  #clockUs: Micros = 0;
  /** The newest closed round, and what the clocks showed then. */
  #closed = { round: 0, atUs: 0 };
  #isAfterRoundDue = false;

  constructor(options: DirectWorldOptions) {
    installTripwires();
    this.#options = options;
    const specifications = options.nodes.toSorted((a, b) => compareNodeIds(a.id, b.id));
    const chance = new Chance(options.seed, options.salt);
    const roles = specifications.map(({ id, role }) => ({ id, role: role.name }));
    // A journal and a list of events would be of no use without the messages.
    const { trace, observe, watches, causes } = options.watcher;
    const watcher = { trace, observe, watches, ...(causes && { causes }) };
    this.#recorder = new Recorder(watcher, roles, 'follow from the seed', this);
    this.#compute = new SimCompute(options.environment.device, chance, options);
    this.#taps = new Taps(specifications, { now: 0, push: (_at, _key, { node, event }) => this.#inform(node, event) });

    const dependencies = this.#makeDependencies(chance);
    for (const specification of specifications) {
      this.#nodes.set(specification.id, new DirectNode(specification, this.#nodes.size, dependencies));
    }
    this.#awaitedNodes = [...this.#nodes.values()].filter(({ hosted }) => isAwaited(hosted, false));
  }

  #makeDependencies(chance: Chance): DirectDependencies {
    const { blobs, signer, pure, primitives = standInPrimitives } = this.#options;
    return {
      ports: {
        blobs,
        signer,
        transport: {
          peerOf: (id) => this.#nodes.get(id),
          send: (frame) => this.#deliver(frame),
          refuse({ from, kind }, reason) {
            throw new InvariantViolation(`${from} could not send its ${kind}: ${reason}`, { node: from });
          },
        },
        // No node restarts, so nothing that it saves is ever read.
        store: { save: (id, { key, ticket }) => this.#inform(id, { type: 'saved', key, ticket }) },
        compute: {
          compute: (id, command) => {
            this.#compute.begin(id, 0, command, 1);
            this.#tasks.add({ node: this.#requireNode(id), command });
          },
          clear: (id) => this.#compute.clear(id),
        },
      },
      cryptography: { primitives, blobs: blobsForActs(blobs) },
      pure,
      chance,
      recorder: this.#recorder,
      timers: this.#timers,
      readClock: () => this.#clockUs,
      onHonestObservation: (kind, data) => this.#followRounds(kind, data),
      onAnnouncement: (id, data) => this.#taps.overhearAnnounced(id, data),
    };
  }

  #requireNode(id: NodeId): DirectNode {
    return present(this.#nodes.get(id), 'the receiver of an input');
  }

  #inform(id: NodeId, event: InputEvent): void {
    this.#inputs.add({ node: this.#requireNode(id), event });
  }

  #deliver(sent: Frame): void {
    this.#taps.overhear(sent);
    const frame = this.#options.wire === 'bytes' ? readAgain(sent) : sent;
    const refusal = frame.isChecked === true ? undefined : this.#requireNode(frame.to).hosted.refusalOf(frame);
    if (refusal === undefined) this.#inform(frame.to, messageEvent(frame));
    else this.#recorder.reject(frame.to, refusal);
  }

  #followRounds(kind: string, data: ValueMap): void {
    const { closed, field } = this.#options.progress;
    if (kind !== closed || Number(data[field]) <= this.#closed.round) return;
    this.#closed = { round: Number(data[field]), atUs: this.#clockUs };
    this.#isAfterRoundDue = true;
  }

  /** Starts all nodes. */
  begin(): void {
    for (const node of this.#nodes.values()) {
      const { wrapping } = node.hosted;
      if (wrapping !== undefined) {
        this.#recorder.observe(node.id, 'world-adversary-started', { as: wrapping.definition.name });
      }
      node.start();
    }
  }

  /** Handles at most `limit` inputs. Messages and saves go before tasks, and tasks go before timers. */
  advance(limit: number): AdvanceResult {
    for (let count = 0; count < limit; count += 1) {
      if (this.#isAfterRoundDue) {
        this.#isAfterRoundDue = false;
        this.#options.afterRound({ all: this.#listRoots(), ofAdversaries: this.#listValuesOfAdversaries() });
      }

      const input = this.#inputs.take();
      if (input !== undefined) {
        input.node.handle(input.event);
      } else if (this.#awaitedNodes.every(({ hosted }) => hosted.finished)) {
        return { kind: 'done', why: 'concluded' };
      } else if (this.#tasks.first !== undefined) {
        // A task may take long, so the caller gets a chance to show progress, or to stop.
        const job = this.#tryCompleteTask();
        return job === undefined ? { kind: 'budget' } : { kind: 'waiting', job };
      } else if (!this.#tryFireTimer()) {
        return { kind: 'done', why: 'quiet' };
      }
    }
    return { kind: 'budget' };
  }

  /** Answers the oldest task. If another thread or process still computes it, returns its job instead. */
  #tryCompleteTask(): TaskJob | undefined {
    const { node, command } = this.#tasks.first!;
    const { task, key } = command;
    const job = this.#compute.findJob(node.id, 0, task, key)!;
    const answer = job.answer();
    if (answer === undefined) return job;

    this.#tasks.take();
    this.#compute.finish(node.id, 0, task, key);
    if ('refused' in answer) node.handle({ type: 'computeFailed', task, key, reason: answer.refused });
    else node.handle({ type: 'computed', task, key, result: answer.result });
    return undefined;
  }

  /** Moves the clocks to the next timer, and fires it. Returns false if waiting can no longer help. */
  #tryFireTimer(): boolean {
    const dueUs = this.#timers.nextAt;
    if (dueUs === undefined || dueUs > this.#closed.atUs + waitingUsMax) return false;
    this.#clockUs = dueUs;
    const { node, timer } = this.#timers.pop()!;
    node.fire(timer);
    return true;
  }

  *#listRoots(): Generator<Value> {
    yield* this.#options.pinned;
    for (const { hosted } of this.#nodes.values()) yield* hosted.values;
    for (const { event } of this.#inputs.waiting) yield event;
    yield* this.#compute.values();
  }

  *#listValuesOfAdversaries(): Generator<Value> {
    for (const { hosted } of this.#nodes.values()) if (!hosted.honest) yield* hosted.values;
  }

  // Questions about the run.

  get counters(): Counters {
    return this.#recorder.counters;
  }

  #listRunning(): DirectNode[] {
    return [...this.#nodes.values()].filter(({ hosted }) => !hosted.finished);
  }

  nodesUp(): number {
    return this.#listRunning().length;
  }

  waits(): readonly WaitingNode[] {
    return this.#listRunning().map(({ hosted }) => describeWaitingNode(hosted));
  }

  unfinished(): NodeId[] {
    return this.#awaitedNodes.filter(({ hosted }) => !hosted.finished).map(({ id }) => id);
  }

  listAbandoned(): NodeId[] {
    return [];
  }

  activeFaults(): string[] {
    return [];
  }
}
