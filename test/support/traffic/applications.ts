/**
 * Ordinary applications with scripted users: a web site, a shared editor, an event feed and DNS. Their content is
 * Orrery's manual.
 */
import { createSocket } from 'node:dgram';
import { Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import { cpSync, existsSync, globSync, readFileSync, writeFileSync } from 'node:fs';
import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http';
import { createSecureServer, type Http2ServerRequest } from 'node:http2';
import { createServer } from 'node:https';
import { extname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import dnsPacket from 'dns-packet';
import type { Page } from 'playwright-core';
import { WebSocket as NodeWebSocket, WebSocketServer } from 'ws';
import { parseAddress, type Certificate } from '../../../src/apps/tunnels/carriers/carrier.ts';
import { listen } from '../../../src/apps/tunnels/carriers/listen.ts';
import { randomBytes, randomFraction, randomInt } from './random.ts';
import type { OrdinaryKind } from './recordings.ts';
import { host, serve, type Served } from './tap.ts';

/** What all sessions of a recording share. `page` stays open and has no traffic of its own. */
export interface Surroundings {
  readonly certificate: Certificate;
  readonly page: Page;
  /** The folder of the web site. */
  readonly site: string;
}

/**
 * Told the size of the opening request, and of each message that the server receives (positive) or sends (negative).
 */
export interface MessageLog {
  opened(bytes: number): void;
  message(bytes: number): void;
}

/** The two ends of one session. `use` goes on until `signal` aborts. */
export interface Application {
  readonly protocol: 'tcp' | 'udp';
  serve(surroundings: Surroundings, log: MessageLog): Promise<Served>;
  use(surroundings: Surroundings, port: number, signal: AbortSignal): Promise<unknown>;
}

/** What the responses of HTTP/1.1 and HTTP/2 share. */
interface Response {
  writeHead(status: number, headers?: OutgoingHttpHeaders): { end(body: Buffer | ''): unknown };
}

export const pick = <T>(all: readonly T[]): T => all[randomInt(all.length)]!;
export const waitMs = (meanMs: number): number => -Math.log(1 - randomFraction()) * meanMs;

const docs = fileURLToPath(new URL('../../../docs', import.meta.url));
const texts = globSync('**/*.md', { cwd: docs, exclude: ['gallery'] }).map((name) =>
  readFileSync(join(docs, name), 'utf8'),
);
const pictures = globSync('**/*.{svg,png}', { cwd: docs });
const paragraphs = texts.flatMap((text) => text.split('\n\n')).filter(({ length }) => length > 40 && length < 4_000);
const words = [...new Set(paragraphs.flatMap((text) => text.match(/\b[a-z]{3,14}\b/gu) ?? []))];
export const compressedTexts = texts.map((text) => gzipSync(text));
const headBytes = ({ method, url, rawHeaders }: IncomingMessage | Http2ServerRequest): number =>
  `${method} ${url} HTTP/1.1\r\n\r\n`.length + rawHeaders.join('').length + 2 * rawHeaders.length;

/** Calls `act` at random times until the result is called. */
function repeat(meanMs: number, act: () => void): () => void {
  const again = (): NodeJS.Timeout =>
    setTimeout(() => {
      act();
      timer = again();
    }, waitMs(meanMs));
  let timer = again();
  return () => clearTimeout(timer);
}

/** A page of the manual with up to four pictures. */
function pageOf(text: string): string {
  const images = Array.from({ length: randomInt(5) }, () => `<img src="/${pick(pictures)}">`).join('');
  return `<!doctype html><link rel="icon" href="data:,">${images}<pre>${text.replaceAll('<', '&lt;')}</pre>`;
}

/** Fills a folder with the manual as a web site. */
export function writeSite(folder: string): void {
  for (const picture of pictures) cpSync(join(docs, picture), join(folder, picture));
  texts.forEach((text, index) => writeFileSync(join(folder, `${index}.html`), pageOf(text)));
}

const types: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.svg': 'image/svg+xml',
  '.png': 'image/png',
};

function sendFile(
  site: string,
  log: MessageLog,
  request: IncomingMessage | Http2ServerRequest,
  response: Response,
): void {
  const path = join(site, request.url!);
  const type = types[extname(path)];
  if (type === undefined || !existsSync(path)) return void response.writeHead(404).end('');
  log.message(headBytes(request));
  const isCompressed = type !== 'image/png';
  const body = isCompressed ? gzipSync(readFileSync(path)) : readFileSync(path);
  const headers = {
    'content-type': type,
    'content-length': body.length,
    ...(isCompressed && { 'content-encoding': 'gzip' }),
  };
  response.writeHead(200, headers).end(body);
  log.message(-body.length);
}

/** Reads pages in a hidden frame, which loads the same as a tab and costs the machine far less. */
const browse: Application['use'] = ({ page }, port) =>
  page.evaluate(
    async (visits) => {
      const frame = Object.assign(document.createElement('iframe'), { hidden: true, src: visits[0]!.address });
      document.body.append(frame);
      for (const [index, { address, readMs }] of visits.entries()) {
        if (index > 0) frame.src = address;
        await new Promise((loaded) => frame.addEventListener('load', loaded, { once: true }));
        await new Promise((passed) => setTimeout(passed, readMs));
      }
      frame.remove();
    },
    Array.from({ length: 5 }, () => ({
      address: `https://${host}:${port}/${randomInt(texts.length)}.html`,
      readMs: 500 + waitMs(1_500),
    })),
  );

const pagesOverHttp1: Application = {
  protocol: 'tcp',
  serve: ({ certificate, site }, log) =>
    serve(createServer(certificate, (request, response) => sendFile(site, log, request, response))),
  use: browse,
};

const pagesOverHttp2: Application = {
  ...pagesOverHttp1,
  serve: ({ certificate, site }, log) =>
    serve(createSecureServer(certificate, (asked, response) => sendFile(site, log, asked, response))),
};

/** Node has no server of HTTP/3, so the site is the decoy of the carrier `h3`. */
const pagesOverHttp3: Application = {
  protocol: 'udp',
  async serve({ certificate, site }) {
    const listener = await listen(`h3://${host}:0/none`, {
      certificate,
      decoyFolder: site,
      admit: () => Promise.resolve(undefined),
    });
    return { port: parseAddress(listener.address).port, close: () => void listener.close() };
  },
  use: browse,
};

function serveEditor({ certificate }: Surroundings, log: MessageLog): Promise<Served> {
  const server = createServer(certificate);
  new WebSocketServer({ server }).on('connection', (socket, request) => {
    log.opened(headBytes(request));
    let revision = randomInt(20_000);
    const send = (message: object): void => {
      const text = JSON.stringify({ ...message, revision: revision++ });
      socket.send(text);
      log.message(-Buffer.byteLength(text));
    };
    const edit = (): void =>
      send({ type: 'edit', user: pick(words), at: randomInt(9_000), text: pick(randomInt(4) ? words : paragraphs) });
    socket
      .on('error', () => undefined)
      .on('message', (data: Buffer) => {
        log.message(data.length);
        if (JSON.parse(data.toString()).type !== 'join') return send({ type: 'ack' });
        send({ type: 'document', text: Array.from({ length: randomInt(1, 12) }, () => pick(paragraphs)) });
        socket.on('close', repeat(randomInt(150, 600), edit));
      });
  });
  return serve(server);
}

/** What one user of the editor sends: each message after its delay. Words are typed, and some paragraphs are pasted. */
function editorPlan(): [delayMs: number, text: string][] {
  const meanMs = randomInt(150, 600);
  const edit = (): string =>
    JSON.stringify({ type: 'edit', at: randomInt(9_000), text: pick(randomInt(4) ? words : paragraphs) });
  const edits = Array.from({ length: 80 }, (): [number, string] => [waitMs(meanMs), edit()]);
  return [
    [0, JSON.stringify({ type: 'join', user: pick(words), document: `${pick(words)}/${pick(words)}` })],
    ...edits,
  ];
}

/** The address holds a bearer token, of the length of a JSON Web Token. */
const editorAddress = (port: number): string =>
  `wss://${host}:${port}/edit?token=${randomBytes(randomInt(300, 750)).toString('base64url')}`;

const editorInBrowser: Application = {
  protocol: 'tcp',
  serve: serveEditor,
  use: ({ page }, port) =>
    page.evaluate(
      async ({ address, plan }) => {
        const socket = new WebSocket(address);
        await new Promise((opened) => socket.addEventListener('open', opened));
        for (const [delayMs, text] of plan) {
          if (delayMs > 0) await new Promise((passed) => setTimeout(passed, delayMs));
          if (socket.readyState !== socket.OPEN) return;
          socket.send(text);
        }
      },
      { address: editorAddress(port), plan: editorPlan() },
    ),
};

const editorInNode: Application = {
  protocol: 'tcp',
  serve: serveEditor,
  async use({ certificate }, port, signal) {
    const plan = editorPlan();
    const socket = new NodeWebSocket(editorAddress(port), { ca: certificate.cert }).on('error', () => undefined);
    await once(socket, 'open');
    for (const [delayMs, text] of plan) {
      if (delayMs > 0) await sleep(delayMs, undefined, { signal });
      socket.send(text);
    }
  },
};

/** A live blog over HTTP/2: the server sends events, and the reader posts comments. */
const feed: Application = {
  protocol: 'tcp',
  serve: ({ certificate }, log) =>
    serve(
      createSecureServer(certificate, (request, response) => {
        response.setHeader('access-control-allow-origin', '*');
        if (request.method === 'POST') {
          log.message(Number(request.headers['content-length']));
          request.resume().on('end', () => response.writeHead(204).end());
          return;
        }
        response.writeHead(200, { 'content-type': 'text/event-stream', 'cache-control': 'no-cache' });
        response.on(
          'close',
          repeat(randomInt(150, 600), () => {
            const event = `data: ${JSON.stringify({ author: pick(words), text: pick(paragraphs) })}\n\n`;
            response.write(event);
            log.message(-Buffer.byteLength(event));
          }),
        );
      }),
    ),
  use: ({ page }, port) =>
    page.evaluate(
      async ({ address, comments }) => {
        const source = new EventSource(address);
        source.addEventListener('error', () => source.close());
        for (const { delayMs, body } of comments) {
          await new Promise((passed) => setTimeout(passed, delayMs));
          if (source.readyState === source.CLOSED) return;
          await fetch(address, { method: 'POST', body });
        }
      },
      {
        address: `https://${host}:${port}/${pick(words)}`,
        comments: Array.from({ length: 30 }, () => ({ delayMs: waitMs(1_000), body: pick(paragraphs) })),
      },
    ),
};

const lookUps: Application = {
  protocol: 'udp',
  async serve(_, log) {
    const socket = createSocket('udp4', (datagram, client) => {
      const { id, questions = [] } = dnsPacket.decode(datagram);
      const { name, type } = questions[0]!;
      const answers = Array.from({ length: randomInt(1, 5) }, (): dnsPacket.Answer => {
        if (type === 'TXT') return { name, type, data: pick(paragraphs).slice(0, randomInt(30, 120)) };
        if (type === 'A') return { name, type, data: `192.0.2.${randomInt(255)}` };
        return { name, type: 'AAAA', data: `2001:db8::${randomInt(999)}` };
      });
      const answer = dnsPacket.encode({ type: 'response', id, questions, answers });
      log.message(name.length);
      socket.send(answer, client.port, host);
      log.message(datagram.length - answer.length);
    });
    await once(socket.bind(0, host), 'listening');
    return { port: socket.address().port, close: () => socket.close() };
  },
  async use(_, port, signal) {
    const resolver = new Resolver();
    resolver.setServers([`${host}:${port}`]);
    signal.addEventListener('abort', () => resolver.cancel());
    for (;;) {
      const name = `${Array.from({ length: randomInt(1, 4) }, () => pick(words)).join('.')}.example`;
      await (randomInt(5)
        ? Promise.all([resolver.resolve4(name), resolver.resolve6(name)])
        : resolver.resolveTxt(name));
      await sleep(waitMs(400), undefined, { signal });
    }
  },
};

export const applications: Readonly<Record<OrdinaryKind, Application>> = {
  'pages-http1': pagesOverHttp1,
  'pages-h2': pagesOverHttp2,
  'pages-h3': pagesOverHttp3,
  'editor-browser': editorInBrowser,
  'editor-node': editorInNode,
  feed: feed,
  'look-ups': lookUps,
};
