/** Phones in harnesses, with real cryptography, and links between them that take no time. */
import { phone } from '../../../src/actors/mesh/phone.ts';
import type { OperationOutcome } from '../../../src/host/operations.ts';
import type { Value } from '../../../src/kernel/codec.ts';
import { makeNodeId } from '../../../src/kernel/ids.ts';
import { actorHarness, type ActorHarness } from '../../../src/testing/actor-harness.ts';

export type Crossing = { readonly from: number; readonly to: number; readonly bytes: Uint8Array };

export const idOf = (index: number): string => makeNodeId('phone', index);

type Received = { id: string; from: string; text: Uint8Array };

export const resultOf = <Result>(outcome: OperationOutcome | undefined): Result =>
  (outcome as { result: Value }).result as Result;
export const listed = (outcome: OperationOutcome | undefined): Received[] =>
  resultOf<{ messages: Received[] }>(outcome).messages;

export class LinkedPhones {
  readonly phones: ActorHarness[];
  readonly crossed: Crossing[] = [];
  readonly rejected: string[] = [];
  /** All commands of all phones. */
  readonly commands: unknown[] = [];
  /** Whether the disks answer by themselves. */
  saves = true;
  loses: (crossing: Crossing) => boolean = () => false;
  readonly #queue: Crossing[] = [];

  constructor(count: number, mesh: Record<string, unknown> = { neighbours: 'all' }) {
    const sections = { mesh: { messages: 0, posts: 0, ...mesh } };
    this.phones = Array.from({ length: count }, (_, index) =>
      actorHarness(phone, { self: idOf(index), nodes: { phone: count }, sections }),
    );
  }

  #note(from: number): void {
    const { sent, rejected, commands } = this.phones[from]!;
    this.rejected.push(...rejected);
    this.commands.push(...commands);
    for (const { to, message } of sent) {
      this.#queue.push({ from, to: Number(to.slice(-2)), bytes: message['bytes'] as Uint8Array });
    }
  }

  /** Gives one phone an input, and delivers all that follows from it at once. */
  with(index: number, give: (phone: ActorHarness) => void): this {
    give(this.phones[index]!);
    this.#note(index);
    return this.#settle();
  }

  #settle(): this {
    for (let next = this.#queue.shift(); next !== undefined; next = this.#queue.shift()) {
      if (this.loses(next)) continue;
      this.crossed.push(next);
      this.phones[next.to]!.hear(idOf(next.from), { kind: 'MeshFrame', bytes: next.bytes });
      this.#note(next.to);
    }
    const saving = this.saves ? this.phones.findIndex(({ waiting }) => waiting.saves.length > 0) : -1;
    return saving < 0 ? this : this.with(saving, (one) => one.saved());
  }

  /** Links each of these phones to the next. */
  link(...indices: readonly number[]): this {
    for (const [place, b] of indices.slice(1).entries()) this.#tell('linkUp', indices[place]!, b);
    return this.#settle();
  }

  unlink(a: number, b: number): this {
    this.#tell('linkDown', a, b);
    return this.#settle();
  }

  #tell(type: 'linkUp' | 'linkDown', a: number, b: number): void {
    for (const [own, other] of [
      [a, b],
      [b, a],
    ] as const) {
      const peer = idOf(other);
      this.phones[own]!.tell(type === 'linkUp' ? { type, peer } : { type, peer, reason: 'cut' });
      this.#note(own);
    }
  }

  pass(ms: number, stepMs = 250): this {
    for (let passed = 0; passed < ms; passed += stepMs) {
      for (const [index, one] of this.phones.entries()) {
        one.pass(stepMs);
        this.#note(index);
      }
      this.#settle();
    }
    return this;
  }

  /** Begins an operation. The function gives its outcome so far. */
  operate(index: number, name: string, input: Record<string, Value>): () => OperationOutcome | undefined {
    const place = this.phones[index]!.outcomes.length;
    this.with(index, (one) => one.operate(name, input, ['text', 'content']));
    return () => this.phones[index]!.outcomes[place];
  }
}
