/**
 * The search for a sequential order of a long history with many open calls.
 *
 * It is Lowe's just-in-time linearization (2017): a call takes effect only when an answer needs it. Each answer has a
 * layer, with the configurations in which all earlier answers are explained. A depth-first search, as in
 * linearization-search.ts, tries every subset of the open calls before it takes back a choice. This one shares its
 * effort among the latest layers, and drops a configuration if another can do all that it can.
 *
 * It cannot replace that search: the public `linearize` returns the order that it found, takes lists of predecessors
 * instead of ranks, and counts `stepsMax` in applications. This one keeps no order, and skips writes that no call saw.
 */
import type { Behaviour, Call } from './calls.ts';

/** A call that was not declined, as the search sees it. */
export interface Operation extends Behaviour {
  readonly call: Call;
  readonly begun: number;
  /** The rank of its answer; infinite for an open call. */
  readonly ended: number;
  readonly result: string | null;
  /** Whether an order may leave it out, although it was answered. */
  readonly isOptional: boolean;
  readonly turn?: Turn;
}

/**
 * A guess at the order (item-order.ts): a write waits for each one under way whose `latest` is below its `earliest`.
 */
export interface Turn {
  readonly earliest: number;
  readonly latest: number;
}

/** An operation with its bit in the sets of a configuration. */
interface Member {
  readonly operation: Operation;
  readonly bit: bigint;
}

interface Configuration {
  readonly state: string;
  /** The calls under way that have taken effect, apart from reads. */
  readonly written: bigint;
  /** The reads under way that have met their result. */
  readonly read: bigint;
  /** The open calls that have taken effect. */
  readonly spent: bigint;
  /** The rank of the latest overwrite. An overwrite that had begun by then may have come, unseen, just before it. */
  readonly overwrittenAt: number;
  /** Whether an overwrite came early and no call has depended on it yet. */
  readonly isUnseen: boolean;
}

/** Which calls to try next in a configuration: the answered one, the others under way, or the open ones. */
interface Attempt {
  readonly from: Configuration;
  readonly calls: 'answered' | 'underWay' | 'open';
  readonly depth: number;
}

interface Layer {
  readonly index: number;
  readonly answered: Member;
  /** Calls under way, the answered one among them. Writes are in the order of their answers. */
  readonly reads: readonly Member[];
  readonly writes: readonly Member[];
  readonly seen: Map<string, Configuration[]>;
  /** By depth: a short way to explain the answer is tried before a long one. */
  readonly attempts: (Attempt[] | undefined)[];
  size: number;
}

export type SearchEnd = 'ordered' | 'impossible' | 'undecided';

/** Above this many configurations, the layers before the latest `keptLayers` are forgotten. */
const configurationsMax = 200_000;
const keptLayers = 1_024;
/** With this many, the search gives up, even if it has steps left. */
const heldConfigurationsMax = 400_000;
/** An open call counts as this many calls under way, because it can be spent only once. */
const openCallDepth = 3;
const otherResultsMax = 16;

export class OrderSearch {
  /** Applications of calls and comparisons of configurations so far. */
  steps = 0;
  readonly #byEnd: readonly Operation[];
  readonly #byBeginning: readonly Operation[];
  /** Open calls that can stand in for each other, each group in the order of their beginnings. */
  readonly #openGroups: readonly (readonly Member[])[];
  readonly #openChanges: readonly (readonly Member[])[];
  readonly #layers = new Map<number, Layer>();
  readonly #otherResults = new Map<Operation, Set<string>>();
  readonly #hasTurns: boolean;
  #begun = 0;
  #oldest = 0;
  #front = -1;
  #stepsAtFront = 0;
  #configurations = 0;
  #hasForgottenAttempts = false;

