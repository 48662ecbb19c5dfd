/** Carriers through a SOCKS5 proxy on loopback. */
import { describe, expect, test } from 'vitest';
import { checkDialOptions, parseAddress } from '../../../../src/apps/tunnels/carriers/carrier.ts';
import { ProxyDialer } from '../../../../src/live/node/proxy/proxy-dialer.ts';
import { parseProxy } from '../../../../src/live/node/proxy/proxy.ts';
import type { CarrierName, Look } from '../../../../src/protocols/tunnels/tunnel/addresses.ts';
import { patienceMs } from '../../../support/patience.ts';
import { freePort } from '../../../support/ports.ts';
import { SocksServer } from '../../../support/tunnels/socks-server.ts';
import { addressOf, carries, otherCertificate, serve } from './served.ts';

async function start(carrier: CarrierName, looksLike: Look = 'node', listening = {}) {
  const socks = await SocksServer.start();
  const proxy = new ProxyDialer(parseProxy(socks.url), { timeoutMs: patienceMs, count: () => {}, log: () => {} });
  const served = await serve(carrier, listening, { proxy, looksLike });
  const closedPort = await freePort();
  socks.routes.set(`127.0.0.1:${closedPort}`, served.port);
  return { served, socks, closedPort, hidden: addressOf(carrier, closedPort) };
}

describe.each([
  ['http1', 'node'],
  ['h2', 'node'],
  ['sse', 'node'],
  ['websocket', 'node'],
  ['h2', 'chrome'],
] as const)('%s like %s', (carrier, look) => {
  test('reaches a server that only the proxy can find', async () => {
    const { served, hidden } = await start(carrier, look);
    expect(await carries(await served.pair({}, hidden), 100_000)).toBe(true);
  });

  test('does not go around a proxy that refuses', async () => {
    const { served } = await start(carrier, look);
    await expect(served.dial()).rejects.toThrow(/cannot be reached: the proxy socks5:\S+ does not connect to/u);
  });

  test('still verifies the certificate', async () => {
    const { served, hidden } = await start(carrier, look, { certificate: otherCertificate });
    await expect(served.dial({}, hidden)).rejects.toMatchObject({ reason: 'wrong-certificate' });
  });

  test('leaves a name to the proxy, and requires the certificate to have it', async () => {
    const { served, socks, closedPort, hidden } = await start(carrier, look);
    socks.routes.set(`localhost:${closedPort}`, served.port);
    const named = hidden.replace('127.0.0.1', 'localhost');
    await expect(served.dial({}, named)).rejects.toMatchObject({ reason: 'wrong-certificate' });
    expect(socks.requested).toEqual([`localhost:${closedPort}`]);
  });
});

test('a carrier over UDP stays closed', async () => {
  const { served } = await start('dns');
  await expect(served.dial()).rejects.toThrow('uses UDP, which the proxy does not carry');
});

test('an onion address needs a proxy', () => {
  expect(() => checkDialOptions(parseAddress('h2://a.onion/feed'), {})).toThrow('only through Tor');
});
