/**
 * One part's view of a step. It marks the part's tickets, records, tasks and timer with its name, so that the answers
 * find it.
 */
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { Message } from '../../kernel/contract.ts';
import type { Dice } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { VaultCall } from '../../kernel/vault.ts';
import type { Contact, Encryption } from '../../protocols/peers/sessions/contacts.ts';
import type { PartNode, PeerName, SessionName } from './part.ts';
import { contactNamed, contactWithKey } from './session-contacts.ts';
import { dismiss, introduce } from './session-operations.ts';
import { partOperation, type SessionStep } from './session-state.ts';
import { blame, connect, sendOrQueue } from './session-traffic.ts';

export class PartView implements PartNode<unknown> {
  readonly #step: SessionStep;
  readonly #name: string;
  readonly #index: number;
  readonly arrivedIn: SessionName | undefined;

  constructor(step: SessionStep, name: string, index: number, arrivedIn?: SessionName) {
    this.#step = step;
    this.#name = name;
    this.#index = index;
    this.arrivedIn = arrivedIn;
  }

  get self(): NodeId {
    return this.#step.profile.self;
  }

  get incarnation(): number {
    return this.#step.profile.incarnation;
  }

  get key(): string {
    return this.#step.profile.key;
  }

  get encryption(): Encryption {
    return this.#step.profile.encryption;
  }

  get now(): Micros {
    return this.#step.now;
  }

  get dice(): Dice {
    return this.#step.stamp.dice;
  }

  get state(): unknown {
    return this.#step.context.parts[this.#index];
  }

  set state(state: unknown) {
    const parts = this.#step.context.parts.slice();
    parts[this.#index] = state;
    this.#step.context.parts = parts;
  }

  contacts(): readonly Contact[] {
    return this.#step.profile.contacts;
  }

  contact(peer: PeerName): Contact | undefined {
    return contactNamed(this.#step, peer);
  }

  contactByKey(key: string): Contact | undefined {
    return contactWithKey(this.#step, key);
  }

  introduce(key: string, address: string | null, introducer?: string): Contact | undefined {
    return introduce(this.#step, key, address, introducer);
  }

  dismiss(key: string): void {
    dismiss(this.#step, key);
  }

  isConnected(peer: PeerName): boolean {
    return this.#step.current(peer) !== undefined;
  }

  session(peer: PeerName): SessionName | undefined {
    const session = this.#step.current(peer);
    return session && { link: session.link, id: session.id };
  }

  connect(peer: PeerName): void {
    connect(this.#step, peer);
  }

  send(peer: PeerName, message: Message): void {
    sendOrQueue(this.#step, peer, message);
  }

  vault(ticket: Value, ...calls: VaultCall[]): void {
    this.#step.vault([this.#name, ticket], ...calls);
  }

  compute(task: string, key: string, input: Value): void {
    this.#step.compute(task, `${this.#name}/${key}`, input);
  }

  save(key: string, value: Value, ticket?: string): void {
    this.#step.save(`${this.#name}/${key}`, value, ticket);
  }

  wakeAt(mono: Micros): void {
    this.#step.wakeAt(mono, this.#name);
  }

  observe(kind: string, data: ValueMap): void {
    this.#step.observe(kind, data);
  }

  reject(reason: string, data?: ValueMap): void {
    this.#step.reject(reason, data);
  }

  blame(peer: PeerName, reason: string): void {
    blame(this.#step, peer, reason);
  }

  answer(id: string, result: ValueMap): void {
    this.#step.finish(id, { result });
  }

  decline(id: string, reason: string): void {
    this.#step.finish(id, { reason });
  }

  operate(name: string, input: ValueMap, ticket: string = ''): void {
    const { context, notices } = this.#step;
    context.operations += 1;
    notices.push({
      type: 'operation',
      id: `${partOperation}${this.#name}/${context.operations}/${ticket}`,
      name,
      input,
    });
  }
}
