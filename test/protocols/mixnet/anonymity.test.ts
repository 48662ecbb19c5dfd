import { beforeAll, describe, expect, it } from 'vitest';
import type { Value } from '../../../src/kernel/codec.ts';
import { mixnetScorer } from '../../../src/protocols/mixnet/anonymity/measures.ts';
import { entropyOf, traceSenders } from '../../../src/protocols/mixnet/anonymity/senders.ts';
import type { View } from '../../../src/protocols/mixnet/anonymity/view.ts';
import { anyAnswer, mixnetRun, withoutCover } from '../../support/networks/mixnet-runs.ts';

const file = 'scenarios/global-observer.yaml';

describe('the distribution over senders', () => {
  /** Each link is `from>to`, one after the other. */
  function chancesIn(links: string, more: Partial<View> = {}): number[][] {
    const crossings = links
      .split(' ')
      .map((link, at) => ({ from: link[0]!, to: link[2]!, sentAt: 10 * at, arrivedAt: 10 * at + 5 }));
    const found: number[][] = [];
    const known = { clients: ['a', 'b', 'c'], mixes: ['M', 'N'], layers: 2, meanDelay: 10, mixLoopEvery: null };
    traceSenders({ ...known, crossings, disclosed: new Map(), corrupt: new Set(), ...more }, (_, chances) =>
      found.push([...chances]),
    );
    return found;
  }

  it('is certain where a mix holds one packet', () => {
    expect(chancesIn('a>M M>N b>M N>c M>N N>c')).toEqual([
      [1, 0, 0],
      [0, 1, 0],
    ]);
  });

  it('gives each packet in a mix the same chance, however long it has waited', () => {
    const chances = chancesIn('a>M b>M M>a c>M M>a');
    expect(chances).toEqual([
      [0.5, 0.5, 0],
      [0.25, 0.25, 0.5],
    ]);
    expect(entropyOf(Float64Array.from(chances[1]!))).toBeCloseTo(1.5, 12);
  });

  it('follows a packet through a corrupt mix, and needs only one honest mix', () => {
    const corrupt = {
      corrupt: new Set(['M']),
      disclosed: new Map([
        [2, 1],
        [3, 0],
      ]),
    };
    expect(chancesIn('a>M b>M M>c M>c', corrupt)).toEqual([
      [0, 1, 0],
      [1, 0, 0],
    ]);
    expect(chancesIn('a>M b>M M>N M>N N>c', corrupt)).toEqual([[0.5, 0.5, 0]]);
  });

  it('allows that a departure is the loop of a mix', () => {
    // With equal rates, the packet from M is a's with the chance 1/2, against b's with 1.
    expect(chancesIn('a>M M>N b>N N>c', { mixLoopEvery: 10 })[0]![0]).toBeCloseTo(1 / 3, 12);
  });
});

describe('the observer of all links', () => {
  it('wins without delay and cover', async () => {
    const control = [...withoutCover, 'mixnet.delay=0s', 'network.latency=5ms', 'mix-client.writeEvery=3s', anyAnswer];
    const { measures } = await mixnetRun(file, 1, control);
    expect(measures['sender-entropy']).toBeLessThan(0.2);
    for (const name of ['sender-identified', 'flow-correlation', 'statistical-disclosure']) {
      expect(measures[name]).toBeGreaterThan(0.9);
    }
    expect(measures['contact-chance']).toBeLessThan(0.25);
  });

  describe('with them', () => {
    let run: Awaited<ReturnType<typeof mixnetRun>>;
    beforeAll(async () => {
      run = await mixnetRun(file, 1, [
        'limits.virtualTime=6s',
        'mixnet.delay=100ms',
        'mixnet.mixLoopEvery=1s',
        anyAnswer,
      ]);
    });

    it('is unsure, and as unsure as it believes', () => {
      expect(run.measures['sender-anonymity']).toBeGreaterThan(0.8);
      expect(Math.abs(run.measures['sender-surprisal']! - run.measures['sender-entropy']!)).toBeLessThan(0.15);
    });

    it('sees ends, times and one size, for messages, replies, loops and drops alike', () => {
      const seen = run.of('mix-link-seen');
      expect(new Set(seen.map(({ data }) => Object.keys(data).sort().join()))).toEqual(
        new Set(['arrivedAt,bytes,from,sentAt,to']),
      );
      expect(new Set(seen.map(({ data }) => data['bytes'])).size).toBe(1);
      expect(new Set(run.of('mix-packet-sent').map(({ data }) => data['carries']))).toEqual(
        new Set(['message', 'reply', 'loop', 'drop']),
      );
    });

    it('scores pieces apart, and only if there are any', () => {
      const asPieces = (isPiece: (node: string) => boolean) =>
        mixnetScorer.score(
          run.observations.map((one) =>
            one.kind === 'mix-packet-sent' && isPiece(one.node)
              ? { ...one, data: { ...one.data, carries: 'piece' } }
              : one,
          ),
        );
      expect(Object.keys(run.measures).filter((name) => /piece|passengers/u.test(name))).toEqual([]);
      expect(asPieces(() => true)).toMatchObject({
        'piece-anonymity': run.measures['sender-anonymity'],
        'piece-sender-identified': run.measures['sender-identified'],
        'passengers-found': 1,
      });
      expect(asPieces((node) => node === 'mix-client-00')['piece-anonymity']).not.toBe(
        run.measures['sender-anonymity'],
      );
    });

    it('forms its beliefs without the ground truth', () => {
      // Honest mixes now claim that each packet was the last one that any mix forwarded. Only the score may change.
      let before: Value = '';
      const falsified = run.observations.map((one) => {
        if (one.kind !== 'mix-forwarded' || !one.honest) return one;
        const packet = before;
        before = one.data['packet']!;
        return { ...one, data: { ...one.data, packet } };
      });
      const figures = mixnetScorer.score(falsified);
      expect(figures['sender-entropy']).toBeCloseTo(run.measures['sender-entropy']!, 1);
      expect(figures['sender-surprisal']).toBeGreaterThan(run.measures['sender-surprisal']! + 0.1);
    });
  });
});
