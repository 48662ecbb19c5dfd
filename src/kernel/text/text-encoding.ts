/** Tells the encoding of a text file from its bytes, and decodes it. Also decodes the escapes of URLs. */

/** A large file is validated in pieces of this size, so that its text is never in memory at once. */
const pieceBytes = 1024 * 1024;

/** The name of a text's encoding, as TextDecoder knows it; what is neither UTF-8 nor UTF-16 counts as Windows-1252. */
export function detectTextEncoding(bytes: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' | 'windows-1252' {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return 'utf-16le';
  if (bytes[0] === 0xfe && bytes[1] === 0xff) return 'utf-16be';
  // Without a byte order mark, every other byte of Latin text in UTF-16 is 0.
  const zeros = [0, 0];
  const looked = Math.min(bytes.length, 4_096);
  for (let index = 0; index < looked; index += 1) if (bytes[index] === 0) zeros[index % 2]! += 1;
  if (zeros[1]! > looked / 4 && zeros[0]! < looked / 16) return 'utf-16le';
  if (zeros[0]! > looked / 4 && zeros[1]! < looked / 16) return 'utf-16be';
  return isUtf8(bytes) ? 'utf-8' : 'windows-1252';
}

function isUtf8(bytes: Uint8Array): boolean {
  const decoder = new TextDecoder('utf-8', { fatal: true });
  try {
    for (let at = 0; at < bytes.length; at += pieceBytes) {
      decoder.decode(bytes.subarray(at, at + pieceBytes), { stream: true });
    }
    decoder.decode();
    return true;
  } catch {
    return false;
  }
}

// From the bytes of a file that people write to its text: UTF-8, or UTF-16 as some editors of Windows save it.
//
// Older encodings cannot be told from one another, so such a file is refused with the place of its first letter that is
// no UTF-8.

export type DecodedText =
  | { readonly kind: 'text'; readonly text: string }
  /** `message` is the end of a sentence about the file. */
  | {
      readonly kind: 'refused';
      readonly message: string;
      readonly at: { readonly line?: number; readonly column?: number };
    };

/** The text of a file, without a byte-order mark. */
export function decodeText(bytes: Uint8Array): DecodedText {
  const label = detectTextEncoding(bytes);
  const isWhole = !label.startsWith('utf-16') || bytes.length % 2 === 0;
  if (label !== 'windows-1252' && isWhole) return { kind: 'text', text: new TextDecoder(label).decode(bytes) };
  if (!isWhole) return { kind: 'refused', message: 'is not UTF-8 text', at: {} };
  if (bytes.subarray(0, 1_024).includes(0)) return { kind: 'refused', message: 'is not text', at: {} };
  // The text as UTF-8 would have it is equal up to the first invalid byte.
  const again = new TextEncoder().encode(new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes));
  const first = again.findIndex((byte, index) => byte !== bytes[index]);
  const lines = new TextDecoder('utf-8').decode(bytes.subarray(0, first)).split('\n');
  const byte = bytes[first]!;
  // Most such files come from Windows in Western Europe; the letter helps to find the place even where it is another
  // one.
  const letter = new TextDecoder('windows-1252').decode(Uint8Array.of(byte));
  const sign = `0x${byte.toString(16).toUpperCase()}, which is "${letter}" in Windows-1252`;
  const message = `is not UTF-8 text: found the byte ${sign}; save the file as UTF-8`;
  return { kind: 'refused', message, at: { line: lines.length, column: lines.at(-1)!.length + 1 } };
}

/** Decodes the percent escapes of a part of a URL. Text with an invalid escape is taken literally. */
export function decodePercents(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
