/** Names and addresses, UDP, and the stand-in for TLS, between nodes. */
import { describe, expect, test } from 'vitest';
import { logOf } from '../../support/programs/programs.ts';
import { runNetwork, wordsOf } from './support.ts';

const trying = `
  const attempt = (port, host) => new Promise((resolve) => {
    const socket = net.connect(port, host, () => resolve('open')).on('error', (error) => resolve(error.code));
  });
  await sleep(100);`;

describe('addresses', () => {
  test('decide from where a listener is reached', async () => {
    const server = `${trying}
      const seen = (socket) => report(socket.remoteAddress.replace(/10(\\.\\d+)+/, 'NODE'));
      report(net.createServer(seen).listen(1).address().address);
      ['0.0.0.0', '127.0.0.1', '::1', 'server-00'].forEach((host, index) => net.createServer().listen(2 + index, host));
      net.createServer().listen({ port: 6, host: '::', ipv6Only: true });
      net.createServer().listen(7, '192.0.2.1').on('error', (error) => report(error.code));
      await sleep(2_000);
      for (const host of ['::1', 'localhost']) {
        report(await Promise.all([2, 3, 4, 5, 6].map((port) => attempt(port, host))));
      }
      await attempt(1, '::1');`;
    const client = `${trying} await sleep(500); for (let port = 1; port <= 6; port += 1) report(await attempt(port, 'server'));`;
    const run = await runNetwork({ server, client });
    const no = 'ECONNREFUSED';
    expect(wordsOf(run, 'client-00')).toEqual(['open', 'open', no, no, 'open', no]);
    const own = [String([no, no, 'open', no, 'open']), String(['open', 'open', no, no, no])];
    expect(wordsOf(run, 'server-00')).toEqual(['::', 'EADDRNOTAVAIL', '::ffff:NODE', ...own, '::1']);
    expect(logOf(run, 'server-00')).toContain(
      'orrery: client-00 is refused: 127.0.0.1:3 is not open to other nodes; listen without a host',
    );
  });

  test('outside the scenario fail, and the log says why, once', async () => {
    const hosts = ['a.example', 'a.example', '192.0.2.1', '2001:db8::1', 'gossiper-00'];
    const client = `${trying} for (const host of ${JSON.stringify(hosts)}) report(await attempt(80, host));`;
    const run = await runNetwork({ client }, { nodes: { client: 1, gossiper: 2 } });
    expect(wordsOf(run, 'client-00')).toEqual(['ENOTFOUND', 'ENOTFOUND', 'ENETUNREACH', 'ENETUNREACH', 'ECONNREFUSED']);
    expect(logOf(run, 'client-00').slice(1)).toEqual([
      expect.stringContaining('the name a.example belongs to no node, and the outside world is not there'),
      expect.stringContaining('the address 192.0.2.1 belongs to no node'),
      expect.stringContaining('the address 2001:db8::1 belongs to no node'),
      'orrery: gossiper-00 is no program, so it refuses all connections',
    ]);
  });

  test('are looked up in both directions', async () => {
    const peer = `import dns from 'node:dns/promises';
      const all = await dns.resolve4('peer');
      report(await Promise.all(all.map((address) => dns.reverse(address))));
      report((await dns.lookup('PEER-01.')).address === all[1]);
      report(Object.values(await dns.lookupService(all[0], 80)));
      for (const query of [() => new dns.Resolver().resolveSrv('peer'), () => dns.resolve4('a.example'), () => dns.reverse('192.0.2.1')]) {
        report(await query().catch((error) => error.code));
      }`;
    const run = await runNetwork({ peer }, { nodes: { peer: 2 } });
    const expected = ['peer-00,peer-01', 'true', 'peer-00,http', 'ENODATA', 'ENOTFOUND', 'ENOTFOUND'];
    expect(wordsOf(run, 'peer-00')).toEqual(expected);
  });
});

