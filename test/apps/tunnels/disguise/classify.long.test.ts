/** The measurements that need hundreds of sessions. */
import { expect, test } from 'vitest';
import { classify, describeRecognition, verdictOf } from '../../../../src/apps/tunnels/disguise/classify.ts';
import { readRecording } from '../../../support/traffic/recordings.ts';

const recording = readRecording('websocket');

function measure(name: string, ...sides: Parameters<typeof classify>) {
  const recognition = classify(...sides);
  process.stdout.write(
    `${name}, ${sides.map(({ length }) => length).join('+')} sessions: ${describeRecognition(recognition)}\n`,
  );
  return recognition;
}

test('ordinary traffic is not told from ordinary traffic', () => {
  // Alternate sessions, so that both sides were recorded under the same load.
  const [even, odd] = [0, 1].map((side) => recording['editor-node']!.filter((_, index) => index % 2 === side));
  const { low, high } = measure('editor-node against itself', even!, odd!);
  expect(low).toBeLessThan(0.5);
  expect(high).toBeGreaterThan(0.5);
});

test.each(['', ' without path'])(
  'mimic hides much of what cover shows among sessions of editor-node%s, but does not blend in',
  (path) => {
    const mimic = measure(
      `websocket with mimic against editor-node${path}`,
      recording[`editor-node${path}`]!,
      recording[`mimic${path}`]!,
    );
    expect(mimic.high).toBeLessThan(classify(recording['editor-node']!.slice(0, 30), recording['cover']!).low);
    expect(verdictOf(mimic)).not.toBe('blends');
  },
);
