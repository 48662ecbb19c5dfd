/** What programs send, as people read it and as a search compares it. */
import type { ValueMap } from '../codec.ts';
import { abridged, counted } from '../text/plain-words.ts';
import { lineTemplateOf } from './program-lines.ts';

const headBytes = 512;
const gistLettersMax = 60;
const requestPattern = /^([A-Z]{3,9} \S+) HTTP\/1\.[01]\r\n/u;
const statusPattern = /^HTTP\/1\.[01] (\d{3}[^\r]*)\r\n/u;
const decoder = new TextDecoder();

/** Whether most of a text is what people write. */
function isReadable(text: string): boolean {
  const odd = text.replaceAll(/[^\p{Cc}\uFFFD]|[\t\r\n]/gu, '');
  return 8 * odd.length <= text.length;
}

/** What a segment or datagram of a program carries (programs/protocol.ts); undefined for any other message. */
export function programPayloadOf(message: ValueMap): Uint8Array | undefined {
  const { bytes } = message;
  const isOfProgram = ('toClient' in message && 'ack' in message) || ('datagram' in message && 'fromPort' in message);
  return isOfProgram && bytes instanceof Uint8Array && bytes.length > 0 ? bytes : undefined;
}

/** Bytes as text, with dots for what is none; undefined if they are mostly binary. */
export function payloadText(bytes: Uint8Array): string | undefined {
  const text = decoder.decode(bytes);
  return isReadable(text) ? text.replaceAll('\r\n', '\n').replaceAll(/[^\P{Cc}\t\n]|\uFFFD/gu, '·') : undefined;
}

/** `PUT /kv/a`, if the bytes begin an HTTP request. */
export const requestIn = (bytes: Uint8Array): string | undefined =>
  requestPattern.exec(decoder.decode(bytes.subarray(0, headBytes)))?.[1];

/** The first line and the body of HTTP, or the beginning of a text. */
function gistOf(head: string): string | undefined {
  const first = (requestPattern.exec(head) ?? statusPattern.exec(head))?.[1];
  if (first === undefined) return isReadable(head) ? oneLine(head) : undefined;
  const [fields = '', body = ''] = head.split('\r\n\r\n');
  const content = /^transfer-encoding: chunked/imu.test(fields) ? (body.split('\r\n')[1] ?? '') : body;
  return `${first} ${isReadable(content) ? oneLine(content) : ''}`.trimEnd();
}

/** One segment in a few quoted words, or else its size, for exports. Nothing is masked: programs/wire does that. */
export function describePayload(bytes: Uint8Array): string {
  const gist = gistOf(decoder.decode(bytes.subarray(0, headBytes)));
  return gist ? `\`${abridged(gist, gistLettersMax)}\`` : counted(bytes.length, 'byte');
}

const oneLine = (text: string): string => text.replaceAll(/[\s\p{Cc}\uFFFD]+/gu, ' ').trim();

/** The shape of what a message of a program carries; empty for other messages, and for binary contents. */
export function shapeOfPayload(message: ValueMap): string {
  const bytes = programPayloadOf(message);
  if (bytes === undefined) return '';
  const head = decoder.decode(bytes.subarray(0, headBytes));
  const request = requestPattern.exec(head)?.[1];
  // The rest of a path is usually a key.
  if (request !== undefined) return lineTemplateOf(request.split(/[/?]/u, 2).join(' '));
  return statusPattern.exec(head)?.[1] ?? (isReadable(head) ? lineTemplateOf(head) : '');
}
