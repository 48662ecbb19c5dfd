// TCP and Unix sockets on the loopback: addresses, endings, errors and back-pressure.
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';

const codeOf = async (emitter) => (await once(emitter, 'error'))[0].code;
const textOf = async (socket) => Buffer.concat(await socket.toArray()).toString();

async function listening(...given) {
  const server = net.createServer({ allowHalfOpen: true, pauseOnConnect: true });
  await once(server.listen(...given), 'listening');
  return server;
}

/** Both ends of a new connection. The second one reads nothing until it is asked to. */
async function pair(options = {}, host = '127.0.0.1') {
  const server = await listening(0, host);
  const client = net.connect({ port: server.address().port, host: '127.0.0.1', allowHalfOpen: true, ...options });
  const [[accepted]] = await Promise.all([once(server, 'connection'), once(client, 'connect')]);
  server.close();
  return [client, accepted];
}

{
  const [client, accepted] = await pair();
  console.log(accepted.remoteAddress, accepted.remoteFamily, accepted.remotePort === client.localPort);
  client.end('question');
  let question = '';
  await once(accepted.on('data', (chunk) => (question += chunk)).resume(), 'end');
  accepted.end(`${question} and answer`);
  console.log('half-close:', await textOf(client), client.bytesRead, client.bytesWritten);
}
{
  const server = await listening(0, '127.0.0.1');
  const { port } = server.address();
  console.log('in use:', await codeOf(net.createServer().listen(port, '127.0.0.1')));
  console.log('other address:', await codeOf(net.connect(port, '127.0.0.2')));
  await once(server.close(), 'close');
  console.log('closed:', await codeOf(net.connect(port, '127.0.0.1')));
}
{
  const [client, accepted] = await pair();
  accepted.resetAndDestroy();
  console.log('reset:', await codeOf(client.resume()));
}
{
  const [client, accepted] = await pair();
  client.write('never read');
  accepted.write('go');
  await once(client, 'data');
  accepted.destroy();
  console.log('closed with unread data:', await codeOf(client));
}
{
  const [client, accepted] = await pair();
  accepted.destroy();
  await once(client.resume(), 'end');
  const timer = setInterval(() => client.write('more'), 1);
  console.log('writing to a closed peer:', await codeOf(client));
  clearInterval(timer);
}
{
  const [client, accepted] = await pair();
  const size = 12_000_000;
  console.log('a large write:', client.write(Buffer.alloc(size, 7)), client.writableLength, client.writableNeedDrain);
  const drained = once(client, 'drain').then(() => client.end());
  let count = 0;
  for await (const chunk of accepted) count += chunk.length;
  await drained;
  console.log('drained:', count, client.writableLength);
  client.destroy();
}
{
  const seen = [];
  const onread = { buffer: Buffer.alloc(4), callback: (count, bytes) => seen.push(bytes.toString('utf8', 0, count)) };
  const [client, accepted] = await pair({ onread, localAddress: '127.0.0.3' });
  console.log('from', accepted.remoteAddress);
  accepted.end('0123456789');
  await once(client, 'end');
  console.log('own buffer:', seen);
  client.destroy();
  accepted.destroy();
}
{
  console.log('no such socket:', await codeOf(net.connect('missing.sock')));
  const server = await listening('a.sock');
  console.log(server.address(), await codeOf(net.createServer().listen('a.sock')));
  server.on('connection', (socket) => socket.pipe(socket));
  console.log(await textOf(net.connect('./a.sock').end('echo')));
  fs.chmodSync('a.sock', 0o600);
  fs.linkSync('a.sock', 'stale.sock');
  console.log(fs.statSync('a.sock').isSocket(), await textOf(net.connect('stale.sock').end('linked')));
  server.close();
  const entries = fs.readdirSync('.', { withFileTypes: true }).filter(({ name }) => !/\.(?:mjs|ts|json)$/u.test(name));
  console.log(entries.map((entry) => [entry.name, entry.isSocket()]));
  console.log(await codeOf(net.connect('stale.sock')), await codeOf(fs.createReadStream('stale.sock')));
  for (const path of ['stale.sock', 'missing/a.sock']) console.log(await codeOf(net.createServer().listen(path)));
}
