/** The handshake of the stand-in for TLS: one hello each way. It begins like a record of TLS, and holds JSON. */
import * as Schema from 'effect/Schema';

const HelloSchema = Schema.Struct({
  standInForTls: Schema.Literals(['client', 'server']),
  serverName: Schema.String,
  /** The protocols that a client offers, or the one that a server has chosen. */
  protocols: Schema.Array(Schema.String),
  /** The alert with which a server refuses, or an empty text. */
  alert: Schema.String,
});

export type Hello = typeof HelloSchema.Type;

const mark = Buffer.from([0x16, 0x03, 0x03]);
const headerBytes = mark.length + 4;
const helloBytesMax = 1_048_576;

export function encodeHello(hello: Hello): Uint8Array {
  const body = Buffer.from(JSON.stringify(hello));
  const length = Buffer.alloc(4);
  length.writeUInt32BE(body.length);
  return Buffer.concat([mark, length, body]);
}

/** The hello at the start of a stream, and the bytes behind it. */
export function decodeHello(bytes: Buffer): { hello: Hello; rest: Uint8Array } | 'partial' | 'foreign' {
  if (!mark.subarray(0, bytes.length).equals(bytes.subarray(0, mark.length))) return 'foreign';
  if (bytes.length < headerBytes) return 'partial';
  const end = headerBytes + bytes.readUInt32BE(mark.length);
  if (end > helloBytesMax) return 'foreign';
  if (bytes.length < end) return 'partial';
  try {
    const hello: unknown = JSON.parse(bytes.toString('utf8', headerBytes, end));
    return Schema.is(HelloSchema)(hello) ? { hello, rest: bytes.subarray(end) } : 'foreign';
  } catch {
    return 'foreign';
  }
}

/** The names in a list of ALPN, where each follows its length. */
export function protocolsIn(list: Uint8Array): string[] {
  const names: string[] = [];
  for (let start = 0; start < list.length; start += 1 + list[start]!) {
    names.push(Buffer.from(list.subarray(start + 1, start + 1 + list[start]!)).toString('latin1'));
  }
  return names;
}

/** Encodes names as ALPN does: each is preceded by a byte with its length. */
export const listOfProtocols = (names: readonly string[]): Buffer =>
  Buffer.from(names.map((name) => String.fromCharCode(name.length) + name).join(''), 'latin1');
