/** The stand-in for a connection of TLS. After one round trip, bytes pass as they are. */
import { ByteQueue } from '../machine/byte-queue.ts';
import { decodeHello, encodeHello, listOfProtocols, protocolsIn, type Hello } from '../machine/hello.ts';
import { errorNumber, ignore } from '../runtime/binding.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { later, StreamHandle, type Request } from './stream.ts';

/** A write that waits for the handshake, or a shutdown. */
interface Held {
  readonly request: Request;
  readonly bytes: Uint8Array | undefined;
}

const unheard: Request = { oncomplete: ignore };

export class TlsHandle extends StreamHandle {
  declare onhandshakedone: () => void;
  declare onerror: (error: Error) => void;
  declare oncertcb: (info: object) => void;
  declare ALPNCallback: (list: Uint8Array) => number | undefined;
  readonly #below: StreamHandle;
  readonly #isServer: boolean;
  /** What has been read from below, and not handed on. */
  readonly #unread = new ByteQueue();
  #lastItem: string | undefined;
  #state: 'hello' | 'choosing' | 'open' | 'over' = 'hello';
  #held: Held[] = [];
  #isReading = false;
  #hasReadEnd = false;
  #serverName = '';
  #protocols: readonly string[] = [];
  #offered: readonly string[] = [];
  #protocol: string | undefined;
  #asksForCertificate = false;
  #asksForProtocol = false;

  constructor(runtime: Runtime, below: StreamHandle, isServer: boolean) {
    super(runtime);
    this.#below = below;
    this.#isServer = isServer;
    below.reader = this;
  }

  start(): void {
    this.#greet(this.#protocols, '');
    this.#below.readStart();
  }

