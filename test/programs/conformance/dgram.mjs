// UDP on the loopback, and the look-up of localhost.
import dgram from 'node:dgram';
import dns from 'node:dns/promises';
import { once } from 'node:events';

async function bound(port = 0) {
  const socket = dgram.createSocket('udp4');
  const listening = once(socket, 'listening');
  socket.bind(port, '127.0.0.1');
  await listening;
  return socket;
}

const [sender, receiver] = [await bound(), await bound()];
const { port } = receiver.address();
const sent = (...given) =>
  new Promise((resolve) => {
    sender.send(...given, (error, bytes) => resolve(error?.code ?? bytes));
  });

for (const message of ['', ['a', Buffer.from('b')], Buffer.alloc(65_507, 'xyz')]) {
  const [[bytes, from], count] = await Promise.all([once(receiver, 'message'), sent(message, port, 'localhost')]);
  console.log(count, bytes instanceof Buffer, bytes.subarray(-4), {
    ...from,
    port: from.port === sender.address().port,
  });
}
console.log(await sent(Buffer.alloc(65_508), port));
await bound(port).catch((error) => console.log(error.code));
sender.setRecvBufferSize(10_000);
console.log(sender.getRecvBufferSize());

await once(receiver.close(), 'close');
sender.connect(port);
await once(sender, 'connect');
console.log(sender.remoteAddress().address);
sender.send('to a closed port');
console.log((await once(sender, 'error'))[0].code);
sender.close();

console.log(await dns.lookup('localhost', 4));
const resolver = new dns.Resolver();
resolver.setServers(['127.0.0.1:1053']);
console.log(resolver.getServers());
dgram.createSocket('udp4').bind(0, '127.0.0.1').unref();
