/**
 * The proof that an address comes from the holder of a key: a MAC under the secret that peer and seed share.
 *
 * The file defines *acts*: functions that run inside a node's vault (kernel/vault.ts).
 */
import { ActRefused, defineAct, type ActContext } from '../../../crypto/acts.ts';
import { encode } from '../../../kernel/codec.ts';
import { fromHex, toHex } from '../../../kernel/encoding/bytes.ts';
import { identityOf } from '../handshake/identity.ts';
import type { AddressProved } from './protocol.ts';

/** What a proof covers. */
export type AddressClaim = Pick<AddressProved, 'key' | 'address' | 'challenge'>;

/** Handshakes use the same shared secret. This label keeps their keys and that of a proof apart. */
const label = new TextEncoder().encode('orrery/peers/address proof 1');

function deriveProofKey(vault: ActContext, otherKey: string): Uint8Array {
  const shared = vault.primitives.agree(identityOf(vault).secret, fromHex(otherKey));
  if (shared === undefined) throw new ActRefused('badKey');
  return vault.primitives.deriveKeys('SHA256', label, shared, label, 1)[0]!;
}

const bytesOf = ({ key, address, challenge }: AddressClaim): Uint8Array => encode([key, address, challenge]);

/** At a peer: gives the proof in hexadecimal. */
export const proveAddress = defineAct('peer-discovery/prove', (claim: AddressClaim, vault): string =>
  toHex(vault.primitives.mac('SHA256', deriveProofKey(vault, claim.challenge.seedKey), bytesOf(claim))),
);

/** At a seed: refuses a wrong proof. */
export const checkAddress = defineAct('peer-discovery/check', (proved: AddressProved, vault): null => {
  const key = deriveProofKey(vault, proved.key);
  if (vault.primitives.verifyMac('SHA256', key, bytesOf(proved), fromHex(proved.proof))) return null;
  throw new ActRefused('notAuthentic');
});
