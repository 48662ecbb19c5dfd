/** What a tunnel-server does for clients that are invited or removed. Its vault's answers are given by the test. */
import * as Schema from 'effect/Schema';
import { expect, test } from 'vitest';
import { tunnelServer } from '../../../src/actors/tunnels/server.ts';
import type { Value, ValueMap } from '../../../src/kernel/codec.ts';
import { tunnelOptions } from '../../../src/protocols/tunnels/tunnel/options.ts';
import { SteppedActor } from '../../support/actors/stepped-actor.ts';

const self = 'tunnel-server-00';
const clients = ['tunnel-client-00', 'tunnel-client-01', 'tunnel-client-02'] as const;

/** Each client has a session, and the first two are members. The scenario counts none of them. */
function startServer() {
  const tunnels = Schema.decodeSync(Schema.Struct(tunnelOptions))({ sessionsMax: 1 }) as ValueMap;
  const server = new SteppedActor(tunnelServer, self, { tunnels, carrying: true, known: { 'tunnel-client': [] } });
  const timers: string[] = [];
  const answerVault = (result: Value): SteppedActor => {
    timers.push(...server.commands.flatMap((command) => (command.type === 'arm' ? [command.event] : [])));
    const { ticket } = server.commands.find((command) => command.type === 'vault')!;
    return server.tell({ type: 'vaultDone', ticket, results: [result] });
  };
  const receive = (link: number, record: Value): SteppedActor => {
    server.hear('gateway-00', { kind: 'Bytes', link, chunks: [Uint8Array.of(1)] });
    return answerVault({ output: [], peerKey: null, records: [record], failure: null });
  };

  server.tell({ type: 'restored', records: {}, damaged: [] });
  answerVault(true).tell({
    type: 'rosterChanged',
    version: 1,
    nodes: clients.slice(0, 2),
    removed: [],
    publicKeys: {},
  });
  for (const [link, client] of clients.entries()) {
    server.hear('gateway-00', { kind: 'Open', link, ticket: Uint8Array.of(1) });
    answerVault({ ticket: '', client, answer: Uint8Array.of(1) });
    expect(receive(link, { type: 'hello', session: 'first' }).rejected).toEqual([]);
  }
  return { receive, wakeAfter: (us: number) => server.wait(us).tell({ type: timers[0]! }) };
}

test.each([
  [0, clients[1], []],
  [2, self, []],
  [2, clients[0], ['notMember']],
  [0, clients[2], ['notMember']],
])('a piece of client %i for %s is counted as %j', (link, to, rejected) => {
  const piece = { type: 'data', seq: 0, flow: 0, handle: 'piece', bytes: 1, to };
  expect(startServer().receive(link, piece).rejected).toEqual(rejected);
});

test('only the link of a client that was no member ends after 30 s', () => {
  const { sent } = startServer().wakeAfter(30_000_000);
  expect(sent.map(({ message }) => message)).toEqual([{ kind: 'Close', link: 2 }]);
});
