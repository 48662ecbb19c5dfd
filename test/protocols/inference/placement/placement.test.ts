/** Servers of the real module divide a model, repair holes, and survive peers that promise too much. */
import { describe, expect, it } from 'vitest';
import type { Offer, PlacementMessage } from '../../../../src/protocols/inference/placement/messages.ts';
import { cheapestRoute, whyNoRoute } from '../../../../src/protocols/inference/placement/routes.ts';
import { doubt, noteDenial } from '../../../../src/protocols/inference/placement/view.ts';
import { client, digest, layerMemory, Network, second, server } from './network.ts';

const fewest = (network: Network, except?: string): number => Math.min(...network.holders(except));
const wordsOf = (network: Network, kind: string): unknown => network.seen(kind).at(-1)?.words;
const tell = (network: Network, from: string, message: PlacementMessage): void =>
  network.give(server(0), { type: 'message', from, message });

describe('dividing a model', () => {
  it('three equal servers take a third each before the first period ends, and load once', () => {
    const network = Network.of(9, [3, 3, 3]).run(0.3 * second);
    expect(cheapestRoute(network.watch)).toHaveLength(3);
    expect(network.run(10 * second).seen('layers-served')).toHaveLength(3);
    expect(network.seen('weights-fetched')).toHaveLength(12);
  });

  it('covers every layer, and then gives each three holders', () => {
    expect(
      Network.of(6, [3, 3, 2, 2, 2, 6])
        .run(5 * second)
        .holders(),
    ).toEqual([3, 3, 3, 3, 3, 3]);
  });

  it('measures speed and round trips, and a newcomer goes where the model is slowest', () => {
    const network = Network.of(6, [3, { holds: 3, flopsPerSecond: 2e6 }], { replicas: 1 }).run(3 * second);
    expect(network.watch.view[server(1)]).toMatchObject({
      roundTripUs: 20_000,
      offer: { flopsPerSecond: 2e6, roundTripUs: 20_000 },
    });
    const slowSpan = network.spanOf(1);
    network.start(2, { holds: 3 });
    expect(network.run(3 * second).spanOf(2)).toBe(slowSpan);
  });

  it('both ends of a link measure its rate by the weights that it carries', () => {
    const network = new Network(3, 2);
    network.delayUs = () => 10_000 + (network.sent.at(-1)!.message.kind === 'WeightsGiven' ? 64_000 : 0);
    for (const index of [0, 1]) network.start(index, { holds: 3 });
    expect(Object.values(network.run(second).watch.view).map(({ offer }) => offer.bitsPerSecond)).toEqual([
      64_000, 64_000,
    ]);
  });

  it('keeps a pinned server where it is, and fills the rest', () => {
    const network = Network.of(7, [2, 9, 3], { servers: { [server(1)]: { layers: [3, 5] } } }).run(second);
    expect([0, 1, 2].map(network.spanOf)).toEqual(['5-7', '3-5', '0-3']);
  });

  it('takes in a newcomer that no node knew, and no other server moves', () => {
    const network = Network.of(6, [3, 3]).run(2 * second);
    network.start(7, { holds: 3 });
    network.run(second);
    expect(network.seen('layers-served').slice(2)).toMatchObject([{ node: server(7) }]);
    expect(network.watch.view[server(7)]!.offer.serving).not.toBeNull();
  });

  it('leaves no layer unserved while servers make room for better spans', () => {
    const network = Network.of(6, [3, 3], {
      servers: { [server(3)]: { layers: [0, 3] }, [server(4)]: { layers: [0, 3] } },
    });
    network.run(3 * second);
    const before = [0, 1].map(network.spanOf);
    for (const index of [3, 4]) network.start(index, { holds: 3 });
    network.run(10 * second, () => expect(fewest(network)).toBeGreaterThan(0));
    expect([0, 1].map(network.spanOf)).not.toEqual(before);
  });
});

