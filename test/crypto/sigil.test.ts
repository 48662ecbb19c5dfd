/** The cipher of the go-p2p network against Borg's STMF vectors, which use it with a key instead of a password. */
import { expect, test } from 'vitest';
import { obfuscate } from '../../src/crypto/sigil.ts';
import { primitivesNode as p } from '../../src/platform/primitives.ts';
import { sha256Node } from '../../src/platform/sha256.ts';
import { readVectors } from '../support/values/vectors.ts';

const vectors = readVectors('stmf.json') as
  | { private_key: string; encrypted_b64: string; expected_fields: object }[]
  | undefined;
const none = new Uint8Array(0);
const fromBase64 = (text: string) => Buffer.from(text, 'base64');

function openSigil(key: Uint8Array, nonce: Uint8Array, sealed: Uint8Array): string {
  return new TextDecoder().decode(obfuscate(sha256Node, nonce, p.open('XChaChaPoly', key, nonce, none, sealed)!));
}

test.skipIf(!vectors)('all STMF vectors open (needs files of ORRERY_DATA)', () => {
  expect(vectors).toHaveLength(5);
  for (const vector of vectors!) {
    const container = fromBase64(vector.encrypted_b64);
    const end = 9 + container.readUInt32BE(5);
    const header = JSON.parse(container.toString('utf8', 9, end)) as { ephemeral_pk: string };
    const key = sha256Node(p.agree(fromBase64(vector.private_key), fromBase64(header.ephemeral_pk))!);
    const form = openSigil(key, container.subarray(end, end + 24), container.subarray(end + 24));
    const { fields } = JSON.parse(form) as { fields: { name: string; value: string }[] };
    expect(Object.fromEntries(fields.map(({ name, value }) => [name, value]))).toMatchObject(vector.expected_fields);
  }
});

test('SMSG is that cipher under the digest of the secret in base64', () => {
  const [shared, nonce, text] = [Buffer.alloc(32, 251), Buffer.alloc(24, 1), 'ping '.repeat(20)];
  const sealed = p.seal('SMSG', shared, nonce, none, Buffer.from(text));
  expect(openSigil(sha256Node(Buffer.from(shared.toString('base64'))), nonce, sealed)).toBe(text);
});
