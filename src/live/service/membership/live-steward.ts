/**
 * Hosts a *steward* in real time: the actor beside a node that follows the signed roster, and gives orders to the
 * node's supervisor (authoring/protocols/roster/supervision.ts).
 *
 * It outlasts the incarnations of its node, and has no transport or folder of its own: its questions use the node's
 * request streams, and its records are files that the node's owner can read.
 */
import { randomFillSync } from 'node:crypto';
import { defineSteward, type StewardExtension } from '../../../authoring/actors/roster/steward.ts';
import {
  answerKindOf,
  nodeOfSteward,
  questionKindOf,
  stewardOf,
  topicOf,
  type StewardAnswer,
  type StewardQuestion,
} from '../../../authoring/protocols/roster/messages.ts';
import type { RosterData } from '../../../authoring/protocols/roster/observations.ts';
import { roleOf } from '../../../authoring/protocols/roster/signed-roster.ts';
import { openOperation, type OpenInput, type StewardConfig } from '../../../authoring/protocols/roster/supervision.ts';
import { Vault } from '../../../crypto/vault.ts';
import { actorOf, type Actor, type ActorState } from '../../../host/actor.ts';
import { endOperation, type OperationOutcome } from '../../../host/operations.ts';
import type { HostedCommand } from '../../../host/stepper/stepper.ts';
import { blobsForActs } from '../../../host/vault-ports.ts';
import { assert } from '../../../kernel/assert.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { ComputeCommand, InputEvent, SaveCommand, SendCommand, Stamp } from '../../../kernel/contract.ts';
import { toHex } from '../../../kernel/encoding/bytes.ts';
import type { NodeId, KeyedNode } from '../../../kernel/ids.ts';
import { primitivesNode } from '../../../platform/primitives.ts';
import { FolderRefused } from '../../../platform/refused.ts';
import { Mailbox } from '../../node/host/mailbox.ts';
import { NodeOperations } from '../../node/host/node-vault.ts';
import { newLiveBlobStore } from '../incarnation.ts';
import { runClock } from '../network/live-network.ts';

export type AnswerOfPeer = Pick<StewardAnswer, 'body' | 'failure'>;

export interface StewardParts {
  readonly config: StewardConfig;
  readonly extension?: StewardExtension | undefined;
  readonly opening: OpenInput;
  /** What each record holds at the start, and how it is saved. `save` throws `FolderRefused`. */
  readonly records: Readonly<Record<string, { readonly value: Value; save(value: never): void }>>;
  /** Gives the result of an order, or undefined to call `answerOrder` later. */
  readonly carryOut: (order: ComputeCommand) => Promise<Value | undefined>;
  readonly ask: (peer: NodeId, topic: string, question: StewardQuestion) => Promise<AnswerOfPeer>;
  readonly log: (level: RosterData['steward-logged']['level'], line: string) => void;
  /** Gets the error of a step or of an order, after which the steward does nothing more. */
  readonly failed: (error: unknown) => void;
}

