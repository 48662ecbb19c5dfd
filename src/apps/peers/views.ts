/**
 * The results that the page and the terminal show, and the words that both use. It imports only types, so a browser can
 * load it.
 */
import type { Encryption } from '../../protocols/peers/sessions/contacts.ts';

export type { Encryption };

export type NodeStatus = Readonly<{
  invitation: string;
  key: string;
  fingerprint: string;
  version: number;
  orrery?: string;
  seed?: string;
  seeds?: readonly Readonly<{ seed: string; connected: boolean }>[];
}>;
export type ProxyState = Readonly<{ url: string | null; lastFailure: string | null }>;

export type PeerList = Readonly<{
  key: string;
  fingerprint: string;
  peers: readonly Readonly<{
    name: string;
    key: string;
    fingerprint: string;
    status: string;
    handshake: string | null;
    introduced: boolean;
    proof?: string;
  }>[];
  requests: readonly Readonly<{ key: string; fingerprint: string; proof?: string }>[];
  refused: Readonly<Record<string, number>>;
}>;

export type Chat = Readonly<{
  chat: string;
  mode: Encryption['mode'];
  state: 'open' | 'closed';
  unsent: number;
  members: readonly Readonly<{ peer: string; fingerprint: string; state: string; acknowledged: number }>[];
}>;

/**
 * `line` counts the messages of all chats, and `number` those of one sender in one chat. `from` is null for the node's
 * own.
 */
export type Line = Readonly<{ line: number; chat: string; from: string | null; number: number; text: string }>;
export type History = Readonly<{ chats: readonly (Chat & Readonly<{ firstLine: number }>)[]; lines: readonly Line[] }>;

export type Training = Readonly<{
  phase: string;
  round: number;
  rounds: number;
  parameters: number;
  dataset: string | null;
  workers: readonly string[];
  problem: string | null;
  curve: readonly Readonly<{ round: number; accuracy: number; loss: number }>[];
}>;
export type Distribution = Readonly<{
  shards: readonly Readonly<{ peer: string; samples: number; delivered: boolean }>[];
  notes: readonly string[];
}>;
export type Work = Readonly<{ rounds: number; authorized: readonly string[] }>;

export const modeWords: Readonly<Record<Encryption['mode'], string>> = {
  ratchet: 'Every message has a new key.',
  symmetric: 'One key for the whole chat, without forward secrecy.',
  rsa: 'RSA keys for the whole chat, without forward secrecy.',
  none: 'The chat adds no encryption to that of the connection.',
};

export const handshakeWords: Readonly<Record<Encryption['handshake'], string>> = {
  hardened: 'Noise, with the dialled key pinned.',
  compatible: 'The compatible handshake does not stop a man in the middle.',
};

/**
 * A peer without a name goes by its fingerprint. 64 bits of it are too many for another peer to imitate by trying keys.
 */
export function shortName(peer: string): string {
  return /^[\da-f]{32,}$/u.test(peer) ? peer.slice(0, 16) : peer;
}

/** The short names of a chat's members as one text. Of more than four, it names three. */
export function membersOf({ members }: Chat): string {
  const names = members.map(({ peer }) => shortName(peer));
  return names.length > 4 ? `${names.slice(0, 3).join(', ')} and ${names.length - 3} others` : names.join(', ');
}
