import { lookup } from 'node:dns/promises';
import { readFile, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { generateKeyPair, privateKeyFromRaw } from '@libp2p/crypto/keys';
import { identify } from '@libp2p/identify';
import { noise } from '@libp2p/noise';
import { tcp } from '@libp2p/tcp';
import { yamux } from '@libp2p/yamux';
import { multiaddr } from '@multiformats/multiaddr';
import { createLibp2p } from 'libp2p';

export const self = hostname();
export const hosts = (await lookup('peer', { all: true })).map((_, index) => `peer-${String(index).padStart(2, '0')}`);

async function stayConnected(node, name) {
  const address = multiaddr(`/ip4/${(await lookup(name)).address}/tcp/4001`);
  for (let connection; ; await sleep(1_000 + Math.random() * 1_000)) {
    if (connection?.status === 'open') continue;
    connection = await node.dial(address, { signal: AbortSignal.timeout(5_000) }).catch(() => undefined);
  }
}

/** A peer that keeps its key on the disk, and stays connected to the peers that lie `distances` before it. */
export async function startPeer(services, distances) {
  const privateKey = await readFile('key').then(privateKeyFromRaw, () => generateKeyPair('Ed25519'));
  await writeFile('key', privateKey.raw);
  const node = await createLibp2p({
    privateKey,
    addresses: { listen: ['/ip4/0.0.0.0/tcp/4001'] },
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    services: { identify: identify(), ...services },
  });
  const neighbours = distances.map((distance) => hosts[hosts.indexOf(self) - distance]);
  for (const name of neighbours) if (name !== undefined) void stayConnected(node, name);
  return node;
}