describe('UDP', () => {
  const udp = `import dgram from 'node:dgram'; const socket = dgram.createSocket('udp4');`;
  const server = `${udp} socket.bind(53).on('message', (bytes) => report(bytes.length > 9 ? bytes.length : bytes));`;
  const counting = `${udp} await sleep(100); for (let n = 0; n < 200; n += 1) socket.send(await sleep(1, String(n)), 53, 'server');`;
  const numbersWith = async (network: object): Promise<number[]> =>
    wordsOf(await runNetwork({ server, client: counting }, { network }), 'server-00').map(Number);
  const all = Array.from({ length: 200 }, (_, index) => index);

  test('is lost, doubled and reordered as the network says', async () => {
    expect(await numbersWith({ profile: 'lan' })).toEqual(all);
    expect((await numbersWith({ profile: 'lan', loss: '30%' })).length).toBeLessThan(200);
    expect(await numbersWith({ profile: 'lan', duplicate: '100%' })).toEqual(all.flatMap((one) => [one, one]));
    const reordered = await numbersWith({ profile: 'lan', reorder: '50%' });
    expect(reordered).not.toEqual(all);
    expect(reordered.toSorted((one, other) => one - other)).toEqual(all);
  });

  test('carries the largest datagram, and tells a connected socket of a closed port', async () => {
    const client = `${udp} await sleep(100);
      socket.send(Buffer.alloc(65_507), 53, 'server');
      await sleep(100);
      socket.on('error', (error) => report(error.code)).connect(54, 'server', () => socket.send('a'));`;
    const run = await runNetwork({ server, client }, { network: { profile: 'wan' } });
    expect([...wordsOf(run, 'server-00'), ...wordsOf(run, 'client-00')]).toEqual(['65507', 'ECONNREFUSED']);
  });

  test('broadcasts reach all nodes, and multicasts the members of a group', async () => {
    const member = `${server} socket.on('listening', () => socket.addMembership('233.252.0.1'));`;
    const client = `${udp} await sleep(100);
      socket.send('denied', 53, '255.255.255.255', (error) => report(error.code));
      await sleep(100);
      socket.setBroadcast(true);
      socket.send('all', 53, '255.255.255.255');
      await sleep(100);
      socket.send('group', 53, '233.252.0.1');`;
    const run = await runNetwork({ server, member, client });
    const heard = ['client-00', 'server-00', 'member-00'].map((id) => wordsOf(run, id));
    expect(heard).toEqual([['EACCES'], ['all'], ['all', 'group']]);
  });
});

test('the stand-in for TLS carries fetch and WebSocket, says what it is, and sends no key', async () => {
  const server = `import https from 'node:https'; import { createHash } from 'node:crypto';
    const SNICallback = (name, done) => setTimeout(done, 1, report(name));
    https.createServer({ key: 'k'.repeat(50_000), cert: 'c', SNICallback }, ({ socket }, response) => {
      response.end([socket.getProtocol(), socket.getCipher().name, socket.alpnProtocol].join());
    }).on('upgrade', ({ headers }, socket) => {
      const proof = createHash('sha1').update(headers['sec-websocket-key'] + '258EAFA5-E914-47DA-95CA-C5AB0DC85B11');
      socket.write('HTTP/1.1 101 OK\\r\\nUpgrade: websocket\\r\\nConnection: Upgrade\\r\\nSec-WebSocket-Accept: ');
      socket.write(proof.digest('base64') + '\\r\\n\\r\\n\\x81\\x02hi', 'latin1');
    }).listen(443);`;
  const client = `await sleep(100);
    report(await (await fetch('https://server-00')).text());
    report((await once(new WebSocket('wss://server'), 'message'))[0].data);
    await fetch('http://server-00:443').catch((error) => report(error.message));`;
  const run = await runNetwork({ server, client });
  expect(wordsOf(run, 'client-00')).toEqual(['ORRERY-STAND-IN,ORRERY-STAND-IN,http/1.1', 'hi', 'fetch failed']);
  expect(wordsOf(run, 'server-00')).toEqual(['server-00', 'server']);
  expect(logOf(run, 'client-00').filter((line) => line.includes('TLS is a stand-in'))).toHaveLength(1);
  expect(run.execution.bytesByKind['Data']).toBeLessThan(50_000);
});
