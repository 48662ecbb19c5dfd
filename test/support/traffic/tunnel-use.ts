/**
 * A carrier as an application: it carries an HTX connection's sizes, first the Noise handshake and then downloads of
 * the manual.
 */
import { once } from 'node:events';
import type { Duplex } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseAddress, type Certificate } from '../../../src/apps/tunnels/carriers/carrier.ts';
import { dial } from '../../../src/apps/tunnels/carriers/dial.ts';
import { listen } from '../../../src/apps/tunnels/carriers/listen.ts';
import { shaperOf } from '../../../src/apps/tunnels/disguise/shaping.ts';
import type { CarrierName, Look, Shaping } from '../../../src/protocols/tunnels/tunnel/addresses.ts';
import { compressedTexts, pick, waitMs, type Application } from './applications.ts';
import { randomBytes, randomInt } from './random.ts';
import { host, type Served } from './tap.ts';

export interface ShapedCarrier {
  readonly carrier: CarrierName;
  readonly shaping: Shaping;
  readonly looksLike?: Look;
}

const frame = { bytesMax: 16_384, overheadBytes: 37 };
const addressOf = (carrier: CarrierName, port: number): string =>
  `${carrier}://${host}:${port}/${carrier === 'dns' ? 't.example' : 'edit'}`;

/** A request begins with its own size and the size of the answer that it wants, 4 bytes each. */
function answerRequests(pipe: Duplex): void {
  let held = Buffer.alloc(0);
  pipe.on('data', (bytes: Buffer) => {
    held = Buffer.concat([held, bytes]);
    if (held.length < 8 || held.length < held.readUInt32BE(0)) return;
    for (let left = held.readUInt32BE(4); left > 0; left -= frame.bytesMax) {
      pipe.write(randomBytes(Math.min(left, frame.bytesMax)));
    }
    held = Buffer.alloc(0);
  });
}

/** Sends a request of at least 8 bytes, and yields the size of each part of its answer. */
export async function* request(
  pipe: Duplex,
  bytes: number,
  answerBytes: number,
  signal: AbortSignal,
): AsyncGenerator<number> {
  const sent = randomBytes(bytes);
  sent.writeUInt32BE(bytes, 0);
  sent.writeUInt32BE(answerBytes, 4);
  pipe.write(sent);
  for (let left = answerBytes; left > 0;) {
    const part: Buffer | null = pipe.read();
    if (part === null) await once(pipe, 'readable', { signal });
    else yield part.length;
    left -= part?.length ?? 0;
  }
}

/** Resolves to the size of the answer when all of it has come. */
export async function exchange(...asked: Parameters<typeof request>): Promise<number> {
  let bytes = 0;
  for await (const part of request(...asked)) bytes += part;
  return bytes;
}

export async function serveCarrier({ carrier, shaping }: ShapedCarrier, certificate: Certificate): Promise<Served> {
  const listener = await listen(addressOf(carrier, 0), {
    certificate,
    admit: () => Promise.resolve(answerRequests),
    shaper: (ticket) => shaperOf(shaping, carrier, 'server', ticket),
  });
  return { port: parseAddress(listener.address).port, close: () => void listener.close() };
}

/** The ticket has the size of Betanet 1.1's: 105 bytes and 24 to 64 of padding. */
export function dialCarrier(
  { carrier, shaping, looksLike }: ShapedCarrier,
  { cert }: Certificate,
  port: number,
): Promise<Duplex> {
  const ticket = randomBytes(105 + randomInt(24, 65));
  return dial(addressOf(carrier, port), {
    ticket,
    trust: cert,
    looksLike,
    shaper: shaperOf(shaping, carrier, 'client', ticket),
  });
}

export const tunnelOver = (shaped: ShapedCarrier): Application => ({
  protocol: shaped.carrier === 'dns' || shaped.carrier === 'h3' ? 'udp' : 'tcp',
  serve: ({ certificate }) => serveCarrier(shaped, certificate),
  async use({ certificate }, port, signal) {
    const pipe = await dialCarrier(shaped, certificate, port);
    try {
      // The three messages of Noise XK have 48, 48 and 64 bytes.
      await exchange(pipe, 48, 48, signal);
      for (let bytes = 64; ; bytes = 0) {
        const { length } = pick(compressedTexts);
        const frames = Math.ceil(length / frame.bytesMax);
        await exchange(
          pipe,
          bytes + frame.overheadBytes + randomInt(100, 700),
          length + frames * frame.overheadBytes,
          signal,
        );
        await sleep(waitMs(400), undefined, { signal });
      }
    } finally {
      pipe.destroy();
    }
  },
});
