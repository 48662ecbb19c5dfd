/** Peers with only matchmaking, on ordered links with a clock. Every message has to pass its schema. */
import { assert } from '../../../../src/kernel/assert.ts';
import { makeNodeId } from '../../../../src/kernel/ids.ts';
import {
  startMatchmaking,
  stepMatchmaking,
  wakeAt,
  type MatchmakingInput,
} from '../../../../src/protocols/swarm/matchmaking/matchmaking.ts';
import { matchmakingMessages, type MatchmakingMessage } from '../../../../src/protocols/swarm/matchmaking/messages.ts';
import type {
  Matchmaking,
  MatchmakingOutcome,
  MatchmakingSetup,
} from '../../../../src/protocols/swarm/matchmaking/state.ts';

export const second = 1_000_000;
export const nameOf = (index: number): string => makeNodeId('peer', index);
export const profileOf = (index: number, digest = 'same') => ({
  bitsPerSecond: 1_000 * index,
  speed: index,
  samples: 10 + index,
  digest,
});

type Frame = { readonly from: number; readonly to: number; readonly message: MatchmakingMessage };

export class Network {
  now = 0;
  readonly all: readonly number[];
  readonly sent: string[] = [];
  readonly rejected: string[] = [];
  readonly outcomes: (MatchmakingOutcome | null)[] = [];
  isLost: (frame: Frame) => boolean = () => false;
  readonly #setups: MatchmakingSetup[];
  readonly #states: Matchmaking[];
  readonly #frames: Frame[] = [];

  constructor(count: number, options: Partial<MatchmakingSetup> = {}) {
    this.all = Array.from({ length: count }, (_, index) => index);
    const peers = this.all.map(nameOf);
    this.#setups = peers.map((self) => ({
      self,
      incarnation: 0,
      peers,
      minGroup: 2,
      maxGroup: 64,
      groupWait: 5 * second,
      requestTimeout: second,
      ...options,
    }));
    this.#states = this.#setups.map(startMatchmaking);
  }

  give(index: number, input: MatchmakingInput): void {
    const { state, commands, outcome } = stepMatchmaking(this.#setups[index]!, this.#states[index]!, input, this.now);
    this.#states[index] = state;
    if (outcome !== null || input.type === 'seek') this.outcomes[index] = outcome;
    for (const command of commands) {
      if (command.type === 'reject') this.rejected.push(command.reason);
      if (command.type !== 'send') continue;
      assert(
        matchmakingMessages.some(({ accepts }) => accepts(command.message)),
        'a message fails its schema',
      );
      this.sent.push(command.message.kind);
      this.#frames.push({
        from: index,
        to: Number(command.to.slice(5)),
        message: command.message as MatchmakingMessage,
      });
    }
  }

  restart(index: number): void {
    this.#setups[index] = { ...this.#setups[index]!, incarnation: this.#setups[index]!.incarnation + 1 };
    this.#states[index] = startMatchmaking(this.#setups[index]);
  }

  deliver(): void {
    for (let frame = this.#frames.shift(); frame !== undefined; frame = this.#frames.shift()) {
      if (!this.isLost(frame)) {
        this.give(frame.to, { type: 'message', from: nameOf(frame.from), message: frame.message });
      }
    }
  }

  /** Delivers and lets time pass until no peer waits. */
  settle(): void {
    for (let turns = 0; ; turns += 1) {
      assert(turns < 1_000, 'the peers never come to rest');
      this.deliver();
      const next = Math.min(...this.#states.map((state) => wakeAt(state) ?? Infinity));
      if (next === Infinity) return;
      this.now = next;
      for (const index of this.all) this.give(index, { type: 'wake' });
    }
  }

  seek(step: number, peers: readonly number[] = this.all): void {
    for (const index of peers) this.give(index, { type: 'seek', step, profile: profileOf(index) });
  }

  /** The peers seek, and all come to rest. Gives the time that this took. */
  run(step: number, peers: readonly number[] = this.all): number {
    const began = this.now;
    this.seek(step, peers);
    this.settle();
    return this.now - began;
  }

  /** The members of a peer's group, or why it has none. */
  groupOf(index: number): readonly number[] | string | undefined {
    const outcome = this.outcomes[index];
    return outcome?.type === 'formed' ? outcome.group.members.map(({ peer }) => Number(peer.slice(5))) : outcome?.words;
  }
}
