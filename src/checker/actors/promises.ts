/**
 * Makes properties over observations part of the checker's states. Here, a *promise* is such a property, and has
 * nothing to do with JavaScript's `Promise`.
 *
 * A property is *settled* once an `always` is violated, or a `sometimes` or `eventually` is fulfilled. It then drops
 * its own state, so that states which differ only in that past count as one.
 */
import { locateThrown, describeThrown } from '../../host/describe-thrown.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import {
  applyProperty,
  PropertyFailed,
  startProperty,
  type Observation,
  type PropertyOutcome,
  type Property,
} from '../../kernel/properties.ts';
import { looksLike } from '../../kernel/text/misspelt.ts';
import { copyOf } from '../../kernel/values/plain-values.ts';
import { fromPlain, toPlain } from '../../kernel/values/rich-values.ts';
import { timelineLines } from '../../kernel/verdicts/call-timeline.ts';
import { isWorldKind, worldKinds } from '../../kernel/verdicts/world-kinds.ts';
import { PairMemory } from './pair-memory.ts';
import { PartTable } from './parts.ts';
import { CheckRefused } from './refused.ts';
import type { CheckedNode } from './system.ts';

/** World observations that a run makes and the checker does not, because they are not part of any state. */
const neverTold = new Set(['world-restored', 'world-save-acknowledged', 'world-left', 'world-run-ended']);

/** What a property remembers, or why it is settled. */
type PromiseState = { readonly open: Value } | { readonly settled: string };

export class Promises {
  readonly properties: readonly Property[];
  readonly #nodes: readonly CheckedNode[];
  readonly #watched: Set<string>;
  /** Kinds that no property has to look at. */
  readonly #passedOver: Set<string>;
  readonly #observations = new PartTable();
  readonly #states: readonly PartTable[];
  readonly #folded: readonly PairMemory<number>[];

  constructor(properties: readonly Property[], nodes: readonly CheckedNode[]) {
    const parts = nodes.flatMap(({ role }) => [role, ...role.protocols]);
    const declared = new Set(parts.flatMap(({ records }) => Object.keys(records ?? {})));
    for (const { name, watches } of properties) {
      const untold = watches.find((kind) => neverTold.has(kind));
      if (untold !== undefined) {
        throw new CheckRefused(`"${name}" watches ${untold}, which the model checker does not observe`);
      }
      for (const kind of watches) this.#checkWatched(name, kind, declared);
    }
    this.properties = properties;
    this.#nodes = nodes;
    this.#watched = new Set(properties.flatMap(({ watches }) => watches));
    this.#passedOver = declared;
    this.#states = properties.map(() => new PartTable());
    this.#folded = properties.map(() => new PairMemory<number>());
  }

  /** Numbers observations of these kinds, even if no property looks at them. */
  watch(...kinds: readonly string[]): void {
    for (const kind of kinds) this.#watched.add(kind);
  }

  /** The numbers with which a path begins, one per property. */
  first(): number[] {
    return this.properties.map((property, index) =>
      this.#states[index]!.numberOf({ open: toPlain(startProperty(property)) }),
    );
  }

  /** The number of an observation; undefined when no property looks at its kind. */
  observed(node: number, kind: string, data: ValueMap, at: number = 0): number | undefined {
    if (this.#watched.has(kind)) return this.#observations.numberOf({ node, kind, data, ...(at > 0 && { at }) });
    if (!this.#passedOver.has(kind)) this.#passOver(node, kind);
    return undefined;
  }

  observationOf(number: number): {
    readonly node: number;
    readonly kind: string;
    readonly data: ValueMap;
    readonly at?: number;
  } {
    return this.#observations.valueOf(number) as { node: number; kind: string; data: ValueMap };
  }

  /** A misspelt kind would hide a violation; other undeclared kinds are allowed (scenario/observation-kinds). */
  #checkWatched(name: string, kind: string, declared: ReadonlySet<string>): void {
    if (declared.has(kind) || Object.hasOwn(worldKinds, kind)) return;
    const right = [...declared, ...Object.keys(worldKinds)].find((one) => looksLike(kind, one));
    if (right === undefined && !isWorldKind(kind)) return;
    const meant = right === undefined ? '' : `; did you mean "${right}"?`;
    throw new CheckRefused(`"${name}" watches "${kind}", which no role declares under "records"${meant}`);
  }

  #passOver(node: number, kind: string): void {
    const awaited = [...this.#watched].find((one) => looksLike(kind, one));
    if (awaited !== undefined) {
      const { role } = this.#nodes[node]!;
      throw new CheckRefused(
        `the role ${role.name} records "${kind}", which it does not declare, and "${awaited}" is waited for`,
      );
    }
    this.#passedOver.add(kind);
  }

  /** The state of one property after an observation. */
  after(index: number, state: number, observation: number): number {
    return this.#folded[index]!.of(state, observation, () => this.#fold(index, state, observation));
  }

  #fold(index: number, state: number, number: number): number {
    const states = this.#states[index]!;
    const before = states.valueOf(state) as PromiseState;
    const property = this.properties[index]!;
    const { node, kind, data, at = 0 } = this.observationOf(number);
    if ('settled' in before || !property.watches.includes(kind)) return state;
    const { id, role } = this.#nodes[node]!;
    const observation: Observation = {
      sequence: 0,
      at,
      node: id,
      role: role.name,
      honest: true,
      kind,
      data: copyOf(data),
    };
    // A property changes its state in place, and this one belongs to all states that share it.
    const open = fromPlain(structuredClone(before.open)) as Value;
    const outcome = this.#ask(property, open, observation);
    if (outcome.isUndecided === true) throw new CheckRefused(`"${property.name}" is ${outcome.because ?? 'undecided'}`);
    const settled = outcome.applies && outcome.holds !== (property.kind === 'always');
    if (!settled) return states.numberOf({ open: toPlain(open) });
    if (property.kind !== 'always') return states.numberOf({ settled: 'fulfilled' });
    const lines = [outcome.because ?? 'it does not hold', ...timelineLines(outcome.timeline)];
    return states.numberOf({ settled: lines.join('\n') });
  }

  #ask(property: Property, state: Value, observation: Observation): PropertyOutcome {
    try {
      return applyProperty(property, state, observation);
    } catch (error) {
      if (!(error instanceof PropertyFailed)) throw error;
      const thrown = error.cause === undefined ? '' : `: ${describeThrown(error.cause)}${locateThrown(error.cause)}`;
      throw new CheckRefused(`the expectation "${property.name}" is wrong: ${error.message}${thrown}`);
    }
  }

  isSettled(index: number, state: number): boolean {
    return 'settled' in (this.#states[index]!.valueOf(state) as PromiseState);
  }

  /** Why a violated `always` does not hold. */
  because(index: number, state: number): string {
    const value = this.#states[index]!.valueOf(state) as PromiseState;
    return 'settled' in value ? value.settled : '';
  }

  /** What a property that is not settled remembers. */
  openOf(index: number, state: number): Value {
    return (this.#states[index]!.valueOf(state) as { open: Value }).open;
  }

  stateOf(index: number, state: number): Value {
    return this.#states[index]!.valueOf(state);
  }

  numberOf(index: number, state: Value): number {
    return this.#states[index]!.numberOf(state);
  }
}
