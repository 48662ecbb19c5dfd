/**
 * Replays a node's journal without a world. An actor is a fold over its inputs, so the same inputs must give the same
 * commands and snapshots, bit for bit. This is how the journal of a live node is checked.
 */
import type { AdversaryWrapping } from '../authoring/actors/adversaries/define.ts';
import type { RoleDefinition } from '../authoring/actors/define.ts';
import { assert } from '../kernel/assert.ts';
import { encode, type Value, type ValueMap } from '../kernel/codec.ts';
import type { Input } from '../kernel/contract.ts';
import type { NodeId } from '../kernel/ids.ts';
import { actorOf, type Actor, type ActorState, type ActorStep } from './actor.ts';
import type { HostedCommand } from './stepper/stepper.ts';

/** A node that is stepped through its inputs without a world; a `start` opens a new incarnation. */
export class Fold {
  readonly #actor: Actor;
  readonly #node: NodeId;
  readonly #config: ValueMap;
  #state: ActorState | undefined;

  constructor(role: RoleDefinition, node: NodeId, config: ValueMap, wrapping?: AdversaryWrapping) {
    this.#actor = actorOf(role, wrapping);
    this.#node = node;
    this.#config = config;
  }

  /** Steps through one input and returns what the actor asked for. */
  take(input: Input): readonly HostedCommand[] {
    const result = input.event.type === 'start' ? this.#start(input) : this.#step(input);
    this.#state = result.state;
    return result.commands;
  }

  #start({ at, mono, dice, event }: Input): ActorStep {
    const { incarnation } = event as { incarnation?: Value };
    assert(typeof incarnation === 'number', `a start of ${this.#node} does not name its incarnation`);
    return this.#actor.start({ self: this.#node, incarnation, config: this.#config, at, mono, dice });
  }

  #step(input: Input): ActorStep {
    assert(this.#state !== undefined, `the journal of ${this.#node} does not open with a start`);
    return this.#actor.step(this.#node, this.#state, input);
  }

  /** Canonical bytes of the snapshot as it stands. */
  snapshot(): Uint8Array {
    assert(this.#state !== undefined, `${this.#node} has not started`);
    return encode(this.#actor.persist(this.#state));
  }
}
