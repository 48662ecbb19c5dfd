/** A site that joins through a tunnel tells its own failures from those of the route. Both its nodes are mocks. */
import { expect, test, vi } from 'vitest';
import { askThroughTunnel } from '../../../../src/apps/tunnels/carrying/first-contact.ts';
import { startRosterNode } from '../../../../src/live/service/start/roster-node.ts';
import { startMember } from '../../../../src/live/service/start/start-member.ts';

vi.mock('../../../../src/live/service/start/roster-node.ts', () => ({ startRosterNode: vi.fn<() => void>() }));
vi.mock('../../../../src/live/service/start/start-member.ts', () => ({ startMember: vi.fn<() => void>() }));
vi.mock('../../../../src/live/service/network/live-network.ts', () => ({
  specificationOf: () => ({}),
  wallClock: () => {},
}));
vi.mock('../../../../src/scenario/machines/route-scenario.ts', () => ({
  loadRoute: async () => ({ scenario: { sections: { tunnels: { routes: [{}] } } } }),
}));

const ignore = (): void => {};

function askWith(passenger: object) {
  vi.mocked(startRosterNode).mockResolvedValue({ node: { kill: ignore }, folder: { close: ignore } } as never);
  vi.mocked(startMember).mockResolvedValue({ begin: ignore, abort: ignore, ...passenger } as never);
  const options = { id: 'worker-00', secret: new Uint8Array(32), peers: [{ id: 'client-00' }] };
  const { signal } = new AbortController();
  return askThroughTunnel({ route: {}, mate: 'tunnel-client-00', options, signal, warn: ignore } as never);
}

test('a registrar that does not answer is unreachable', async () => {
  const ask = () => Promise.reject(new Error('no answer'));
  expect(await askWith({ ask })).toEqual({ body: null, failure: 'unreachable' });
});

test('an error at the start is thrown', async () => {
  const begin = (): never => {
    throw new Error('cannot begin');
  };
  await expect(askWith({ begin })).rejects.toThrow('cannot begin');
});

test('a crash of the tunnel-client ends the question, and is named', async () => {
  const ask = async (_peer: string, _name: string, _question: unknown, signal: AbortSignal): Promise<void> => {
    vi.mocked(startRosterNode).mock.lastCall![1].report({ kind: 'ended', how: 'crashed', words: 'disk full' });
    signal.throwIfAborted();
  };
  await expect(askWith({ ask })).rejects.toThrow('tunnel-client-00 has crashed on this machine: disk full');
});
