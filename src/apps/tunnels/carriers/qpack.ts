/** QPACK (RFC 9204) without a dynamic table, which an endpoint may decline by announcing a capacity of 0. */

export type Field = readonly [name: string, value: string];

/** An error of HTTP/3 or QPACK that ends the connection, with its code. */
export class Http3Error extends Error {
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

const broken = (what: string): Http3Error => new Http3Error(0x02_00, `The field section has ${what}.`);

/** RFC 9204, appendix A: a name, and the values that follow each other under it. */
const staticRuns: readonly (readonly string[])[] = [
  [':authority', ''],
  [':path', '/'],
  ['age', '0'],
  ['content-disposition', ''],
  ['content-length', '0'],
  ['cookie', ''],
  ['date', ''],
  ['etag', ''],
  ['if-modified-since', ''],
  ['if-none-match', ''],
  ['last-modified', ''],
  ['link', ''],
  ['location', ''],
  ['referer', ''],
  ['set-cookie', ''],
  [':method', 'CONNECT', 'DELETE', 'GET', 'HEAD', 'OPTIONS', 'POST', 'PUT'],
  [':scheme', 'http', 'https'],
  [':status', '103', '200', '304', '404', '503'],
  ['accept', '*/*', 'application/dns-message'],
  ['accept-encoding', 'gzip, deflate, br'],
  ['accept-ranges', 'bytes'],
  ['access-control-allow-headers', 'cache-control', 'content-type'],
  ['access-control-allow-origin', '*'],
  [
    'cache-control',
    'max-age=0',
    'max-age=2592000',
    'max-age=604800',
    'no-cache',
    'no-store',
    'public, max-age=31536000',
  ],
  ['content-encoding', 'br', 'gzip'],
  [
    'content-type',
    'application/dns-message',
    'application/javascript',
    'application/json',
    'application/x-www-form-urlencoded',
    'image/gif',
    'image/jpeg',
    'image/png',
    'text/css',
    'text/html; charset=utf-8',
    'text/plain',
    'text/plain;charset=utf-8',
  ],
  ['range', 'bytes=0-'],
  [
    'strict-transport-security',
    'max-age=31536000',
    'max-age=31536000; includesubdomains',
    'max-age=31536000; includesubdomains; preload',
  ],
  ['vary', 'accept-encoding', 'origin'],
  ['x-content-type-options', 'nosniff'],
  ['x-xss-protection', '1; mode=block'],
  [':status', '100', '204', '206', '302', '400', '403', '421', '425', '500'],
  ['accept-language', ''],
  ['access-control-allow-credentials', 'FALSE', 'TRUE'],
  ['access-control-allow-headers', '*'],
  ['access-control-allow-methods', 'get', 'get, post, options', 'options'],
  ['access-control-expose-headers', 'content-length'],
  ['access-control-request-headers', 'content-type'],
  ['access-control-request-method', 'get', 'post'],
  ['alt-svc', 'clear'],
  ['authorization', ''],
  ['content-security-policy', "script-src 'none'; object-src 'none'; base-uri 'none'"],
  ['early-data', '1'],
  ['expect-ct', ''],
  ['forwarded', ''],
  ['if-range', ''],
  ['origin', ''],
  ['purpose', 'prefetch'],
  ['server', ''],
  ['timing-allow-origin', '*'],
  ['upgrade-insecure-requests', '1'],
  ['user-agent', ''],
  ['x-forwarded-for', ''],
  ['x-frame-options', 'deny', 'sameorigin'],
];
const staticTable = staticRuns.flatMap(([name, ...values]) => values.map((value): Field => [name!, value]));

/** RFC 7541, appendix B: the length of each byte's code. The code is canonical, so the lengths determine it. */
const codeLengths = [
  13, 23, 28, 28, 28, 28, 28, 28, 28, 24, 30, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 30, 28, 28, 28, 28, 28, 28,
  28, 28, 28, 6, 10, 10, 12, 13, 6, 8, 11, 10, 10, 8, 11, 8, 6, 6, 6, 5, 5, 5, 6, 6, 6, 6, 6, 6, 6, 7, 8, 15, 6, 12, 10,
  13, 6, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 8, 7, 8, 13, 19, 13, 14, 6, 15, 5, 6, 5, 6,
  5, 6, 6, 6, 5, 7, 7, 6, 6, 6, 5, 6, 7, 6, 5, 5, 6, 7, 7, 7, 7, 7, 15, 11, 14, 13, 28, 20, 22, 20, 20, 22, 22, 22, 23,
  22, 23, 23, 23, 23, 23, 24, 23, 24, 24, 22, 23, 24, 23, 23, 23, 23, 21, 22, 23, 22, 23, 23, 24, 22, 21, 20, 22, 22,
  23, 23, 21, 23, 22, 22, 24, 21, 22, 23, 23, 21, 21, 22, 21, 23, 22, 23, 23, 20, 22, 22, 22, 23, 22, 22, 23, 26, 26,
  20, 19, 22, 23, 22, 25, 26, 26, 26, 27, 27, 26, 24, 25, 19, 21, 26, 27, 27, 26, 27, 24, 21, 21, 26, 26, 28, 27, 27,
  27, 20, 24, 20, 21, 22, 21, 21, 23, 22, 22, 25, 25, 24, 24, 26, 23, 26, 27, 26, 26, 27, 27, 27, 27, 27, 28, 27, 27,
  27, 27, 27, 26,
];
const codeBitsMax = 30;

/** Each byte by its code, with a 1 before it that marks the length. */
const bytesOfCodes = new Map<number, number>();
for (let bits = 1, code = 2; bits <= codeBitsMax; bits++, code *= 2) {
  for (const [byte, length] of codeLengths.entries()) if (length === bits) bytesOfCodes.set(code++, byte);
}

function decodeHuffman(coded: Uint8Array): Uint8Array {
  const bytes: number[] = [];
  let code = 1;
  for (let bit = 0; bit < coded.length * 8; bit++) {
    code = code * 2 + ((coded[bit >> 3]! >> (7 - (bit & 7))) & 1);
    const byte = bytesOfCodes.get(code);
    if (byte === undefined && code >= 1 << codeBitsMax) throw broken('an end mark inside a string');
    if (byte === undefined) continue;
    bytes.push(byte);
    code = 1;
  }
  if (code > 0xff || (code & (code + 1)) !== 0) throw broken('a string whose padding is not up to seven ones');
  return Uint8Array.from(bytes);
}

/** RFC 7541, section 5.1: an integer that begins in the low `bits` of a byte whose high bits are `pattern`. */
function integer(pattern: number, bits: number, value: number): Buffer {
  const full = (1 << bits) - 1;
  if (value < full) return Buffer.of(pattern | value);
  const bytes = [pattern | full];
  let rest = value - full;
  for (; rest > 0x7f; rest >>= 7) bytes.push(0x80 | (rest & 0x7f));
  return Buffer.of(...bytes, rest);
}

const literal = (pattern: number, bits: number, text: string): Buffer[] => [
  integer(pattern, bits, text.length),
  Buffer.from(text, 'latin1'),
];

export function encodeFields(fields: readonly Field[]): Buffer {
  return Buffer.concat([
    Buffer.of(0, 0),
    ...fields.flatMap(([name, value]) => {
      const whole = staticTable.findIndex((entry) => entry[0] === name && entry[1] === value);
      if (whole >= 0) return [integer(0xc0, 6, whole)];
      const named = staticTable.findIndex((entry) => entry[0] === name);
      return [...(named >= 0 ? [integer(0x50, 4, named)] : literal(0x20, 3, name)), ...literal(0, 7, value)];
    }),
  ]);
}

/** Throws an `Http3Error` for anything else than a field section that needs no dynamic table. */
export function decodeFields(section: Uint8Array): Field[] {
  let at = 0;
  const take = (count: number): Uint8Array => {
    if (at + count > section.length) throw broken('too few bytes');
    return section.subarray(at, (at += count));
  };
  const readInteger = (bits: number): number => {
    const full = (1 << bits) - 1;
    let value = take(1)[0]! & full;
    for (let shift = 0, hasMore = value === full; hasMore; shift += 7) {
      if (shift > 21) throw broken('an integer that is too large');
      const byte = take(1)[0]!;
      value += (byte & 0x7f) << shift;
      hasMore = byte > 0x7f;
    }
    return value;
  };
  const readText = (bits: number): string => {
    const isCoded = ((section[at] ?? 0) & (1 << bits)) !== 0;
    const bytes = take(readInteger(bits));
    return Buffer.from(isCoded ? decodeHuffman(bytes) : bytes).toString('latin1');
  };
  const readEntry = (bits: number): Field => {
    const entry = staticTable[readInteger(bits)];
    if (entry === undefined) throw broken('an index beyond the static table');
    return entry;
  };
  if (readInteger(8) !== 0) throw broken('a reference to the dynamic table');
  readInteger(7);
  const fields: Field[] = [];
  while (at < section.length) {
    const first = section[at]!;
    if ((first & 0xc0) === 0xc0) fields.push(readEntry(6));
    else if ((first & 0xd0) === 0x50) fields.push([readEntry(4)[0], readText(7)]);
    else if ((first & 0xe0) === 0x20) fields.push([readText(3), readText(7)]);
    else throw broken('a reference to the dynamic table');
  }
  return fields;
}
