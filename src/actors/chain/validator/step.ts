/** One step of a validator: a copy of its context, the commands so far, and what all its parts need. */
import { timerId } from '../../../authoring/actors/alarms.ts';
import type { Value } from '../../../kernel/codec.ts';
import type { Message } from '../../../kernel/contract.ts';
import { choose, type Dice } from '../../../kernel/draws.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { BaseStep } from '../../../kernel/step.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { VaultCall } from '../../../kernel/vault.ts';
import { leaderOf, type ValidatorSet } from '../../../protocols/chain/simplex/votes.ts';
import type { ValidatorContext } from './context.ts';

export type TimerName = 'proposal' | 'view' | 'emptyBlock' | 'ask' | 'save' | 'announce' | 'tick';

export const timerEvent = (timer: TimerName): string => timerId('validator', timer);

/** What a peer may cause in one status period, for transactions and for requests each, and what these cost. */
const allowance = 2_048;
const transactionCosts = { transaction: 1, repetition: 16, registration: 256 };
const costs = {
  ...transactionCosts,
  evidence: 64,
  status: 4,
  head: 8,
  proof: 4,
  certificates: 16,
  block: 8,
  blocks: 64,
  snapshot: 1_024,
};

/** An honest peer never sends a wrong signature or proof. One that does is ignored for so many status periods. */
const mutedTicks = 10;

/** What to do with the vault's answer to a command. The ticket is the name and `about`. */
export interface Continuation<About extends Value = never> {
  readonly name: string;
  readonly done: (step: ValidatorStep, about: About, results: readonly Value[]) => void;
  readonly refused?: (step: ValidatorStep, about: About, reason: string) => void;
}

export class ValidatorStep extends BaseStep<ValidatorContext> {
  #draws = 0;

  constructor(before: ValidatorContext, dice: Dice) {
    super({ ...before }, { dice });
  }

  /** The state, which began as a copy of the chart's context. */
  get context(): ValidatorContext {
    return this.state;
  }

  get set(): ValidatorSet {
    return this.context.tip.set;
  }

  leaderOf(view: number): NodeId {
    return this.set.members[leaderOf(this.set, view)]!.node;
  }

  pick<Item>(items: readonly Item[]): Item | undefined {
    return items.length === 0 ? undefined : items[choose(this.dice, `pick ${(this.#draws += 1)}`, items.length)];
  }

  broadcast(message: Message): void {
    for (const peer of this.context.profile.peers) this.send(peer, message);
  }

  ask<About extends Value>(then: Continuation<About>, about: About, ...calls: readonly VaultCall[]): void {
    this.vault([then.name, about], ...calls);
  }

  /** A command whose answer changes nothing. */
  tell(call: VaultCall): void {
    this.vault(null, call);
  }

  override arm(timer: TimerName, delayUs: Micros): void {
    super.arm(timerEvent(timer), delayUs);
  }

  override cancel(timer: TimerName): void {
    super.cancel(timerEvent(timer));
  }

  /** Charges a peer for work that it causes. False, and counted, once its allowance is used. */
  affords(peer: NodeId, what: keyof typeof costs): boolean {
    const { context } = this;
    const account = what in transactionCosts ? `${peer} transactions` : peer;
    const spent = (context.spent[account] ?? 0) + costs[what];
    if (spent > allowance) {
      this.reject('rateLimited', peer);
      return false;
    }
    // A computed key in the literal would take the engine's slow path.
    const accounts = { ...context.spent };
    accounts[account] = spent;
    context.spent = accounts;
    return true;
  }

  blame(peer: NodeId, reason: string): void {
    this.reject(reason, peer);
    this.context.muted = { ...this.context.muted, [peer]: this.context.tick + mutedTicks };
  }
}
