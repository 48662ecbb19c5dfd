/** What every carrier promises. */
import { createSocket } from 'node:dgram';
import { connect } from 'node:net';
import type { Duplex } from 'node:stream';
import { expect, test } from 'vitest';
import type { DialOptions, ListenOptions, Shaper } from '../../../../src/apps/tunnels/carriers/carrier.ts';
import type { CarrierName } from '../../../../src/protocols/tunnels/tunnel/addresses.ts';
import { Pair, utf8, type Side } from '../../../protocols/tunnels/htx/pair.ts';
import { randomBytes } from '../../../support/random.ts';
import { carries, closed, forgedTicket, otherCertificate, read, serve, validTicket, type Served } from './served.ts';

type Serve = (options?: Partial<ListenOptions>) => Promise<Served>;

const ends = ['client', 'server'] as const;
const otherEnd = { client: 'server', server: 'client' } as const;

function testBytes(carrier: CarrierName, start: Serve): void {
  test('tiny and large writes arrive in order, in both directions at once', async () => {
    const pair = await (await start()).pair();
    const writes = Array.from({ length: 100 }, (_, index) => randomBytes(index % 7));
    for (const bytes of writes) for (const end of ends) pair[end].write(bytes);
    const all = Buffer.concat(writes);
    for (const end of ends) expect(await read(pair[end], all.length)).toEqual(all);
    expect(await carries(pair, carrier === 'dns' ? 5_000 : 300_000)).toBe(true);
  });

  test.each(ends)('when the %s ends, its last bytes arrive and both ends close cleanly', async (end) => {
    const pair = await (await start()).pair();
    const last = randomBytes(3_000);
    pair[end].end(last).resume();
    const chunks: Buffer[] = [];
    pair[otherEnd[end]].on('data', (chunk: Buffer) => chunks.push(chunk));
    expect(await Promise.all([closed(pair.client), closed(pair.server)])).toEqual([null, null]);
    expect(Buffer.concat(chunks)).toEqual(last);
  });

  test('HTX shakes hands and carries a stream', async () => {
    const pipes = await (await start()).pair();
    const htx = new Pair('1.2');
    const cross = async (from: Side, to: Side, output: Duplex, input: Duplex): Promise<void> => {
      const bytes = from.drain();
      output.write(bytes);
      to.hear(await read(input, bytes.length));
    };
    const settle = async (): Promise<void> => {
      while (htx.client.pipe.length + htx.server.pipe.length > 0) {
        await cross(htx.client, htx.server, pipes.client, pipes.server);
        await cross(htx.server, htx.client, pipes.server, pipes.client);
      }
    };
    await settle();
    htx.client.take({ type: 'write', stream: 1, bytes: utf8('through the carrier'), fin: true });
    await settle();
    expect(htx.server.received(1)).toEqual(utf8('through the carrier'));
  });

  test('shapers decide the sizes, and padding never reaches the reader', async () => {
    const heard: number[] = [];
    const shaper = (): Shaper => {
      let dummies = 2;
      return {
        next: (waitingBytes) => (dummies-- > 0 || waitingBytes > 0 ? { delayMs: 1, bytes: 700 } : undefined),
        received: (bytes) => void heard.push(bytes),
      };
    };
    expect(await carries(await (await start({ shaper })).pair({ shaper: shaper() }), 3_000)).toBe(true);
    expect(new Set(heard)).toEqual(new Set([700]));
  });
}

