/** Vaults that run the acts of chat with real cryptography, joined by a queue that a test can edit. */
import { Vault, type VaultPorts } from '../../../../src/crypto/vault.ts';
import { assert } from '../../../../src/kernel/assert.ts';
import type { Value } from '../../../../src/kernel/codec.ts';
import { toHex } from '../../../../src/kernel/encoding/bytes.ts';
import type { PrivateRef, VaultCall } from '../../../../src/kernel/vault.ts';
import { primitivesNode } from '../../../../src/platform/primitives.ts';
import {
  chatActs,
  closeChat,
  loadChats,
  readChats,
  retry,
  sendText,
  startChat,
  takeMessage,
  type Reading,
  type Report,
} from '../../../../src/protocols/peers/chat/acts.ts';
import { chatMessages, type ChatMessage } from '../../../../src/protocols/peers/chat/messages.ts';
import type { Mode } from '../../../../src/protocols/peers/chat/modes.ts';
import type { ChatLimits } from '../../../../src/protocols/peers/chat/options.ts';
import type { Settings } from '../../../../src/protocols/peers/chat/store.ts';
import { loadIdentity } from '../../../../src/protocols/peers/handshake/identity.ts';
import { randomBytes } from '../../../support/random.ts';

export type Letter = { from: number; to: number; message: ChatMessage; content?: Uint8Array };

const rsaPairs: ReturnType<typeof primitivesNode.rsaKeys>[] = [];

/** Person 0 founds the chat, and all others are its members. */
export class Room {
  readonly vaults: Vault[];
  readonly keys: string[];
  readonly modes: Mode[];
  /** For each person, the members whose timers run. */
  readonly waits: Set<number>[];
  readonly queue: Letter[] = [];
  readonly heard: Letter[] = [];
  readonly refusals: string[] = [];
  /** All that actors would have seen. */
  readonly answers: Value[] = [];
  /** Key and nonce of each encryption that could leave its vault. */
  readonly seals: [string, string][] = [];
  readonly #settings: Settings;
  isDiskFull = false;
  chat = '';

  constructor(size: number, mode: Mode = 'ratchet', limits: Partial<ChatLimits> = {}) {
    this.#settings = { chatsMax: 8, unreadMax: 200, unsentMax: 100, observed: true, ...limits };
    const code = { name: 'person', acts: [loadIdentity, ...chatActs] };
    this.vaults = Array.from({ length: size }, (_, who) => new Vault(code, this.#portsOf(who)));
    this.keys = this.vaults.map((_, who) => toHex(this.#call(who, loadIdentity.call({})) as Uint8Array));
    this.modes = this.vaults.map(() => mode);
    this.waits = this.vaults.map(() => new Set());
    for (const who of this.vaults.keys()) this.restart(who);
  }

  #portsOf(who: number): VaultPorts {
    return {
      primitives: {
        ...primitivesNode,
        rsaKeys: () => (rsaPairs[who] ??= primitivesNode.rsaKeys(new Uint8Array(32).fill(who))),
        seal: (cipher, key, nonce, bound, text) => {
          if (!this.isDiskFull) this.seals.push([toHex(key), toHex(nonce)]);
          return primitivesNode.seal(cipher, key, nonce, bound, text);
        },
      },
      blobs: undefined as never,
      random: (bytes) => new Uint8Array(randomBytes(bytes)),
      write: () => (this.isDiskFull ? 'diskFull' : undefined),
    };
  }

  #call(who: number, call: VaultCall): Value | undefined {
    const event = this.vaults[who]!.run({ type: 'vault', ticket: null, calls: [call] });
    this.answers.push(event);
    if (event.type === 'vaultRefused') this.refusals.push(event.reason);
    return event.type === 'vaultDone' ? event.results[0] : undefined;
  }

  #post(from: number, to: number, message: ChatMessage): void {
    assert(
      chatMessages.some(({ accepts }) => accepts(message)),
      `${message.kind} does not fit its schema`,
    );
    const content =
      message.kind === 'ChatPlainText' ? { content: this.vaults[from]!.get(message.text.private) as Uint8Array } : {};
    for (const list of [this.queue, this.heard]) list.push({ from, to, message, ...content });
  }

  #withPrivate<Result>(who: number, bytes: Uint8Array, use: (text: PrivateRef) => Result): Result {
    this.vaults[who]!.transact(({ put }) => put('private/given', bytes, 'memory'));
    const result = use({ private: 'private/given' });
    this.vaults[who]!.transact(({ forget }) => forget('private/given'));
    return result;
  }

