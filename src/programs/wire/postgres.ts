/**
 * Decodes version 3 of PostgreSQL's protocol, with simple and extended queries. The packets of one statement, and those
 * of its answer, become one message. Passwords, SASL, the key for cancelling and the data of COPY are never read.
 */
import { mask, type Masker } from './masker.ts';
import { Cursor, messagesMax, takeTlsHello, type WireMessage } from './reading.ts';
import { describeRows, describeStatement, isChange, rowsMax, valuesMax, type Row } from './sql.ts';

type Meaning = Pick<WireMessage, 'summary' | 'purpose'>;
/** Gives undefined for a packet that only belongs to a neighbour. `next` is the stream behind the packet. */
type PacketReader = (type: string, body: Cursor, next: Cursor) => Meaning | undefined;

/** What a client's first packet has in place of a version. */
const requestCodes = { cancel: 80_877_102, tls: 80_877_103, gss: 80_877_104 };
const nullLength = 0xff_ff_ff_ff;
/** The packet ReadyForQuery, outside of a transaction. */
const readyAndIdle = 'Z\0\0\0\u0005I';

const routine = (summary: string): Meaning => ({ summary, purpose: 'routine' });

/** Whether the first packet of a client comes next. */
export function isPostgres({ bytes, position }: Cursor): boolean {
  const ahead = new Cursor(bytes.subarray(position));
  const length = ahead.takeNumber(4);
  const code = ahead.takeNumber(4);
  return length >= 8 && length <= 10_000 && (code >>> 16 === 3 || Object.values(requestCodes).includes(code));
}

/** The first items of a list that follows its length. */
function takeList<Item>(body: Cursor, takeItem: (body: Cursor) => Item): Item[] {
  return Array.from({ length: Math.min(body.takeNumber(2), valuesMax + 1) }, () => takeItem(body));
}

function takeValue(body: Cursor): Uint8Array | null {
  const length = body.takeNumber(4);
  return length === nullLength ? null : body.take(length);
}

function takeColumnName(body: Cursor): string {
  const name = body.takeText();
  body.take(18); // The column's table, type and format.
  return name;
}

function makeClientReader(masker: Masker): PacketReader {
  const prepared = new Map<string, string>();
  const describe = (sql: string, parameters: readonly unknown[]): Meaning => ({
    summary: describeStatement(sql, parameters, masker),
    purpose: isChange(sql) ? 'change' : undefined,
  });

  return (type, body, next) => {
    switch (type) {
      case 'Q':
        return describe(body.takeText(), []);
      case 'P': {
        const name = body.takeText();
        const sql = body.takeText();
        prepared.set(name, sql);
        return next.peek(1) === 'B' ? undefined : routine(`prepare ${describe(sql, []).summary}`);
      }
      case 'B': {
        body.takeText(); // The portal.
        const sql = prepared.get(body.takeText());
        body.take(2 * body.takeNumber(2)); // The formats of the parameters.
        return sql === undefined ? { summary: 'execute a statement' } : describe(sql, takeList(body, takeValue));
      }
      case 'p':
        return routine(`password ${mask}`);
      case 'c':
        return { summary: 'data of COPY' };
      case 'X':
        return routine('terminate');
      default:
        return undefined;
    }
  };
}

/** The detail of an error is left out, since it quotes values without their columns. */
function describeError(body: Cursor): string {
  const fields = new Map<string, string>();
  for (let field = body.takeText(); field !== ''; field = body.takeText()) fields.set(field[0]!, field.slice(1));
  return ['S', 'C', 'M'].flatMap((code) => fields.get(code) ?? []).join(' ');
}

function makeServerReader(masker: Masker): PacketReader {
  // Rows are shown only if their answer names the columns, which tell what to mask.
  let columns: string[] = [];
  let rows: Row[] = [];

  return (type, body, next) => {
    if (type === 'T') columns = takeList(body, takeColumnName);
    if (type === 'Z') [columns, rows] = [[], []];
    if (type === 'D' && columns.length > 0 && rows.length <= rowsMax) {
      const values = takeList(body, takeValue);
      rows.push(columns.map((column, index) => [column, values[index]]));
    }

    switch (type) {
      case 's':
      case 'C': {
        const tag = body.takeText() || 'some rows';
        const result = `${tag} ${describeRows(rows, masker)}`.trimEnd();
        [columns, rows] = [[], []];
        if (tag === 'COMMIT') return { summary: 'committed' };
        return { summary: isChange(tag) && next.peek(6) === readyAndIdle ? `${result}, committed` : result };
      }
      case 'E':
        return { summary: masker.maskText(describeError(body)) };
      case 'R':
        return routine(body.takeNumber(4) === 0 ? 'authenticated' : 'authentication request');
      case 't':
        return routine('prepared');
      case 'A':
        body.take(4); // The process that notifies.
        return { summary: masker.maskText(`NOTIFY ${body.takeText()} ${body.takeText()}`) };
      default:
        return undefined;
    }
  };
}

/** Adds to `messages`. A packet without a meaning joins the next message or, if it is of `trailingTypes`, the last. */
function readPackets(cursor: Cursor, read: PacketReader, trailingTypes: string, messages: WireMessage[]): void {
  let start = cursor.position;
  while (!cursor.isAtEnd && messages.length < messagesMax) {
    const last = start === cursor.position ? messages.at(-1) : undefined;
    const type = String.fromCharCode(cursor.takeNumber(1));
    const meaning = read(type, new Cursor(cursor.take(cursor.takeNumber(4) - 4)), cursor);

    const end = cursor.position;
    if (meaning !== undefined) messages.push({ ...meaning, start, end });
    else if (last !== undefined && trailingTypes.includes(type)) messages.splice(-1, 1, { ...last, end });
    else continue;
    start = end;
  }
}

/** The messages of the client and those of the server. */
export function decodePostgres(client: Cursor, server: Cursor, masker: Masker): [WireMessage[], WireMessage[]] {
  const sent: WireMessage[] = [];
  const answered: WireMessage[] = [];

  // The first packets have no type. A request for encryption is answered by one letter.
  while (isPostgres(client) && sent.length < messagesMax) {
    const start = client.position;
    const code = new Cursor(client.take(client.takeNumber(4) - 4)).takeNumber(4);
    const place = { start, end: client.position };
    if (code !== requestCodes.tls && code !== requestCodes.gss) {
      sent.push({ ...place, ...(code === requestCodes.cancel ? { summary: 'cancel' } : routine('startup')) });
      break;
    }

    sent.push({ ...place, ...routine('request for encryption') }, ...takeTlsHello(client));
    if (server.isAtEnd) continue;
    const answer = routine(server.peek(1) === 'N' ? 'no encryption' : 'encryption');
    server.take(1);
    answered.push({ ...answer, start: server.position - 1, end: server.position }, ...takeTlsHello(server));
  }

  readPackets(client, makeClientReader(masker), 'DEHS', sent);
  readPackets(server, makeServerReader(masker), 'KSZ', answered);
  return [sent, answered];
}
