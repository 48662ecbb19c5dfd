/**
 * Both transports behind a SOCKS5 server. Every target can also be reached directly, so a way around the proxy would
 * show.
 */
import dns from 'node:dns';
import { Socket } from 'node:net';
import { inspect } from 'node:util';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { parseProxy } from '../../../../src/live/node/proxy/proxy.ts';
import { LiveNodes, withoutAddresses } from '../../../support/live/live-nodes.ts';
import { saidTo } from '../../../support/live/transport-contract.ts';
import { socketNode } from '../../../support/live/websocket-nodes.ts';
import { SocksServer } from '../../../support/tunnels/socks-server.ts';

const onion = `${'a'.repeat(56)}.onion`;
const withLogin = ({ url }: SocksServer, login: string) => parseProxy(url.replace('//', `//${login}@`));

/** Records the ports that this process dials and the names that it looks up. No lookup leaves the process. */
function watchNetwork(): { readonly names: string[]; dialled(...ports: number[]): number[] } {
  const names: string[] = [];
  const { lookup } = dns;
  const dials = vi.spyOn(Socket.prototype, 'connect');
  vi.spyOn(dns, 'lookup').mockImplementation((name: string, ...rest: unknown[]) => {
    if (name === '127.0.0.1') return Reflect.apply(lookup, dns, [name, ...rest]);
    names.push(name);
    return process.nextTick(rest.at(-1) as () => void, new Error('no DNS in tests'));
  });
  vi.spyOn(dns.promises.Resolver.prototype, 'resolveTxt').mockImplementation(async (name) => (names.push(name), []));
  onTestFinished(() => void vi.restoreAllMocks());
  const all = (): number[] =>
    dials.mock.calls.map((call) => Number((call.flat()[0] as unknown as { port: number }).port));
  return { names, dialled: (...ports) => ports.filter((port) => all().includes(port)) };
}

const failures = [
  ['refuses', 'proxyRefused', 'its rules do not allow it'],
  ['closes', 'proxyRefused', 'closed the connection without an answer'],
  ['hangs', 'proxyTimeout', 'did not answer within'],
  ['speaksHttp', 'proxyMalformed', 'does not answer in SOCKS5'],
  ['pretends', 'proxyMalformed', 'but the peer does not answer on it'],
  ['wants another password', 'proxyRefused', 'refuses the login'],
  ['is dead', 'proxyUnreachable', 'cannot be reached (ECONNREFUSED)'],
] as const;

function spoil(server: SocksServer, how: (typeof failures)[number][0]): void {
  if (how === 'is dead') server.stop();
  else if (how === 'wants another password') server.login = 'ada:other';
  else server.behaviour = how;
}

describe('the address of a proxy', () => {
  it('never shows its credentials', () => {
    const proxy = parseProxy('socks5h://ada:hunter%402@[::1]:9050');
    expect([proxy.url, proxy.host, proxy.credentials!()]).toEqual([
      'socks5://[::1]:9050',
      '::1',
      { userId: 'ada', password: 'hunter@2' },
    ]);
    expect(inspect(proxy) + JSON.stringify(proxy)).not.toMatch(/ada|hunter/u);
  });

  it.each([
    'hunter',
    'http://a:hunter@h:1',
    'socks5://a:hunter@h',
    'socks5://a:hunter@h:99999',
    'socks5://a:1/hunter@h:1',
    'socks5://a:hunter%@h:1',
    `socks5://a:${'hunter'.repeat(43)}@h:1`,
  ])('is refused without being quoted: %#', (text) => {
    expect(() => parseProxy(text)).toThrow(/^the address of the proxy (?!.*hunter).*write socks5:/u);
  });
});

describe('the WebSocket transport', () => {
  it.each(['peer.test', onion])('logs in and lets the proxy resolve %s', async (host) => {
    const [server, target, { names }] = [await SocksServer.start(), await socketNode(), watchNetwork()];
    server.login = 'ada:hunter2';
    server.routes.set(`${host}:9091`, target.port);
    const node = await socketNode({ proxy: withLogin(server, server.login) });
    target.taking = async ({ from }) => target.send(from, 'answer');
    node.send(`${host}:9091`, 'question');
    await node.until(() => node.arrived.length === 1);
    expect([names, server.requested]).toEqual([[], [`${host}:9091`]]);
    expect(node.transport.proxy).toEqual({ url: server.url, connections: 1, failures: {}, lastFailure: null });
  });

  it('looks up names without a proxy, but never an onion name', async () => {
    const [node, { names }] = [await socketNode(), watchNetwork()];
    for (const host of [onion, 'peer.test']) node.send(`${host}:1`, 0);
    await node.until(() => node.happened.length === 2);
    expect(node.happened).toContain(`down ${onion}:1 needsProxy`);
    expect(names).toEqual(['peer.test']);
  });

  it.each(failures)('does not go around a proxy that %s', async (how, reason, words) => {
    const [server, target, { dialled }] = [await SocksServer.start(), await socketNode(), watchNetwork()];
    server.routes.set(`127.0.0.1:${target.port}`, target.port);
    const proxy = withLogin(server, 'ada:hunter2');
    const node = await socketNode({ proxy, limits: how === 'hangs' ? { proxyTimeoutMs: 30 } : {} });
    spoil(server, how);
    node.send(target.url, 0);
    await node.until(() => node.happened.length === 2);
    expect(node.happened).toEqual([`counted ${reason}`, `down ${target.url} ${reason}`]);
    expect(node.transport.proxy).toMatchObject({
      failures: { [reason]: 1 },
      lastFailure: expect.stringContaining(words),
    });
    expect(node.logged).toEqual([expect.stringContaining(words)]);
    expect(inspect([node.logged, node.transport.proxy])).not.toMatch(/ada|hunter/u);
    expect([dialled(proxy.port, target.port), target.happened]).toEqual([[proxy.port], []]);
  });

  it('ends direct connections when a proxy is set, stays offline when it dies, and connects when it is unset', async () => {
    const [server, target, node] = [await SocksServer.start(), await socketNode(), await socketNode()];
    server.routes.set(`127.0.0.1:${target.port}`, target.port);
    const deliver = (value: string): Promise<void> => {
      node.send(target.url, value);
      return target.until(() => saidTo(target).includes(value));
    };
    await deliver('direct');
    target.send(node.url, 0);
    await node.hears('up 127.0.0.1#1');
    node.transport.setProxy(parseProxy(server.url));
    expect(node.happened.slice(-2)).toEqual([`down ${target.url} proxyChanged`, 'down 127.0.0.1#1 proxyChanged']);
    await deliver('proxied');
    server.stop();
    await node.hears(`down ${target.url} reset`);
    node.send(target.url, 'lost');
    await node.hears(`down ${target.url} proxyUnreachable`);
    node.transport.setProxy(undefined);
    await deliver('direct again');
    expect([saidTo(target), server.requested.length]).toEqual([['direct', 'proxied', 'direct again'], 1]);
  });
});

