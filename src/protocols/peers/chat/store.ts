/**
 * A chat's entries in the vault. Keys, counters and texts change in one transaction, and the actor gets the messages to
 * send only when it is durable. So nothing is acknowledged before it is stored, and no key is used again after a crash.
 */
import { ActRefused, type ActContext } from '../../../crypto/acts.ts';
import type { Primitives } from '../../../crypto/primitives.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { toHex } from '../../../kernel/encoding/bytes.ts';
import { privateHandle, type Handle } from '../../../kernel/vault.ts';
import type { ChatMessage, ChatOpen, ChatPrekeys, Departure, Member } from './messages.ts';
import type { Envelope, Keys, Mode } from './modes.ts';
import type { ChatLimits } from './options.ts';
import type { PrekeySecrets } from './x3dh.ts';

/** Members are named by their index. */
export const founder = 0;

/** Only a workload is `observed`: observations reach logs, which must not tell who talks to whom. */
export type Settings = ChatLimits & { readonly observed: boolean };

export type Chat = {
  readonly mode: Mode;
  readonly members: readonly Member[];
  readonly salt: Uint8Array;
  readonly own: number;
  /** An invited node is `joining` until its channel with the founder is open. */
  readonly state: 'joining' | 'open' | 'closed';
};

/** The texts after `erased`, up to `sent`, are kept for members for whom they are not encrypted. */
export type Written = { readonly sent: number; readonly erased: number };
/** `unread` holds sender and number of the messages from index `read + 1` on. */
export type Inbox = { readonly read: number; readonly unread: readonly (readonly [number, number])[] };

/** In mode `none` the envelope is only a nonce. */
export type Unsent = { readonly envelope: Envelope | { readonly nonce: Uint8Array }; readonly receipt: Uint8Array };

export type OpenChannel = {
  readonly phase: 'open';
  readonly keys: Keys;
  readonly acknowledged: number;
  /** The messages from number `acknowledged + 1` on. */
  readonly outbox: readonly Unsent[];
  readonly lastSent: Uint8Array;
  readonly received: number;
  readonly lastReceived: Uint8Array;
  /** Stored messages that wait for an earlier one. */
  readonly early: readonly { readonly number: number; readonly nonce: Uint8Array }[];
};

/**
 * What two members share. The one with the lower index initiates: asking, opening, open. The other responds: offered,
 * open.
 */
export type Channel =
  | { readonly phase: 'asking' }
  | { readonly phase: 'offered'; readonly secrets: PrekeySecrets; readonly message: ChatPrekeys }
  | { readonly phase: 'opening'; readonly keys: Keys; readonly message: ChatOpen }
  | OpenChannel
  | { readonly phase: 'ended'; readonly reason: Departure; readonly acknowledged: number; readonly received: number };

/** What an act asks of the actor. `track` gives it the members, and `forget` ends all that it holds of the chat. */
export type Effect =
  | readonly ['track', readonly Member[]]
  | readonly ['send', number, ChatMessage]
  | readonly ['reply', ChatMessage]
  /** `await` starts the member's retransmission timer unless it runs, and `settle` stops it. */
  | readonly ['await' | 'settle' | 'introduce', number]
  | readonly ['observe', string, ValueMap]
  | readonly ['reject', string]
  | readonly ['changed' | 'linger' | 'forget'];

export const settingsHandle: Handle = 'chat-settings';
/** The version of all entries of chat on disk. The first chat writes it. */
export const format = 1;
export const formatHandle: Handle = 'chat-format';
export const chatsPrefix = 'chats/';
export const partsPrefix = 'chat/';
export const farewellsPrefix = 'chat-farewells/';

/** The members that have yet to confirm that this node closed a chat. */
export type Farewell = { readonly members: readonly Member[]; readonly owed: readonly number[] };

/** A vault of a later format gets no settings, so no act reads or changes its chats. */
export function settingsOf(vault: ActContext): Settings {
  const settings = vault.get(settingsHandle);
  if (settings === undefined) throw new ActRefused('laterFormat');
  return settings as Settings;
}

