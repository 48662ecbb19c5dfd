// A key-value store over HTTP: PUT /kv/KEY and GET /kv/KEY. It answers only what its disk has.
import { open } from 'node:fs/promises';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';

const data = new Map<string, string>();
const log = await open('store.log', 'a+');

/** The lines of the log that no flush has taken yet. */
let waiting = '';
let written = 0;
let flushed = 0;
let flushing: Promise<void> | undefined;

async function flush(): Promise<void> {
  const [lines, count] = [waiting, written];
  waiting = '';
  await log.appendFile(lines);
  await log.datasync();
  flushed = count;
  flushing = undefined;
}

/** Waits until all writes so far are on the disk. Requests that come together share one flush. */
async function commit(): Promise<void> {
  const wanted = written;
  if (flushed < wanted) await (flushing ??= flush());
}

async function serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const key = /^\/kv\/([^/?]+)$/u.exec(request.url ?? '')?.[1];
  if (key === undefined || (request.method !== 'GET' && request.method !== 'PUT')) {
    response.writeHead(400).end('expected GET or PUT /kv/KEY');
  } else if (request.method === 'GET') {
    const value = data.get(key);
    await commit();
    response.writeHead(value === undefined ? 404 : 200).end(value);
  } else {
    const value = await text(request).catch(() => undefined);
    if (value === undefined) return; // The client has gone.
    data.set(key, value);
    waiting += `${JSON.stringify([key, value])}\n`;
    written += 1;
    await commit();
    response.writeHead(204).end();
  }
}

/** Reads the log, and cuts off what a crash has left of its last lines. */
async function recover(): Promise<void> {
  let wholeBytes = 0;
  for (const line of (await log.readFile('utf8')).split('\n').slice(0, -1)) {
    try {
      data.set(...(JSON.parse(line) as [string, string]));
    } catch {
      break;
    }
    wholeBytes += Buffer.byteLength(line) + 1;
  }
  await log.truncate(wholeBytes);
  await log.sync();
  if (process.platform === 'win32') return;
  // The name of a new file is in its folder.
  const folder = await open('.');
  await folder.sync();
  await folder.close();
}

await recover();
// A failed flush is not caught: the process ends, and the next one reads what the disk really has.
const server = createServer(serve).listen(
  Number(process.env['PORT'] ?? 8080),
  process.env['HOST'] ?? '127.0.0.1',
  () => {
    console.log(JSON.stringify({ kind: 'listening', keys: data.size, address: server.address() }));
  },
);
