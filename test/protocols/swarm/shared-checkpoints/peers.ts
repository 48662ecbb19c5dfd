/** Peers of shared checkpoints whose commands a test carries out at once, unless it holds them back. */
import { sha256Pure } from '../../../../src/crypto/digest.ts';
import type { Value, ValueMap } from '../../../../src/kernel/codec.ts';
import { makeNodeId } from '../../../../src/kernel/ids.ts';
import { TaskRefused, type TaskContext } from '../../../../src/kernel/node/tasks.ts';
import { BlobStore } from '../../../../src/kernel/storage/blobs.ts';
import {
  needsTicks,
  startCheckpoints,
  stepCheckpoints,
  type CheckpointInput,
} from '../../../../src/protocols/swarm/shared-checkpoints/checkpoints.ts';
import type { CheckpointMessage } from '../../../../src/protocols/swarm/shared-checkpoints/messages.ts';
import type { CheckpointOptions } from '../../../../src/protocols/swarm/shared-checkpoints/options.ts';
import type {
  Checkpoints,
  Fetched,
  CheckpointResult,
} from '../../../../src/protocols/swarm/shared-checkpoints/state.ts';
import { cutTask, joinTask } from '../../../../src/protocols/swarm/shared-checkpoints/tasks.ts';

export type Command = CheckpointResult['commands'][number];
export const idOf = (index: number): string => makeNodeId('swarm-peer', index);
const defaults: CheckpointOptions = { every: 1, keep: 4, retryAfter: 1e6, shareTimeout: 2e6, attempts: 3 };

export class Peers {
  readonly blobs = new BlobStore(sha256Pure);
  readonly context: TaskContext = { read: (ref) => this.blobs.get(ref), write: (bytes) => this.blobs.put(bytes) };
  readonly states: Checkpoints[];
  readonly disks: Record<string, Value>[];
  readonly log: { readonly peer: number; readonly command: Command }[] = [];
  readonly fetched = new Map<number, Fetched>();
  /** Changes a command, or withholds it by null. */
  alter: (peer: number, command: Command) => Command | null = (_, command) => command;
  readonly #queue: [number, CheckpointInput][] = [];

  constructor(count: number, options: Partial<CheckpointOptions> = {}) {
    const ids = Array.from({ length: count }, (_, index) => idOf(index));
    this.states = ids.map((self) => startCheckpoints(self, ids, { ...defaults, ...options }));
    this.disks = ids.map(() => ({}));
  }

  stateAt(step: number): Value {
    const vector = (factor: number) =>
      this.blobs.put(Uint8Array.from({ length: 100 }, (_, index) => index * factor + step));
    return { step, weights: vector(3), momentum: vector(5) };
  }

  give(peers: readonly number[], input: CheckpointInput): this {
    for (const peer of peers) this.#queue.push([peer, input]);
    for (let next = this.#queue.shift(); next !== undefined; next = this.#queue.shift()) {
      const [peer, given] = next;
      const { state, commands, fetched } = stepCheckpoints(this.states[peer]!, given);
      this.states[peer] = state;
      if (fetched !== null) this.fetched.set(peer, fetched);
      for (const command of commands) this.carry(peer, this.alter(peer, command));
    }
    return this;
  }

  carry(peer: number, command: Command | null): void {
    if (command === null) return;
    this.log.push({ peer, command });
    if (command.type === 'send') {
      const message = command.message as CheckpointMessage;
      this.#queue.push([Number(command.to.slice(-2)), { type: 'message', from: idOf(peer), message }]);
    } else if (command.type === 'save') {
      if (command.value === null) delete this.disks[peer]![command.key];
      else this.disks[peer]![command.key] = command.value;
      this.#queue.push([peer, { type: 'saved', key: command.key, ticket: command.ticket }]);
    } else if (command.type === 'compute') {
      const { task, key, input } = command;
      try {
        const result = (task === cutTask.name ? cutTask : joinTask).run(input, this.context);
        this.#queue.push([peer, { type: 'computed', task, key, result }]);
      } catch (error) {
        if (!(error instanceof TaskRefused)) throw error;
        this.#queue.push([peer, { type: 'computeFailed', task, key, reason: error.message }]);
      }
    }
  }

  /** `active` are those of the holders that get to the step. */
  keep(step: number, holders: readonly number[], active = holders): this {
    return this.give(active, { type: 'keep', step, state: this.stateAt(step), holders: holders.map(idOf) });
  }

  /** Ticks until no peer needs it. */
  settle(): this {
    for (let ticks = 0; this.states.some(needsTicks); ticks += 1) {
      if (ticks > 1_000) throw new Error('the peers tick for ever');
      this.give([...this.states.keys()], { type: 'tick' });
    }
    return this;
  }

  fetch(peer: number, stepMin = 0): Fetched | undefined {
    this.fetched.delete(peer);
    return this.give([peer], { type: 'fetch', stepMin }).settle().fetched.get(peer);
  }

  restart(peer: number, damaged: readonly string[] = []): this {
    const { self, peers, options } = this.states[peer]!;
    this.states[peer] = startCheckpoints(self, peers, options);
    return this.give([peer], { type: 'restored', records: { ...this.disks[peer] }, damaged });
  }

  /** The steps of the shares on a peer's disk. */
  stepsOf(peer: number): Value[] {
    return Object.values(this.disks[peer]!).flatMap((record) =>
      'share' in (record as ValueMap) ? [(record as ValueMap)['step']!] : [],
    );
  }

  get refusals(): string[] {
    return this.log.flatMap(({ command }) =>
      command.type === 'reject' ? [`${command.reason}: ${String(command.data['words'])}`] : [],
    );
  }

  sent(kind: CheckpointMessage['kind']): number {
    return this.log.filter(({ command }) => command.type === 'send' && command.message.kind === kind).length;
  }
}
