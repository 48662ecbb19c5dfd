/** Decodes the packets of MQTT 3.1, 3.1.1 and 5. The user, password and properties of a packet are never read. */
import { mask, type Masker } from './masker.ts';
import { previewBytes } from './preview.ts';
import { Cursor, messagesMax, textOf, type WireMessage } from './reading.ts';

/** By the number of their type. */
const packetNames = `RESERVED CONNECT CONNACK PUBLISH PUBACK PUBREC PUBREL PUBCOMP
  SUBSCRIBE SUBACK UNSUBSCRIBE UNSUBACK PINGREQ PINGRESP DISCONNECT AUTH`.split(/\s+/u);
const purposes: Readonly<Record<string, WireMessage['purpose']>> = {
  PUBLISH: 'change',
  PINGREQ: 'routine',
  PINGRESP: 'routine',
};
const topicsMax = 8;

/** Whether a CONNECT comes next. */
export const isMqtt = (client: Cursor): boolean =>
  client.peek(1) === '\u0010' && /^[^]{4,7}MQ(?:TT|Isdp)/u.test(client.peek(13));

function takeVariableNumber(cursor: Cursor): number {
  let number = 0;
  for (let shift = 0; shift < 28; shift += 7) {
    const byte = cursor.takeNumber(1);
    number |= (byte & 0x7f) << shift;
    if (byte < 0x80) break;
  }
  return number;
}

class Session {
  readonly #masker: Masker;
  #version = 4;

  constructor(masker: Masker) {
    this.#masker = masker;
  }

  decode(cursor: Cursor): WireMessage[] {
    const messages: WireMessage[] = [];
    while (!cursor.isAtEnd && messages.length < messagesMax) {
      const start = cursor.position;
      const first = cursor.takeNumber(1);
      const body = new Cursor(cursor.take(takeVariableNumber(cursor)));

      const name = packetNames[first >> 4]!;
      const fields = this.#readFields(name, first, body);
      const packetId = fields.find((field) => field.startsWith('id='));
      const summary = [name, ...fields].filter(Boolean).join(' ');
      messages.push({ start, end: cursor.position, summary, packetId, purpose: purposes[name] });
    }
    return messages;
  }

  #readFields(name: string, flags: number, body: Cursor): string[] {
    if (name === 'CONNECT') return this.#readConnect(body);
    if (name === 'PUBLISH') return this.#readPublish(flags, body);
    if (name.endsWith('SUBSCRIBE')) return this.#readTopics(body, name === 'SUBSCRIBE');
    if (name !== 'CONNACK') return /PUB|SUB/u.test(name) ? [`id=${body.takeNumber(2)}`] : [];

    const [hasSession, code = 0] = body.take(2);
    if (code !== 0) return [`refused code=${code}`];
    return [hasSession === 1 ? 'session present' : 'new session'];
  }

  #readConnect(body: Cursor): string[] {
    this.#takeString(body); // The name of the protocol.
    this.#version = body.takeNumber(1);
    const flags = body.takeNumber(1);
    body.take(2); // The keep-alive.
    this.#skipProperties(body);

    return [this.#takeString(body), `clean=${(flags & 0x02) !== 0}`, flags & 0xc0 ? `login=${mask}` : ''];
  }

  #readPublish(flags: number, body: Cursor): string[] {
    const qos = (flags >> 1) & 3;
    const topic = this.#takeString(body);
    const id = qos === 0 ? '' : `id=${body.takeNumber(2)}`;
    this.#skipProperties(body);

    const marks = [flags & 0x08 ? 'dup' : '', flags & 0x01 ? 'retain' : ''];
    return [topic, `qos=${qos}`, id, ...marks, previewBytes(body.take(), this.#masker)];
  }

  #readTopics(body: Cursor, hasQos: boolean): string[] {
    const fields = [`id=${body.takeNumber(2)}`];
    this.#skipProperties(body);
    while (!body.isAtEnd && fields.length <= topicsMax) {
      fields.push(this.#takeString(body) + (hasQos ? ` qos=${body.takeNumber(1) & 3}` : ''));
    }
    return fields;
  }

  #takeString(body: Cursor): string {
    return this.#masker.maskText(textOf(body.take(body.takeNumber(2))));
  }

  #skipProperties(body: Cursor): void {
    if (this.#version === 5) body.take(takeVariableNumber(body));
  }
}

/** The messages of the client and those of the server. */
export function decodeMqtt(client: Cursor, server: Cursor, masker: Masker): [WireMessage[], WireMessage[]] {
  const session = new Session(masker);
  return [session.decode(client), session.decode(server)];
}
