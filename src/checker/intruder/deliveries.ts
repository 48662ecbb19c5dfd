/**
 * Every message with which the intruder can move a node, found by running the node on unfinished messages.
 *
 * A field gets its values only when the role reads it (as in Korat: Boyapati, Khurshid and Marinov, 2002), so one
 * refusal rules out all values of the unread fields. A hole is filled only when an act opens or verifies it, which
 * tells the key. The step that counts is always taken again with the finished message. What a run asks for does not
 * depend on the intruder's knowledge, so the runs of one node state form a tree that all states of the system share.
 */
import type { Demand } from '../../crypto/symbolic/primitives.ts';
import { piecesOf, type Term } from '../../crypto/symbolic/terms.ts';
import type { Message } from '../../kernel/contract.ts';
import type { ActorSystem } from '../actors/actor-model.ts';
import type { NodeMoves } from '../actors/moves.ts';
import { isIdle, type NodeOutcome, type NodeStep } from '../actors/node-steps.ts';
import { CheckRefused } from '../actors/refused.ts';
import { fillingOf, keyOf, type Filling, type Hearsay } from './hearsay.ts';
import { messageOf, shapesOf, type Shape } from './shapes.ts';

/** A message that the intruder delivers under the name of the node `from`, and what the receiver does. */
export interface Delivery extends NodeStep {
  readonly node: number;
  readonly from: number;
  readonly message: Message;
  /** Equal for equal messages. */
  readonly key: string;
  readonly isRefusal: boolean;
}

/** The slot that a run needs next: a value for it, or for its hole a term that meets `demand`, or else a guess. */
interface Question {
  readonly slot: number;
  readonly demand?: Demand;
  readonly computed?: readonly Term[];
}

type Run = { readonly deliveries: readonly Delivery[] } | (Question & { readonly next: Map<Filling['key'], Run> });

/** An unfinished message to a node state. */
interface Draft {
  readonly state: number;
  readonly from: number;
  readonly shape: Shape;
  readonly filled: readonly (Filling | undefined)[];
}

const fruitless: Run = { deliveries: [] };
const savesInARowMax = 256;

const holeOf = (filling: Filling | undefined): Term | undefined =>
  filling?.term && piecesOf(filling.term).find(({ is }) => is === 'hole');

function holeWithin(terms: readonly Term[]): Term | undefined {
  const all = new Set(terms);
  for (const term of all) {
    if (term.is === 'hole') return term;
    for (const part of term.parts) all.add(part);
  }
  return undefined;
}

/** A step, continued until its saves are answered: the intruder controls the network and not the disk. */
export function withSavesAnswered(node: NodeMoves, step: NodeStep, depth = 0): readonly NodeStep[] {
  if (depth > savesInARowMax) {
    throw new CheckRefused(`a node saves ${savesInARowMax} times in a row: does each answer cause another save?`);
  }
  const answered = node.acknowledgements(node.states.stateOf(step.nodeAfter));
  if (answered.length === 0) return [step];
  return answered.flatMap((next) =>
    withSavesAnswered(
      node,
      {
        nodeAfter: next.nodeAfter,
        sends: [...step.sends, ...next.sends],
        observations: [...step.observations, ...next.observations],
        choices: [...step.choices, ...next.choices],
        armed: [...step.armed, ...next.armed],
      },
      depth + 1,
    ),
  );
}

export class Deliveries {
  readonly #actors: ActorSystem;
  readonly #place: number;
  readonly #node: NodeMoves;
  readonly #keepsRefusals: boolean;
  readonly #beginnings: readonly Pick<Draft, 'from' | 'shape'>[];
  /** By node state and beginning. */
  readonly #roots: (Run | undefined)[][] = [];

  constructor(actors: ActorSystem, place: number, keepsRefusals: boolean) {
    const { nodes } = actors.system;
    this.#actors = actors;
    this.#place = place;
    this.#node = actors.nodes[place]!;
    this.#keepsRefusals = keepsRefusals;
    const senders = [...nodes.keys()].filter((from) => from !== place);
    this.#beginnings = shapesOf(nodes[place]!.role).flatMap((shape) => senders.map((from) => ({ from, shape })));
  }

