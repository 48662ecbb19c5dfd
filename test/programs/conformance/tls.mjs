// What a program sees of TLS apart from its cryptography. Both ends share a key, so no certificate is needed.
import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import net from 'node:net';
import tls from 'node:tls';

const psk = Buffer.alloc(32, 1);
const ofServer = { pskCallback: () => psk };
const ofClient = { host: '127.0.0.1', pskCallback: () => ({ psk, identity: 'a' }), checkServerIdentity() {} };

async function portOf(server) {
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return server.address().port;
}

const textOf = async (stream) => String(Buffer.concat(await stream.toArray()));
const codeOf = async (emitter, event = 'error') => (await once(emitter, event))[0].code;

const echo = tls.createServer({ ...ofServer, ALPNProtocols: ['b', 'a'] }, (socket) => {
  console.log('server:', socket.alpnProtocol, socket.encrypted);
  socket.pipe(socket);
});
const port = await portOf(echo);
{
  const socket = tls.connect({ ...ofClient, port, ALPNProtocols: ['a', 'b'], servername: 'localhost' });
  console.log(await textOf(socket.end('written before the handshake')), socket.alpnProtocol);
  console.log((await textOf(tls.connect({ ...ofClient, port }).end('x'.repeat(2_000_000)))).length);
}
{
  const raw = net.connect(port, '127.0.0.1');
  console.log(await textOf(tls.connect({ ...ofClient, socket: raw }).end('over a given socket')));
}
console.log(await codeOf(tls.connect({ ...ofClient, port, ALPNProtocols: ['c'] })));
{
  const request = http.get({ host: '127.0.0.1', port });
  console.log('plain client:', await Promise.all([codeOf(request), codeOf(echo, 'tlsClientError')]));
}
{
  const plain = await portOf(http.createServer());
  console.log('plain server:', await codeOf(https.get({ ...ofClient, port: plain })));
  console.log('plain server:', await codeOf(tls.connect({ ...ofClient, port: plain })));
  const rude = await portOf(net.createServer((socket) => socket.resume().end()));
  console.log('no handshake:', await codeOf(tls.connect({ ...ofClient, port: rude })));
}
{
  const secure = await portOf(https.createServer(ofServer, (request, response) => request.pipe(response)));
  for (const body of ['first', 'second']) {
    const request = https.request({ ...ofClient, port: secure, method: 'PUT' }).end(body);
    console.log(await textOf((await once(request, 'response'))[0]));
  }
}