function testFailures(carrier: CarrierName, start: Serve, { looksLike }: Partial<DialOptions>): void {
  test.each(ends)('when the %s aborts, the other end fails instead of ending', async (end) => {
    const pair = await (await start()).pair();
    pair[end].destroy();
    expect(await closed(pair[otherEnd[end]].resume())).toMatchObject({ reason: 'lost' });
  });

  test('a forged or replayed ticket and a session too many are refused and counted, and the open pipe goes on', async () => {
    const served = await start({ limits: { sessionsMax: 2 } });
    const ticket = validTicket();
    const honest = await served.pair({ ticket });
    for (const bad of [forgedTicket(), ticket]) {
      await expect(served.dial({ ticket: bad })).rejects.toMatchObject({ reason: 'refused' });
    }
    const second = await served.pair();
    await expect(served.dial()).rejects.toMatchObject({ reason: 'refused' });
    expect(served.refusals).toEqual(['bad-ticket', 'bad-ticket', 'too-many-sessions']);
    await closed(second.server.destroy());
    expect(await carries(await served.pair())).toBe(true);
    expect(await carries(honest)).toBe(true);
  });

  test('a dial can be aborted while its ticket is judged, and the pipe that is admitted later closes', async () => {
    const stop = new AbortController();
    const admitted = Promise.withResolvers<Duplex>();
    const served = await start({
      limits: { idleMs: carrier === 'dns' ? 50 : 60_000 },
      admit: async () => {
        stop.abort();
        await dialing.catch(() => undefined);
        return admitted.resolve;
      },
    });
    const dialing: Promise<Duplex> = served.dial({ signal: stop.signal });
    await expect(dialing).rejects.toMatchObject({ reason: 'aborted' });
    expect(await closed(await admitted.promise)).toMatchObject({ reason: carrier === 'dns' ? 'idle' : 'lost' });
  });

  test('random bytes at the port leave an open pipe alone', async () => {
    const served = await start();
    const honest = await served.pair();
    if (carrier === 'dns' || carrier === 'h3') {
      await sendJunkDatagrams(served.port);
    } else {
      connect(served.port, '127.0.0.1')
        .on('error', () => undefined)
        .end(Buffer.concat([Buffer.of(1), randomBytes(999)]))
        .resume();
    }
    await served.refusal('malformed');
    expect(await carries(honest)).toBe(true);
  });

  if (carrier === 'dns') return;
  test('a server with another certificate never sees the ticket', async () => {
    const served = await start({ certificate: otherCertificate, admit: () => expect.unreachable() });
    await expect(served.dial()).rejects.toMatchObject({ reason: 'wrong-certificate' });
    const reason = looksLike === undefined ? 'wrong-certificate' : 'bad-options';
    await expect(served.dial({ trust: undefined })).rejects.toMatchObject({ reason });
  });
}

export function testContract(carrier: CarrierName, dialing: Partial<DialOptions> = {}): void {
  const start: Serve = (options) => serve(carrier, options, dialing);
  testBytes(carrier, start);
  testFailures(carrier, start, dialing);
}

/** The part of the contract that moves megabytes or waits for timers. */
export function testSlowContract(carrier: CarrierName, dialing: Partial<DialOptions> = {}): void {
  test.each(ends)('a reader that stops holds back the %s, and then gets every byte', async (end) => {
    const served = await serve(carrier, {}, dialing);
    const [pair, clock] = [await served.pair(), await served.pair()];
    const [writer, reader] = [pair[end], pair[otherEnd[end]]];
    const chunk = randomBytes(16_384);
    const chunksMax = 2_048;
    let [written, isWriting] = [0, true];
    const writeOn = (): void =>
      void (isWriting && written < chunksMax && writer.write(chunk, writeOn) !== undefined && written++);
    writeOn();
    // Round trips of another pipe are the clock.
    for (let still = 0; still < 20;) {
      const before = written;
      await carries(clock);
      still = written === before && reader.readableLength >= reader.readableHighWaterMark ? still + 1 : 0;
    }
    isWriting = false;
    expect(written).toBeLessThan(chunksMax);
    expect(reader.readableLength).toBeLessThan(1_048_576);
    const all = Buffer.concat(Array.from({ length: written }, () => chunk));
    expect((await read(reader, all.length)).equals(all)).toBe(true);
  });

  test('a silent client is dropped and counted', async () => {
    const served = await serve(carrier, { limits: { idleMs: 400 } }, dialing);
    const { client, server } = await served.pair();
    expect(await closed(server)).toMatchObject({ reason: 'idle' });
    expect(await closed(client)).toMatchObject({ reason: 'lost' });
    expect(served.refusals).toContain('idle');
  });

  test('closing the listener fails its pipes', async () => {
    const served = await serve(carrier, {}, dialing);
    const { client } = await served.pair();
    await served.close();
    expect(await closed(client)).toMatchObject({ reason: 'lost' });
  });
}

async function sendJunkDatagrams(port: number): Promise<void> {
  const socket = createSocket('udp4');
  for (let bytes = 1; bytes < 1_400; bytes += 37) {
    await new Promise((sent) => {
      socket.send(randomBytes(bytes), port, '127.0.0.1', sent);
    });
  }
  // The long header of each type of QUIC packet, with two empty connection ids.
  for (const first of [0xc0, 0xd0, 0xe0, 0xf0]) {
    const packet = Buffer.concat([Buffer.of(first, 0, 0, 0, 1, 0, 0), Buffer.alloc(1_200)]);
    await new Promise((sent) => {
      socket.send(packet, port, '127.0.0.1', sent);
    });
  }
  socket.close();
}
