/** The fields of ClientHello and ServerHello (RFC 8446 §4.1.2, §4.1.3) that an observer can compare. */
import { toHex } from '../../../kernel/encoding/bytes.ts';
import { Cursor, Malformed } from './cursor.ts';

export const extensionTypes = {
  serverName: 0,
  groups: 10,
  pointFormats: 11,
  signatureAlgorithms: 13,
  alpn: 16,
  padding: 21,
  preSharedKey: 41,
  earlyData: 42,
  versions: 43,
  quicParameters: 57,
} as const;

export const tls13 = 0x0304;

/**
 * Lists are in the order of the wire, and include GREASE. Names hold one character for each byte: show them with
 * `escapedName`.
 */
export interface ClientHello {
  readonly kind: 'client';
  /** QUIC if the hello has its transport parameters, which TLS over TCP must not send (RFC 9001 §8.2). */
  readonly over: 'tcp' | 'quic';
  readonly legacyVersion: number;
  readonly random: string;
  readonly ciphers: readonly number[];
  readonly extensions: readonly number[];
  readonly versions: readonly number[];
  readonly groups: readonly number[];
  readonly pointFormats: readonly number[];
  readonly signatureAlgorithms: readonly number[];
  readonly alpn: readonly string[];
  readonly serverName: string | undefined;
}

export interface ServerHello {
  readonly kind: 'server';
  /** The negotiated version. */
  readonly version: number;
}

export type Hello = ClientHello | ServerHello;

/** RFC 8701 §2. */
export const isGrease = (value: number): boolean => (value & 0x0f0f) === 0x0a0a && value >> 8 === (value & 0xff);

/** Removes the reserved values that clients add at random (GREASE, RFC 8701). */
export const withoutGrease = (values: readonly number[]): number[] => values.filter((value) => !isGrease(value));

/** The highest version that a client offers. */
export function offeredVersion({ versions, legacyVersion }: ClientHello): number {
  const offered = withoutGrease(versions);
  return offered.length === 0 ? legacyVersion : Math.max(...offered);
}

/** A name from the wire as visible ASCII: every other byte, the space and the backslash become `\xNN`. */
export function escapedName(name: string): string {
  return name.replaceAll(/[^!-[\]-~]/gu, (character) => `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`);
}

const nameOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1');

function listOf<Item>(bytes: Uint8Array, what: string, item: (cursor: Cursor) => Item): Item[] {
  const cursor = new Cursor(bytes, what);
  const items: Item[] = [];
  while (cursor.left > 0) items.push(item(cursor));
  return items;
}

const uint16 = (cursor: Cursor): number => cursor.uint(2);

/** Before TLS 1.3 a hello may end without extensions. */
function extensionsOf(hello: Cursor): { type: number; data: Uint8Array }[] {
  if (hello.left === 0) return [];
  const extensions = listOf(hello.vector(2), 'the extensions', (cursor) => ({
    type: cursor.uint(2),
    data: cursor.vector(2),
  }));
  if (hello.left > 0) throw new Malformed('bytes follow the extensions of the hello');
  return extensions;
}

/** Parses the body of a handshake message of type 1. */
export function parseClientHello(body: Uint8Array): ClientHello {
  const hello = new Cursor(body, 'the ClientHello');
  const legacyVersion = hello.uint(2);
  const random = toHex(hello.take(32));
  hello.vector(1);
  const ciphers = listOf(hello.vector(2), 'the cipher suites', uint16);
  hello.vector(1);
  const found = extensionsOf(hello);
  const list = <Item>(type: number, lengthBytes: number, item: (cursor: Cursor) => Item): Item[] => {
    const data = found.find((extension) => extension.type === type)?.data;
    const what = `extension ${type}`;
    return data === undefined || data.length === 0
      ? []
      : listOf(new Cursor(data, what).vector(lengthBytes), what, item);
  };
  const extensions = found.map(({ type }) => type);
  const names = list(extensionTypes.serverName, 2, (cursor) => ({
    type: cursor.uint(1),
    name: nameOf(cursor.vector(2)),
  }));
  return {
    kind: 'client',
    over: extensions.includes(extensionTypes.quicParameters) ? 'quic' : 'tcp',
    legacyVersion,
    random,
    ciphers,
    extensions,
    versions: list(extensionTypes.versions, 1, uint16),
    groups: list(extensionTypes.groups, 2, uint16),
    pointFormats: list(extensionTypes.pointFormats, 1, (cursor) => cursor.uint(1)),
    signatureAlgorithms: list(extensionTypes.signatureAlgorithms, 2, uint16),
    alpn: list(extensionTypes.alpn, 2, (cursor) => nameOf(cursor.vector(1))),
    serverName: names.find(({ type }) => type === 0)?.name,
  };
}

/** Parses the body of a handshake message of type 2. */
export function parseServerHello(body: Uint8Array): ServerHello {
  const hello = new Cursor(body, 'the ServerHello');
  const legacyVersion = hello.uint(2);
  hello.take(32);
  hello.vector(1);
  hello.take(3);
  const selected = extensionsOf(hello).find(({ type }) => type === extensionTypes.versions);
  return {
    kind: 'server',
    version: selected === undefined ? legacyVersion : uint16(new Cursor(selected.data, 'the selected version')),
  };
}
