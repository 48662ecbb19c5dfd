/** The classifier finds small planted tells. classify.long.test.ts shows that it finds none in ordinary traffic. */
import { expect, test } from 'vitest';
import { classify, verdictOf } from '../../../../src/apps/tunnels/disguise/classify.ts';
import { featuresOf, type SeenPacket, type SeenSession } from '../../../../src/apps/tunnels/disguise/features.ts';
import { readRecording } from '../../../support/traffic/recordings.ts';

const ordinary = readRecording('websocket')['editor-node']!;
const halves = (count: number): [SeenSession[], SeenSession[]] => [
  ordinary.slice(0, count),
  ordinary.slice(count, 2 * count),
];

const tells: Record<string, (packet: SeenPacket, index: number) => SeenPacket> = {
  'one more byte in the first packet': ([bytes, gapUs], index) => [index === 0 ? bytes + 1 : bytes, gapUs],
  'sizes padded to multiples of 16 after the handshake': ([bytes, gapUs], index) => [
    index < 6 ? bytes : 16 * Math.ceil(bytes / 16),
    gapUs,
  ],
  'no pause longer than 250 ms': ([bytes, gapUs]) => [bytes, Math.min(gapUs, 250_000)],
};

test.each(Object.keys(tells))('a planted tell is found: %s', (name) => {
  const [plain, other] = halves(20);
  expect(
    classify(
      plain,
      other.map((session) => session.map(tells[name]!)),
    ).balancedAccuracy,
  ).toBeGreaterThan(0.85);
});

test('a large class earns nothing by its size, the result repeats, and few sessions decide nothing', () => {
  const alike = (count: number): SeenSession[] => Array.from({ length: count }, () => ordinary[0]!);
  expect(classify(alike(50), alike(10)).balancedAccuracy).toBe(0.5);
  expect(verdictOf(classify(alike(10), alike(10)))).toBe('undecided');
  expect(classify(...halves(10))).toEqual(classify(...halves(10)));
});

test('empty and one-sided sessions have as many features as others, all whole numbers', () => {
  const sessions: SeenSession[] = [
    [],
    [[1, 0]],
    [
      [-65_536, 0],
      [-1, 9e9],
    ],
  ];
  for (const session of sessions) {
    expect(featuresOf(session).filter(Number.isSafeInteger)).toHaveLength(featuresOf(ordinary[0]!).length);
  }
});
