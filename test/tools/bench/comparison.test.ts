/** Figures and comparisons follow from repetitions as they say; written-out repetitions, with known answers. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import {
  compareInPairs,
  compareWithKept,
  describeComparison,
  keptFigures,
  withRevision,
} from '../../../tools/bench/comparison.ts';
import { describeWorkload, figuresOf } from '../../../tools/bench/measure.ts';
import type { Repetition } from '../../../tools/bench/repetition.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

/** A run of 1,000 events whose thread was busy for so many milliseconds, half of its wall time. */
const repetition = (threadMs: number, differs: Partial<Repetition> = {}): Repetition => ({
  events: 1_000,
  pending: 10,
  trace: 'a',
  virtualSeconds: 1,
  wallSeconds: threadMs / 500,
  threadSeconds: threadMs / 1_000,
  bareSeconds: 0.001,
  allocatedBytes: 200_000,
  residentBytesMax: 0,
  ...differs,
});
const figures = figuresOf('ring', [repetition(10), repetition(5), repetition(20)]);

describe('figures of a workload', () => {
  test('are medians with their spread', () => {
    expect(figures).toMatchObject({
      eventsPerSecond: 50_000,
      spread: { min: 25_000, median: 50_000, max: 100_000 },
      bytesPerEvent: 200,
      events: 1_000,
      pending: 10,
    });
    expect(figures.bareShare).toBeCloseTo(0.1, 12);
    expect(figures.nanosecondsPerEvent.median).toBeCloseTo(10_000, 6);
    expect(describeWorkload(figures)).toContain('25,000–50,000–100,000 events/s');
  });

  test('are refused where its runs differ', () => {
    expect(() => figuresOf('ring', [repetition(1), repetition(1, { trace: 'b' })])).toThrow(
      'two runs of ring have different traces',
    );
  });
});

describe('a comparison', () => {
  test('is made of pairs, so that a machine that slows down changes nothing', () => {
    const pairs = [1, 2, 8].map(
      (slower) => [repetition(10 * slower), repetition(20 * slower, { allocatedBytes: 400_000 })] as const,
    );
    const compared = compareInPairs('ring', 'main', pairs);
    expect(describeComparison(compared)).toBe(
      '  against main: 2.00–2.00–2.00 × as fast, 0.50–0.50–0.50 × the bytes, the same trace',
    );
    expect(compareInPairs('ring', 'main', [[repetition(1), repetition(1, { trace: 'b' })]]).sameTrace).toBe(false);
  });

  test('with kept figures is one of shares of the bare loop', () => {
    const file = join(temporaryFolder(), 'kept.json');
    writeFileSync(
      file,
      JSON.stringify({ machine: {}, workloads: [{ name: 'ring', bareShare: 0.05, bytesPerEvent: 100 }] }),
    );
    const { speed, bytes } = compareWithKept(figures, keptFigures(file).get('ring')!, file);
    expect([speed.min, speed.median, speed.max, bytes.median].map((ratio) => Number(ratio.toFixed(9)))).toEqual([
      1, 2, 4, 2,
    ]);
    writeFileSync(file, '{}');
    expect(() => keptFigures(file)).toThrow('was not written by --json');
  });
});

test('another revision is checked out beside this one, with the workloads of this one where they run, and taken away again', async () => {
  const root = temporaryFolder();
  const git = (...words: readonly string[]) =>
    execFileSync('git', ['-C', root, '-c', 'user.name=a', '-c', 'user.email=a@b', ...words], {
      stdio: ['ignore', 'pipe', 'ignore'],
    });
  const write = (text: string): void => {
    for (const folder of ['src', 'tools/bench']) {
      mkdirSync(join(root, folder), { recursive: true });
      writeFileSync(join(root, folder, 'file.ts'), text);
    }
  };
  git('init', '--quiet');
  write('old');
  git('add', '.');
  git('commit', '--quiet', '--message', 'first');
  write('new');
  const seen = await withRevision(root, 'HEAD', (checkout) =>
    Promise.resolve({
      checkout,
      texts: ['src', 'tools/bench'].map((folder) => readFileSync(join(checkout, folder, 'file.ts'), 'utf8')),
    }),
  );
  expect(seen.texts).toEqual(['old', 'new']);
  expect(existsSync(seen.checkout)).toBe(false);
  // Workloads of today cannot run where a module that they import stood elsewhere.
  writeFileSync(
    join(root, 'tools/bench', 'file.ts'),
    "import '../../src/file.ts';\nimport { moved } from '../../src/moved.ts';\n",
  );
  const kept = await withRevision(root, 'HEAD', (checkout) =>
    Promise.resolve(readFileSync(join(checkout, 'tools/bench', 'file.ts'), 'utf8')),
  );
  expect(kept).toBe('old');
  await expect(withRevision(root, 'nowhere', () => Promise.resolve())).rejects.toThrow('"nowhere" is neither a file');
});
