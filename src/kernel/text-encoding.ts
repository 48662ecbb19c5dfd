/** Tells the encoding of a text file from its bytes. */

/** A large file is validated in pieces of this size, so that its text is never in memory at once. */
const pieceBytes = 1024 * 1024;

/** The name of a text's encoding, as TextDecoder knows it; what is neither UTF-8 nor UTF-16 counts as Windows-1252. */
export function encodingOf(bytes: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' | 'windows-1252' {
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