describe('holes', () => {
  it.each([
    ['loudly', 0.3],
    ['silently', 4.3],
  ] as const)('a server that dies %s is replaced within %f s', (how, seconds) => {
    const network = Network.of(9, [3, 3, 3, 3]).run(3 * second);
    network.kill(
      [1, 2, 3].find((index) => fewest(network, server(index)) === 0)!,
      how,
    );
    expect(network.run(seconds * second).holders()).toEqual([1, 1, 1, 1, 1, 1, 1, 1, 1]);
    expect(network.seen('layers-served').filter(({ at, to }) => Number(at) > 3 * second && to !== 0)).toHaveLength(1);
  });

  it('says how much memory is lacking, at servers and clients', () => {
    const network = Network.of(9, [3, 3]).run(second);
    const words = 'the model needs 18 KiB (its weights twice, and caches), and 2 servers can hold 12 KiB. Add a server';
    expect(wordsOf(network, 'layers-lack-memory')).toContain(words);
    expect(whyNoRoute(network.watch)).toContain(words);
  });

  it('says when the weights are gone, and recovers when their source returns', () => {
    const network = Network.of(6, [3, 3, 3], { servers: { [server(0)]: { layers: [0, 3] } }, replicas: 1 });
    network.kill(2, 'silently');
    expect(whyNoRoute(network.watch)).toContain('no layer server answers');
    network.run(4 * second).kill(0);
    network.start(2, { holds: 3 });
    expect(whyNoRoute(network.run(5 * second).watch)).toContain(
      'has their weights. Start a server of inference.weightsOn',
    );
    network.start(0, { holds: 3 });
    expect(fewest(network.run(second))).toBe(1);
  });

  it('covers the layers of a server whose battery is nearly empty, and spares a metered link until it is needed', () => {
    const network = Network.of(6, [3, 3, { holds: 3, device: { isMetered: true } }]).run(2 * second);
    expect(network.spanOf(2)).toBe('none');
    network.read(1, { isPlugged: false, batteryPercent: 2 });
    expect(network.run(second).spanOf(2)).toBe(network.spanOf(1));
  });
});

describe('a node that promises memory that it lacks', () => {
  it.each([
    [
      { memory: '1 MiB' },
      'layer-server-01 promises 1 MiB of memory, but its device has 6 KiB. Lower or remove placement.servers.',
    ],
    [{ layers: [0, 5] }, 'layer-server-01 is pinned to layers 0 to 4, which need 10 KiB, but it has 6 KiB'],
    [{ layers: [5, 7] }, 'but the model has layers 0 to 5'],
  ])('is told what is wrong with %j', (settings, words) => {
    const network = Network.of(6, [3, 3, 3], { servers: { [server(1)]: settings } }).run(second);
    expect(network.seen('layers-misconfigured')).toMatchObject([
      { server: server(1), words: expect.stringContaining(words) },
    ]);
    expect(fewest(network)).toBe(1);
  });

  it('offers less after each failure to load, while others cover its layers', () => {
    const failsToLoad = (layers: number): string | undefined => (layers > 1 ? 'out of memory' : undefined);
    const network = Network.of(6, [3, { holds: 6, failsToLoad }, 2]).run(3 * second);
    expect(network.seen('layers-not-loaded').map(({ words }) => words)).toEqual([
      'layer-server-01 could not load layers 0 to 5 (12 KiB): out of memory. It now offers 6 KiB of memory',
      expect.stringContaining('It now offers 3 KiB'),
    ]);
    expect(network.holders()).toEqual([1, 1, 1, 1, 1, 1]);
  });

  it('tries again after a failure of the device, and gives up a span when its memory shrinks', () => {
    let failures = 2;
    const network = Network.of(4, [
      4,
      { holds: 4, failsToLoad: () => ((failures -= 1) >= 0 ? 'deviceFailed' : undefined) },
    ]);
    expect(network.run(4 * second).spanOf(1)).toBe('0-4');
    network.read(1, { memoryBytes: layerMemory });
    expect(
      network
        .run(second)
        .holders()
        .reduce((sum, count) => sum + count),
    ).toBe(5);
  });

  it('is covered for once a client reports it', () => {
    const network = Network.of(6, [3, 3, 3], { replicas: 1 }).run(2 * second);
    const culprit = [0, 1, 2].map(server).find((one) => fewest(network, one) === 0)!;
    const { state, commands } = doubt(network.watch, culprit, 'refuses', network.now);
    network.watch = state;
    network.carryOut(client, commands);
    expect(fewest(network.run(second), culprit)).toBe(1);
    expect(wordsOf(network, 'layers-doubted')).toMatch(
      new RegExp(`^${culprit} offers 6 KiB and layers . to ., but ${client}`, 'u'),
    );
  });

  it('is doubted if it denies a span and goes on offering it, but not if it has just left that span', () => {
    const network = Network.of(4, [4, 4, 4]).run(second);
    for (const index of [1, 2]) {
      network.watch = noteDenial(network.watch, server(index), { from: 0, to: 4 }, network.now);
    }
    network.read(2, { memoryBytes: layerMemory });
    expect(
      new Set(
        network
          .run(2 * second)
          .seen('layers-doubted')
          .map((one) => one.server),
      ),
    ).toEqual(new Set([server(1)]));
  });

  it('is covered for when it never loads its span', () => {
    const network = Network.of(6, [3, 3, 3], {
      replicas: 1,
      loadWithin: '5s',
      servers: { [server(2)]: { layers: [3, 6] } },
    });
    network.tamper = (from, message) => (from === server(2) && message.kind === 'WeightsWanted' ? null : message);
    expect(fewest(network.run(9 * second))).toBe(1);
    expect(new Set(network.seen('layers-doubted').map((one) => `${one.server} ${one.reason}`))).toEqual(
      new Set([`${server(2)} overdue`]),
    );
  });

  it('false doubts about all servers cost no layer its holder', () => {
    const network = Network.of(9, [3, 3, 3]).run(second);
    const doubts = [0, 1, 2].map((index) => ({
      server: server(index),
      incarnation: index + 1,
      reason: 'lies' as const,
    }));
    tell(network, client, { kind: 'LayersAsked', sentAt: 0, doubts });
    network.run(3 * second, () => expect(fewest(network)).toBe(1));
    expect(network.seen('layers-doubted')).toHaveLength(9);
  });

  it('refuses offers that cannot be true', () => {
    const network = Network.of(6, [3, 3]).run(second);
    const offer = network.servers.get(server(1))!.offer!;
    const offerFrom = (from: string, changes: object): void =>
      tell(network, from, { kind: 'LayersOffered', askedAt: null, offer: { ...offer, ...changes } });
    offerFrom(client, {});
    offerFrom(server(5), { model: digest(1) });
    for (const to of [9, 6]) offerFrom(server(5), { serving: { from: 0, to } });
    expect(network.rejections).toEqual(['notALayerServer', 'otherModel', 'badSpan', 'spanExceedsMemory']);
  });
});