  /** All deliveries that change something. */
  to(state: number, hearsay: Hearsay): readonly Delivery[] {
    if (this.#node.states.stateOf(state).snapshot < 0) return [];
    const found: Delivery[] = [];
    const roots = (this.#roots[state] ??= []);
    for (const [index, { from, shape }] of this.#beginnings.entries()) {
      if (roots[index] === fruitless || shape.slots.some((slot) => hearsay.fillings(slot).length === 0)) continue;
      const draft = { state, from, shape, filled: shape.slots.map(() => undefined) };
      this.#collect((roots[index] ??= this.#run(draft, hearsay)), draft, hearsay, found);
    }
    return found;
  }

  #collect(run: Run, draft: Draft, hearsay: Hearsay, found: Delivery[]): void {
    if ('deliveries' in run) {
      found.push(...run.deliveries);
      return;
    }
    for (const filling of this.#answers(run, draft, hearsay)) {
      let next = run.next.get(filling.key);
      if (next === fruitless) continue;
      const further = { ...draft, filled: draft.filled.with(run.slot, filling) };
      if (next === undefined) run.next.set(filling.key, (next = this.#run(further, hearsay)));
      this.#collect(next, further, hearsay, found);
    }
  }

  #answers(
    { slot: index, demand, computed = [] }: Question,
    { shape, filled }: Draft,
    hearsay: Hearsay,
  ): readonly Filling[] {
    const slot = shape.slots[index]!;
    const hole = holeOf(filled[index]);
    if (hole === undefined) return hearsay.fillings(slot);
    const { terms } = this.#actors.primitives;
    const fitting = demand === undefined ? hearsay.guesses(slot, computed) : hearsay.meeting(demand, slot);
    const pieces = piecesOf(filled[index]!.term!);
    // Junk finds a role that ignores a failed test.
    return [...new Set([...fitting, terms.leaf('own', 'junk', hole.bytes.length)])].map((term) =>
      fillingOf(pieces.length === 1 ? term : terms.concat([...pieces.slice(0, -1), term])),
    );
  }

  #run(draft: Draft, hearsay: Hearsay): Run {
    const { shape, filled } = draft;
    const open = filled.findIndex((filling) => filling === undefined || holeOf(filling) !== undefined);
    if (open < 0) return this.#finished(draft);
    let question: Question | undefined;
    const computed: Term[] = [];
    const get = (slot: number): unknown => {
      if (filled[slot] === undefined) question ??= { slot };
      return (filled[slot] ?? hearsay.fillings(shape.slots[slot]!)[0]!).value;
    };
    const { primitives } = this.#actors;
    primitives.watcher = {
      computed: (digest) => void computed.push(digest),
      demanded(hole, demand) {
        // If the key depends on a hole, that one has to be guessed first.
        const inner = holeWithin('exactly' in demand ? [demand.exactly] : demand.sealedWith);
        const slot = filled.findIndex((filling) => holeOf(filling) === (inner ?? hole));
        question ??= inner === undefined ? { slot, demand } : { slot };
      },
    };
    const outcomes = this.#attempt(
      draft,
      messageOf(shape, (slot) => ({ get: () => get(slot) })),
    );
    primitives.watcher = undefined;
    if (question !== undefined) return { ...question, next: new Map() };
    // A role may have compared a hole by itself.
    const untested = filled.findIndex((filling) => holeOf(filling) !== undefined);
    if (untested < 0 && outcomes.every((outcome) => this.#changes(draft.state, outcome).length === 0)) return fruitless;
    return { slot: untested < 0 ? open : untested, computed, next: new Map() };
  }

  #finished(draft: Draft): Run {
    const { state, from, shape, filled } = draft;
    const message = messageOf(shape, (slot) => ({ value: filled[slot]!.value }));
    if (!this.#actors.frames.accepts(this.#place, message)) return fruitless;
    const deliveries = this.#attempt(draft, message).flatMap((outcome) =>
      this.#changes(state, outcome)
        .flatMap((step) => withSavesAnswered(this.#node, step))
        .map((step): Delivery => ({
          ...step,
          node: this.#place,
          from,
          message,
          key: keyOf(message),
          isRefusal: this.#isRefusal(outcome),
        })),
    );
    return deliveries.length === 0 ? fruitless : { deliveries };
  }

  #attempt({ state, from }: Draft, message: Message): readonly NodeOutcome[] {
    const event = { type: message.kind, from: this.#actors.system.nodes[from]!.id, message };
    return this.#node.steps.attempt(this.#node.states.stateOf(state), event);
  }

  #changes(state: number, outcome: NodeOutcome): readonly NodeStep[] {
    if (!this.#keepsRefusals && this.#isRefusal(outcome)) return [];
    return this.#node.steps.stepsOf(this.#node.states.stateOf(state), [outcome]).filter((step) => !isIdle(step, state));
  }

  #isRefusal({ commands, failure }: NodeOutcome): boolean {
    return (
      failure === undefined &&
      commands.some(({ type }) => type === 'reject') &&
      !commands.some(
        (command) =>
          command.type === 'send' ||
          (command.type === 'record' && this.#node.steps.told(command.kind, command.data).length > 0),
      )
    );
  }
}
