/** The radio over UDP on loopback. */
import { createSocket } from 'node:dgram';
import { expect, it, onTestFinished, vi } from 'vitest';
import { BeaconRadio } from '../../../src/apps/mesh/beacon-radio.ts';
import { udpSocket } from '../../../src/apps/mesh/sockets.ts';
import { isTcpAddress } from '../../../src/live/node/address-form.ts';
import type { Peer } from '../../../src/live/node/transport/transport.ts';
import { ed25519Node } from '../../../src/platform/ed25519.ts';
import { patiently } from '../../support/patience.ts';
import { freePorts } from '../../support/ports.ts';

const secretOf = (index: number): Uint8Array => new Uint8Array(32).fill(index + 1);
const addressOf = (port: number): string => `/ip4/127.0.0.1/tcp/${port}`;
const peerAt = (index: number, ...addresses: string[]): Peer => ({
  id: `phone-0${index}`,
  publicKey: ed25519Node.signerOf(secretOf(index)).publicKey,
  addresses,
});

async function started(self: Peer, secret: Uint8Array, neighbours: readonly Peer[]) {
  const happened: string[] = [];
  const socket = await udpSocket({ id: self.id, listen: self.addresses }, neighbours);
  const radio = new BeaconRadio({
    id: self.id,
    secret,
    neighbours,
    socket,
    events: {
      received: (from, frame) => void happened.push(`${from} ${frame.length}`),
      linkUp: (peer) => void happened.push(`up ${peer}`),
      linkDown: (peer, reason) => void happened.push(`down ${peer} ${reason}`),
      dropped: (reason) => void happened.push(reason),
    },
  });
  onTestFinished(() => radio.close('aborted'));
  radio.begin();
  return { radio, happened, hears: (what: string) => vi.waitUntil(() => happened.includes(what), patiently) };
}

it('links neighbours by address and by name, and counts what others send', async () => {
  const ports = await freePorts(4);
  const [a, b, c] = [0, 1, 2].map((index) => peerAt(index, addressOf(ports[index]!))) as [Peer, Peer, Peer];
  const first = await started(a, secretOf(0), [{ ...b, addresses: [`/dns4/localhost/udp/${ports[1]}`] }]);
  await started(c, secretOf(2), [a]);
  await started({ ...b, addresses: [addressOf(ports[3]!)] }, secretOf(2), [a]);
  const other = createSocket('udp4');
  onTestFinished(() => void other.close());
  const garbage = [new Uint8Array(0), new Uint8Array(99).fill(1), new Uint8Array(1_233)];
  for (const bytes of garbage) other.send(bytes, ports[0], '127.0.0.1');
  for (const reason of ['stranger', 'notAuthentic', 'malformed', 'noLink', 'tooLarge']) await first.hears(reason);
  expect([first.radio.linked, first.radio.send(b.id, new Uint8Array(1))]).toEqual([[], false]);

  const second = await started(b, secretOf(1), [a]);
  await Promise.all([first.hears('up phone-01'), second.hears('up phone-00')]);
  second.radio.send(a.id, new Uint8Array(second.radio.frameBytesMax));
  await second.radio.close('closed');
  await first.hears('down phone-01 closed');
  expect(first.happened).toContain('phone-01 1201');
});

it('says what is wrong with an address', async () => {
  const [port] = await freePorts(1);
  const self = peerAt(0, addressOf(port!));
  const open = (listen: readonly string[], ...neighbours: Peer[]) => udpSocket({ id: self.id, listen }, neighbours);
  await expect(open([])).rejects.toThrow('phone-00 needs one address for its radio');
  await expect(open(self.addresses, peerAt(1, '/ip6/::1/tcp/1'))).rejects.toThrow('no IPv4 address of phone-01');
  for (const refused of [() => open([]), () => open(self.addresses, peerAt(1))]) {
    const advised = await refused().then(String, ({ message }: Error) => message.split(' ').at(-1)!);
    expect(isTcpAddress(advised.replace('HOST', '192.0.2.1'))).toBe(true);
  }
  await started(self, secretOf(0), []);
  await expect(open(self.addresses)).rejects.toThrow(`cannot listen on port ${port} of 127.0.0.1: the port is in use`);
});
