/**
 * A state as predicates see it: charts, disks and frames instead of numbers.
 *
 * Nothing is copied, so readers must not change what they are given. Words for people are made of it in action-text.ts.
 */
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { fromPlain } from '../../kernel/values/rich-values.ts';
import type { ActorSystem } from './actor-model.ts';
import type { NodeState } from './node-states.ts';
import type { CheckedState } from './state-layout.ts';
import type { FrameInFlight, SystemView } from './system.ts';

const richForms = new WeakMap<object, unknown>();

/** Predicates read Maps and Sets as handlers do. Many states share each part, so it is converted once. */
function richOf<Plain extends Value>(plain: Plain): Plain;
function richOf(plain: Value): unknown {
  if (typeof plain !== 'object' || plain === null) return plain;
  if (!richForms.has(plain)) richForms.set(plain, fromPlain(plain));
  return richForms.get(plain);
}

const withRichMessage = (frame: FrameInFlight): FrameInFlight => ({ ...frame, message: richOf(frame.message) });

export class SystemViews {
  readonly #system: ActorSystem;

  constructor(system: ActorSystem) {
    this.#system = system;
  }

  of(state: CheckedState): SystemView {
    const { frames, system } = this.#system;
    const stateOf = (node: NodeId): NodeState => this.#nodeState(state, frames.placeOf(node));
    return {
      chart: (node) => {
        const { snapshot } = stateOf(node);
        if (snapshot < 0) return undefined;
        return richOf(this.#system.nodes[frames.placeOf(node)]!.states.persisted(snapshot)) as {
          value: Value;
          context: ValueMap;
        };
      },
      records: (node) => richOf(stateOf(node).records),
      frames: () => system.nodes.flatMap((_, place) => framesTo(this.#system, state, place).map(withRichMessage)),
    };
  }

  #nodeState(state: CheckedState, place: number): NodeState {
    return this.#system.nodes[place]!.states.stateOf(state[place]!);
  }
}

/** The frames that wait for one node. */
export function framesTo(
  { frames, inboxes, layout, system }: ActorSystem,
  state: CheckedState,
  place: number,
): FrameInFlight[] {
  return inboxes.framesOf(state[layout.inboxAt(place)]!).map((number) => {
    const { from, to, message } = frames.frameOf(number);
    return { from: system.nodes[from]!.id, to: system.nodes[to]!.id, message };
  });
}
