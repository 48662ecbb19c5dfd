/**
 * JA3 (salesforce/ja3, README) and JA4 (FoxIO-LLC/ja4, technical_details/JA4.md) of a ClientHello. Both ignore GREASE.
 */
import { createHash } from 'node:crypto';
import { extensionTypes, isGrease, offeredVersion, withoutGrease, type ClientHello } from './hello.ts';

export interface Fingerprints {
  readonly ja3: string;
  /** The text of which `ja3` is the MD5. */
  readonly ja3Raw: string;
  readonly ja4: string;
  /** JA4_r: the sorted lists in place of their hashes. */
  readonly ja4Raw: string;
  /** JA4_o: the lists in the order of the wire, with SNI and ALPN. */
  readonly ja4Original: string;
  /** JA4_ro. */
  readonly ja4RawOriginal: string;
}

const versionCodes: ReadonlyMap<number, string> = new Map([
  [0x0304, '13'],
  [0x0303, '12'],
  [0x0302, '11'],
  [0x0301, '10'],
  [0x0300, 's3'],
  [0x0002, 's2'],
]);

export const hexList = (values: readonly number[]): string =>
  values.map((value) => value.toString(16).padStart(4, '0')).join(',');
const sorted = (values: readonly number[]): number[] => values.toSorted((a, b) => a - b);
const twoDigits = (count: number): string => String(Math.min(count, 99)).padStart(2, '0');
const shortHash = (text: string): string =>
  text === '' ? '0'.repeat(12) : createHash('sha256').update(text).digest('hex').slice(0, 12);

/** The first and last character of the first protocol; of its hexadecimal form if one of them is not alphanumeric. */
function alpnCode(protocols: readonly string[]): string {
  const first = protocols.find((name) => name.length !== 2 || !isGrease(name.charCodeAt(0) * 256 + name.charCodeAt(1)));
  if (first === undefined || first === '') return '00';
  const ends = (text: string): string => `${text.at(0)}${text.at(-1)}`;
  return /^[0-9A-Za-z]{2}$/u.test(ends(first)) ? ends(first) : ends(Buffer.from(first, 'latin1').toString('hex'));
}

export function fingerprintsOf(hello: ClientHello): Fingerprints {
  const ciphers = withoutGrease(hello.ciphers);
  const extensions = withoutGrease(hello.extensions);
  const lists = [[hello.legacyVersion], ciphers, extensions, withoutGrease(hello.groups), hello.pointFormats];
  const ja3Raw = lists.map((list) => list.join('-')).join(',');
  const head = [
    hello.over === 'quic' ? 'q' : 't',
    versionCodes.get(offeredVersion(hello)) ?? '00',
    extensions.includes(extensionTypes.serverName) ? 'd' : 'i',
    twoDigits(ciphers.length),
    twoDigits(extensions.length),
    alpnCode(hello.alpn),
  ].join('');
  const algorithms = hexList(withoutGrease(hello.signatureAlgorithms));
  const withAlgorithms = (types: readonly number[]): string =>
    hexList(types) + (algorithms === '' ? '' : `_${algorithms}`);
  const others = extensions.filter((type) => type !== extensionTypes.serverName && type !== extensionTypes.alpn);
  const inOrder = [hexList(sorted(ciphers)), withAlgorithms(sorted(others))];
  const asSent = [hexList(ciphers), withAlgorithms(extensions)];
  return {
    ja3: createHash('md5').update(ja3Raw).digest('hex'),
    ja3Raw,
    ja4: [head, ...inOrder.map(shortHash)].join('_'),
    ja4Raw: [head, ...inOrder].join('_'),
    ja4Original: [head, ...asSent.map(shortHash)].join('_'),
    ja4RawOriginal: [head, ...asSent].join('_'),
  };
}
