import { fc } from '@fast-check/vitest';
import { describe, expect, it } from 'vitest';
import { encode } from '../../../src/kernel/codec.ts';
import { makeNodeId } from '../../../src/kernel/ids.ts';
import { gossipMessages, tellersMax, textBytesMax } from '../../../src/protocols/gossip/messages.ts';
import { drawNeighbours } from '../../../src/protocols/gossip/neighbours.ts';
import {
  countsOf,
  heardOf,
  lacksSome,
  missingThere,
  withHeard,
  type Heard,
} from '../../../src/protocols/gossip/rules.ts';

/** What a usual datagram has room for beside the envelope of its frame (see host/frames). */
const datagramBytes = 1_200 - 64;
const names = (count: number, from = 0) =>
  Array.from({ length: count }, (_, index) => makeNodeId('gossiper', from + index));
const textOf = (teller: string, number: number, size: number) => `${teller} ${number}`.padEnd(size, '.');

/** Two nodes that have heard beginnings of the same rumours. */
const twoNodes = fc
  .tuple(
    fc.array(fc.tuple(fc.nat(40), fc.nat(40)), { minLength: 1, maxLength: tellersMax }),
    fc.integer({ min: 20, max: textBytesMax }),
  )
  .map(([counts, size]) => {
    const heardBy = (side: 0 | 1): readonly Heard[] =>
      counts.flatMap((pair, index) => {
        const teller = makeNodeId('gossiper', index);
        return pair[side] === 0
          ? []
          : [{ teller, texts: Array.from({ length: pair[side] }, (_, number) => textOf(teller, number + 1, size)) }];
      });
    return [heardBy(0), heardBy(1)] as const;
  });

describe('what two nodes have heard', () => {
  it('becomes the same by repeating what the other lacks, in frames that fit into a datagram', async () => {
    const repeats = gossipMessages.find(({ kind }) => kind === 'RumoursRepeated')!;
    await fc.assert(
      fc.property(twoNodes, ([one, other]) => {
        let [learner, rounds] = [other, 0];
        for (; lacksSome(learner, countsOf(one)); rounds += 1) {
          for (const missing of missingThere(one, countsOf(learner))) {
            const message = { kind: 'RumoursRepeated', ...missing };
            expect(repeats.accepts(message)).toBe(true);
            expect(encode(message).length).toBeLessThanOrEqual(datagramBytes);
            expect(missing.first).toBe(heardOf(learner, missing.teller) + 1);
            learner = withHeard(learner, missing.teller, missing.texts);
          }
        }
        expect(rounds).toBeLessThanOrEqual(40);
        expect(missingThere(one, countsOf(learner))).toEqual([]);
        for (const { teller, texts } of one) {
          expect(learner.find((heard) => heard.teller === teller)!.texts.slice(0, texts.length)).toEqual(texts);
        }
      }),
    );
  });

  it.each([
    { sizes: [256, 256, 256], frames: [3] },
    { sizes: [256, 256, 256, 1], frames: [3, 1] },
    { sizes: [256, 256, 255, 1, 1], frames: [4, 1] },
    { sizes: [200, 200, 200, 200, 1], frames: [3, 2] },
    { sizes: Array.from({ length: 7 }, () => 256), frames: [3, 3, 1] },
    { sizes: Array.from({ length: 17 }, () => 10), frames: [16, 1] },
  ])('is repeated in frames that are full at 768 bytes or 16 texts: $frames', ({ sizes, frames }) => {
    const teller = makeNodeId('gossiper', 0);
    const heard = [{ teller, texts: sizes.map((size, index) => String.fromCodePoint(97 + index).repeat(size)) }];
    let count = 0;
    for (const length of frames) {
      const texts = heard[0]!.texts.slice(count, count + length);
      expect(missingThere(heard, [{ teller, count }])).toEqual([{ teller, first: count + 1, texts }]);
      count += length;
    }
    expect(missingThere(heard, [{ teller, count }])).toEqual([]);
  });

  it('fits into a datagram, whoever tells', () => {
    const heard = names(tellersMax, 99_984).map((teller) => ({ teller, count: 10_000 }));
    const message = { kind: 'HeardCompared', heard, back: false };
    expect(gossipMessages.find(({ kind }) => kind === 'HeardCompared')!.accepts(message)).toBe(true);
    expect(encode(message).length).toBeLessThanOrEqual(datagramBytes);
  });

  it('stands in the order of its tellers, whenever each was first heard of', () => {
    let heard: readonly Heard[] = [];
    for (const teller of ['gossiper-100', 'gossiper-03', 'gossiper-20']) heard = withHeard(heard, teller, ['a']);
    expect(countsOf(heard).map(({ teller }) => teller)).toEqual(['gossiper-03', 'gossiper-20', 'gossiper-100']);
  });
});

describe('neighbours', () => {
  it('are others, as many as were asked for, and all of them where there are no more', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 200 }), fc.integer({ min: 1, max: 64 }), fc.nat(), (size, count, dice) => {
        const nodes = names(size);
        const drawn = drawNeighbours(dice, nodes[dice % size]!, nodes, count);
        expect(new Set(drawn).size).toBe(Math.min(count, size - 1));
        expect(drawn).not.toContain(nodes[dice % size]!);
        expect(nodes).toEqual(expect.arrayContaining([...drawn]));
      }),
    );
  });

  it('stay when a node is taken out that was none of them', () => {
    const nodes = names(300);
    const drawn = drawNeighbours(7, 'gossiper-05', nodes, 12);
    const stranger = nodes.find((node) => node !== 'gossiper-05' && !drawn.includes(node))!;
    expect(
      drawNeighbours(
        7,
        'gossiper-05',
        nodes.filter((node) => node !== stranger),
        12,
      ),
    ).toEqual(drawn);
    const without = drawNeighbours(
      7,
      'gossiper-05',
      nodes.filter((node) => node !== drawn[3]),
      12,
    );
    expect(without.slice(0, 11)).toEqual(drawn.filter((node) => node !== drawn[3]));
  });
});