describe('a server that keeps changing its offer', () => {
  const hostile = server(9);
  /** Says to the servers 0 to 2 that it holds the first half, and at the next turn the second. */
  function flap(network: Network, turn: number, changes: Partial<Offer> = {}): void {
    const span = { from: 3 * (turn % 2), to: 3 + 3 * (turn % 2) };
    const offer = {
      ...network.servers.get(server(1))!.offer!,
      revision: turn,
      serving: span,
      fixed: { span },
      plan: [],
      ...changes,
    };
    const message = { kind: 'LayersOffered', askedAt: null, offer } as const;
    for (const index of [0, 1, 2]) network.give(server(index), { type: 'message', from: hostile, message });
  }
  const movesIn = (network: Network, turns: number, act: (turn: number) => void): number => {
    const before = network.seen('layers-served').length;
    for (let turn = 0; turn < turns; turn += 1) {
      act(turn);
      network.run(second / 2);
    }
    return network.seen('layers-served').length - before;
  };

  it.each<[string, (network: Network, turn: number) => void]>([
    ['its span', flap],
    [
      'whether it is measured',
      (network, turn) => flap(network, 2 * turn + ((turn >> 1) % 2), { roundTripUs: turn % 2 }),
    ],
    [
      'its link',
      (network, turn) => {
        for (const index of [0, 1, 2]) network.give(server(index), { type: 'linkDown', peer: hostile });
        flap(network, turn);
      },
    ],
  ])('moves the others only for a while by changing %s', (_what, change) => {
    const network = Network.of(6, [3, 3, 3]).run(second);
    expect(movesIn(network, 40, (turn) => change(network, turn))).toBeGreaterThan(8);
    expect(network.seen('layer-server-flaps')).toMatchObject([
      { server: hostile },
      { server: hostile },
      { server: hostile },
    ]);
    expect(movesIn(network, 90, (turn) => change(network, turn))).toBe(0);
    expect(fewest(network)).toBe(1);
  });

  it('causes eight plans in a period at most, and its last offer counts in the next', () => {
    const network = Network.of(6, [3, 3, 3]).run(1.5 * second);
    const epoch = (): number => network.servers.get(server(0))!.epoch;
    const before = epoch();
    for (let turn = 0; turn < 21; turn += 1) flap(network, turn);
    expect(epoch() - before).toBe(8);
    expect(network.run(second).servers.get(server(0))!.plan).toContainEqual({ server: hostile, from: 0, to: 3 });
  });

  it('counts while the model needs it, and again after it has been steady', () => {
    const network = Network.of(6, [3, 3, 3]).run(second);
    const isPlanned = (): boolean => network.servers.get(server(0))!.plan.some((hop) => hop.server === server(2));
    for (let restarts = 0; restarts < 20; restarts += 1) {
      network.kill(2);
      network.run(0.1 * second).start(2, { holds: 3 });
      network.run(0.4 * second);
    }
    // It has used up its allowance of weights, and then finds a span by itself.
    network.run(55 * second);
    expect([isPlanned(), network.spanOf(2) === 'none']).toEqual([false, false]);
    network.kill(1);
    expect([fewest(network.run(second)), isPlanned()]).toEqual([1, true]);
    network.start(1, { holds: 3 });
    network.run(second);
    expect(isPlanned()).toBe(false);
    network.run(180 * second);
    expect(isPlanned()).toBe(true);
  });
});

