/** The carrier `h3`: HTTP/3 over the optional library @matrixai/quic. It serves to check correctness, and is slow. */
import { createHmac, randomBytes, randomFillSync, timingSafeEqual, X509Certificate } from 'node:crypto';
import { lookup } from 'node:dns/promises';
import { realpathSync } from 'node:fs';
import { findPackageJSON } from 'node:module';
import { isIP } from 'node:net';
import { rootCertificates } from 'node:tls';
import { pathToFileURL } from 'node:url';
import type { QUICClient, QUICConnection, QUICServer, QUICSocket, QUICStream, TLSVerifyCallback } from '@matrixai/quic';
import type { CarrierAddress } from '../../../protocols/tunnels/tunnel/addresses.ts';
import { authorityOf, CarrierFailure, type CarrierLimits, type Certificate, type Dialing } from './carrier.ts';
import type { Bound, Connection, Gate } from './gate.ts';
import { controlPreface, dataFrame, errorCodes, FrameReader, headersFrame } from './h3-frames.ts';
import type { HttpClient } from './http-clients.ts';
import type { Exchange, HttpSite } from './http-site.ts';
import { Http3Error, type Field } from './qpack.ts';

type Logger = NonNullable<ConstructorParameters<typeof QUICServer>[0]['logger']>;

const ignore = (): undefined => undefined;

/** The URL of the library's own copy of @matrixai/logger, which `require` cannot resolve. */
function findLogger(): string {
  const library = realpathSync(findPackageJSON('@matrixai/quic', import.meta.url)!);
  const manifest = findPackageJSON('@matrixai/logger', library)!;
  return new URL('dist/index.js', pathToFileURL(manifest)).href;
}

/** The library, and the options that both ends give it. */
async function loadQuic({ idleMs }: CarrierLimits) {
  const quic = await import('@matrixai/quic').catch(() => {
    throw new CarrierFailure(
      'bad-options',
      'The carrier h3 needs the optional package @matrixai/quic. Run: npm install @matrixai/quic',
    );
  });
  // Without a logger of its own kind, the library prints every event.
  const loggers = (await import(findLogger())) as {
    default: new (key: string, level: number, handlers: []) => Logger;
    LogLevel: { SILENT: number };
  };
  const common = {
    logger: new loggers.default('h3', loggers.LogLevel.SILENT, []),
    reasonToCode: () => errorCodes.requestCancelled,
  };
  const windowBytes = 524_288;
  const config = {
    applicationProtos: ['h3'],
    enableEarlyData: false,
    maxIdleTimeout: 2 * idleMs,
    readableChunkSize: 16_384,
    initialMaxData: 4 * windowBytes,
    maxConnectionWindow: 4 * windowBytes,
    maxStreamWindow: windowBytes,
    initialMaxStreamDataBidiLocal: windowBytes,
    initialMaxStreamDataBidiRemote: windowBytes,
  };
  /**
   * The library's own socket ends the process for some packets, such as one of 0-RTT, or a stream of a connection that
   * is closing.
   */
  async function bind(host: string, port: number, packetFailed: () => void): Promise<QUICSocket> {
    const socket = new (class extends quic.QUICSocket {
      constructor() {
        super({ logger: common.logger });
        const handle = this.handleSocketMessage;
        this.handleSocketMessage = (bytes, from) => handle(bytes, from).catch(packetFailed);
      }
    })();
    await socket.start({ host, port });
    return socket;
  }
  return { quic, common, config, bind };
}

/** Opens the control stream and follows the other end's streams. `failed` gets every error of theirs. */
function speakHttp3(
  connection: QUICConnection,
  serve: (stream: QUICStream) => Promise<void>,
  failed: (error: unknown) => void,
): void {
  let controlStreams = 0;
  connection.addEventListener('EventQUICConnectionStream', (event: Event) => {
    const stream = (event as CustomEvent<QUICStream>).detail;
    if (stream.type === 'bidi') serve(stream).catch(failed);
    else new FrameReader(stream.readable).followUnidirectional(() => ++controlStreams === 1).catch(failed);
  });
  try {
    connection.newStream('uni').writable.getWriter().write(controlPreface).catch(failed);
  } catch {
    failed(new Http3Error(errorCodes.streamCreation, 'The other end allows no control stream.'));
  }
}

const valuesOf = (fields: readonly Field[], name: string): string[] =>
  fields.filter((field) => field[0] === name).map((field) => field[1]);

/**
 * Whether a certificate is a trusted one or was issued by one. The library's own check knows no IP addresses and no
 * pins.
 */
function isTrusted(shown: Uint8Array | undefined, trusted: readonly Uint8Array[], host: string): boolean {
  try {
    const leaf = new X509Certificate(shown ?? '');
    const isCurrent = Date.parse(leaf.validFrom) <= Date.now() && Date.now() <= Date.parse(leaf.validTo);
    const isNamed = (isIP(host) === 0 ? leaf.checkHost(host) : leaf.checkIP(host)) !== undefined;
    const vouches = (own: X509Certificate): boolean =>
      own.raw.equals(leaf.raw) || (own.ca && leaf.verify(own.publicKey));
    return isCurrent && isNamed && trusted.some((bytes) => vouches(new X509Certificate(bytes)));
  } catch {
    return false; // It is not a certificate.
  }
}

/** The library takes each text for one certificate. */
const splitPem = (pem: string): string[] =>
  pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/gu) ?? [pem];

