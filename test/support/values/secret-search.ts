/** Looks for a secret in the forms in which Orrery writes bytes. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';

export function holdsSecret(content: Buffer, secret: Uint8Array): boolean {
  const bytes = Buffer.from(secret.slice(0, 12));
  const base64 = [0, 1, 2].map((shift) => bytes.toString('base64', shift, shift + 9));
  return [bytes, bytes.toString('hex'), bytes.join(','), ...base64].some((form) => content.includes(form));
}

/** The files under a folder that hold the secret. */
export function filesWith(folder: string, secret: Uint8Array): string[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .sort()
    .filter((name) => {
      if (!statSync(join(folder, name)).isFile()) return false;
      const content = readFileSync(join(folder, name));
      return holdsSecret(name.endsWith('.gz') ? gunzipSync(content) : content, secret);
    });
}