describe('fetching', () => {
  it('a newcomer gets its blobs from peers after the source has died', () => {
    const network = Network.of(6, [1, 3, 3]).run(2 * second);
    network.kill(0);
    network.start(3, { holds: 6 });
    expect(network.run(3 * second).spanOf(3)).toBe('0-6');
    const holders = network
      .seen('weights-fetched')
      .filter(({ node }) => node === server(3))
      .map(({ holder }) => holder);
    expect([holders.length, new Set(holders).size]).toEqual([12, 2]);
  });

  it.each([
    ['late', (): null => null],
    ['refused', (sha256: string): PlacementMessage => ({ kind: 'WeightsRefused', sha256 })],
    ['late', (): PlacementMessage => ({ kind: 'WeightsGiven', piece: { blob: digest(77), bytes: 512 } })],
    ['late', (blob: string): PlacementMessage => ({ kind: 'WeightsGiven', piece: { blob, bytes: 1 } })],
  ])('goes to another holder after a fetch that is %s (%#)', (reason, instead) => {
    const network = Network.of(4, [4, 4]).run(2 * second);
    network.tamper = (from, message) =>
      from === server(1) && message.kind === 'WeightsGiven' ? instead(message.piece.blob) : message;
    network.start(2, { holds: 4 });
    expect(network.run(7 * second).spanOf(2)).toBe('0-4');
    expect(network.seen('weights-not-fetched')).toMatchObject([{ holder: server(1), reason }]);
  });

  it('goes to another holder at once when one dies', () => {
    const network = Network.of(4, [4, 4]).run(2 * second);
    network.tamper = (from, message) => (from === server(1) && message.kind === 'WeightsGiven' ? null : message);
    network.start(2, { holds: 4 });
    network.run(0.5 * second).kill(1);
    expect(network.run(0.2 * second).spanOf(2)).toBe('0-4');
  });

  it('gives only blobs of the manifest, only to servers, four at a time, and twice the model a minute', () => {
    const network = Network.of(3, [3, 0, 0, 0, 0, 0]).run(second);
    const given = (): number => network.sent.filter(({ message }) => message.kind === 'WeightsGiven').length;
    tell(network, client, { kind: 'WeightsWanted', sha256: digest(0) });
    tell(network, server(1), { kind: 'WeightsWanted', sha256: digest(77) });
    for (const index of [1, 2, 3, 4, 5]) tell(network, server(index), { kind: 'WeightsWanted', sha256: digest(0) });
    expect([given(), network.rejections]).toEqual([4, ['notALayerServer', 'weightsNotHeld']]);
    network.run(second);
    expect(given()).toBe(5);
    for (let asked = 0; asked < 20; asked += 1) tell(network, server(1), { kind: 'WeightsWanted', sha256: digest(1) });
    expect([given(), network.rejections.at(-1)]).toEqual([16, 'weightsAskedTooOften']);
  });
});
