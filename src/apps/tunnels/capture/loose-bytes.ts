/** Hellos outside a capture file: bytes as a program saved them, or as a person copied them in hexadecimal. */
import { truncated } from '../../../kernel/text/plain-words.ts';
import { Malformed } from './cursor.ts';
import { HandshakeReader, beginsHello } from './handshake.ts';
import type { ClientHello, Hello } from './hello.ts';
import { decodePacket, linkTypes } from './packets.ts';
import { QuicHandshake, beginsQuic } from './quic-initial.ts';

export const looseBytesMax = 1_048_576;

/** An offset and up to sixteen bytes, as xxd, hexdump -C, tcpdump -X and Wireshark print them. */
const dumpLine = /^(?:0x)?([\da-f]{4,8})(?::\s*|\s+|$)(.*)$/isu;

/** The bytes of a dump's line end where its column of text begins. */
function dumpedDigits(rest: string): string {
  let digits = '';
  for (const word of rest.split(/\s{3,}|(?<=[\da-f]{4}|[\da-f]{4} [\da-f]{2})\s{2}/iu)[0]!.split(/\s+/u)) {
    if (digits.length === 32 || !/^(?:[\da-f]{2}){1,2}$/iu.test(word)) break;
    digits += word;
  }
  return digits;
}

/**
 * Reads plain digits, bytes with separators or the prefixes `0x` and `\x`, and dumps with offsets. `#` begins a
 * comment.
 */
export function bytesOfHex(text: string): Buffer {
  const lines = text.split(/\r\n|\r|\n/u).map((line) => line.trim());
  const isContent = (line: string): boolean => line !== '' && !line.startsWith('#');
  const [, firstOffset = '1', firstBytes = ''] = dumpLine.exec(lines.find(isContent) ?? '') ?? [];
  const isDump = /^0+$/u.test(firstOffset) && firstBytes !== '';
  const parts = lines.map((line, index) => {
    if (!isContent(line)) return '';
    if (isDump && line === '*') {
      throw new Malformed(`line ${index + 1} stands for repeated lines, which hexdump -Cv prints`);
    }
    const dumped = isDump ? dumpLine.exec(line)?.[2] : undefined;
    if (dumped !== undefined) return dumpedDigits(dumped);
    const words = line
      .split('#')[0]!
      .replaceAll(/0x([\da-f])\b/giu, ' 0$1')
      .split(/0x|\\x|[\s,:;"'-]/iu);
    const wrong = words.find((word) => !/^[\da-f]*$/iu.test(word));
    if (wrong !== undefined) {
      throw new Malformed(`line ${index + 1} has "${truncated(wrong, 20)}", which is not hexadecimal`);
    }
    return words.join('');
  });
  const digits = parts.join('');
  if (digits.length % 2 === 1) throw new Malformed('it has an odd number of hexadecimal digits');
  return Buffer.from(digits, 'hex');
}

/** Reads the hellos from TLS records, bare handshake messages or a QUIC packet. Returns undefined for other bytes. */
function hellosIn(bytes: Buffer): Iterable<Hello> | undefined {
  if (beginsHello(bytes)) return new HandshakeReader('records').push(bytes);
  if (bytes[0] === 1 && bytes[4] === 3) return new HandshakeReader('messages').push(bytes);
  if (!beginsQuic(bytes)) return undefined;
  return Array.from(new QuicHandshake().add(bytes), (hello) =>
    hello.kind === 'client' ? { ...hello, over: 'quic' } : hello,
  );
}

/**
 * The hellos in TLS records, a bare handshake message, QUIC datagrams, or one Ethernet frame or IP packet. Throws
 * `Malformed`.
 */
export function looseHellos(bytes: Buffer): ClientHello[] {
  const payloads = [linkTypes.ethernet, linkTypes.raw]
    .map((linkType) => decodePacket({ number: 1, timeMs: 0, linkType, bytes }))
    .flatMap((packet) => (typeof packet === 'object' ? [packet.payload] : []));
  const found = [bytes, ...payloads].map(hellosIn).find((hellos) => hellos !== undefined);
  if (found === undefined) {
    throw new Malformed('it is not pcap, pcapng, a TLS record, a ClientHello or a QUIC Initial packet');
  }
  const hellos: Hello[] = [];
  try {
    for (const hello of found) hellos.push(hello);
  } catch (error) {
    // What follows a hello may be encrypted.
    if (!(error instanceof Malformed) || hellos.length === 0) throw error;
  }
  if (hellos.length === 0) throw new Malformed('it ends within the hello, which may go on in the next packet');
  return hellos.filter((hello) => hello.kind === 'client');
}
