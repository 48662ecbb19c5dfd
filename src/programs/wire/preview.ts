/** Shows bytes of no known structure. */
import { toHex } from '../../kernel/encoding/bytes.ts';
import { counted } from '../../kernel/text/plain-words.ts';
import { payloadText } from '../../kernel/user-code/program-payloads.ts';
import type { Range } from './credentials.ts';
import type { Masker } from './masker.ts';
import { contentBytesMax } from './reading.ts';

const hexBytesMax = 16;

/** The beginning of some bytes, or of a range of them: as text, or else as `0x00ff (2 bytes)`. */
export function previewBytes(bytes: Uint8Array, masker: Masker, [start, end]: Range = [0, bytes.length]): string {
  const shown = masker.maskBytes(bytes, [start, Math.min(end, start + contentBytesMax)]);
  const text = payloadText(shown);
  if (text !== undefined) return end - start > contentBytesMax ? `${text}…` : text;

  const hex = toHex(shown.subarray(0, hexBytesMax)) + (shown.length > hexBytesMax ? '…' : '');
  return `0x${hex} (${counted(end - start, 'byte')})`;
}
