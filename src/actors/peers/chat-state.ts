/**
 * What the actor holds of its chats: members and timers. Everything durable or secret is in the vault
 * (protocols/peers/chat/store).
 */
import type { Micros } from '../../kernel/time.ts';
import type { Member } from '../../protocols/peers/chat/messages.ts';
import type { ChatOptions } from '../../protocols/peers/chat/options.ts';
import type { PartNode, PeerName } from './part.ts';

/** A member owes an answer. */
export type Wait = { readonly since: Micros; readonly due: Micros; readonly attempt: number };

/** `waits` has a place for each member. A closed chat `expires`. */
export type Tracked = {
  readonly members: readonly (Member & { readonly fingerprint: string })[];
  readonly waits: readonly (Wait | null)[];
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
  readonly chats: Readonly<Record<string, Tracked>>;
  readonly workload: Workload | null;
};

export type ChatNode = PartNode<ChatState>;
