/**
 * Recovers the states of live nodes by folding their journals, and shows them to the properties that read states.
 *
 * States are shown in the order in which their steps began. Live steps overlap, so a state waits until no step is under
 * way, and is marked if it does not belong to a consistent cut (see `StateData`).
 */
import { inVersion } from '../../host/actor.ts';
import type { NodeSpecification } from '../../host/node.ts';
import { InvariantViolation } from '../../kernel/assert.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { seedKey } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import { readNodeState, stateKindOf, type StateData } from '../../kernel/verdicts/node-states.ts';
import type { InputTaken, StepName } from '../../live/node/host/journal-entry.ts';
import type { PlacedEntry } from '../../live/node/storage/merged-journals.ts';
import type { Recorder } from '../../simulator/watching/recorder.ts';
import type { InjectorEvent } from './fault-injection/fault-injector.ts';
import { FoldedLife } from './folded-life.ts';

interface RunningNode {
  readonly life: FoldedLife;
  readonly incarnation: number;
  state?: ValueMap;
}

interface WaitingState {
  readonly node: NodeId;
  readonly data: StateData;
  readonly sequence: number;
  readonly at: Micros;
}

type Cast = ReadonlyMap<NodeId, NodeSpecification>;

interface FinishedLiveRun {
  readonly recorder: Recorder;
  readonly cast: Cast;
  readonly events: readonly InjectorEvent[];
  /** When the run began to stop its nodes. What the remaining ones do about that is not judged. */
  readonly overAt: Micros;
  /** Whether the judge has been given a step. */
  readonly isTold: (step: StepName) => boolean;
}

/** The clocks of one machine's processes differ by far less. A cause that takes longer is in no journal. */
const skewUsMax = 100_000;

/** Bounds the memory while a node is paused in the middle of a step. */
const waitingStatesMax = 10_000;

/** The draws of a fold concern only its frames, which go nowhere. */
const anyDraws = seedKey(0, 0);

type OrderedStop = { readonly node: NodeId; readonly at: Micros };

/** A node is down from the order that stops it. When its end is noted, a peer may already have taken its place. */
function stopsOf(event: InjectorEvent): OrderedStop[] {
  if (event.kind === 'killed') return [{ node: event.node, at: event.sentAt ?? event.at }];
  return event.kind === 'hit' && ['leave', 'upgrade'].includes(event.what) ? [event] : [];
}

/** Follows the honest nodes whose states a property reads. */
export class FoldedStates {
  readonly #run: FinishedLiveRun;
  readonly #watched: Cast;
  readonly #running = new Map<NodeId, RunningNode>();
  /** The stops that are still to come, reversed so that `pop()` gives the next. */
  readonly #stops: OrderedStop[];
  #waiting: WaitingState[] = [];
  /** Inputs whose causes come later by the clock of another process. */
  #earlyInputs: { readonly cause: StepName; readonly at: Micros }[] = [];

  private constructor(run: FinishedLiveRun, watched: Cast) {
    this.#run = run;
    this.#watched = watched;
    this.#stops = run.events.flatMap(stopsOf).sort((a, b) => b.at - a.at);
  }

  /** Undefined if no property reads a state. */
  static of(run: FinishedLiveRun): FoldedStates | undefined {
    const { cast, recorder } = run;
    const watched = [...cast].filter(([, { role, wrapping }]) => !wrapping && recorder.watches(stateKindOf(role.name)));
    return watched.length === 0 ? undefined : new FoldedStates(run, new Map(watched));
  }

  /** Takes an entry that the judge has just been given. */
  takeEntry({ node, incarnation, entry }: PlacedEntry, at: Micros): void {
    if (at > this.#run.overAt) return;

    while ((this.#stops.at(-1)?.at ?? Infinity) <= at) this.#stop(this.#stops.pop()!.node, at);
    if (entry.entry === 'input') {
      if (entry.cause !== null) this.#earlyInputs.push({ cause: entry.cause, at });
      this.#earlyInputs = this.#earlyInputs.filter((one) => !this.#run.isTold(one.cause) && at - one.at < skewUsMax);
    }

    const specification = this.#watched.get(node);
    const running = this.#running.get(node);
    if (entry.entry === 'life' && specification !== undefined) {
      this.#stop(node, at);
      const life = new FoldedLife(inVersion(specification, entry.version), entry, anyDraws, () => {});
      this.#running.set(node, { life, incarnation });
    } else if (running?.incarnation === incarnation) {
      if (entry.entry === 'input') this.#step(node, running, entry, at);
      else if (entry.entry === 'end') this.#stop(node, at);
      else if (entry.entry !== 'state') running.life.compare(entry);
    }

    if (this.#waiting.length >= waitingStatesMax || (this.#waiting.length > 0 && !this.#isAnyInStep())) this.flush();
  }

  /** Shows the waiting states. Only the last one can be level with the observations. */
  flush(): void {
    const level = this.#isAnyInStep() ? undefined : this.#waiting.at(-1);
    for (const waiting of this.#waiting) {
      const { node, data, sequence, at } = waiting;
      const marked: StateData = waiting === level ? data : { inconsistent: 'observations', ...data };
      this.#run.recorder.showState(this.#run.recorder.nodeOf(node), marked, sequence, at);
    }
    this.#waiting = [];
  }

  #isAnyInStep(): boolean {
    return [...this.#running.values()].some(({ life }) => life.isInStep);
  }

  #step(node: NodeId, running: RunningNode, entry: InputTaken, at: Micros): void {
    try {
      // A journal that lacks entries gives no more states.
      if (running.life.take(entry) !== undefined) return this.#stop(node, at);
    } catch (error) {
      // The live node crashed at this step, which the run reports.
      if (error instanceof InvariantViolation) return void this.#running.delete(node);
      throw error;
    }
    if (entry.input.event.type === 'start') return;

    running.state = readNodeState(running.life.node.charts[0]!, running.state);
    this.#enqueue(node, running.state, at);
  }

  #stop(node: NodeId, at: Micros): void {
    const running = this.#running.get(node);
    this.#running.delete(node);
    if (running !== undefined && !running.life.node.finished) this.#enqueue(node, null, at);
  }

  #enqueue(node: NodeId, state: ValueMap | null, at: Micros): void {
    const data: StateData = this.#earlyInputs.length > 0 ? { state, inconsistent: 'states' } : { state };
    this.#waiting.push({ node, data, sequence: this.#run.recorder.lastInput, at });
  }
}
