import { expect, it } from 'vitest';
import { endpointOf, parseTunnelConfiguration } from '../../../src/apps/tunnels/configuration.ts';
import { problemText } from '../../../src/scenario/problems.ts';

const key = 'ab'.repeat(32);
const client = `version: 1
end: client
listen: 7080
keyFile: client.key
server: { key: ${key}, ticketKey: ${key} }
routes:
  - { name: web, address: "websocket://127.0.0.1:8443/feed" }
`;
const server = `version: 1
end: server
target: 127.0.0.1:22
keyFile: a
ticketKeyFile: b
certificateFile: c
certificateKeyFile: d
routes: [{ name: web, address: "h2://127.0.0.1:0/feed" }]
clients:
  - { name: ann, key: ${key} }
`;

it('fills in the defaults of the actor, and decodes units', () => {
  expect(
    parseTunnelConfiguration(`${client}profile: 1.1\nprobeEvery: 15ms\nkeyUpdate: { bytes: 1 MiB }\n`, 'a.yaml'),
  ).toMatchObject({
    configuration: {
      profile: '1.1',
      probeEvery: 15_000,
      policy: 'adaptive',
      keyUpdate: { bytes: 1_048_576, frames: 65_536 },
      routes: [{ name: 'web', shaping: 'none', looksLike: 'node', privacy: 1 }],
    },
  });
});

it('is patient with a route that mimics, unless the file says otherwise', () => {
  expect(
    parseTunnelConfiguration(`${client.replace('name: web', 'name: web, shaping: mimic')}probeEvery: 1s`, 'a.yaml'),
  ).toMatchObject({ configuration: { probeEvery: 1_000_000, giveUpAfter: 30_000_000 } });
});

it.each([
  [client.replace('version: 1', 'version: 2'), /^a.yaml:1:\d+: version: .*upgrade/u],
  ['name: a scenario', /expected "end: client" or "end: server"/u],
  [`${client}polcy: adaptive`, /^a.yaml:8:1: .*did you mean "policy"/u],
  [`${client}workload: {}`, /^a.yaml:8:1: .*unknown key/u],
  [client.replace('7080', '0.0.0.0:7080'), /^a.yaml:3:\d+: listen: other machines .* write 127.0.0.1:7080/u],
  [client.replace('websocket:', 'ftp:'), /^a.yaml:7:\d+: .*begin it with one of http1/u],
  [client.replace('8443', '0'), /^a.yaml:7:\d+: .*port 0 cannot be dialled/u],
  [client.replace('name: web', 'name: web, looksLike: chrome'), /^a.yaml:7:\d+: .*cannot look like chrome/u],
  [
    `${client}  - { name: other, address: "websocket://127.0.0.1:8443/feed" }`,
    /^a.yaml:8:\d+: .*an earlier entry has this address/u,
  ],
  [
    client +
      ['chrome', 'firefox']
        .map((look) => `  - { name: ${look}, address: "h2://127.0.0.1/${look}", looksLike: ${look} }\n`)
        .join(''),
    /^a.yaml:9:\d+: .*only one browser: write chrome/u,
  ],
  [`${client}ticketPlaces: { body: 1 }`, /^a.yaml:8:\d+: .*no place for the ticket of a WebSocket/u],
  [`${client}policy: privacy-first`, /^a.yaml:8:\d+: .*would open no route/u],
  [`${client}redundant: 2`, /^a.yaml:8:\d+: redundant: /u],
  [`${server}redundant: true`, /^a.yaml:11:\d+: redundant: .*move the key to the client's file/u],
  [server.replace(':22', ':99999'), /^a.yaml:3:\d+: target: expected HOST:PORT/u],
  [`${server}  - { name: bob, key: ${key} }`, /^a.yaml:11:\d+: .*an earlier entry has this key/u],
  [server.replace(key, 'abcd'), /^a.yaml:10:\d+: .*64 hexadecimal digits/u],
])('names the line of mistake %#', (text, words) => {
  const read = parseTunnelConfiguration(text, 'a.yaml');
  expect(read.kind === 'refused' && read.problems.map(problemText)).toEqual([expect.stringMatching(words)]);
});

it('reads endpoints', () => {
  expect([22, '[::1]:80', 'Example.org:443', 'example.org', '[::::]:80', ':80'].map(endpointOf)).toEqual([
    { host: '127.0.0.1', port: 22 },
    { host: '::1', port: 80 },
    { host: 'example.org', port: 443 },
    undefined,
    undefined,
    undefined,
  ]);
});
