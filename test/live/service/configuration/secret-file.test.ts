/** Secrets from files: read where only their owner may, and never repeated in words. */
import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { readNetworkKey, readToken } from '../../../../src/live/service/configuration/secret-file.ts';
import { platformHas } from '../../../support/platform.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const digits = '0123456789abcdef'.repeat(4);

function fileWith(text: string, mode = 0o600): string {
  const file = join(temporaryFolder(), 'secret');
  writeFileSync(file, text);
  chmodSync(file, mode);
  return file;
}

it('a token has enough characters, and a file that strangers may not read', () => {
  expect(readToken(fileWith(`${digits}\n`))).toEqual({ kind: 'read', text: digits });
  expect(readToken(fileWith(digits, 0o440)).kind).toBe('read');
  const others = [
    ...(platformHas('fileModes') ? [fileWith(digits, 0o644)] : []),
    fileWith('short'),
    fileWith(`${digits} ${digits}`),
    fileWith('x'.repeat(5_000)),
    'nowhere',
  ];
  for (const file of others) {
    const read = readToken(file);
    expect(read.kind).toBe('refused');
    expect(JSON.stringify(read)).not.toContain(digits);
  }
});

it('the key of a private network is 64 digits, or a file of libp2p', () => {
  const key = new Uint8Array(Buffer.from(digits, 'hex'));
  expect(readNetworkKey(fileWith(digits))).toEqual({ kind: 'read', key });
  expect(readNetworkKey(fileWith(`/key/swarm/psk/1.0.0/\n/base16/\n${digits}\n`))).toEqual({ kind: 'read', key });
  expect(readNetworkKey(fileWith(digits.slice(2))).kind).toBe('refused');
});
