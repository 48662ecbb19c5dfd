/** A listener on loopback that ends with its test, and ways to use its pipes. */
import { EventEmitter, once } from 'node:events';
import type { Duplex } from 'node:stream';
import { onTestFinished } from 'vitest';
import {
  parseAddress,
  type Certificate,
  type DialOptions,
  type ListenOptions,
  type Refusal,
} from '../../../../src/apps/tunnels/carriers/carrier.ts';
import { makeCertificate } from '../../../../src/apps/tunnels/carriers/certificate.ts';
import { dial } from '../../../../src/apps/tunnels/carriers/dial.ts';
import { listen } from '../../../../src/apps/tunnels/carriers/listen.ts';
import type { CarrierName } from '../../../../src/protocols/tunnels/tunnel/addresses.ts';
import { patienceMs } from '../../../support/patience.ts';
import { randomBytes } from '../../../support/random.ts';

/** All tests of a process that look like a browser must trust this one: impit keeps the first that it is given. */
export const certificate: Certificate = await makeCertificate(['127.0.0.1']);
export const otherCertificate: Certificate = await makeCertificate(['127.0.0.1']);
export const zone = 't.example.test';

const validMark = 0xa5;

/** The listener admits each such ticket once. */
export const validTicket = (bytes = 200): Buffer => Buffer.concat([Buffer.of(validMark), randomBytes(bytes - 1)]);
export const forgedTicket = (): Buffer => Buffer.concat([Buffer.of(0), randomBytes(199)]);

export const addressOf = (carrier: CarrierName, port: number): string => `${carrier}://127.0.0.1:${port}/${zone}`;

export interface Served {
  readonly address: string;
  readonly port: number;
  readonly refusals: Refusal[];
  /** Resolves when the listener has refused something for this reason. */
  refusal(reason: Refusal): Promise<void>;
  accepted(ticket: Uint8Array): Promise<Duplex>;
  dial(options?: Partial<DialOptions>, address?: string): Promise<Duplex>;
  pair(options?: Partial<DialOptions>, address?: string): Promise<{ client: Duplex; server: Duplex }>;
  close(): Promise<void>;
}

export async function serve(
  carrier: CarrierName,
  options: Partial<ListenOptions> = {},
  usual: Partial<DialOptions> = {},
): Promise<Served> {
  const events = new EventEmitter();
  const pipes = new Map<string, Duplex | undefined>();
  const refusals: Refusal[] = [];
  const listener = await listen(addressOf(carrier, 0), {
    certificate,
    admit: async (ticket) => {
      const key = Buffer.from(ticket).toString('hex');
      if (ticket[0] !== validMark || pipes.has(key)) return undefined;
      pipes.set(key, undefined);
      return (pipe) => events.emit(key, pipes.set(key, pipe));
    },
    refused: (reason) => events.emit(reason, refusals.push(reason)),
    ...options,
    limits: { openMs: patienceMs, ...options.limits },
  });
  onTestFinished(() => listener.close());
  const served: Served = {
    ...listener,
    port: parseAddress(listener.address).port,
    refusals,
    refusal: async (reason) => void (refusals.includes(reason) || (await once(events, reason))),
    accepted: async (ticket) => {
      const key = Buffer.from(ticket).toString('hex');
      if (pipes.get(key) === undefined) await once(events, key);
      return pipes.get(key)!;
    },
    dial: async (own = {}, address = listener.address) => {
      const limits = { openMs: patienceMs };
      const pipe = await dial(address, { ticket: validTicket(), trust: certificate.cert, limits, ...usual, ...own });
      opened.push(pipe);
      return pipe;
    },
    pair: async (own = {}, address = listener.address) => {
      const { ticket = validTicket() } = own;
      return { client: await served.dial({ ...own, ticket }, address), server: await served.accepted(ticket) };
    },
  };
  const opened: Duplex[] = [];
  onTestFinished(() => opened.forEach((pipe) => pipe.destroy()));
  return served;
}

/** Resolves with the error that the pipe closed with, or null. */
export async function closed(pipe: Duplex): Promise<Error | null> {
  if (!pipe.closed) {
    await new Promise((resolve) => {
      pipe.once('close', resolve);
    });
  }
  return pipe.errored;
}

/** The next `count` bytes; the pipe stays open. */
export async function read(pipe: Duplex, count: number): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for (let left = count; left > 0;) {
    const chunk = pipe.read(Math.min(left, pipe.readableLength || 1)) as Buffer | null;
    if (chunk === null) await once(pipe, 'readable');
    else left -= chunks[chunks.push(chunk) - 1]!.length;
  }
  return Buffer.concat(chunks);
}

/** Whether random bytes cross in both directions at once. */
export async function carries({ client, server }: { client: Duplex; server: Duplex }, bytes = 20): Promise<boolean> {
  const [up, down] = [randomBytes(bytes), randomBytes(bytes)];
  client.write(up);
  server.write(down);
  const [atServer, atClient] = await Promise.all([read(server, bytes), read(client, bytes)]);
  return atServer.equals(up) && atClient.equals(down);
}