export class LiveSteward {
  readonly #parts: StewardParts;
  readonly #id: NodeId;
  readonly #actor: Actor;
  readonly #vault: Vault;
  readonly #operations: NodeOperations;
  readonly #mailbox: Mailbox<InputEvent>;
  readonly #mono = runClock(process.hrtime.bigint());
  /** The peers' questions that wait for their answers, by serial. */
  readonly #asked = new Map<number, (answer: AnswerOfPeer) => void>();
  #lastSerial = 0;
  #state: ActorState;
  #alarm: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(parts: StewardParts) {
    const { config, extension, records, opening } = parts;
    this.#parts = parts;
    this.#id = stewardOf(config.node, config.registrar);
    const role = defineSteward(roleOf({ id: this.#id }), extension);
    this.#actor = actorOf(role, undefined);
    this.#vault = new Vault(role, {
      primitives: primitivesNode,
      blobs: blobsForActs(newLiveBlobStore()),
      random: (bytes) => randomFillSync(new Uint8Array(bytes)),
    });
    this.#operations = new NodeOperations(this.#vault, 0, this.#inform);
    this.#mailbox = new Mailbox((event) => this.#handle(event), this.#fail);

    this.#state = this.#actor.start({
      self: this.#id,
      incarnation: 0,
      config: { steward: config },
      ...this.#stamp(),
    }).state;
    const values = Object.entries(records).map(([key, { value }]) => [key, value]);
    this.#inform({ type: 'restored', records: Object.fromEntries(values), damaged: [] });
    void this.operate(openOperation.name, opening, openOperation.privateFields);
  }

  async operate(
    name: string,
    input: ValueMap,
    privateFields: readonly string[] = [],
    signal?: AbortSignal,
  ): Promise<OperationOutcome> {
    return this.#isClosed
      ? { declined: 'nodeStopped' }
      : this.#operations.begin({ name, input, privateFields }, signal);
  }

  /** Answers the question of a peer that has proved its key. Rejects if the steward refuses that key. */
  async answer({ id, publicKey }: KeyedNode, topic: string, body: Value): Promise<Value> {
    if (this.#isClosed) throw new Error('the node is stopping');

    const serial = (this.#lastSerial += 1);
    this.#receive(id, { kind: questionKindOf(topic), serial, key: toHex(publicKey), body });
    const answer = await new Promise<AnswerOfPeer>((resolve) => void this.#asked.set(serial, resolve));
    this.#asked.delete(serial);
    if (answer.failure !== undefined) throw new Error(`${id} gets no answer`);
    return answer.body;
  }

  /** The node has a new connection to a member. */
  linked(peer: NodeId): void {
    this.#inform({ type: 'linkUp', peer: stewardOf(peer, this.#parts.config.registrar) });
  }

  close(): void {
    this.#isClosed = true;
    this.#mailbox.close();
    clearTimeout(this.#alarm);
    this.#operations.close();
    for (const resolve of this.#asked.values()) resolve({ body: null, failure: 'broken' });
  }

  readonly #inform = (event: InputEvent): void => void this.#mailbox.put(event);

  readonly #fail = (error: unknown): void => {
    this.close();
    this.#parts.failed(error);
  };

  #receive(peer: NodeId, message: StewardQuestion | StewardAnswer): void {
    this.#inform({ type: message.kind, from: stewardOf(peer, this.#parts.config.registrar), message });
  }

  /** A steward draws nothing from its dice. */
  #stamp(): Stamp {
    return { at: Date.now() * 1_000, mono: this.#mono(), dice: 0 };
  }

  /** The vault's answers come before any other input. */
  #handle(first: InputEvent): void {
    const events = [first];
    for (const event of events) {
      const { state, commands } = this.#actor.step(this.#id, this.#state, { ...this.#stamp(), event });
      this.#state = state;
      for (const command of commands as readonly HostedCommand[]) {
        if (command.type === 'vault') events.push(this.#vault.run(command));
        else this.#carryOut(command);
      }
    }
  }

  #carryOut(command: HostedCommand): void {
    switch (command.type) {
      case 'send':
        return void this.#send(command).catch(this.#fail);
      case 'compute':
        return void this.#obey(command).catch(this.#fail);
      case 'save':
        return this.#save(command);
      case 'answer':
      case 'decline':
        return this.#operations.answered(command.id, endOperation(this.#vault, command));
      case 'arm':
        clearTimeout(this.#alarm);
        this.#alarm = setTimeout(() => this.#inform({ type: command.event }), Math.ceil(command.delayUs / 1_000));
        return;
      default: {
        assert(command.type === 'record', `a steward issues no ${command.type}`);
        const { level, line } = command.data;
        if (command.kind === 'steward-logged') {
          this.#parts.log(level as Parameters<StewardParts['log']>[0], String(line));
        }
      }
    }
  }

  async #send(command: SendCommand): Promise<void> {
    const message = command.message as StewardQuestion | StewardAnswer;
    if (!('key' in message)) return this.#asked.get(message.serial)?.(message);

    const peer = nodeOfSteward(command.to, this.#parts.config.registrar);
    const topic = topicOf(message.kind);
    const answer = await this.#parts.ask(peer, topic, message);
    this.#receive(peer, { kind: answerKindOf(topic), serial: message.serial, ...answer });
  }

  async #obey(order: ComputeCommand): Promise<void> {
    const result = await this.#parts.carryOut(order);
    if (result !== undefined) this.answerOrder(order, result);
  }

  /** Gives the steward the result of its order. */
  answerOrder({ task, key }: Pick<ComputeCommand, 'task' | 'key'>, result: Value): void {
    this.#inform({ type: 'computed', task, key, result });
  }

  #save({ key, value, ticket }: SaveCommand): void {
    try {
      this.#parts.records[key]!.save(value as never);
      this.#inform({ type: 'saved', key, ticket });
    } catch (error) {
      if (!(error instanceof FolderRefused)) throw error;
      this.#inform({ type: 'saveFailed', key, ticket, reason: error.message });
    }
  }
}