describe('the libp2p transport', () => {
  const portOf = (nodes: LiveNodes, index: number): number => Number(nodes.peers[index]!.addresses[0]!.split('/')[4]);
  const at = (nodes: LiveNodes, ...addresses: string[]) => nodes.peers.with(0, { ...nodes.peers[0]!, addresses });

  it.each(['peer.test', onion])('lets the proxy resolve %s, and announces no address of its own', async (host) => {
    const [server, { names }, nodes] = [await SocksServer.start(), watchNetwork(), await LiveNodes.of('tcp', 2)];
    server.routes.set(`${host}:4001`, portOf(nodes, 0));
    const target = await nodes.start(0);
    const node = await nodes.start(1, {
      proxy: parseProxy(server.url),
      peers: at(nodes, '/dnsaddr/peer.test', `/dns4/${host}/tcp/4001`),
    });
    node.send(target.id, 0);
    await target.until(() => target.arrived.length === 1);
    expect([names, server.requested, node.transport.addresses]).toEqual([[], [`${host}:4001`], []]);
  });

  it('never looks up an onion name', async () => {
    const [{ names }, nodes] = [watchNetwork(), await LiveNodes.of('tcp', 2)];
    const node = await nodes.start(1, { peers: at(nodes, `/dns4/${onion}/tcp/4001`), limits: { dialTimeoutMs: 200 } });
    node.send('peer-00', 0);
    await node.until(() => node.happened.length === 1);
    expect([names, node.happened]).toEqual([[], ['down peer-00 unreachable']]);
  });

  it.each(failures)('does not go around a proxy that %s', async (how, reason, words) => {
    const [server, { dialled }, nodes] = [await SocksServer.start(), watchNetwork(), await LiveNodes.of('tcp', 2)];
    server.routes.set(`127.0.0.1:${portOf(nodes, 0)}`, portOf(nodes, 0));
    const [target, proxy] = [await nodes.start(0), withLogin(server, 'ada:hunter2')];
    spoil(server, how);
    const limits = how === 'hangs' ? { dialTimeoutMs: 600 } : {};
    const node = await nodes.start(1, { proxy, limits, listen: [], bootstrap: nodes.peers[0]!.addresses });
    await node.until(() => node.logged.some((line) => line.includes(words)));
    expect(node.happened).toContain(`turned away somebody ${reason}`);
    expect(node.logged.join()).not.toMatch(/ada|hunter/u);
    expect([dialled(proxy.port, portOf(nodes, 0)), target.happened]).toEqual([[proxy.port], []]);
  });

  it('is reached through a relay, and does not leave it for a peer that it could dial', async () => {
    const [server, { dialled }, nodes] = [await SocksServer.start(), watchNetwork(), await LiveNodes.of('tcp', 3)];
    for (const index of [0, 1]) server.routes.set(`127.0.0.1:${portOf(nodes, index)}`, portOf(nodes, index));
    await nodes.start(0, { relaying: { serves: true, isServed: false } });
    const [common, proxy] = [
      { peers: withoutAddresses(nodes.peers), bootstrap: nodes.peers[0]!.addresses },
      parseProxy(server.url),
    ];
    const open = await nodes.start(1, {
      ...common,
      relaying: { serves: false, isServed: false },
      limits: { dialTimeoutMs: 300_000 },
    });
    const hidden = await nodes.start(2, { ...common, proxy, relaying: { serves: false, isServed: true } });
    for (let count = 1; count <= 30; count += 1) {
      open.send(hidden.id, count);
      await hidden.until(() => hidden.arrived.length === count);
    }
    expect(hidden.transport.relayed).toEqual([open.id]);
    expect(hidden.transport.addresses).toEqual([expect.stringContaining('/p2p-circuit/')]);
    expect(dialled(proxy.port, portOf(nodes, 1), portOf(nodes, 2))).toEqual([proxy.port]);
  });
});
