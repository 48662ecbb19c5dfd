/** Messages of PostgreSQL's frontend/backend protocol 3.0. Each is a letter, its length, and a body. */

/** The letters of a client's messages. */
export const request = {
  bind: 'B',
  close: 'C',
  copyData: 'd',
  copyDone: 'c',
  copyFail: 'f',
  describe: 'D',
  execute: 'E',
  flush: 'H',
  parse: 'P',
  query: 'Q',
  sync: 'S',
  terminate: 'X',
} as const;

/** The letters of a server's messages. */
export const reply = {
  authentication: 'R',
  complete: 'C',
  copyIn: 'G',
  error: 'E',
  key: 'K',
  notification: 'A',
  parameter: 'S',
  parsed: '1',
  ready: 'Z',
  row: 'D',
  suspended: 's',
} as const;

export const headerBytes = 5;
export const protocolVersion = 0x3_00_00;

export const typeOf = (message: Buffer): string => String.fromCharCode(message[0]!);
export const isError = (message: Buffer): boolean => typeOf(message) === reply.error;

function encodeField(field: string | number | Uint8Array): Uint8Array {
  if (typeof field === 'string') return Buffer.from(`${field}\0`);
  return typeof field === 'number' ? Uint8Array.of(field >> 24, field >> 16, field >> 8, field) : field;
}

/** Encodes a message. A text ends with a zero, and a number has 32 bits. A startup message has the empty type. */
export function encodeMessage(type: string, ...fields: (string | number | Uint8Array)[]): Buffer {
  const body = Buffer.concat(fields.map(encodeField));
  return Buffer.concat([Buffer.from(type), encodeField(body.length + 4), body]);
}

/** An ErrorResponse. `code` is its SQLSTATE. */
export function encodeError(severity: 'ERROR' | 'FATAL' | 'PANIC', code: string, text: string): Buffer {
  return encodeMessage(reply.error, `S${severity}`, `V${severity}`, `C${code}`, `M${text}`, '');
}

/** Divides bytes that consist of whole messages. */
export function splitMessages(bytes: Buffer): Buffer[] {
  const messages: Buffer[] = [];
  for (let start = 0; start + headerBytes <= bytes.length; start += messages.at(-1)!.length) {
    messages.push(bytes.subarray(start, start + 1 + bytes.readUInt32BE(start + 1)));
  }
  return messages;
}

/** The texts with which a body begins, after `skippedBytes`. */
export function readTexts(message: Buffer, skippedBytes = 0): string[] {
  return message.toString('utf8', headerBytes + skippedBytes).split('\0');
}

/** A field of an ErrorResponse: its code, message, or position in the statement. */
export function readErrorField(error: Buffer, letter: 'C' | 'M' | 'P'): string {
  const field = readTexts(error).find((text) => text.startsWith(letter));
  return field?.slice(1) ?? '';
}

/** The columns of a DataRow. NULL is the empty text. */
export function readRow(row: Buffer): string[] {
  const columns: string[] = [];
  for (let start = headerBytes + 2; start < row.length;) {
    const end = start + 4 + Math.max(0, row.readInt32BE(start));
    columns.push(row.toString('utf8', start + 4, end));
    start = end;
  }
  return columns;
}

/** Whether replies end with a ReadyForQuery that says that no transaction is open. */
export function isIdleAfter(replies: readonly Buffer[]): boolean {
  const last = replies.at(-1);
  return last !== undefined && typeOf(last) === reply.ready && readTexts(last)[0] === 'I';
}
