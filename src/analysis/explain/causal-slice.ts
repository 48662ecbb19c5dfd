/**
 * Selects the relevant steps of a failure's causal past.
 *
 * The past of any late event is nearly the whole run, since every heartbeat adds its sender's whole past. The slice
 * keeps only:
 * - *facts*: the steps that the finding names; if something failed to happen, the last progress and the last actions of
 *   waiting nodes.
 * - *chain*: the direct causes back from a fact (sending a message, arming a timer, requesting a save or task, the
 *   previous incarnation), until `depth` consecutive causes share no key with the failure, or a timer re-armed itself.
 * - *state*: on a node with a kept step, an earlier step that had a lasting effect (an observation, a save or its
 *   response, a restart) and shares a key with the failure. A key is a declared key field with its value, such as
 *   `round=5`, taken from those observations of a fact that the property watches (for a crash, from any input or output
 *   of the fact). A key that more than half of all steps have is ignored, unless there is no rarer key. If the facts
 *   have no keys, a step counts as sharing a key when it made an observation of a watched kind. Elections are included
 *   this way, because roles emit observations for them.
 * - *watched*: on such a node, the last step before each fact that made an observation of a watched kind, regardless of
 *   its keys.
 * - *life*: on such a node, every restart and what it restored from disk, because memory was lost there.
 * - *led to state*: `stateDepth` direct causes back from a state, watched or life step.
 *
 * Program order alone therefore keeps nothing. The slice also lists frames that are not in the past because they never
 * arrived. Such a frame is listed if a kept timer of its receiver was running, or if it ran between kept nodes and
 * shares a key with the failure. The main steps and the faults of the story (story/story.ts) are added to the slice.
 */
