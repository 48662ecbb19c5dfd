/** What programs print and send, as people read it and as a search compares it. */
import type { Value, ValueMap } from './codec.ts';
import { abridged, counted } from './plain-words.ts';

/** The observation of a line that a program has logged. */
export const logKind = 'program-log';

export const headBytes = 512;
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
export function payloadOf(message: ValueMap): Uint8Array | undefined {
  const { bytes } = message;
  const isOfProgram = 'toClient' in message || ('datagram' in message && 'fromPort' in message);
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

/** Bytes in a few quoted words, or else their number. `bytes` need only be the first `headBytes` of them. */
export function payloadWords(bytes: Uint8Array, length: number = bytes.length): string {
  const gist = gistOf(decoder.decode(bytes.subarray(0, headBytes)));
  return gist ? `\`${abridged(gist, gistLettersMax)}\`` : counted(length, 'byte');
}

const oneLine = (text: string): string => text.replaceAll(/[\s\p{Cc}\uFFFD]+/gu, ' ').trim();

const shapeWordsMax = 6;

/** The first words of a text that have no digits, so that `leader of term 7` and `leader of term 8` are alike. */
export function shapeOf(text: string): string {
  const words = text.slice(0, headBytes).match(/[\p{L}\d_-]+/gu) ?? [];
  return words
    .filter((word) => !/\d/u.test(word))
    .slice(0, shapeWordsMax)
    .join(' ');
}

/** The shape of what a message of a program carries; empty for other messages, and for binary contents. */
export function shapeOfPayload(message: ValueMap): string {
  const bytes = payloadOf(message);
  if (bytes === undefined) return '';
  const head = decoder.decode(bytes.subarray(0, headBytes));
  const request = requestPattern.exec(head)?.[1];
  // The rest of a path is usually a key.
  if (request !== undefined) return shapeOf(request.split(/[/?]/u, 2).join(' '));
  return statusPattern.exec(head)?.[1] ?? (isReadable(head) ? shapeOf(head) : '');
}

const levelPattern = /^(?:[1-6]0|trace|debug|verbose|info|warn|error|fatal)$/iu;
/** Milliseconds since 1970, or the same in the form of ISO 8601. */
const wallTimePattern = /^(?:\d{13}$|\d{4}-\d\d-\d\d[T ]\d\d:)/u;

const fits = (pattern: RegExp, value: Value | undefined): boolean =>
  typeof value !== 'object' && pattern.test(String(value));

/** The fields of a printed object: the program's own, and those that a logger such as pino adds to every line. */
export function partedFields(data: ValueMap): { readonly own: ValueMap; readonly ofLogger: ValueMap } {
  const { level, pid, hostname } = data;
  const levels = fits(levelPattern, level) ? ['level'] : [];
  const times = ['time', 'timestamp'].filter((name) => fits(wallTimePattern, data[name]));
  const origin = typeof pid === 'number' && typeof hostname === 'string' ? ['pid', 'hostname'] : [];
  // One such field alone is probably the program's own.
  if (origin.length === 0 && (levels.length === 0 || times.length === 0)) return { own: data, ofLogger: {} };
  const added = new Set([...levels, ...times, ...origin]);
  const partOf = (isAdded: boolean): ValueMap =>
    Object.fromEntries(Object.entries(data).filter(([name]) => added.has(name) === isAdded));
  return { own: partOf(false), ofLogger: partOf(true) };
}

/** The program's own fields in a line that a logger has written as JSON; undefined for any other line. */
export function loggedFieldsIn(line: string): ValueMap | undefined {
  if (!line.startsWith('{"')) return undefined;
  try {
    const data = JSON.parse(line) as ValueMap;
    const { own } = partedFields(data);
    return own === data ? undefined : own;
  } catch {
    return undefined; // The line only begins like JSON, or has been cut.
  }
}

/** The types of a program's inputs (programs/role.ts), in the terms of its author. */
const happenings: Readonly<Record<string, string>> = {
  start: 'it started',
  restored: 'it started',
  leaving: 'it was told to stop',
  saved: 'an fsync ended',
  saveFailed: 'an fsync failed',
  diskChanged: 'its disk changed',
  linkDown: 'a link broke',
  sendRefused: 'a node was unreachable',
  segmentLost: 'a segment was lost',
  operation: 'it was called',
  Connect: 'a connection came in',
  Accept: 'a connection was accepted',
  Data: 'it received bytes',
  End: 'a connection was closed',
  Ack: 'bytes were acknowledged',
  Probe: 'a connection was probed',
  Reset: 'a connection was reset',
  Datagram: 'it received a datagram',
  Unreachable: 'a port was unreachable',
};

/** What happened to a program that was given an input of this type. Its one alarm serves timers and calls of `fs`. */
export const happeningOf = (type: string): string =>
  type.startsWith('xstate.after.') ? 'a timer or I/O was due' : (happenings[type] ?? type);

/** The summary of a program (programs/summary.ts), if this is the context of one. Its journal means nothing to others. */
export function summaryIn(context: ValueMap): ValueMap | undefined {
  const { journal, processSummary } = context;
  return journal === undefined ? undefined : (processSummary as ValueMap | undefined);
}
