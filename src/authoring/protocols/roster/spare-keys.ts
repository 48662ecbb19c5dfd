/**
 * How the registrar's key is replaced when it is lost or stolen.
 *
 * While that key is still safe, it signs a list of spare public keys into the roster, and no node accepts another list
 * afterwards. Their secrets follow from one *recovery key*, which the coordinator keeps off the network. A roster under a
 * later key of the list replaces any roster under an earlier one. So the replacement needs nothing of the old key, and
 * the holder of the old key can neither outbid it nor derive the next key.
 *
 * The functions are pure, and throw `OperationDeclined`.
 */
import { sha256Pure } from '../../../crypto/digest.ts';
import type { SignatureScheme, Signer } from '../../../crypto/identity.ts';
import { encode } from '../../../kernel/codec.ts';
import { equalBytes } from '../../../kernel/encoding/bytes.ts';
import { isoTextOf } from '../../../kernel/time.ts';
import { derivePublicKey } from './invitation.ts';
import { OperationDeclined } from './operation-declined.ts';
import { withEntries } from './roster-changes.ts';
import {
  documentOfKeys,
  findRosterEntry,
  keyNumberOf,
  firstKeyOf,
  registrarKeysOf,
  signDocument,
  signRoster,
  spareKeysMax,
  versionsPerKey,
  type RosterEntry,
  type SignedRoster,
} from './signed-roster.ts';

/** The secret of a spare key. They count from 1, and differ between networks that share a recovery key. */
export const spareSecretOf = (recovery: Uint8Array, firstKey: string, number: number): Uint8Array =>
  sha256Pure(encode(['orrery spare key of a registrar v1', firstKey, number, recovery]));

/** The public halves of all spare keys, in their order. */
export const deriveSpareKeys = (recovery: Uint8Array, firstKey: string, scheme: SignatureScheme): string[] =>
  Array.from({ length: spareKeysMax }, (_, index) =>
    derivePublicKey(spareSecretOf(recovery, firstKey, index + 1), scheme),
  );

/**
 * Whether all spare keys of a roster follow from this recovery key. Their public halves are no secret, so the thief of
 * the first key could list some of them, followed by a key of its own.
 */
export const hasSpareKeysOf = (roster: SignedRoster, recovery: Uint8Array, scheme: SignatureScheme): boolean =>
  registrarKeysOf(roster).slice(1).join() === deriveSpareKeys(recovery, firstKeyOf(roster), scheme).join();

/** The roster with these spare keys. To repeat that changes nothing. */
export function addSpareKeys(roster: SignedRoster, spareKeys: readonly string[], signer: Signer): SignedRoster {
  const keys = [firstKeyOf(roster), ...spareKeys];
  if (roster.registrarKeys !== undefined) {
    if (roster.registrarKeys.keys.join() === keys.join()) return roster;
    throw new OperationDeclined(
      'hasSpareKeys',
      'the roster has the spare keys of another recovery key, and keeps them',
    );
  }
  if (new Set(keys).size < keys.length || findHolder(roster.nodes, spareKeys) !== undefined) {
    throw new OperationDeclined(
      'keyUsed',
      'each spare key must differ from the others, and from the keys of all nodes',
    );
  }

  const registrarKeys = { keys, signature: signDocument(signer, documentOfKeys(keys)) };
  return withEntries({ ...roster, registrarKeys }, [], signer);
}

/**
 * Why a node must refuse a roster of its network whatever its version, in words that follow "the roster"; undefined if
 * nothing speaks against it. Without these rules, a thief could cut the node off from the registrar's next key.
 */
export function findObjection(own: SignedRoster, offered: SignedRoster): string | undefined {
  if (own.registrarKeys === undefined) return undefined;
  if (keyNumberOf(offered) < keyNumberOf(own)) return 'is signed with a key that the registrar has replaced';
  if (offered.registrarKeys !== undefined && registrarKeysOf(offered).join() !== registrarKeysOf(own).join()) {
    return "changes the registrar's spare keys";
  }
  if (!equalBytes(encodeFixedPart(offered), encodeFixedPart(own))) return "changes the registrar's entry or the roles";

  const holder = findHolder(
    offered.nodes.filter(({ id }) => id !== own.registrar),
    registrarKeysOf(own),
  );
  return holder && `gives ${holder.id} a key of the registrar`;
}

/** What no version of a roster changes. */
function encodeFixedPart(roster: SignedRoster): Uint8Array {
  return encode([roster.roles, { ...findRosterEntry(roster, roster.registrar)!, publicKey: '' }]);
}

const findHolder = (entries: readonly RosterEntry[], keys: readonly string[]): RosterEntry | undefined =>
  entries.find(({ publicKey = '', invitation }) => keys.includes(publicKey) || keys.includes(invitation?.key ?? ''));

/** The expiry that a replacement gives to open invitations. It has passed on every clock. */
export const expiryOfReplacedKey = isoTextOf(0);

/** The result of a replacement. */
export interface ReplacedKey {
  readonly roster: SignedRoster;
  /** The seed of the registrar's new key. */
  readonly secret: Uint8Array;
  /** The nodes whose open invitations have expired by it, without their mates. */
  readonly expired: readonly RosterEntry['id'][];
}

/**
 * Signs the members of `roster` with the spare key of this `number`. Open invitations expire, because they name the old
 * key, and a thief may have made or read them.
 */
export function replaceRegistrarKey(
  roster: SignedRoster,
  { recovery, number }: { readonly recovery: Uint8Array; readonly number: number },
  scheme: SignatureScheme,
): ReplacedKey {
  if (roster.registrarKeys === undefined) {
    const reason = 'so its key cannot be replaced. They are added beforehand, by orrery node key prepare';
    throw new OperationDeclined('noSpareKeys', `version ${roster.version} of the roster has no spare keys, ${reason}`);
  }
  if (!hasSpareKeysOf(roster, recovery, scheme)) {
    throw new OperationDeclined('otherRecoveryKey', "the roster's spare keys are not those of this recovery key");
  }
  const publicKey = roster.registrarKeys.keys[number];
  if (publicKey === undefined) {
    throw new OperationDeclined('noSpareKeys', 'all spare keys are used: deploy a new network');
  }

  const secret = spareSecretOf(recovery, firstKeyOf(roster), number);
  const open = roster.nodes.filter((entry) => entry.publicKey === undefined && entry.removed === undefined);
  const nodes = roster.nodes.map((entry): RosterEntry => {
    if (entry.id === roster.registrar) return { ...entry, publicKey };
    return open.includes(entry)
      ? { ...entry, invitation: { key: entry.invitation!.key, expires: expiryOfReplacedKey } }
      : entry;
  });
  return {
    roster: signRoster(scheme.signerOf(secret), { ...roster, version: number * versionsPerKey + 1, nodes }),
    secret,
    expired: open.filter(({ beside }) => beside === undefined).map(({ id }) => id),
  };
}
