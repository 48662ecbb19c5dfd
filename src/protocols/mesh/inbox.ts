/** The acts on the texts of a phone's owner, which its actor never sees. The inbox is on the vault's disk. */
import { ownMessageBytesMax, tooLong } from '../../authoring/protocols/own-messages.ts';
import { ActRefused, defineAct, type ActContext } from '../../crypto/acts.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { privateHandle, type Handle, type PrivateRef } from '../../kernel/vault.ts';
import { openPacket, ownersText, write, type Written } from './acts.ts';
import type { Packet } from './packet.ts';

/** Each write of the vault's file has all these messages. */
export const inboxMax = 256;

/** The handle of a text is `PREFIX/PLACE/ID/FROM/TIME`. */
const prefix = privateHandle('mesh/inbox/');

export type Listed = {
  readonly id: string;
  readonly from: NodeId;
  readonly sentAtMs: number;
  readonly text: PrivateRef;
};

function listedOf(handle: Handle): Listed {
  const [, id, from, time] = handle.slice(prefix.length).split('/');
  return { id: id!, from: from!, sentAtMs: Number(time), text: { private: handle } };
}

const inboxOf = (vault: ActContext): Listed[] => vault.list(prefix).map(listedOf);

type Draft = { readonly self: NodeId; readonly to: NodeId | null; readonly text: PrivateRef; readonly nowMs: number };

export const writeOwn = defineAct('mesh/write-own', ({ self, to, text, nowMs }: Draft, vault): Written => {
  const bytes = vault.get(text.private) as Uint8Array;
  if (bytes.length > ownMessageBytesMax) throw new ActRefused(tooLong(ownMessageBytesMax));
  return write.run({ to, text: ownersText(vault, self, bytes), nowMs }, vault);
});

/** Makes the text of a packet the last of the inbox. `read` has found that an owner wrote it. */
export const keepMessage = defineAct('mesh/keep-message', ({ packet }: { readonly packet: Packet }, vault): null => {
  const { message, sentAtMs, note } = openPacket(vault, packet)!;
  const inbox = inboxOf(vault);
  const earlier = inbox.find(({ id }) => id === message);
  if (earlier !== undefined) vault.forget(earlier.text.private);
  else if (inbox.length >= inboxMax) throw new ActRefused('inboxFull');
  const place = Number.parseInt(inbox.at(-1)?.text.private.slice(prefix.length) ?? '0', 10) + 1;
  vault.put(prefix + [String(place).padStart(15, '0'), message, note!.from, sentAtMs].join('/'), note!.text, 'disk');
  return null;
});

/** Erases the message `after` and those before it, and lists the rest, oldest first. */
export const listInbox = defineAct(
  'mesh/list-inbox',
  ({ after }: { readonly after: string | null }, vault): Listed[] => {
    const inbox = inboxOf(vault);
    const confirmed = inbox.splice(0, inbox.findIndex(({ id }) => id === after) + 1);
    for (const { text } of confirmed) vault.forget(text.private);
    return inbox;
  },
);

export const inboxActs = [writeOwn, keepMessage, listInbox];