  /** Only the answers up to the rank `until` have to be explained. */
  constructor(start: string, operations: readonly Operation[], until: number = Infinity) {
    const inOrder = operations.toSorted((a, b) => a.begun - b.begun);
    this.#byBeginning = inOrder.filter(({ ended }) => ended < Infinity);
    this.#byEnd = this.#byBeginning.filter(({ ended }) => ended <= until).sort((a, b) => a.ended - b.ended);
    const open = inOrder
      .filter(({ ended, effect }) => ended === Infinity && effect !== 'reads')
      .map((operation, index) => ({ operation, bit: 1n << BigInt(index) }));
    // The last group is tried first, and a call of the largest is the least likely to be missed later.
    this.#openGroups = [...Map.groupBy(open, ({ operation }) => operation.likeness).values()].sort(
      (a, b) => a.length - b.length,
    );
    this.#openChanges = this.#openGroups.filter(([first]) => first!.operation.effect === 'changes');
    this.#hasTurns = operations.some(({ turn }) => turn !== undefined);
    this.#enter(0, { state: start, written: 0n, read: 0n, spent: 0n, overwrittenAt: -1, isUnseen: false });
  }

  /** The first answer that no order has explained, unless the search has ended as `ordered`. */
  get unexplained(): Operation {
    return this.#byEnd[this.#front]!;
  }

  /** Results that the unexplained call gave in the states that were tried. */
  get otherResults(): readonly string[] {
    return [...(this.#otherResults.get(this.unexplained) ?? [])];
  }

  /** Searches until one answer has taken `answerSteps` steps, or all have taken `stepsMax`. It can be called again. */
  run(answerSteps: number, stepsMax: number): SearchEnd {
    while (this.#front < this.#byEnd.length) {
      const end = this.#explainFront(Math.min(this.#stepsAtFront + answerSteps, stepsMax));
      if (end !== 'ordered') return end;
      this.#forgetOldLayers();
    }
    return 'ordered';
  }

  /** Each round goes further back, and deeper into each layer. */
  #explainFront(stepsMax: number): SearchEnd {
    const front = this.#front;
    // After a good guess, no earlier choice has to be taken back.
    const halfway = this.#hasTurns ? (this.steps + stepsMax) / 2 : 0;
    while (this.steps < halfway && this.#attemptNext(this.#layers.get(front)!, Infinity)) {
      if (this.#front > front) return 'ordered';
    }
    for (let [span, share, depthMax] = [1, 64, 1]; ; [span, share, depthMax] = [span * 3, share * 3, depthMax + 1]) {
      const first = Math.max(this.#oldest, front + 1 - span);
      let isExhausted = first === this.#oldest;
      for (let index = first; index <= front; index += 1) {
        const layer = this.#layers.get(index)!;
        const until = Math.min(this.steps + share, stepsMax);
        while (this.steps < until && this.#attemptNext(layer, depthMax > openCallDepth ? Infinity : depthMax)) {
          if (this.#front > front) return 'ordered';
          if (this.#configurations > heldConfigurationsMax) return 'undecided';
        }
        if (hasAttempts(layer)) isExhausted = false;
      }
      if (isExhausted) return this.#hasForgottenAttempts ? 'undecided' : 'impossible';
      if (this.steps >= stepsMax) return 'undecided';
    }
  }

  /** Makes the shallowest attempt of a layer; false if there is none. */
  #attemptNext(layer: Layer, depthMax: number): boolean {
    const attempt = layer.attempts.find((waiting, depth) => depth <= depthMax && (waiting?.length ?? 0) > 0)?.pop();
    if (attempt === undefined) return false;
    this.steps += 1;
    if (attempt.calls === 'answered') this.#tryAnswered(layer, attempt);
    else if (attempt.calls === 'underWay') this.#tryUnderWay(layer, attempt);
    else this.#tryOpen(layer, attempt);
    return true;
  }

  #tryAnswered(layer: Layer, { from, depth }: Attempt): void {
    const { operation, bit } = layer.answered;
    if (((from.written | from.read) & bit) !== 0n) return this.#leave(layer, from);
    const mayBeHidden = operation.effect === 'overwrites' && operation.begun <= from.overwrittenAt;
    if (!from.isUnseen && (mayBeHidden || operation.isOptional)) this.#leave(layer, from);
    const after = operation.effect === 'reads' ? undefined : this.#applied(layer, from, layer.answered);
    if (after !== undefined) this.#leave(layer, after);
    if (layer.writes.length > 0) plan(layer, { from, calls: 'underWay', depth: depth + 1 });
    if (this.#openGroups.length > 0) plan(layer, { from, calls: 'open', depth: depth + openCallDepth });
  }

  #tryUnderWay(layer: Layer, { from, depth }: Attempt): void {
    for (const member of layer.writes.toReversed()) {
      if (member === layer.answered || (from.written & member.bit) !== 0n) continue;
      this.#keep(layer, this.#applied(layer, from, member), depth);
    }
  }

  #tryOpen(layer: Layer, { from, depth }: Attempt): void {
    const now = layer.answered.operation.ended;
    for (const group of from.isUnseen ? this.#openChanges : this.#openGroups) {
      if (group[0]!.operation.begun > now) continue;
      const member = group.find(({ bit }) => (from.spent & bit) === 0n);
      if (member === undefined || member.operation.begun > now) continue;
      this.#keep(layer, this.#applied(layer, from, member), depth);
    }
  }

  /** The configuration after a write; undefined if its result is another, or if it is of no use now. */
  #applied(layer: Layer, from: Configuration, { operation, bit }: Member): Configuration | undefined {
    const overwrites = operation.effect === 'overwrites';
    if (overwrites && from.isUnseen) return undefined;
    if (operation.turn !== undefined && mustWait(operation.turn, layer, from)) return undefined;
    const state = this.#stateAfter(operation, from.state);
    const isOpen = operation.ended === Infinity;
    if (state === undefined || (isOpen && !overwrites && state === from.state)) return undefined;
    const read = this.#readIn(layer, state, from.read);
    const after = {
      state,
      written: isOpen ? from.written : from.written | bit,
      read,
      spent: isOpen ? from.spent | bit : from.spent,
      overwrittenAt: overwrites ? layer.answered.operation.ended : from.overwrittenAt,
      isUnseen: overwrites && read === from.read,
    };
    return overwrites ? this.#withHiddenWrites(layer, after) : after;
  }

  /** A write whose reads have all begun is best placed now, with them, just before the latest overwrite. */
  #withHiddenWrites(layer: Layer, after: Configuration): Configuration {
    let { written, read } = after;
    for (const { operation, bit } of layer.writes) {
      if ((operation.lastReadAt ?? Infinity) > after.overwrittenAt || (written & bit) !== 0n) continue;
      written |= bit;
      read = this.#readIn(layer, operation.apply(after.state).state, read);
    }
    return written === after.written ? after : { ...after, written, read };
  }

  #stateAfter(operation: Operation, before: string): string | undefined {
    const { state, result, steps = 1 } = operation.apply(before);
    this.steps += steps;
    if (operation.result === null || operation.result === result) return state;
    const others = this.#otherResults.get(operation);
    if (others !== undefined && others.size < otherResultsMax) others.add(result);
    return undefined;
  }

  /** A read takes effect as soon as it fits, which rules out nothing. */
  #readIn({ reads }: Layer, state: string, before: bigint): bigint {
    let read = before;
    for (const { operation, bit } of reads) {
      if ((read & bit) === 0n && this.#stateAfter(operation, state) !== undefined) read |= bit;
    }
    return read;
  }

  #leave({ index, answered: { bit } }: Layer, from: Configuration): void {
    this.#enter(index + 1, { ...from, written: from.written & ~bit, read: from.read & ~bit, isUnseen: false });
  }

  #enter(index: number, from: Configuration): void {
    if (index > this.#front) this.#advance();
    const layer = this.#layers.get(index);
    if (layer !== undefined) this.#keep(layer, { ...from, read: this.#readIn(layer, from.state, from.read) }, 0);
  }

  #keep(layer: Layer, from: Configuration | undefined, depth: number): void {
    if (from === undefined || (from.isUnseen && !this.#hasChanges(layer))) return;
    const key = `${from.written} ${from.state}`;
    const rivals = layer.seen.get(key) ?? [];
    this.steps += rivals.length >> 2;
    if (rivals.some((rival) => dominates(rival, from))) return;
    layer.seen.set(key, [...rivals.filter((rival) => !dominates(from, rival)), from]);
    layer.size += 1;
    this.#configurations += 1;
    plan(layer, { from, calls: 'answered', depth });
  }

  /** Whether any write of a layer depends on the state before it. */
  #hasChanges({ writes }: Layer): boolean {
    return this.#openChanges.length > 0 || writes.some(({ operation }) => operation.effect === 'changes');
  }

  /** Opens the layer of the next answer. */
  #advance(): void {
    const last = this.#layers.get(this.#front);
    if (last !== undefined) this.#otherResults.delete(last.answered.operation);
    this.#front += 1;
    this.#stepsAtFront = this.steps;
    const next = this.#byEnd[this.#front];
    if (next === undefined) return;
    const members = last === undefined ? [] : [...last.reads, ...last.writes].filter((one) => one !== last.answered);
    let taken = members.reduce((bits, { bit }) => bits | bit, 0n);
    for (; (this.#byBeginning[this.#begun]?.begun ?? Infinity) <= next.ended; this.#begun += 1) {
      const operation = this.#byBeginning[this.#begun]!;
      const lowestFreeBit = ~taken & (taken + 1n);
      taken |= lowestFreeBit;
      members.push({ operation, bit: lowestFreeBit });
      if (operation.result !== null) this.#otherResults.set(operation, new Set());
    }
    members.sort((a, b) => a.operation.ended - b.operation.ended);
    this.#layers.set(this.#front, {
      index: this.#front,
      answered: members[0]!,
      reads: members.filter(({ operation }) => operation.effect === 'reads'),
      writes: members.filter(({ operation }) => operation.effect !== 'reads'),
      seen: new Map(),
      attempts: [],
      size: 0,
    });
  }

  #forgetOldLayers(): void {
    while (this.#configurations > configurationsMax && this.#front - this.#oldest > keptLayers) {
      const layer = this.#layers.get(this.#oldest)!;
      this.#hasForgottenAttempts ||= hasAttempts(layer);
      this.#configurations -= layer.size;
      this.#layers.delete(this.#oldest);
      this.#oldest += 1;
    }
  }
}

function plan({ attempts }: Layer, attempt: Attempt): void {
  const waiting = attempts[attempt.depth];
  if (waiting === undefined) attempts[attempt.depth] = [attempt];
  else waiting.push(attempt);
}

const mustWait = ({ earliest }: Turn, { writes }: Layer, { written }: Configuration): boolean =>
  writes.some(({ operation, bit }) => (operation.turn?.latest ?? Infinity) < earliest && (written & bit) === 0n);

const hasAttempts = ({ attempts }: Layer): boolean => attempts.some((waiting) => (waiting?.length ?? 0) > 0);

/** Whether `a` can go on in every way that `b` can. Both have the same state and the same writes. */
const dominates = (a: Configuration, b: Configuration): boolean =>
  a.overwrittenAt >= b.overwrittenAt &&
  (b.isUnseen || !a.isUnseen) &&
  (a.read & b.read) === b.read &&
  (a.spent & b.spent) === a.spent;
