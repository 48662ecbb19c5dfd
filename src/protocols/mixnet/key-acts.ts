/**
 * The acts that make, erase and verify the Sphinx keys of mixes and clients. A key serves one epoch at most.
 *
 * An *act* is a function that runs inside a node's vault (kernel/vault.ts).
 */
import { defineAct, type ActContext } from '../../crypto/acts.ts';
import { keyBytes } from '../../crypto/primitives.ts';
import { statementBytes } from '../../crypto/statements.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { RecoveryRule } from '../../kernel/storage/recovery.ts';
import { epochMax, type Announcement } from './messages.ts';
import { confirmedHandle, inboxPrefix } from './parts.ts';

type Entry = { readonly secret: Uint8Array; readonly announcement: Announcement };

const prefix = 'mixnet/key/';

/**
 * With an old key and old replay tags a mix would forward a packet twice. A key in a backup would also outlive its
 * epoch, and an old inbox would deliver its messages again.
 */
export const sphinxKeyRecovery: RecoveryRule = {
  about: 'makes new keys, and cannot open packets under its former ones',
  omits: [prefix, inboxPrefix, confirmedHandle],
};

/**
 * No two keys of one node ever have the same name: each incarnation has serials of its own, and in it epochs and
 * serials only rise.
 */
export const keyName = ({ epoch, serial }: Pick<Announcement, 'epoch' | 'serial'>): string => `${epoch}.${serial}`;

/** Whether one of these keys of the same node takes the place of `key` in its epoch. */
export const isReplaced = (key: Announcement, others: readonly Announcement[]): boolean =>
  others.some(({ epoch, serial }) => epoch === key.epoch && serial > key.serial);

export const secretOf = (vault: ActContext, name: string): Uint8Array | undefined =>
  (vault.get(prefix + name) as Entry | undefined)?.secret;

const signedBytes = ({ node, epoch, serial, publicKey }: Omit<Announcement, 'signature'>): Uint8Array =>
  statementBytes({ domain: 'mixnet/key', slot: epoch, value: [node, serial, publicKey] });

function makeKey(vault: ActContext, name: Pick<Announcement, 'node' | 'epoch' | 'serial'>): Announcement {
  const secret = vault.random(keyBytes);
  const key = { ...name, publicKey: vault.primitives.publicKey(secret) };
  const announcement = { ...key, signature: vault.signatures.sign(signedBytes(key)) };
  vault.put(prefix + keyName(key), { secret, announcement }, 'disk');
  return announcement;
}

/** Puts the keys first that a packet of this epoch is likeliest to use. */
const sortByUse = (keys: readonly Announcement[], epoch: number): Announcement[] =>
  keys.toSorted(
    (a, b) => Number(b.epoch === epoch) - Number(a.epoch === epoch) || a.epoch - b.epoch || b.serial - a.serial,
  );

type Turn = {
  readonly node: NodeId;
  readonly serial: number;
  /** 0 while the node has not heard the directory: no key is made then, and none expires. */
  readonly epoch: number;
  readonly keepsPrevious: boolean;
  /** Names of keys to erase in any case. */
  readonly retired: readonly string[];
};

/**
 * Leaves the vault with keys for this epoch, the next, and perhaps the previous one. Returns them, with the likeliest
 * in use first.
 */
export const turnKeys = defineAct(
  'mixnet/turn-keys',
  ({ node, serial, epoch, keepsPrevious, retired }: Turn, vault): Announcement[] => {
    const kept: Announcement[] = [];
    const wanted = epoch === 0 ? [] : [epoch, Math.min(epoch + 1, epochMax)];
    for (const handle of vault.list(prefix)) {
      const { announcement } = vault.get(handle) as Entry;
      const isLive =
        epoch === 0 || wanted.includes(announcement.epoch) || (keepsPrevious && announcement.epoch === epoch - 1);
      if (isLive && !retired.includes(keyName(announcement))) kept.push(announcement);
      else vault.forget(handle);
    }
    for (const one of wanted) {
      if (!kept.some((key) => key.epoch === one)) kept.push(makeKey(vault, { node, epoch: one, serial }));
    }
    return sortByUse(kept, epoch);
  },
);

type Replacement = {
  readonly node: NodeId;
  readonly epoch: number;
  /** The serial of the key to add in this epoch; null if keys are only erased. */
  readonly serial: number | null;
  /** Names of keys to erase. */
  readonly erased: readonly string[];
};

/** Adds and erases keys within an epoch. Returns all keys, as `turnKeys` does. */
export const replaceKeys = defineAct(
  'mixnet/replace-keys',
  ({ node, epoch, serial, erased }: Replacement, vault): Announcement[] => {
    for (const name of erased) vault.forget(prefix + name);
    const isWanted = serial !== null && secretOf(vault, keyName({ epoch, serial })) === undefined;
    if (isWanted) makeKey(vault, { node, epoch, serial });
    const keys = vault.list(prefix).map((handle) => (vault.get(handle) as Entry).announcement);
    return sortByUse(keys, epoch);
  },
);

const anySecret = new Uint8Array(keyBytes).fill(1);

/**
 * Returns the announcements that their nodes have signed. A key of low order is left out too: no packet could be made
 * for it.
 */
export const verifyKeys = defineAct(
  'mixnet/verify-keys',
  ({ keys }: { readonly keys: readonly Announcement[] }, vault): Announcement[] =>
    keys.filter(
      (key) =>
        vault.signatures.verify(key.node, signedBytes(key), key.signature) &&
        vault.primitives.agree(anySecret, key.publicKey) !== undefined,
    ),
);
