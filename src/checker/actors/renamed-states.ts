/**
 * States of a system with interchangeable nodes renamed, for the checker's symmetry.
 *
 * A renaming is applied to each part once: to a node's state, a frame, what a property remembers. A
 * renamed state is looked up part by part, so that trying all renamings of a state costs a few lookups.
 */
import { listLookupEntries, withItem, type Lookup } from '../../authoring/actors/handlers/lookup.ts';
import { assert } from '../../kernel/assert.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { Message } from '../../kernel/contract.ts';
import { isRecord } from '../../kernel/values/rich-values.ts';
import type { Renaming, Symmetry } from '../model.ts';
import type { ActorSystem } from './actor-model.ts';
import type { NodeState } from './node-states.ts';
import { PartTable } from './parts.ts';
import { ValueRenaming } from './renamed-values.ts';
import type { CheckedState } from './state-layout.ts';

/** The symmetry of a system's interchangeable nodes; undefined where it declares none. */
export function symmetryOf(system: ActorSystem): Symmetry<CheckedState> | undefined {
  const { interchangeable = [], nodes } = system.system;
  if (interchangeable.length === 0) return undefined;
  const groups = interchangeable.map((ids) => ids.map((id) => system.frames.placeOf(id)));
  for (const group of groups) {
    assert(
      new Set(group.map((place) => nodes[place]!.role)).size === 1,
      'interchangeable nodes must have the same role',
    );
  }
  const states = new RenamedStates(system);
  return {
    nodes: nodes.length,
    groups,
    renamed: (state, renaming) => states.renamed(state, renaming),
    fingerprintRenamed: (state, renaming, words) => {
      for (const word of states.renamed(state, renaming)) words.word(word);
    },
    look: (state, node) => states.look(state, node),
  };
}

/** Renamed part numbers by their old ones; a part that was not renamed yet has none. */
type Memory = Map<number, number>;

/** What is remembered of one renaming. */
interface Known {
  readonly values: ValueRenaming;
  readonly newNumberOf: readonly number[];
  readonly nodes: readonly Memory[];
  readonly inboxes: Memory;
  readonly properties: readonly Memory[];
}

class RenamedStates {
  readonly #system: ActorSystem;
  readonly #known: (Known | undefined)[] = [];
  readonly #looks: readonly Memory[];
  readonly #looksLike = new PartTable();

  constructor(system: ActorSystem) {
    this.#system = system;
    this.#looks = system.nodes.map(() => new Map());
  }

