/** The verbs that connect two ends, both on loopback. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { freePorts } from '../../support/ports.ts';
import { beginStop } from './stop.ts';

test('peer, chat: a guest follows the invitation of a peer, and each reads the line of the other', async () => {
  const shell = beginStop();
  const peer = shell.start('peer start --data alice --listen 127.0.0.1:0');
  const invitation = await peer.prints(/^invitation=(.+)/mu);
  const alice = shell.start('chat --data alice');
  await alice.prints(/This invitation admits one peer/u);
  const bob = shell.start(`chat ${invitation} --data bob --listen 127.0.0.1:0`);
  const fingerprint = await bob.prints(/Your fingerprint: (.+)/u);
  alice.input.write(`${await alice.prints(/type: (\/accept \w+)/u)}\n`);
  await bob.prints(/ is here\./u);
  bob.input.write('Hello, Alice\n');
  expect(await alice.prints(/^\w+> (.+)/mu)).toBe('Hello, Alice');
  expect(await shell.json('peer list --data alice')).toMatchObject({ peers: [{ fingerprint }] });
  alice.input.end('Goodbye, Bob\n');
  expect(await bob.prints(/^\w+> (.+)/mu)).toBe('Goodbye, Bob');
  expect(await Promise.all([alice.ended, bob.ended])).toMatchObject([{ exitCode: 0 }, { exitCode: 0 }]);
  expect(await peer.stop()).toMatchObject({ exitCode: 0 });
});

test('tunnel: a request to the client is answered by the target of the server', async () => {
  const shell = beginStop();
  const target = createServer(({ url }, response) => response.end(`the page ${url}`));
  onTestFinished(() => target.close().closeAllConnections());
  await once(target.listen(0, '127.0.0.1'), 'listening');
  const targetPort = (target.address() as AddressInfo).port;
  const [serverPort, clientPort] = await freePorts(2);
  await shell.run(`tunnel init ends --carriers h2 --target ${targetPort} --port ${serverPort} --listen ${clientPort}`);
  const configure = (file: string, values: object): void =>
    shell.write(file, stringify({ ...parse(shell.read(file)), ...values }));
  // A busy machine must not look like a silent route.
  configure('ends/server/tunnel.yaml', { giveUpAfter: '10m' });
  configure('ends/client/tunnel.yaml', { giveUpAfter: '10m', silenceFloor: '1m' });

  const server = shell.start('tunnel serve ends/server');
  await server.prints(/^target=/mu);
  const client = shell.start('tunnel connect ends/client');
  await client.prints(/^listen=/mu);
  expect(await (await fetch(`http://127.0.0.1:${clientPort}/planets`)).text()).toBe('the page /planets');
  expect([await client.stop(), await server.stop()]).toMatchObject([{ exitCode: 0 }, { exitCode: 0 }]);
});