  #greet(protocols: readonly string[], alert: string): void {
    const standInForTls = this.#isServer ? 'server' : 'client';
    this.#below.send(unheard, encodeHello({ standInForTls, serverName: this.#serverName, protocols, alert }));
  }

  /** Bytes that the socket had read before it was wrapped. */
  receive(bytes: Uint8Array): void {
    this.take(new Uint8Array(bytes));
  }

  take(item: Uint8Array | string): void {
    if (this.#state === 'over') return;
    const isBytes = typeof item !== 'string';
    const hasBacklog = this.#unread.sizeBytes > 0 || this.#state === 'choosing';
    const isNext = this.#state === 'hello' ? !isBytes : !hasBacklog;
    if (isNext) return this.emit(item);
    if (isBytes) this.#unread.push(item);
    else this.#lastItem = item;
    if (this.#state === 'hello') this.#readHello();
    else this.#postBacklog();
  }

  #readHello(): void {
    const bytes = Buffer.from(this.#unread.take(Infinity));
    const decoded = decodeHello(bytes);
    if (decoded === 'partial') return this.#unread.push(bytes);
    if (decoded === 'foreign') {
      const isHttp = this.#isServer && /^(?:GET|POST|PUT|HEAD) /u.test(bytes.toString('latin1', 0, 5));
      return this.#fail(isHttp ? 'http request' : 'wrong version number');
    }
    if ((decoded.hello.standInForTls === 'server') === this.#isServer) return this.#fail('unexpected message');
    this.#unread.push(decoded.rest);
    if (this.#isServer) this.#heardClient(decoded.hello);
    else if (decoded.hello.alert === '') this.#open(decoded.hello.protocols[0]);
    else this.#fail(`tlsv1 alert ${decoded.hello.alert}`);
  }

  #heardClient({ serverName, protocols }: Hello): void {
    this.#state = 'choosing';
    this.#serverName = serverName;
    this.#offered = protocols;
    if (this.#asksForCertificate) this.oncertcb({ servername: serverName, OCSPRequest: false });
    else this.certCbDone();
  }

  /** The server's `SNICallback` has answered. */
  certCbDone(): void {
    const isNegotiated = this.#offered.length > 0 && (this.#asksForProtocol || this.#protocols.length > 0);
    const protocol = isNegotiated ? this.#chooseProtocol() : undefined;
    if (this.#state !== 'choosing') return;
    if (isNegotiated && protocol === undefined) {
      this.#greet([], 'no application protocol');
      return this.#fail('no application protocol');
    }
    this.#greet(protocol === undefined ? [] : [protocol], '');
    this.#open(protocol);
  }

  #chooseProtocol(): string | undefined {
    if (!this.#asksForProtocol) return this.#protocols.find((name) => this.#offered.includes(name));
    const list = listOfProtocols(this.#offered);
    const offset = this.ALPNCallback(this.runtime.realm.adopt(Buffer.from(new Uint8Array(list).buffer)));
    return offset === undefined ? undefined : protocolsIn(list.subarray(offset))[0];
  }

  #open(protocol: string | undefined): void {
    this.#protocol = protocol;
    this.#state = 'open';
    for (const { request, bytes } of this.#held.splice(0)) {
      if (bytes === undefined) this.#below.shutdown(request);
      else this.#complete(request, this.#below.send(request, bytes));
    }
    this.#postBacklog();
    this.onhandshakedone();
  }

  #complete(request: Request, outcome: string | undefined): void {
    if (outcome !== later) this.runtime.loop.post(() => request.oncomplete(errorNumber(outcome)));
  }

  /** As with OpenSSL, a write that waits gets the failure before the socket does. */
  #fail(reason: string): void {
    const message = `SSL routines:${reason} (Orrery's stand-in for TLS)`;
    const code = `ERR_SSL_${reason.toUpperCase().replaceAll(' ', '_')}`;
    this.#state = 'over';
    for (const { request, bytes } of this.#held.splice(0)) {
      if (bytes !== undefined) Object.assign(request, { error: message }).oncomplete(errorNumber('EPROTO'));
    }
    this.onerror(
      Object.assign(new this.runtime.realm.global.Error(message), { library: 'SSL routines', reason, code }),
    );
  }

  #postBacklog(): void {
    if (this.#state !== 'open' || (this.#unread.sizeBytes === 0 && this.#lastItem === undefined)) return;
    this.runtime.loop.post(() => {
      if (this.#state !== 'open' || !this.#isReading) return;
      const item = this.#unread.sizeBytes > 0 ? this.#unread.take(this.readBytesMax ?? Infinity) : this.#lastItem;
      if (typeof item === 'string') this.#lastItem = undefined;
      this.#postBacklog();
      if (item !== undefined) this.emit(item);
    });
  }

  send(request: Request, bytes: Uint8Array): string | undefined {
    if (this.#state === 'open') return this.#below.send(request, bytes);
    if (this.#state === 'over') return 'EPROTO';
    this.#held.push({ request, bytes });
    return later;
  }

  shutdown(request: Request): number {
    const awaitsHello = this.#state === 'hello' && !this.#isServer && !this.#hasReadEnd;
    if (!awaitsHello) return this.#below.shutdown(request);
    this.#held.push({ request, bytes: undefined });
    return 0;
  }

  protected override emit(item: Uint8Array | string): void {
    this.#hasReadEnd ||= typeof item === 'string';
    super.emit(item);
  }

  readStart(): number {
    this.#isReading = true;
    this.#postBacklog();
    return this.#below.readStart();
  }

  readStop(): number {
    this.#isReading = false;
    return this.#below.readStop();
  }

  get writeQueueSize(): number {
    const heldBytes = this.#held.reduce((sum, { bytes }) => sum + (bytes?.length ?? 0), 0);
    return heldBytes + (Reflect.get(this.#below, 'writeQueueSize') as number);
  }

  destroySSL(): void {
    this.#state = 'over';
    for (const { request } of this.#held.splice(0)) this.#complete(request, 'ECANCELED');
  }

  setServername(name: string): void {
    this.#serverName = name;
  }

  getServername(): string | false {
    return this.#serverName === '' ? false : this.#serverName;
  }

  setALPNProtocols(list: Uint8Array): void {
    this.#protocols = protocolsIn(list);
  }

  getALPNNegotiatedProtocol(): string | false {
    return this.#protocol ?? false;
  }

  enableCertCb(): void {
    this.#asksForCertificate = true;
  }

  enableALPNCb(): void {
    this.#asksForProtocol = true;
  }
}