import { partitionPoint } from '../../kernel/collections/binary-search.ts';
import { compareNodeIds, type NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { CauseKind } from '../../run/direct-causes.ts';
import { directCauses } from './causal-past.ts';
import { keptBack, type FrameTrouble, type StepDetail, type StepDetails, type Strike } from './step-details.ts';
import type { LoggedStep, StepLog } from './step-log.ts';
import { addKeyPairs } from './step-words.ts';

/** Why a step was kept. */
export type Reason = 'fact' | 'chain' | 'state' | 'watched' | 'life' | 'led to state';

export interface SliceStep {
  readonly step: LoggedStep;
  /** Null if the step only links other steps and had no lasting effect. */
  readonly detail: StepDetail | null;
  /** The sender of the step's input message; null if the input was not a message. */
  readonly sender: NodeId | null;
  readonly reason: Reason;
}

export interface SliceEdge {
  readonly from: number;
  readonly to: number;
  /** `order` joins consecutive kept steps of one node, whether or not steps between them were omitted. */
  readonly kind: CauseKind | 'order';
  /** The faults that hit the frame of a message that arrived nevertheless. */
  readonly troubles: readonly FrameTrouble[];
}

export interface CausalSlice {
  /** In the order of time. */
  readonly steps: readonly SliceStep[];
  readonly edges: readonly SliceEdge[];
  /** Frames that did not arrive. */
  readonly missing: readonly FrameTrouble[];
  /** Faults that struck nodes of the slice before the failure. */
  readonly strikes: readonly Strike[];
  /** The keys of the failure, such as `round=5`. */
  readonly keys: readonly string[];
}

export interface SliceOptions {
  readonly facts: readonly number[];
  /** The facts whose observations give the keys; all of them by default. */
  readonly keyFacts?: readonly number[];
  /** The kinds of observation that the property watches; empty for a crash. */
  readonly watches: ReadonlySet<string>;
  readonly keyFields: ReadonlySet<string>;
  readonly depth: number;
  /** The main steps of the story, which count as state, and the ids of its faults. */
  readonly told?: { readonly steps: readonly number[]; readonly faults: ReadonlySet<string> };
}

/** Number of direct causes included for a step that is kept only for its lasting effect. */
const stateDepth = 2;

/** Maximum number of direct causes examined in one chain. */
export const chainMax = 1_000;

/** Computes the slice. `log` and `details` must come from the same run. */
export function causalSliceOf(log: StepLog, details: StepDetails, options: SliceOptions): CausalSlice {
  return new Slicer(log, details, options).slice();
}

class Slicer {
  readonly #log: StepLog;
  readonly #details: StepDetails;
  readonly #options: SliceOptions;
  readonly #keys = new Set<string>();
  readonly #kept = new Map<number, { readonly step: LoggedStep; readonly reason: Reason }>();
  /** By node: its last kept step. */
  readonly #lastKept = new Map<NodeId, number>();
  /** Details by node, in the order of time. */
  readonly #byNode = new Map<NodeId, StepDetail[]>();
  /** By node: the step up to which its past has been searched for steps with a lasting effect. */
  readonly #searched = new Map<NodeId, number>();

  constructor(log: StepLog, details: StepDetails, options: SliceOptions) {
    this.#log = log;
    this.#details = details;
    this.#options = options;
    for (const detail of details.steps.values()) {
      const nodeDetails = this.#byNode.get(detail.node);
      if (nodeDetails === undefined) this.#byNode.set(detail.node, [detail]);
      else nodeDetails.push(detail);
    }
    const { keyFacts = options.facts } = options;
    for (const fact of keyFacts) {
      for (const { kind, data } of details.steps.get(fact)?.records ?? []) {
        if (options.watches.has(kind)) addKeyPairs(data, options.keyFields, this.#keys, 1);
      }
    }
    if (options.watches.size === 0) {
      for (const fact of keyFacts) for (const pair of details.steps.get(fact)?.pairs ?? []) this.#keys.add(pair);
    }
    this.#dropCommonKeys();
  }

  #dropCommonKeys(): void {
    const counts = new Map([...this.#keys].map((key) => [key, 0]));
    for (const { pairs } of this.#details.steps.values()) {
      for (const key of this.#keys) if (pairs.includes(key)) counts.set(key, counts.get(key)! + 1);
    }
    const half = this.#details.steps.size / 2;
    const rare = [...counts].filter(([, count]) => count <= half).map(([key]) => key);
    if (rare.length === 0) return;
    this.#keys.clear();
    for (const key of rare) this.#keys.add(key);
  }

  slice(): CausalSlice {
    const { facts, depth } = this.#options;
    for (const fact of facts) this.#keep(fact, 'fact');
    for (const fact of facts) this.#keepChain(fact, depth, 'chain', { onward: true });
    for (const fact of facts) this.#keepLastWatched(fact);
    // Each pass may add further nodes, whose past the next pass searches.
    for (let keptCount = -1; keptCount !== this.#kept.size;) {
      keptCount = this.#kept.size;
      for (const [node, last] of [...this.#lastKept].sort(([a], [b]) => compareNodeIds(a, b))) {
        this.#keepState(node, last);
      }
    }
    for (const sequence of this.#options.told?.steps ?? []) this.#keep(sequence, 'state');
    const steps = this.#steps();
    const missing = this.#missing(steps);
    return { steps, edges: this.#edges(steps), missing, strikes: this.#strikes(steps), keys: [...this.#keys].sort() };
  }

  #keep(sequence: number, reason: Reason): boolean {
    const step = this.#kept.has(sequence) ? undefined : this.#log.step(sequence);
    if (step === undefined) return false;
    this.#kept.set(sequence, { step, reason });
    this.#lastKept.set(step.node, Math.max(this.#lastKept.get(step.node) ?? -1, sequence));
    return true;
  }

  /** Keeps `depth` direct causes of a step. With `onward`, the count restarts at each cause that shares a key. */
  #keepChain(effectSequence: number, depth: number, reason: Reason, { onward = false } = {}): void {
    let step = this.#log.step(effectSequence);
    if (step === undefined) return;
    let remainingDepth = depth;
    for (const cause of directCauses(this.#log, step, chainMax)) {
      const isRearmedTimer: boolean =
        step!.causedBy === 'timer' && cause.causedBy === 'timer' && cause.event === step!.event;
      if (remainingDepth === 0) return;
      this.#keep(cause.sequence, reason);
      // The chain of a timer that re-arms itself leads back to the start of its node and adds no information.
      if (isRearmedTimer) return;
      remainingDepth =
        onward && this.#sharesKey(this.#details.steps.get(cause.sequence)?.pairs) ? depth : remainingDepth - 1;
      step = cause;
    }
  }

  #keepLastWatched(fact: number): void {
    const node = this.#log.step(fact)?.node;
    const nodeDetails = this.#byNode.get(node ?? '') ?? [];
    const last = nodeDetails.findLast(({ sequence, records }) => sequence < fact && this.#recordedWatched(records));
    if (last !== undefined && this.#keep(last.sequence, 'watched')) {
      this.#keepChain(last.sequence, stateDepth, 'led to state');
    }
  }

  #recordedWatched(records: StepDetail['records']): boolean {
    return records.some(({ kind }) => this.#options.watches.has(kind));
  }

  #keepState(node: NodeId, until: number): void {
    const from = this.#searched.get(node) ?? -1;
    if (until <= from) return;
    this.#searched.set(node, until);
    for (const detail of this.#byNode.get(node) ?? []) {
      if (detail.sequence <= from) continue;
      if (detail.sequence >= until) break;
      const reason = this.#findReason(detail);
      if (reason !== undefined && this.#keep(detail.sequence, reason)) {
        this.#keepChain(detail.sequence, stateDepth, 'led to state');
      }
    }
  }

  #findReason({ sequence, records, saves, settles, pairs }: StepDetail): Reason | undefined {
    const step = this.#log.step(sequence);
    if (step === undefined) return undefined;
    if (step.event === 'start' || step.event === 'restored') return settles ? 'life' : undefined;
    if (records.length === 0 && saves.length === 0 && !settles) return undefined;
    if (this.#keys.size === 0) return this.#recordedWatched(records) ? 'state' : undefined;
    const shares = settles && step.cause !== null ? this.#sharesKey(this.#details.steps.get(step.cause)?.pairs) : false;
    return shares || this.#sharesKey(pairs) ? 'state' : undefined;
  }

  #sharesKey(pairs: readonly string[] | undefined): boolean {
    if (pairs === undefined) return false;
    for (const pair of pairs) if (this.#keys.has(pair)) return true;
    return false;
  }

  #steps(): SliceStep[] {
    return Array.from(Float64Array.from(this.#kept.keys()).sort(), (sequence) => {
      const { step, reason } = this.#kept.get(sequence)!;
      const cause = step.causedBy === 'message' && step.cause !== null ? this.#log.step(step.cause) : undefined;
      return { step, detail: this.#details.steps.get(sequence) ?? null, sender: cause?.node ?? null, reason };
    });
  }

  #edges(steps: readonly SliceStep[]): SliceEdge[] {
    const edges: SliceEdge[] = [];
    const latest = new Map<NodeId, number>();
    const troubles = Map.groupBy(this.#details.troubles, ({ cause }) => cause);
    for (const { step } of steps) {
      const { sequence, node, cause, causedBy, event } = step;
      const joined = cause !== null && this.#kept.has(cause);
      if (joined) {
        const causeTrouble = causedBy === 'message' ? troubles.get(cause) : undefined;
        const frameTroubles = causeTrouble?.filter(({ to, kind }) => to === node && kind === event) ?? [];
        edges.push({ from: cause, to: sequence, kind: causedBy, troubles: frameTroubles });
      }
      const before = latest.get(node);
      if (before !== undefined && !(joined && before === cause)) {
        edges.push({ from: before, to: sequence, kind: 'order', troubles: [] });
      }
      latest.set(node, sequence);
    }
    return edges;
  }

  #missing(steps: readonly SliceStep[]): FrameTrouble[] {
    const nodes = new Set(steps.map(({ step }) => step.node));
    const waits = this.#waitsByNode(steps);
    const last = steps.at(-1)?.step.at ?? 0;
    return this.#details.troubles.filter((trouble) => {
      if (!keptBack(trouble) || trouble.at > last) return false;
      if (nodes.has(trouble.from) && nodes.has(trouble.to) && this.#sharesKey(pairsOfKey(trouble.key))) return true;
      if (!nodes.has(trouble.from)) return false;
      return waits.get(trouble.to)?.has(trouble.at) ?? false;
    });
  }

  /** By node: the periods in which its kept timers ran, from arming to firing. */
  #waitsByNode(steps: readonly SliceStep[]): ReadonlyMap<NodeId, Spans> {
    const waits = new Map<NodeId, Spans>();
    // Steps come in the order of time, so the spans of a node come in the order of their ends.
    for (const { step } of steps) {
      const armed = step.causedBy === 'timer' && step.cause !== null ? this.#log.step(step.cause) : undefined;
      if (armed === undefined) continue;
      let spans = waits.get(step.node);
      if (spans === undefined) waits.set(step.node, (spans = new Spans()));
      spans.add(armed.at, step.at);
    }
    return waits;
  }

  #strikes(steps: readonly SliceStep[]): Strike[] {
    const nodes = new Set(steps.map(({ step }) => step.node));
    const last = steps.at(-1)?.step.at ?? 0;
    const { strikes, troubles } = this.#details;
    const strikesInSlice = strikes.filter(({ node, at }) => nodes.has(node) && at <= last);
    const { told } = this.#options;
    if (told === undefined) return strikesInSlice;
    const onFrames = troubles.flatMap(({ at, to, fault, fate }) =>
      fault === null ? [] : { at, node: to, fault, what: fate },
    );
    const listed = new Set(strikesInSlice.map(({ fault }) => fault));
    const storyFaultHits = [...strikes, ...onFrames].filter(
      ({ fault, at }) => told.faults.has(fault) && !listed.has(fault) && at <= last,
    );
    return [
      ...strikesInSlice,
      ...Array.from(Map.groupBy(storyFaultHits, ({ fault }) => fault).values(), (hits) => hits[0]!),
    ];
  }
}

/**
 * Time intervals, added in order of end time. Overlapping intervals are merged, so that a lookup is a binary search.
 */
class Spans {
  readonly #spans: { from: Micros; to: Micros }[] = [];

  add(from: Micros, to: Micros): void {
    let first = from;
    while (this.#spans.length > 0 && this.#spans.at(-1)!.to >= first) first = Math.min(first, this.#spans.pop()!.from);
    this.#spans.push({ from: first, to });
  }

  has(at: Micros): boolean {
    const first = partitionPoint(this.#spans.length, (index) => this.#spans[index]!.to < at);
    return first < this.#spans.length && this.#spans[first]!.from <= at;
  }
}

const pairsOfKey = (key: string): readonly string[] => (key === '' ? [] : key.split(' '));
