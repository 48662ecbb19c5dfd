/**
 * What the actor holds of its chats: members and timers. Everything durable or secret is in the vault
 * (protocols/peers/chat/store).
 */
import type { Micros } from '../../kernel/time.ts';
import type { Member } from '../../protocols/peers/chat/messages.ts';
import type { ChatOptions } from '../../protocols/peers/chat/options.ts';
import type { PartNode, PeerName } from './part.ts';

/** The wait for an answer that a member owes. It began at `since`, and has had `attempt` retries. The next is `due`. */
export type Wait = { readonly since: Micros; readonly due: Micros; readonly attempt: number };

/** The members and timers of one chat. */
export type TrackedChat = {
  readonly members: readonly (Member & { readonly fingerprint: string })[];
  /** One entry for each of `members`, in their order. Null if that member owes no answer. */
  readonly waits: readonly (Wait | null)[];
  /** When a closed chat is to be erased from the vault. Null until the chat is closed. */
  readonly expires: Micros | null;
};

export type Workload = {
  /** The peers to invite; empty for a node that founds no chat, or has closed it. */
  readonly guests: readonly PeerName[];
  /** The next turn to read and write; null while there is nothing to do. */
  readonly due: Micros | null;
};

export type ChatState = {
  readonly options: ChatOptions;
  readonly chats: Readonly<Record<string, TrackedChat>>;
  readonly workload: Workload | null;
};

export type ChatNode = PartNode<ChatState>;
