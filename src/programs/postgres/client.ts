/** The server's end of one connection: it answers the login, and gathers messages into batches. */
import type { Micros } from '../../kernel/time.ts';
import { programLimits } from '../limits.ts';
import { ByteQueue } from '../machine/byte-queue.ts';
import type { Connection } from '../machine/connection.ts';
import { decodeHello, encodeHello } from '../machine/hello.ts';
import { Session } from './session.ts';
import { isCopyIn, splitStatements } from './sql.ts';
import { encodeError, encodeMessage, headerBytes, protocolVersion, readTexts, reply, request, typeOf } from './wire.ts';

/** These codes stand in the place of a protocol version. */
const cancelRequest = 80_877_102;
const tlsRequest = 80_877_103;
const gssRequest = 80_877_104;
const loginBytesMax = 10_000;

const knownTypes = new Set<string>(Object.values(request));
const batchEnds = new Set<string>([request.query, request.sync, request.flush]);
const copyEnds = new Set<string>([request.copyDone, request.copyFail]);

/** What a client needs of its server. */
export interface Host {
  /** The ParameterStatus messages of a login. */
  readonly parameters: readonly Buffer[];
  note(line: string): void;
}

export class Client {
  readonly connection: Connection;
  readonly session: Session;
  /** The messages up to one after which the client may wait for replies. The oldest batch comes first. */
  readonly batches: Buffer[][] = [];
  /** Notifications that wait for the end of its transaction. */
  readonly notifications: Buffer[] = [];
  /** When its latest batch ended. */
  idleSinceUs: Micros = 0;
  /** Since when its transaction has an advisory lock. */
  lockedSinceUs: Micros = Infinity;
  /** Whether no more batches will come. */
  hasEnded = false;
  /** Whether the connection has ended with an error. */
  hasFailed = false;
  /** Whether the server has too many connections to let this one log in. */
  isSurplus = false;
  readonly #host: Host;
  readonly #unread = new ByteQueue();
  #header: Buffer | undefined;
  #batch: Buffer[] = [];
  #state: 'login' | 'hello' | 'ready' | 'copy' = 'login';

  constructor(connection: Connection, processId: number, host: Host) {
    this.connection = connection;
    this.session = new Session(processId);
    this.#host = host;
  }

  send(messages: readonly Buffer[]): void {
    if (!this.connection.isClosed) this.connection.write(new Uint8Array(Buffer.concat(messages)));
  }

  /** Sends a FATAL error, and drops what has not run. */
  terminate(code: string, text: string): void {
    this.send([encodeError('FATAL', code, text)]);
    this.batches.length = 0;
    this.hasEnded = true;
  }

  /** Takes all that has arrived. */
  read(): void {
    while (!this.hasEnded && this.connection.isReadable) {
      const item = this.connection.read();
      if (typeof item === 'string') {
        this.hasEnded = true;
        this.hasFailed = item !== 'EOF';
        return;
      }

      this.#unread.push(item);
      if (this.#state === 'hello') this.#greet();
      if (this.#state === 'hello') continue;

      for (let message = this.#nextMessage(); message !== undefined; message = this.#nextMessage()) {
        if (this.#state === 'login') this.#logIn(message);
        else this.#gather(message);
      }
    }
  }

  /** Answers the handshake of the stand-in for TLS, once it has arrived whole. */
  #greet(): void {
    const bytes = Buffer.from(this.#unread.take(Infinity));
    const decoded = decodeHello(bytes);
    if (decoded === 'partial') return this.#unread.push(bytes);
    if (decoded === 'foreign') return this.terminate('08P01', 'could not accept SSL connection');

    this.send([Buffer.from(encodeHello({ ...decoded.hello, standInForTls: 'server' }))]);
    this.#unread.push(decoded.rest);
    this.#state = 'login';
  }

  #nextMessage(): Buffer | undefined {
    // The messages of a login have no letter.
    const [size, lengthMax] = this.#state === 'login' ? [4, loginBytesMax] : [headerBytes, programLimits.fileBytesMax];
    if (this.hasEnded || (this.#header === undefined && this.#unread.sizeBytes < size)) return undefined;
    this.#header ??= Buffer.from(this.#unread.take(size));

    const bodyBytes = this.#header.readInt32BE(size - 4) - 4;
    if (bodyBytes < 0 || bodyBytes > lengthMax) return void this.terminate('08P01', 'invalid message length');
    if (this.#unread.sizeBytes < bodyBytes) return undefined;

    const message = Buffer.concat([this.#header, this.#unread.take(bodyBytes)]);
    this.#header = undefined;
    return message;
  }

  #logIn(message: Buffer): void {
    const code = message.length < 8 ? 0 : message.readInt32BE(4);
    if (code === gssRequest) return this.send([Buffer.from('N')]);
    if (code === tlsRequest) {
      this.#state = 'hello';
      return this.send([Buffer.from('S')]);
    }
    if (code === cancelRequest) {
      this.hasEnded = true;
      return this.#host.note('this PostgreSQL ignores requests to cancel a statement');
    }
    if (code !== protocolVersion) return this.terminate('0A000', 'unsupported frontend protocol');
    if (this.isSurplus) return this.terminate('53300', 'sorry, too many clients already');

    const pairs = message.toString('utf8', 8).matchAll(/([^\0]+)\0([^\0]*)\0/gu);
    for (const [, name, value] of pairs) this.session.takeLoginParameter(name!, value!);
    this.#state = 'ready';
    this.send([
      encodeMessage(reply.authentication, 0),
      ...this.#host.parameters,
      encodeMessage(reply.key, this.session.processId, 0),
      encodeMessage(reply.ready, Buffer.from('I')),
    ]);
  }

  #gather(message: Buffer): void {
    const type = typeOf(message);
    if (!knownTypes.has(type)) return this.terminate('08P01', `invalid frontend message type ${message[0]}`);
    if (type === request.terminate) return void (this.hasEnded = true);
    this.#batch.push(message);

    // The backend cannot wait for the rows of COPY. So they are asked for here, and travel with their query.
    if (this.#state === 'copy') {
      if (!copyEnds.has(type)) return;
      this.batches.push([Buffer.concat(this.#batch.splice(0))]);
      this.#state = 'ready';
    } else if (type === request.query && splitStatements(readTexts(message)[0]!).some(({ text }) => isCopyIn(text))) {
      this.send([encodeMessage(reply.copyIn, new Uint8Array(3))]);
      this.#state = 'copy';
    } else if (batchEnds.has(type)) this.batches.push(this.#batch.splice(0));
  }
}