  act(who: number, call: VaultCall, sender = -1): Report[] {
    const reports = [(this.#call(who, call) ?? []) as Report | Report[]].flat();
    for (const effect of reports.flatMap(({ effects }) => effects)) {
      if (effect[0] === 'send') this.#post(who, effect[1], effect[2]);
      if (effect[0] === 'reply') this.#post(who, sender, effect[1]);
      if (effect[0] === 'reject') this.refusals.push(effect[1]);
      if (effect[0] === 'await') this.waits[who]!.add(effect[1]);
      if (effect[0] === 'settle') this.waits[who]!.delete(effect[1]);
      if (effect[0] === 'forget') this.waits[who]!.clear();
    }
    return reports;
  }

  start(size = this.keys.length): this {
    const members = this.keys.slice(0, size).map((key) => ({ key, address: null }));
    this.chat = this.act(0, startChat.call({ mode: this.modes[0]!, members }))[0]?.chat ?? this.chat;
    return this;
  }

  restart(who: number): void {
    this.vaults[who]!.crash();
    this.waits[who]!.clear();
    this.act(who, loadChats.call(this.#settings));
  }

  /** Whether the message was accepted. */
  send(who: number, words: string): boolean {
    return (
      this.#withPrivate(who, new TextEncoder().encode(words), (text) =>
        this.act(who, sendText.call({ chat: this.chat, text })),
      ).length > 0
    );
  }

  look(who: number): Reading | undefined {
    return this.act(who, readChats.call({ after: 0 }))[0] as Reading | undefined;
  }

  read(who: number, after?: number): string[] {
    const readings = this.act(who, readChats.call(after === undefined ? {} : { chat: this.chat, after })) as Reading[];
    const texts = readings
      .flatMap(({ messages }) => messages)
      .map(({ text }) => this.vaults[who]!.get(text.private) as Uint8Array);
    return texts.map((text) => new TextDecoder().decode(text));
  }

  close(who: number): void {
    this.act(who, closeChat.call({ chat: this.chat }));
  }

  deliver({ from, to, message, content }: Letter): void {
    const take = (taken: ChatMessage) =>
      this.act(to, takeMessage.call({ from: this.keys[from]!, message: taken, mode: this.modes[to]! }), from);
    if (message.kind === 'ChatPlainText') this.#withPrivate(to, content!, (text) => take({ ...message, text }));
    else take(message);
  }

  /** Delivers until the queue is empty. `edit` may change a letter, or drop it. */
  flow(edit: (letter: Letter) => Letter | undefined = (letter) => letter): this {
    while (this.queue.length > 0) {
      const letter = edit(this.queue.shift()!);
      if (letter !== undefined) this.deliver(letter);
    }
    return this;
  }

  fireTimers(who: number): void {
    this.act(who, retry.call({ chat: this.chat, due: [...this.waits[who]!], silent: [] }));
  }

  settle(): this {
    for (let round = 0; round < 5; round += 1) for (const who of this.vaults.keys()) this.flow().fireTimers(who);
    return this.flow();
  }

  /** The entries of a vault that are not the node's own keys or settings. */
  traces(who: number): string[] {
    return this.vaults[who]!.entries()
      .map(({ handle }) => handle)
      .filter((name) => !/^(?:identity|chat-settings|chat-format|prekeys|signed)/u.test(name));
  }
}
