/** The short digests by which the files of a guided hunt name the values of a scenario and the cause of a failure. */
import { toHex } from '../../../kernel/encoding/bytes.ts';
import { sha256Node } from '../../../platform/sha256.ts';

export function keyOf(value: unknown): string {
  return toHex(sha256Node(new TextEncoder().encode(JSON.stringify(value)))).slice(0, 8);
}
