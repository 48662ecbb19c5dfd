import { expect, test } from 'vitest';
import { lineTemplateOf } from '../../../src/kernel/user-code/program-lines.ts';
import { payloadText, describePayload, shapeOfPayload } from '../../../src/kernel/user-code/program-payloads.ts';

const bytesOf = (text: string): Uint8Array => new Uint8Array(Buffer.from(text, 'latin1'));

test.each([
  ['PUT /kv/a HTTP/1.1\r\nhost: s\r\n\r\nv1', '`PUT /kv/a v1`', 'PUT kv'],
  ['HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nv1\r\n0\r\n\r\n', '`200 OK v1`', '200 OK'],
  ['HTTP/1.1 404 Not Found\r\n\r\n\u0000\u0001\u00FF', '`404 Not Found`', '404 Not Found'],
  ['{"type":"vote","term":7}\n', '`{"type":"vote","term":7}`', 'type vote term'],
  ['\u0000\u0001\u00FFab', '5 bytes', ''],
])('%j is told as %s, and has the shape "%s"', (text, words, shape) => {
  const bytes = bytesOf(text);
  expect([describePayload(bytes), shapeOfPayload({ toClient: false, ack: 0, bytes })]).toEqual([words, shape]);
});

test('lines that differ only in numbers and ids have one shape', () => {
  expect(lineTemplateOf('2030-01-01T00:00:01Z store-01 leads term 7')).toBe('leads term');
});

test('control characters do not reach a reader, and binary bytes are no text', () => {
  expect(payloadText(bytesOf('a long \u001B[31mline\r\n'))).toBe('a long ·[31mline\n');
  expect(payloadText(bytesOf('\u0000\u0001ab'))).toBeUndefined();
});
