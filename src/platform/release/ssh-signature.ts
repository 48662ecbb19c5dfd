/**
 * Checks what `ssh-keygen -Y sign` makes with an Ed25519 key (OpenSSH, PROTOCOL.sshsig; keys and signatures: RFC 8709).
 */
import { hash } from 'node:crypto';
import { concatBytes, equalBytes } from '../../kernel/encoding/bytes.ts';
import { ed25519Node } from '../ed25519.ts';

/** A `string` of RFC 4251 §5: a length of 32 bits, then the bytes. */
function sshString(value: Uint8Array | string): Uint8Array {
  const length = Buffer.alloc(4);
  length.writeUInt32BE(Buffer.byteLength(value));
  return concatBytes(length, Buffer.from(value));
}

/** A key or a signature has a few hundred. Millions would overflow the stack of a regular expression. */
const charactersMax = 4_096;

const keyType = 'ssh-ed25519';
const keyBlobOf = (key: Uint8Array): Uint8Array => concatBytes(sshString(keyType), sshString(key));

/** The 32 bytes of the key in a `.pub` file; undefined unless the text is one line with an Ed25519 key. */
export function publicKeyIn(text: string): Uint8Array | undefined {
  if (text.length > charactersMax) return undefined;
  const blob = Buffer.from(
    /^ssh-ed25519[ \t]+([A-Za-z0-9+/]{68})(?:[ \t].*)?$/u.exec(text.trim())?.[1] ?? '',
    'base64',
  );
  const key = new Uint8Array(blob.subarray(-32));
  return equalBytes(blob, keyBlobOf(key)) ? key : undefined;
}

/** As `ssh-keygen -l` prints it. */
export const fingerprintOf = (key: Uint8Array): string =>
  `SHA256:${hash('sha256', keyBlobOf(key), 'base64').replace('=', '')}`;

/**
 * Key and namespace fix every field but the hash's name and the last 64 bytes, so the blob is compared and not parsed.
 */
export function isSignedBy(key: Uint8Array, namespace: string, message: Uint8Array, armored: string): boolean {
  if (armored.length > charactersMax) return false;
  const [, body = ''] =
    /^-----BEGIN SSH SIGNATURE-----([A-Za-z0-9+/=\s]+)-----END SSH SIGNATURE-----$/u.exec(armored.trim()) ?? [];
  const blob = Buffer.from(body, 'base64');
  const signature = blob.subarray(-64);
  const magic = Buffer.from('SSHSIG');
  const version = Uint8Array.of(0, 0, 0, 1);
  return ['sha512', 'sha256'].some((algorithm) => {
    const scope = concatBytes(sshString(namespace), sshString(''), sshString(algorithm));
    const last = sshString(concatBytes(sshString(keyType), sshString(signature)));
    return (
      equalBytes(blob, concatBytes(magic, version, sshString(keyBlobOf(key)), scope, last)) &&
      ed25519Node.verify(signature, concatBytes(magic, scope, sshString(hash(algorithm, message, 'buffer'))), key)
    );
  });
}
