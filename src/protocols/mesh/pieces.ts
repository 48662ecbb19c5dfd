/**
 * The pieces that the mesh carries for other nodes (authoring/actors/carrier.ts). Each is one frame, whose sender and recipient
 * are hashes of the phones' names, so a relay needs no keys.
 *
 *     payload   nonce 12 | content, sealed with the key that the two phones share
 */
import { memoizeByText } from '../../authoring/protocols/remembered.ts';
import { ActRefused, defineAct } from '../../crypto/acts.ts';
import { encode } from '../../kernel/codec.ts';
import { concatBytes } from '../../kernel/encoding/bytes.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { privateHandle, type PrivateRef } from '../../kernel/vault.ts';
import { frameBytesMax } from './bounds.ts';
import { keySharedWith } from './keys.ts';
import { peerIdBytes, shortDigest, type PeerId } from './packet.ts';

const nonceBytes = 12;
/** The header with two addresses, the nonce, and the cipher's tag. */
const overheadBytes = 14 + 2 * peerIdBytes + nonceBytes + 16;
export const pieceBytesMax = frameBytesMax - overheadBytes;

export const addressOf: (node: NodeId) => PeerId = memoizeByText(4_096, (node) =>
  shortDigest(encode(node)).slice(0, 2 * peerIdBytes),
);

type Between = { readonly from: NodeId; readonly to: NodeId };

export const sealPiece = defineAct(
  'mesh/seal-piece',
  ({ from, to, content }: Between & { readonly content: PrivateRef }, vault): Uint8Array => {
    const bytes = vault.get(content.private) as Uint8Array;
    if (bytes.length > pieceBytesMax) throw new ActRefused('tooLong');
    const key = keySharedWith(vault, to);
    const nonce = vault.random(nonceBytes);
    return concatBytes(nonce, vault.primitives.seal('ChaChaPoly', key, nonce, encode([from, to]), bytes));
  },
);

/** The content takes the place of the one that was in its `slot`. */
export const openPiece = defineAct(
  'mesh/open-piece',
  ({ from, to, payload, slot }: Between & { payload: Uint8Array; slot: number }, vault): PrivateRef => {
    if (payload.length < nonceBytes) throw new ActRefused('malformed');
    const nonce = payload.subarray(0, nonceBytes);
    const sealed = payload.subarray(nonceBytes);
    const bytes = vault.primitives.open('ChaChaPoly', keySharedWith(vault, from), nonce, encode([from, to]), sealed);
    if (bytes === undefined) throw new ActRefused('notAuthentic');
    const handle = privateHandle(`mesh/piece/${slot}`);
    vault.put(handle, bytes, 'memory');
    return { private: handle };
  },
);
