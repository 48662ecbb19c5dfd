/** The state of a mix client, and why it asks its vault. */
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { PrivateRef, VaultCall } from '../../kernel/vault.ts';
import type { Pieces } from '../../protocols/mixnet/messages.ts';
import type { Workload } from '../../protocols/mixnet/options.ts';
import type { Letter, Opened } from '../../protocols/mixnet/packet-acts.ts';
import type { TagLog } from '../../protocols/mixnet/tag-log.ts';
import type { Member, Ticket } from './member.ts';
import type { MixnetStep } from './step.ts';

/** A made-up message, or a part `of` a message of the owner. `born` is 0 before the first attempt. */
export type Unanswered = { readonly to: NodeId; readonly born: number; readonly attempts: number } & (
  | { readonly text: Uint8Array }
  | { readonly of: string; readonly index: number }
);

/** An id in the outbox, or a reply with the block that it takes. */
export type Queued = string | { readonly letter: Letter; readonly block: Pieces };

/** A `send` under way. `born` is 0 until the first message from the directory. */
export type Send = {
  readonly operation: string;
  readonly to: NodeId;
  readonly text: PrivateRef;
  readonly parts: number;
  readonly born: number;
};

/** A `receive` that waits. */
export type Reader = { readonly operation: string; readonly dueAt: Micros };

/** The piece that waits for its turn, the pieces that wait for the carriage, and the `carry.receive` under way. */
export type Cargo = {
  readonly leaving: { readonly operation: string; readonly to: NodeId; readonly content: PrivateRef } | null;
  readonly arrived: readonly PrivateRef[];
  readonly reader: string | null;
};

/** The optional fields exist only once the client's owner or a passenger has used it. */
export interface Client extends Member {
  readonly workload: Workload;
  readonly contacts: readonly NodeId[];
  written: number;
  outbox: Readonly<Record<string, Unanswered>>;
  queue: readonly Queued[];
  /** The tags of message packets by key, and the ids of messages by the epoch of their birth. Neither is saved. */
  tags: TagLog;
  received: TagLog;
  /** By the ids of their messages. */
  sends?: Readonly<Record<string, Send>>;
  readers?: readonly Reader[];
  cargo?: Cargo;
}

export type ClientStep = MixnetStep<Client>;
export type LetterOpened = Extract<Opened, { kind: 'letter' }>;

export type ClientTicket =
  | Ticket
  | { readonly for: 'keeping' }
  | { readonly for: 'measuring'; readonly operation: string; readonly to: NodeId; readonly text: PrivateRef }
  | { readonly for: 'naming'; readonly opened: LetterOpened }
  | { readonly for: 'joining'; readonly opened: LetterOpened; readonly id: string }
  | ({ readonly for: 'reading' } & Reader);

export type TicketFor<Purpose extends ClientTicket['for']> = Extract<ClientTicket, { for: Purpose }>;

/** `step.vault`, for a ticket that the client's handlers know. */
export function askAsClient(step: ClientStep, ticket: ClientTicket, call: VaultCall): void {
  step.vault(ticket, call);
}

/** The epochs whose messages are accepted. The sender may be one epoch ahead. */
export const birthsOf = ({ epoch, options: { lifetime } }: Client): string[] =>
  epoch === 0 ? [] : Array.from({ length: lifetime + 2 }, (_, age) => String(epoch + 1 - age));
