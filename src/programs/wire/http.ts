/** Decodes HTTP/1 (RFC 9112), and hands an upgraded connection on to the decoder of WebSocket. */
import { counted } from '../../kernel/text/plain-words.ts';
import type { Masker } from './masker.ts';
import { previewBytes } from './preview.ts';
import { joinBytes, messagesMax, type Cursor, type WireMessage } from './reading.ts';
import { decodeWebSocket } from './websocket.ts';

interface Head {
  readonly start: number;
  /** The request line or status line, without the version. */
  readonly line: string;
  readonly wholeLine: string;
  readonly fields: readonly string[];
}

/** A part of a body, with its place in the stream. */
type Chunk = { readonly start: number; readonly end: number; readonly bytes: Uint8Array };

const fieldsMax = 200;

const takeLine = (cursor: Cursor): string => cursor.takeText(0x0a).trimEnd();

/** Whether a request comes next. */
export const isHttp = (client: Cursor): boolean => /^[A-Z-]{3,12} \S+ HTTP\/1\./u.test(client.peek(16_384));

function takeFields(cursor: Cursor): string[] {
  const fields: string[] = [];
  for (let line = takeLine(cursor); line !== ''; line = takeLine(cursor)) {
    if (fields.length < fieldsMax) fields.push(line);
  }
  return fields;
}

function takeHead(cursor: Cursor): Head {
  const start = cursor.position;
  const wholeLine = takeLine(cursor);
  const line = wholeLine.replace(/^HTTP\/1\.\d | HTTP\/1\.\d$/u, '');
  return { start, line, wholeLine, fields: takeFields(cursor) };
}

/** The value of a header; empty if it is absent. */
function findField({ fields }: Head, name: string): string {
  const field = fields.find((line) => line.toLowerCase().startsWith(`${name}:`));
  return field?.slice(name.length + 1).trim() ?? '';
}

/** `defaultBytes` is the length of a body whose head names none. */
function takeBody(cursor: Cursor, head: Head, defaultBytes: number): Chunk[] {
  if (!/chunked/iu.test(findField(head, 'transfer-encoding'))) {
    const start = cursor.position;
    const length = findField(head, 'content-length');
    const bytes = cursor.take(/^\d+$/u.test(length) ? Number(length) : defaultBytes);
    return [{ start, end: cursor.position, bytes }];
  }

  const chunks: Chunk[] = [];
  for (;;) {
    const start = cursor.position;
    const size = Number.parseInt(takeLine(cursor), 16);
    if (!(size > 0)) break;

    const bytes = cursor.take(size);
    takeLine(cursor);
    if (chunks.length < messagesMax) chunks.push({ start, end: cursor.position, bytes });
  }
  takeFields(cursor);
  return chunks;
}

function describeMessage(head: Head, chunks: readonly Chunk[], end: number, masker: Masker): WireMessage {
  const body = joinBytes(chunks.map(({ bytes }) => bytes));
  const isCompressed = body.length > 0 && findField(head, 'content-encoding') !== '';
  const content = isCompressed ? `(${counted(body.length, 'compressed byte')})` : previewBytes(body, masker);

  const line = masker.maskText(head.line);
  const key = masker.maskText(findField(head, 'idempotency-key'));
  return {
    start: head.start,
    end,
    summary: [line, content, key && `(Idempotency-Key: ${key})`].filter(Boolean).join(' '),
    detail: [masker.maskText(head.wholeLine), ...head.fields.map((field) => masker.maskText(field)), '', content]
      .join('\n')
      .trimEnd(),
    purpose: /^(?:POST|PUT|PATCH|DELETE) /u.test(line) ? 'change' : undefined,
  };
}

/** Adds an answer to `answers`. Each chunk of a stream of events is a message of its own. */
function readAnswer(server: Cursor, request: Head, answers: WireMessage[], masker: Masker): Head {
  const head = takeHead(server);
  const headEnd = server.position;
  const hasBody = !request.line.startsWith('HEAD ') && !/^(?:1..|204|304)/u.test(head.line);
  const chunks = hasBody ? takeBody(server, head, Infinity) : [];
  if (!/event-stream|ndjson/u.test(findField(head, 'content-type'))) {
    answers.push(describeMessage(head, chunks, server.position, masker));
    return head;
  }

  answers.push(describeMessage(head, [], headEnd, masker));
  const body = joinBytes(chunks.map(({ bytes }) => bytes));
  let offset = 0;
  for (const { start, end, bytes } of chunks) {
    const range = [offset, (offset += bytes.length)] as const;
    answers.push({
      start,
      end,
      // Masking reads the bytes around a chunk, which would take long for all of them.
      get summary(): string {
        return previewBytes(body, masker, range);
      },
    });
  }
  return head;
}

/** The messages of the client and those of the server, as far as they are HTTP. */
export function decodeHttp(client: Cursor, server: Cursor, masker: Masker): [WireMessage[], WireMessage[]] {
  const requests: WireMessage[] = [];
  const answers: WireMessage[] = [];

  while (requests.length < messagesMax && /^[A-Z-]{3,12} /u.test(client.peek(13))) {
    const request = takeHead(client);
    const chunks = takeBody(client, request, 0);
    requests.push(describeMessage(request, chunks, client.position, masker));

    // Interim answers, such as 100 Continue, precede the final one.
    while (answers.length < messagesMax && server.peek(7) === 'HTTP/1.') {
      const answer = readAnswer(server, request, answers, masker);
      if (answer.line.startsWith('101') && /websocket/iu.test(findField(answer, 'upgrade'))) {
        const [sent, answered] = decodeWebSocket(client, server, masker);
        return [requests.concat(sent), answers.concat(answered)];
      }
      if (!answer.line.startsWith('1')) break;
    }
  }
  return [requests, answers];
}