export const idsUnder = (vault: ActContext, prefix: string): string[] =>
  vault.list(prefix).map((handle) => handle.slice(prefix.length));

/** Names a text in observations. */
export const digestOf = (primitives: Primitives, text: Uint8Array): string =>
  toHex(primitives.hash('SHA256', text).slice(0, 8));

/** Stored with the chat, because a map finds a string that it has seen before much faster than a newly joined one. */
type Handles = { readonly written: Handle; readonly inbox: Handle; readonly channels: readonly Handle[] };

/** One chat, during one act. */
export class ChatStore {
  readonly vault: ActContext;
  readonly id: string;
  readonly settings: Settings;
  readonly effects: Effect[] = [];
  readonly prefix: string;
  #chat: (Chat & { readonly handles: Handles }) | undefined;

  constructor(vault: ActContext, id: string) {
    this.vault = vault;
    this.id = id;
    this.settings = settingsOf(vault);
    this.prefix = `${partsPrefix}${id}/`;
    this.#chat = vault.get(chatsPrefix + id) as (Chat & { handles: Handles }) | undefined;
  }

  get exists(): boolean {
    return this.#chat !== undefined;
  }

  get chat(): Chat {
    return this.#chat!;
  }

  set chat(chat: Chat) {
    const { prefix } = this;
    const channels = chat.members.map((_, member) => `${prefix}with/${member}`);
    this.#chat = { ...chat, handles: { written: `${prefix}written`, inbox: `${prefix}inbox`, channels } };
    this.vault.put(chatsPrefix + this.id, this.#chat, 'disk');
  }

  get written(): Written {
    return this.vault.get(this.#chat!.handles.written) as Written;
  }

  set written(written: Written) {
    this.vault.put(this.#chat!.handles.written, written, 'disk');
  }

  get inbox(): Inbox {
    return this.vault.get(this.#chat!.handles.inbox) as Inbox;
  }

  set inbox(inbox: Inbox) {
    this.vault.put(this.#chat!.handles.inbox, inbox, 'disk');
  }

  /** The index up to which this incarnation has handed out messages to a reader without a cursor. */
  get shown(): number {
    return (this.vault.get(`${this.prefix}shown`) as number | undefined) ?? 0;
  }

  set shown(index: number) {
    this.vault.put(`${this.prefix}shown`, index, 'memory');
  }

  get farewell(): Farewell | undefined {
    return this.vault.get(farewellsPrefix + this.id) as Farewell | undefined;
  }

  set farewell(farewell: Farewell) {
    if (farewell.owed.length === 0) this.vault.forget(farewellsPrefix + this.id);
    else this.vault.put(farewellsPrefix + this.id, farewell, 'disk');
  }

  /** The members with which this node has a channel. */
  others(): number[] {
    const { members, own, state } = this.chat;
    return state === 'joining' ? [founder] : [...members.keys()].filter((member) => member !== own);
  }

  channel(member: number): Channel {
    return this.vault.get(this.#chat!.handles.channels[member]!) as Channel;
  }

  setChannel(member: number, channel: Channel): void {
    this.vault.put(this.#chat!.handles.channels[member]!, channel, 'disk');
  }

  textHandle(author: number, number: number): Handle {
    return privateHandle(`${this.prefix}${author}/${number}`);
  }

  text(author: number, number: number): Uint8Array {
    return this.vault.get(this.textHandle(author, number)) as Uint8Array;
  }

  observe(kind: string, data: ValueMap): void {
    if (this.settings.observed) this.effects.push(['observe', kind, data]);
  }

  observeText(kind: string, data: ValueMap, text: Uint8Array): void {
    if (this.settings.observed) this.observe(kind, { ...data, digest: digestOf(this.vault.primitives, text) });
  }

  erase(): void {
    const { vault, prefix } = this;
    for (const handle of [chatsPrefix + this.id, ...vault.list(prefix), ...vault.list(privateHandle(prefix))]) {
      vault.forget(handle);
    }
    this.#chat = undefined;
    this.observe('chat-erased', {});
    this.effects.push(['changed']);
    if (this.farewell === undefined) this.effects.push(['forget']);
  }
}