  renamed(state: CheckedState, renaming: Renaming): CheckedState {
    if (renaming.index === 0) return state;
    const known = this.#knowing(renaming);
    const { layout } = this.#system;
    const after = state.slice();
    for (let place = 0; place < layout.nodes; place += 1) {
      const to = known.newNumberOf[place]!;
      after[to] = recallOrCompute(known.nodes[place]!, state[place]!, (number) => this.#node(known, place, number));
      const inbox = state[layout.inboxAt(place)]!;
      after[layout.inboxAt(to)] = recallOrCompute(known.inboxes, inbox, (number) => this.#inbox(known, number));
    }
    for (let index = 0; index < layout.properties; index += 1) {
      const at = layout.propertyAt(index);
      after[at] = recallOrCompute(known.properties[index]!, state[at]!, (number) =>
        this.#property(known, index, number),
      );
    }
    const side = layout.cutOf(state);
    if (side !== 0) layout.setCut(after, renamedSide(side, known.newNumberOf));
    return after;
  }

  /** A signature of a node that ignores names: its chart state and the amount of pending work. */
  look(state: CheckedState, place: number): number {
    const { layout, inboxes } = this.#system;
    const shape = recallOrCompute(this.#looks[place]!, state[place]!, (number) => this.#shape(place, number));
    const waiting = inboxes.framesOf(state[layout.inboxAt(place)]!).length;
    return shape * 0x1_0000 + waiting;
  }

  #shape(place: number, number: number): number {
    const { states } = this.#system.nodes[place]!;
    const { snapshot, incarnation, timers, records, saves, tasks, failure } = states.stateOf(number);
    const value = snapshot < 0 ? null : (states.persisted(snapshot) as { value: Value }).value;
    const counts = [incarnation, timers.length, Object.keys(records).length, saves.length, tasks.length];
    return this.#looksLike.numberOf([value, counts, failure !== '']);
  }

  #knowing({ index, newNumberOf }: Renaming): Known {
    let known = this.#known[index];
    if (known === undefined) {
      const ids = this.#system.system.nodes.map(({ id }) => id);
      const moved = ids.flatMap((id, place) =>
        newNumberOf[place] === place ? [] : [[id, ids[newNumberOf[place]!]!] as const],
      );
      known = {
        values: new ValueRenaming(new Map(moved), this.#system.system.setsOfNodes ?? []),
        newNumberOf: [...newNumberOf],
        nodes: ids.map(() => new Map()),
        inboxes: new Map(),
        properties: this.#system.promises.properties.map(() => new Map()),
      };
      this.#known[index] = known;
    }
    return known;
  }

  #node({ values, newNumberOf }: Known, place: number, number: number): number {
    const from = this.#system.nodes[place]!.states;
    const to = this.#system.nodes[newNumberOf[place]!]!.states;
    const { snapshot, ...rest } = from.stateOf(number);
    const renamed =
      snapshot < 0 ? snapshot : to.numberOfPersisted(withTimersInOrder(values.of(from.persisted(snapshot))));
    const others = values.of(rest) as Omit<NodeState, 'snapshot'>;
    const timers = others.timers.toSorted(([a], [b]) => (a < b ? -1 : 1));
    return to.numberOf({ ...others, timers, snapshot: renamed });
  }

  #inbox({ values, newNumberOf }: Known, number: number): number {
    const { frames, inboxes } = this.#system;
    return inboxes.numberOf(
      inboxes.framesOf(number).map((frame) => {
        const { from, incarnation, to, message } = frames.frameOf(frame);
        const told = values.of(message) as Message;
        return frames.numberOf({ from: newNumberOf[from]!, incarnation, to: newNumberOf[to]!, message: told });
      }),
    );
  }

  #property({ values }: Known, index: number, number: number): number {
    const { promises } = this.#system;
    return promises.numberOf(index, values.of(promises.stateOf(index, number)));
  }
}

/** Whether a context is one of a handler role, with timers of computed names. */
const hasNamedTimers = (context: Value | undefined): context is ValueMap & { readonly timers: Lookup<Value> } =>
  isRecord(context) && ['timers', 'periods', 'saving', 'finished'].every((field) => field in context);

/** The place of a timer in its table follows from its name, which may be that of a node: `retry/peer-01`. */
function withTimersInOrder(persisted: Value): Value {
  if (!isRecord(persisted)) return persisted;
  const { context } = persisted;
  if (!hasNamedTimers(context)) return persisted;
  const timers = listLookupEntries(context.timers).reduce<Lookup<Value>>(
    (table, entry) => withItem(table, ...entry),
    [],
  );
  return { ...persisted, context: { ...context, timers } };
}

function recallOrCompute(memory: Memory, number: number, work: (number: number) => number): number {
  let renamed = memory.get(number);
  if (renamed === undefined) memory.set(number, (renamed = work(number)));
  return renamed;
}

/** Renames the nodes in a cut of the network. A cut is identified by the side that does not have the last node. */
function renamedSide(side: number, newNumberOf: readonly number[]): number {
  const last = newNumberOf.length - 1;
  const renamed = newNumberOf.reduce((bits, to, from) => bits | (((side >> from) & 1) << to), 0);
  return ((renamed >> last) & 1) === 1 ? ~renamed & ((1 << (last + 1)) - 1) : renamed;
}
