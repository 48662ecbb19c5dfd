/**
 * The STIM container of the go-p2p network: a configuration and a tar archive, each encrypted.
 *
 * "STIM", u8 version 2, u32 header length, JSON header, u32 length of the first box, two boxes; integers are
 * big-endian. A box is a nonce of 24 bytes and the XChaCha20-Poly1305 ciphertext of the masked content.
 *
 * The header has the sizes of the boxes. A bundle's configuration is `{"format":1,"name":…,"root":…}`, where `root` is
 * the Merkle root (RFC 9162) over the CBOR of each file's `[path, bytes]`, in the order of the paths.
 */
import type { ActContext } from '../../../crypto/acts.ts';
import { tagBytes, type Primitives } from '../../../crypto/primitives.ts';
import { concatBytes, equalBytes } from '../../../kernel/encoding/bytes.ts';
import { bundleLimits, refuseBundle } from './limits.ts';

export type StimContent = { readonly config: Uint8Array; readonly archive: Uint8Array };
type Sealer = Pick<ActContext, 'primitives' | 'random'>;

const utf8 = new TextEncoder();
const magic = utf8.encode('STIM\u0002');
const nonceBytes = 24;
const nothing = new Uint8Array(0);

/** XOR with SHA-256(nonce ‖ u64 block number). The format requires it; it adds no secrecy. */
function applyMask(primitives: Primitives, nonce: Uint8Array, bytes: Uint8Array): Uint8Array {
  const result = new Uint8Array(bytes.length);
  const counter = concatBytes(nonce, new Uint8Array(8));
  const view = new DataView(counter.buffer, counter.byteOffset);
  for (let at = 0; at < bytes.length; at += 32) {
    view.setUint32(nonceBytes + 4, at / 32);
    const mask = primitives.hash('SHA256', counter);
    for (let index = at; index < Math.min(at + 32, bytes.length); index += 1) {
      result[index] = bytes[index]! ^ mask[index - at]!;
    }
  }
  return result;
}

function sealBox(vault: Sealer, key: Uint8Array, content: Uint8Array): Uint8Array {
  const nonce = vault.random(nonceBytes);
  return concatBytes(
    nonce,
    vault.primitives.seal('XChaChaPoly', key, nonce, nothing, applyMask(vault.primitives, nonce, content)),
  );
}

export function openBox(primitives: Primitives, key: Uint8Array, box: Uint8Array): Uint8Array {
  if (box.length < nonceBytes + tagBytes) refuseBundle('damagedContainer');
  const nonce = box.subarray(0, nonceBytes);
  const opened = primitives.open('XChaChaPoly', key, nonce, nothing, box.subarray(nonceBytes));
  return applyMask(primitives, nonce, opened ?? refuseBundle('forgedBundle'));
}

function withLength(bytes: Uint8Array): Uint8Array {
  const length = new Uint8Array(4);
  new DataView(length.buffer).setUint32(0, bytes.length);
  return concatBytes(length, bytes);
}

function splitAtLength(bytes: Uint8Array): [first: Uint8Array, rest: Uint8Array] {
  const length = bytes.length < 4 ? Infinity : new DataView(bytes.buffer, bytes.byteOffset).getUint32(0);
  if (length > Math.min(bundleLimits.headerBytesMax, bytes.length - 4)) refuseBundle('damagedContainer');
  return [bytes.subarray(4, 4 + length), bytes.subarray(4 + length)];
}

export function jsonOf(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(new TextDecoder().decode(bytes));
  } catch {
    return refuseBundle('damagedContainer');
  }
}

const headerOf = (config: Uint8Array, archive: Uint8Array): Record<string, unknown> => ({
  config_size: config.length,
  encryption_algorithm: 'chacha20poly1305',
  rootfs_size: archive.length,
  tim: true,
  version: '1.0',
});

export function sealStim(vault: Sealer, key: Uint8Array, content: StimContent): Uint8Array {
  const config = sealBox(vault, key, content.config);
  const archive = sealBox(vault, key, content.archive);
  return concatBytes(
    magic,
    withLength(utf8.encode(JSON.stringify(headerOf(config, archive)))),
    withLength(config),
    archive,
  );
}

/** Throws `ActRefused` with a key of `bundleRefusals`. */
export function openStim(primitives: Primitives, key: Uint8Array, container: Uint8Array): StimContent {
  if (container.length > bundleLimits.sealedBytesMax) refuseBundle('oversizeBundle');
  if (!equalBytes(container.subarray(0, magic.length), magic)) refuseBundle('damagedContainer');
  const [header, payload] = splitAtLength(container.subarray(magic.length));
  const [config, archive] = splitAtLength(payload);
  const given = jsonOf(header) as Record<string, unknown> | null;
  if (Object.entries(headerOf(config, archive)).some(([name, value]) => given?.[name] !== value)) {
    refuseBundle('damagedContainer');
  }
  return { config: openBox(primitives, key, config), archive: openBox(primitives, key, archive) };
}
