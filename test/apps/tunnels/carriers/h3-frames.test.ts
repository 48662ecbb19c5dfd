import { Readable } from 'node:stream';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  controlPreface,
  dataFrame,
  errorCodes,
  FrameReader,
  headersFrame,
} from '../../../../src/apps/tunnels/carriers/h3-frames.ts';
import { decodeFields, encodeFields, Http3Error } from '../../../../src/apps/tunnels/carriers/qpack.ts';

const hex = (text: string): Buffer => Buffer.from(text.replaceAll(' ', ''), 'hex');

/** Brings the bytes one at a time. */
const readerOf = (...parts: Buffer[]): FrameReader =>
  new FrameReader(Readable.from(Array.from(Buffer.concat(parts), (byte) => Buffer.of(byte))));
const head = headersFrame([[':status', '200']]);

async function messageOf(reader: FrameReader): Promise<unknown> {
  return [await reader.head(), (await Readable.from(reader.body()).toArray()).join('')];
}

test('the field section of RFC 9204, B.1, and the ends of the static table', () => {
  const section = hex('0000 510b 2f69 6e64 6578 2e68 746d 6c');
  expect(encodeFields([[':path', '/index.html']])).toEqual(section);
  expect(decodeFields(section)).toEqual([[':path', '/index.html']]);
  expect(decodeFields(hex('0000 c0 ff01 ff23'))).toEqual([
    [':authority', ''],
    [':status', '204'],
    ['x-frame-options', 'sameorigin'],
  ]);
});

test('the Huffman strings of RFC 7541, C.4', () => {
  const section = hex('0000 50 8c f1e3c2e5f23a6ba0ab90f4ff 2f01 25a849e95ba97d7f 89 25a849e95bb8e8b4bf');
  expect(decodeFields(section)).toEqual([
    [':authority', 'www.example.com'],
    ['custom-key', 'custom-value'],
  ]);
});

test.each([
  '0100 80',
  '0000 80',
  '0000 10',
  '0000 ff24',
  '0000 5105 2f',
  '0000 5181 00',
  '0000 5184 ffffffff',
  '0000 ff ffffffffff01',
])('the field section %s is refused', (section) => expect(() => decodeFields(hex(section))).toThrow(Http3Error));

test('any fields come back, and any bytes are fields or a named error', async () => {
  const name = fc.oneof(fc.constantFrom('cookie', 'user-agent'), fc.string());
  await fc.assert(
    fc.property(fc.array(fc.tuple(name, fc.string({ maxLength: 300, size: 'max' })), { maxLength: 4 }), (fields) => {
      expect(decodeFields(encodeFields(fields))).toEqual(fields);
    }),
    { numRuns: 30 },
  );
  await fc.assert(
    fc.property(fc.uint8Array(), (bytes) => {
      try {
        decodeFields(Buffer.of(0, 0, ...bytes));
      } catch (error) {
        return error instanceof Http3Error;
      }
      return true;
    }),
    { numRuns: 500 },
  );
});

test('a message is read past unknown frames and trailers', async () => {
  const grease = hex('21 02 abcd');
  const reader = readerOf(
    grease,
    head,
    dataFrame(Buffer.from('ab')),
    grease,
    dataFrame(Buffer.from('c')),
    headersFrame([]),
  );
  expect(await messageOf(reader)).toEqual([[[':status', '200']], 'abc']);
});

test.each([
  ['DATA first', [hex('00 00')], errorCodes.frameUnexpected],
  ['SETTINGS', [head, hex('04 00')], errorCodes.frameUnexpected],
  ['DATA after trailers', [head, head, hex('00 00')], errorCodes.frameUnexpected],
  ['half a frame', [head, hex('00 05 00')], errorCodes.frame],
  ['a huge head', [hex('01 ffffffffffffffff')], errorCodes.excessiveLoad],
])('a message with %s is refused', async (_, parts, code) => {
  await expect(messageOf(readerOf(...parts))).rejects.toMatchObject({ code });
});

test.each([
  ['ends', [controlPreface, hex('07 01 00')], true, errorCodes.closedCriticalStream],
  ['is the second', [controlPreface], false, errorCodes.streamCreation],
  ['lacks SETTINGS', [hex('00 07 01 00')], true, errorCodes.missingSettings],
  ['has a setting of HTTP/2', [hex('00 04 02 02 00')], true, errorCodes.settings],
  ['has a request', [controlPreface, head], true, errorCodes.frameUnexpected],
])('a control stream that %s is refused', async (_, parts, isFirst, code) => {
  await expect(readerOf(...parts).followUnidirectional(() => isFirst)).rejects.toMatchObject({ code });
});
