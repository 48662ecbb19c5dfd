import net from 'node:net';
import { multiaddr } from '@multiformats/multiaddr';
import { expect, it, onTestFinished, vi } from 'vitest';
import { addressRanges, type AddressRange } from '../../../../src/kernel/network/address-ranges.ts';
import {
  mayDialAnnounced,
  rangesMetAt,
  rangesThrough,
  withoutNames,
} from '../../../../src/live/node/open/announced.ts';
import type { LiveNode } from '../../../support/live/live-nodes.ts';
import { freePort } from '../../../support/ports.ts';
import { addressOf, keyOf, opening, OpenNodes, senderSeen } from './open-nodes.ts';

const hosts: Record<AddressRange, readonly string[]> = {
  public: ['ip4/203.0.113.5', 'ip6/2001:db8::5'],
  private: ['ip4/10.1.2.3', 'ip4/192.168.7.7', 'ip4/100.64.0.9', 'ip6/fd00::7', 'ip6/::ffff:a01:203'],
  'link-local': ['ip4/169.254.7.7', 'ip6/fe80::7'],
  loopback: ['ip4/127.0.0.9', 'ip4/0.0.0.0', 'ip6/::1'],
};
const addressesIn = (...ranges: readonly AddressRange[]): string[] =>
  ranges.flatMap((range) => hosts[range].map((host) => `/${host}/tcp/4001`));

it.each(addressRanges)('lets a stranger that was met in the range %s name only that and public ones', (range) => {
  const metIn = new Set(rangesMetAt(addressesIn(range)[0]!, []));
  const allowed = addressesIn(...addressRanges).filter((address) => mayDialAnnounced(address, metIn, false));
  expect(allowed).toEqual(addressesIn(...new Set(['public', range] as const)));
});

it("meets a stranger at this machine's address on loopback too, and none through a relay", () => {
  expect(rangesMetAt('/ip4/10.1.2.3/tcp/50000', ['10.1.2.3'])).toEqual(['loopback', 'private']);
  expect(rangesMetAt('/ip4/10.1.2.3/tcp/4001/p2p/relay/p2p-circuit', ['10.1.2.3'])).toEqual([]);
});

it.each<[AddressRange, AddressRange, AddressRange[]]>([
  ['loopback', 'loopback', ['loopback']],
  ['loopback', 'private', ['private']],
  ['loopback', 'public', ['public']],
  ['private', 'loopback', ['private']],
  ['private', 'private', ['private']],
  ['private', 'link-local', []],
  ['private', 'public', []],
  ['public', 'loopback', ['public']],
  ['public', 'private', []],
])('places a stranger by a holder in %s that has met it in %s', (holder, told, ranges) => {
  expect(rangesThrough([holder], [told])).toEqual(ranges);
  expect(rangesThrough([holder], told)).toEqual([]);
});

it('judges a name by its addresses, and leaves it only to a proxy', async () => {
  const asked: string[] = [];
  const names = ['/dns4/a.example.org', '/dns/b.example.org', '/dnsaddr/c.example.org', '/dns4/d.onion'];
  const addresses = names.map((name) => `${name}/tcp/4001`);
  const resolved = await withoutNames(addresses.map(multiaddr), async (name) => {
    asked.push(name);
    return [
      { address: '10.1.2.3', family: 4 },
      { address: '2001:db8::5', family: 6 },
    ];
  });
  const allowed = (all: readonly string[], hasProxy: boolean): string[] =>
    all.filter((address) => mayDialAnnounced(address, new Set(), hasProxy));
  expect(asked).toEqual(['a.example.org', 'b.example.org']);
  expect(allowed(resolved.map(String), false)).toEqual(['/ip6/2001:db8::5/tcp/4001']);
  expect(allowed([...addresses, '/dns4/localhost/tcp/4001'], true)).toEqual(addresses.toSpliced(2, 1));
});

/** Notes the host of every socket but those to 127.0.0.1, and leads it to a closed port there. */
async function mockDialler(): Promise<Set<string>> {
  const [dialed, port, connect] = [new Set<string>(), await freePort(), net.connect];
  const spy = vi.spyOn(net, 'connect').mockImplementation((options: unknown) => {
    const { host } = options as net.TcpNetConnectOpts;
    if (host === '127.0.0.1') return connect(options as net.TcpNetConnectOpts);
    dialed.add(host!);
    return connect({ host: '127.0.0.1', port });
  });
  onTestFinished(() => spy.mockRestore());
  return dialed;
}

async function failToReach(from: LiveNode, id: string): Promise<void> {
  const before = from.happened.length;
  from.send(id, 'hello');
  await from.until(() => from.happened.slice(before).some((what) => what.startsWith(`down ${id}`)));
}

/** The hosts that a seeker dials for a stranger on loopback, which only another node has met. */
async function hostsDialed(dialsAnywhere: boolean): Promise<string[]> {
  const dialed = await mockDialler();
  const nodes = await OpenNodes.of(1);
  const founder = await nodes.founder(0);
  const relayed = `/ip4/10.9.9.9/tcp/4001/p2p/${addressOf(founder).split('/').at(-1)}/p2p-circuit`;
  const announce = ['203.0.113.5', '10.1.2.3', '169.254.7.7', '127.0.0.9'].map((host) => `/ip4/${host}/tcp/4001`);
  const stranger = await nodes.stranger(keyOf(), founder, { announce: [...announce, relayed] });
  await senderSeen(stranger, founder);
  const seeker = await nodes.stranger(keyOf(), founder, { open: { ...opening, dialsAnywhere } });
  while (dialed.size === 0) await failToReach(seeker, stranger.id);
  return [...dialed].sort();
}

it('opens sockets only where a stranger was met, or to public addresses', async () => {
  expect(await hostsDialed(false)).toEqual(['127.0.0.9', '203.0.113.5']);
});

it('dials every address of a stranger if its owner allows that', async () => {
  expect(await hostsDialed(true)).toEqual(['10.1.2.3', '127.0.0.9', '169.254.7.7', '203.0.113.5']);
});

it('reaches a stranger of this machine by its name', async () => {
  const nodes = await OpenNodes.of(1);
  const [founder, port] = [await nodes.founder(0), await freePort()];
  const addresses = { listen: [`/ip4/127.0.0.1/tcp/${port}`], announce: [`/dns4/localhost/tcp/${port}`] };
  const [named, seeker] = [await nodes.stranger(keyOf(), founder, addresses), await nodes.stranger(keyOf(), founder)];
  expect(await senderSeen(seeker, named)).toBe(seeker.id);
});
