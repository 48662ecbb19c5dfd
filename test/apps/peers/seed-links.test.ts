/** What a peer does with the lists and frames of its seeds. Transport and resolver are mocks, so no socket opens. */
import { lookup } from 'node:dns/promises';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { multiaddr } from '@multiformats/multiaddr';
import { expect, onTestFinished, test, vi } from 'vitest';
import { SeedLinks } from '../../../src/apps/peers/discovery/seed-links.ts';
import { OpenNetwork } from '../../../src/live/node/open/open-network.ts';
import { defaultLimits } from '../../../src/live/node/transport/options.ts';
import { Roster } from '../../../src/live/node/transport/roster.ts';
import { startTransport } from '../../../src/live/node/transport/start-transport.ts';
import { FolderRefused } from '../../../src/platform/refused.ts';
import { patiently } from '../../support/patience.ts';

vi.mock('node:dns/promises', () => ({ lookup: vi.fn<() => Promise<never[]>>(async () => []) }));
vi.mock('../../../src/live/node/transport/start-transport.ts', () => ({ startTransport: vi.fn<() => void>() }));

const seed = (host: string, key: number): string => `${host}:4200#${key.toString(16).padStart(64, '0')}`;
const [first, second] = [seed('first.example', 1), seed('second.example', 2)];
const latestOptions = () => vi.mocked(startTransport).mock.lastCall![0];

/** A peer on a full disk, whose named seeds are the keys of `learned`. */
async function connect(learned: Record<string, string[]>, listed: string[] = []) {
  vi.mocked(startTransport).mockResolvedValue({ ask: async () => ({ result: listed }), abort: () => {} } as never);
  const [lines, failures]: [string[], unknown[]] = [[], []];
  const links = new SeedLinks({
    settings: { named: Object.keys(learned), learned, listen: null },
    secret: new Uint8Array(32),
    announce: undefined,
    save: () => {
      throw new FolderRefused('the disk is full', 'settings.json');
    },
    log: (line) => lines.push(line),
    failed: (error) => failures.push(error),
  });
  await links.connect(undefined);
  return { links, lines, failures };
}

test('a list neither displaces another, nor hides the host of a key', async () => {
  const flood = Array.from({ length: 31 }, (_, at) => seed('false.example', 2 + at));
  await connect({ [first]: flood, [second]: [seed('other.example', 99), seed('true.example', 3)] });
  const hosts = latestOptions().peers.map(({ addresses }) => addresses.map((address) => address.split('/')[2]).join());
  expect(hosts.slice(0, 4)).toEqual(['first.example', 'second.example', 'other.example', 'false.example,true.example']);
  expect(hosts).toHaveLength(31);
});

test.each([
  ['unchanged', [second], []],
  ['new', [], [expect.stringContaining('the disk is full')]],
])('a list that is %s is used on a full disk', async (_, known, logged) => {
  const { lines, failures } = await connect({ [first]: known }, [second]);
  latestOptions().events.linkUp('seed-00');
  await nextTurn();
  expect([lines, failures, latestOptions().peers.length]).toEqual([logged, [], 2]);
});

test.each([
  ['/ip4/192.0.2.1', [true, true, true]],
  ['/ip4/10.0.0.9', [true, false, true]],
  ['/ip4/127.0.0.1', [true, false, false]],
  ['/dns4/second.example', [true, false, false]],
])('%s is allowed for a named seed, a learned public one and a learned private one: %j', async (host, allowed) => {
  await connect({ [seed('10.0.0.1', 1)]: [second, seed('10.0.0.3', 3)] });
  const { id, peers, open } = latestOptions();
  const roster = new Roster(id, peers);
  const address = multiaddr(`${host}/tcp/4200`);
  const directory = { addressesOf: (peer: string) => (roster.nodeOf(peer) === 'seed-00' ? [] : [address]) };
  const parts = { open, roster, directory, bootstrap: [], limits: defaultLimits, now: () => 0, hasProxy: false };
  const network = new OpenNetwork({ ...parts, over: new AbortController().signal } as never);
  expect([...roster.peers()].map(({ peerId }) => network.mayDial(address.encapsulate(`/p2p/${peerId}`)))).toEqual(
    allowed,
  );
});

test('the name of a learned seed is resolved before its dial', async () => {
  await connect({ [first]: [second] });
  const actual = await vi.importActual<{ startTransport: typeof startTransport }>(
    '../../../src/live/node/transport/start-transport.ts',
  );
  const options = latestOptions();
  const transport = await actual.startTransport({
    ...options,
    medium: 'memory',
    bootstrap: [],
    peers: options.peers.slice(1),
  });
  onTestFinished(() => transport.abort());
  await expect.poll(() => vi.mocked(lookup).mock.lastCall?.[0], patiently).toBe('second.example');
});

test.each(['close', 'abort'] as const)(
  'seeds are heard by the incarnation that began last, until its own %s',
  async (end) => {
    const { links, failures } = await connect({ [first]: [] });
    const { events } = latestOptions();
    let heard: string[] = [];
    const incarnation = (name: string) => {
      const wire = { [end]: async () => void heard.push(`${name} ended`) };
      const role = {
        linkUp: (link: string) => heard.push(`${name} linked to ${link}`),
        arrived: async ({ from }: { from: string }) => void heard.push(`${name} heard ${from}`),
      };
      return links.beside(wire as never, role as never);
    };
    /** What the incarnations notice of a change, and of a seed that connects and speaks after it. */
    const heardAfter = async (change: () => unknown): Promise<string[]> => {
      heard = [];
      await change();
      events.linkUp('seed-00');
      await events.arrived({ from: 'seed-00' } as never, new AbortController().signal);
      return heard;
    };
    const hearing = (name: string): string[] => [`${name} linked to seeds#seed-00`, `${name} heard seeds#seed-00`];

    const [old, next] = [incarnation('old'), incarnation('next')];
    expect(await heardAfter(() => {})).toEqual([]);
    expect(await heardAfter(() => old.begin!())).toEqual(hearing('old'));
    expect(await heardAfter(() => next.begin!())).toEqual(hearing('next'));
    expect(await heardAfter(() => old[end]())).toEqual(['old ended', ...hearing('next')]);
    expect(await heardAfter(() => next[end]())).toEqual(['next ended']);
    expect(failures).toEqual([]);
  },
);
