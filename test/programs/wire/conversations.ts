/** Conversations of each protocol, with what is to be shown of them. Every credential in them is `secret`. */
import { encodeHello } from '../../../src/programs/machine/hello.ts';

/** No other text of the conversations has one of its letters, so that a part of it is noticed too. */
export const secret = 'ZJZZJJZJZZJJ';

/** A message as Latin-1, and its summary. */
export type Turn = readonly [bytes: string, summary: string];

const number = (value: number, sizeBytes: number): string =>
  Buffer.from(value.toString(16).padStart(2 * sizeBytes, '0'), 'hex').toString('latin1');

const http = (line: string, fields: string, body = ''): string =>
  `${line}\r\n${fields}\r\ncontent-length: ${body.length}\r\n\r\n${body}`;
const chunks = (...parts: string[]): string => parts.map((one) => `${one.length.toString(16)}\r\n${one}\r\n`).join('');
const hello = (standInForTls: 'client' | 'server'): Turn => [
  Buffer.from(encodeHello({ standInForTls, serverName: 'db', protocols: [], alert: '' })).toString('latin1'),
  'TLS hello',
];

const packet = (type: string, body = ''): string => type + number(body.length + 4, 4) + body;
const values = (...all: string[]): string =>
  number(all.length, 2) + all.map((one) => number(one.length, 4) + one).join('');
const bind = (...all: string[]): string =>
  packet('B', `\0s\0\0\0${values(...all)}\0\0`) + packet('E', '\0\0\0\0\0') + packet('S');
const columns = (...names: string[]): string =>
  packet('T', number(names.length, 2) + names.map((name) => name + '\0'.repeat(19)).join(''));
const complete = (tag: string, status = 'I'): string => packet('C', `${tag}\0`) + packet('Z', status);
const insert = 'INSERT INTO users (name, password) VALUES ($1, $2)';

const string = (text: string): string => number(text.length, 2) + text;
const mqtt = (first: number, body = ''): string => number(first, 1) + number(body.length, 1) + body;
const connect = mqtt(0x10, `${string('MQTT')}\u0004\u00C0\0\0${string('c1')}${string(secret)}${string(secret)}`);

const frame = (first: number, body: string): string =>
  `${number(first, 1)}${number(0x80 + body.length, 1)}\u0001\u0002\u0003\u0004` +
  body.replaceAll(/[^]/gu, (letter, index: number) => number(letter.charCodeAt(0) ^ (1 + (index % 4)), 1));
const upgrade: Turn = [http('GET /live HTTP/1.1', 'Upgrade: websocket'), 'GET /live'];
const upgraded: Turn = [http('HTTP/1.1 101 Switching', 'Upgrade: websocket'), '101 Switching'];

export const conversations: Record<string, { client: Turn[]; server: Turn[] }> = {
  http: {
    client: [
      hello('client'),
      [
        http(
          'POST /pay HTTP/1.1',
          `Authorization: Key ${secret}\r\nIdempotency-Key: k1`,
          `{"a":5,"token":"${secret}"}`,
        ),
        'POST /pay {"a":5,"token":"***"} (Idempotency-Key: k1)',
      ],
      [http(`HEAD /a?api_key=${secret}&b=1 HTTP/1.1`, `Cookie: a=${secret}; b=${secret}`), 'HEAD /a?api_key=***&b=1'],
      [http('GET /events HTTP/1.1', `X-Api-Key: ${secret}`), 'GET /events'],
    ],
    server: [
      hello('server'),
      ['HTTP/1.1 100 Continue\r\n\r\n', '100 Continue'],
      [
        `HTTP/1.1 201 Created\r\nTransfer-Encoding: chunked\r\n\r\n${chunks('{"sec', `ret":"${secret}`, '"}', '')}`,
        '201 Created {"secret":"***"}',
      ],
      [`HTTP/1.1 200 OK\r\nSet-Cookie: id=${secret}\r\nContent-Length: 50\r\n\r\n`, '200 OK'],
      ['HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\nTransfer-Encoding: chunked\r\n\r\n', '200 OK'],
      [chunks('data: {"token":'), 'data: {"token":'],
      [chunks(`"${secret}"}`), '"***"}'],
    ],
  },
  postgres: {
    client: [
      [packet('', number(80_877_103, 4)), 'request for encryption'],
      hello('client'),
      [packet('', '\0\u0003\0\0user\0app\0\0'), 'startup'],
      [packet('p', `SCRAM-SHA-256\0${secret}`), 'password ***'],
      [packet('P', `s\0${insert}\0\0\0`) + bind('ada', secret), `${insert} ['ada', ***]`],
      [bind('bo', secret), `${insert} ['bo', ***]`],
      [packet('Q', `ALTER ROLE app PASSWORD '${secret}'\0`), "ALTER ROLE app PASSWORD '***'"],
      [packet('d', secret) + packet('c'), 'data of COPY'],
    ],
    server: [
      ['S', 'encryption'],
      hello('server'),
      [packet('R', number(11, 4) + secret), 'authentication request'],
      [packet('R', number(0, 4)) + packet('K', secret) + packet('Z', 'I'), 'authenticated'],
      [packet('1') + packet('2') + complete('INSERT 0 1'), 'INSERT 0 1, committed'],
      [complete('INSERT 0 1', 'T'), 'INSERT 0 1'],
      [complete('COMMIT'), 'committed'],
      [
        columns('id', 'api_key') + packet('D', values('7', secret)) + complete('SELECT 1'),
        'SELECT 1 (id=7, api_key=***)',
      ],
      [packet('D', values(secret)) + complete('SELECT 1'), 'SELECT 1'],
      [packet('E', `SERROR\0C23505\0Mduplicate key\0DRow (${secret})\0\0`), 'ERROR 23505 duplicate key'],
    ],
  },
  mqtt: {
    client: [
      [connect, 'CONNECT c1 clean=false login=***'],
      [mqtt(0x82, `\0\u0001${string('a/#')}\u0002`), 'SUBSCRIBE id=1 a/# qos=2'],
      [mqtt(0x50, '\0\u0007'), 'PUBREC id=7'],
    ],
    server: [
      [mqtt(0x20, '\u0001\0'), 'CONNACK session present'],
      [mqtt(0x3c, `${string('a/b')}\0\u0007hello`), 'PUBLISH a/b qos=2 id=7 dup hello'],
    ],
  },
  'mqtt 5': {
    client: [
      [
        mqtt(0x10, `${string('MQTT')}\u0005\u0002\0\0\u000F\u0016${string(secret)}${string('c1')}`),
        'CONNECT c1 clean=true',
      ],
      [mqtt(0xf0, secret), 'AUTH'],
    ],
    server: [[mqtt(0x30, `${string('t')}\u0002\u0001\u0001\0\u00FF`), 'PUBLISH t qos=0 0x00ff (2 bytes)']],
  },
  websocket: {
    client: [
      upgrade,
      [frame(0x01, '{"passw') + frame(0x89, '') + frame(0x80, `ord":"${secret}"}`), 'ws {"password":"***"}'],
      [frame(0xc1, secret), 'ws (12 compressed bytes)'],
    ],
    server: [
      upgraded,
      [`\u0081\u007E${string('a'.repeat(130))}`, `ws ${'a'.repeat(130)}`],
      [`\u0088\u0005${number(1000, 2)}bye`, 'ws close 1000 bye'],
    ],
  },
  'mqtt in websocket': {
    client: [upgrade, [frame(0x82, connect.slice(0, -12)) + frame(0x82, secret), 'CONNECT c1 clean=false login=***']],
    server: [upgraded],
  },
};
