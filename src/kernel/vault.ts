/**
 * How an actor works with secrets without holding them: it asks its node's vault to run named acts (crypto/acts), and
 * receives public values. Snapshots, records, journals and traces therefore contain handles and public bytes only.
 */
import type { Value, ValueMap } from './codec.ts';
import type { NodeId } from './ids.ts';
import type { BlobRef } from './storage/blobs.ts';

/** The name of an entry of a node's vault. */
export type Handle = string;

export type VaultCall = { readonly act: string; readonly input: ValueMap };

/**
 * Runs all acts in order, or none. The answer is the node's next input, at the same time. If an act changes an entry on
 * disk, the node waits until the change is durable. `ticket` is returned as it is.
 */
export interface VaultCommand {
  readonly type: 'vault';
  readonly ticket: Value;
  readonly calls: readonly VaultCall[];
}

export type VaultEvent =
  | { readonly type: 'vaultDone'; readonly ticket: Value; readonly results: readonly Value[] }
  /** `call` is the index of the act that refused, or −1 if the disk failed. */
  | { readonly type: 'vaultRefused'; readonly ticket: Value; readonly call: number; readonly reason: string };

export const sessionPrefix = 'session/';

/**
 * The entry with which the host seals and opens messages. Both ends use the same `session`.
 *
 * @example
 * ```ts
 * import { forgetEntries, sessionHandle } from 'orrery';
 *
 * export const hangUp = forgetEntries.call({ handles: [sessionHandle('keeper-00', 'call')] });
 * ```
 */
export const sessionHandle = (peer: NodeId, session: string): Handle => `${sessionPrefix}${peer}/${session}`;

/** Stands for private content, such as the text of a chat message. The entry under the handle holds its bytes. */
export type PrivateRef = { readonly private: Handle };

/**
 * The handle of private content. Only entries under such handles are ever shown to the node's owner, so that no answer
 * can reveal a key.
 *
 * @example
 * ```ts
 * import { privateHandle } from 'orrery';
 *
 * privateHandle('draft'); // => 'private/draft'
 * ```
 */
export const privateHandle = (name: string): Handle => `private/${name}`;

export function isPrivateRef(value: Value): value is PrivateRef {
  const handle = (value as ValueMap | null)?.['private'];
  return typeof handle === 'string' && handle.startsWith(privateHandle('')) && Object.keys(value!).length === 1;
}

/** The vault's key on a simulated disk. It is among the `damaged` of `restored` if bit rot has emptied the vault. */
export const vaultRecord = '$vault';

export const sealedKind = 'Sealed';

/** What travels in place of a message that was sent under a session (host/sealing). */
export type SealedMessage = {
  readonly kind: typeof sealedKind;
  readonly session: string;
  readonly body: Uint8Array;
  readonly blobs?: readonly BlobRef[];
  /** The encrypted message, if `body` holds only its key. */
  readonly content?: Uint8Array;
};