export async function http3Client(address: CarrierAddress, { trust, signal, limits }: Dialing): Promise<HttpClient> {
  const { quic, common, config, bind } = await loadQuic(limits);
  const { family } = await lookup(address.host);
  const verifyCallback: TLSVerifyCallback = async ([shown], trusted) =>
    isTrusted(shown, trusted, address.host) ? undefined : quic.native.CryptoError.BadCertificate;
  const socket = await bind(family === 6 ? '::' : '0.0.0.0', 0, ignore);
  const release = (): Promise<void> => socket.stop({ force: true }).catch(ignore);
  const client: QUICClient = await quic.QUICClient.createQUICClient(
    {
      ...common,
      socket,
      host: address.host,
      port: address.port,
      config: {
        ...config,
        verifyPeer: true,
        ...(trust === undefined ? { ca: [...rootCertificates] } : { ca: splitPem(trust), verifyCallback }),
      },
      crypto: { ops: { randomBytes: async (data) => void randomFillSync(new Uint8Array(data)) } },
    },
    { signal },
  ).catch(async (error: Error) => {
    await release();
    throw error instanceof quic.errors.ErrorQUICConnectionLocalTLS ? new Error('InvalidCertificate') : error;
  });
  const close = (errorCode: number = errorCodes.none): void =>
    void client.destroy({ errorCode }).then(release, release);
  const failed = (error: unknown): void => (error instanceof Http3Error ? close(error.code) : undefined);
  speakHttp3(client.connection, async (stream) => stream.cancel(), failed);
  return {
    request: async ({ method, target, headers, body }) => {
      const stream = client.connection.newStream();
      const writer = stream.writable.getWriter();
      const reader = new FrameReader(stream.readable);
      const head = {
        ':method': method,
        ':scheme': 'https',
        ':authority': authorityOf(address),
        ':path': target,
        ...headers,
      };
      await writer.write(
        Buffer.concat([headersFrame(Object.entries(head)), ...(body === undefined ? [] : [dataFrame(body)])]),
      );
      await writer.close();
      return { status: Number(valuesOf(await reader.head(), ':status')[0] ?? 0), body: reader.body() };
    },
    close,
  };
}

async function exchangeOf(
  connection: Connection,
  stream: QUICStream,
  failed: (error: unknown) => void,
): Promise<Exchange> {
  const writer = stream.writable.getWriter();
  const reader = new FrameReader(stream.readable);
  const fields = await reader.head();
  const [method, target] = [':method', ':path'].map((name) => valuesOf(fields, name));
  if (method?.length !== 1 || target?.length !== 1) {
    throw new Http3Error(errorCodes.message, 'The request needs one method and one path.');
  }
  async function* body(): AsyncGenerator<Uint8Array> {
    try {
      yield* reader.body();
    } catch (error) {
      failed(error);
      throw error;
    }
  }
  return {
    connection,
    method: method[0]!,
    target: target[0]!,
    header: (name) => valuesOf(fields, name).join('; '),
    body: body(),
    closed: Promise.race([writer.closed.catch(ignore), stream.closedP]),
    respond: (status, headers) =>
      void writer.write(headersFrame([[':status', `${status}`], ...Object.entries(headers)])).catch(ignore),
    write: (bytes) => writer.write(dataFrame(bytes)),
    end: () => void writer.close().catch(ignore),
    abort: () => stream.cancel(),
  };
}

function accept(quicConnection: QUICConnection, gate: Gate, site: HttpSite): void {
  const drop = (errorCode: number = errorCodes.none): void => void quicConnection.stop({ errorCode }).catch(ignore);
  const connection = gate.connect(quicConnection.remoteHost, drop);
  if (connection === undefined) return;
  void quicConnection.closedP.then(() => connection.closed());
  const failed = (error: unknown): void => {
    if (!(error instanceof Http3Error)) return;
    gate.refuse(error.code === errorCodes.excessiveLoad ? 'too-large' : 'malformed');
    drop(error.code);
  };
  speakHttp3(quicConnection, async (stream) => site.serve(await exchangeOf(connection, stream, failed)), failed);
}

export async function listenOverQuic(
  address: CarrierAddress,
  certificate: Certificate,
  gate: Gate,
  site: HttpSite,
): Promise<Bound> {
  const { quic, common, config, bind } = await loadQuic(gate.options.limits);
  const socket = await bind(address.host, address.port, () => gate.refuse('malformed'));
  // Signs the tokens of Retry packets, by which a client shows that its address is its own.
  const mac = (key: ArrayBuffer, data: ArrayBuffer): Uint8Array<ArrayBuffer> =>
    Uint8Array.from(createHmac('sha256', new Uint8Array(key)).update(new Uint8Array(data)).digest());
  const server = new quic.QUICServer({
    ...common,
    socket,
    minIdleTimeout: gate.options.limits.openMs,
    config: { ...config, ...certificate },
    crypto: {
      key: Uint8Array.from(randomBytes(32)).buffer,
      ops: {
        sign: async (key, data) => mac(key, data).buffer,
        verify: async (key, data, tag) => tag.byteLength === 32 && timingSafeEqual(mac(key, data), new Uint8Array(tag)),
      },
    },
  });
  server.addEventListener('EventQUICServerConnection', (event: Event) =>
    accept((event as CustomEvent<QUICConnection>).detail, gate, site),
  );
  await server.start();
  return {
    port: socket.port,
    renew: (renewed) => server.updateConfig(renewed),
    close: () => server.stop({ errorCode: errorCodes.none }).finally(() => socket.stop({ force: true })),
  };
}
