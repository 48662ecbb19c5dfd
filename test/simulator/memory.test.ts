/**
 * Names do not pile up: what is derived for a name is forgotten with the life, or was never kept.
 *
 * The heap is measured after collections, over so many names that keeping them would show tenfold.
 */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { speech, upTo } from '../support/actors/puppet.ts';
import { fault, nodes, simulated } from '../support/simulations/sim-world.ts';

const names = 100_000;
/** A kept name would take more than 100 bytes: its text, its key, its entry in a map. */
const bytesMax = names * 10;

describe('many names leave nothing on the heap', () => {
  let growths: Record<string, number>;

  // This process has the modules of other test files, so each of its collections would take most of a second.
  beforeAll(() => {
    const program = join(import.meta.dirname, 'print-heap-growths.ts');
    growths = JSON.parse(execFileSync(process.execPath, [program, String(names)], { encoding: 'utf8' }));
  });

  test.each([
    'hashed keys',
    'a node that starts again and again',
    'declared keys',
    'what stands',
    'saves, tasks and links',
  ])('of %s', (use) => {
    expect(growths[use]).toBeLessThan(bytesMax);
  });

  test('and this measure sees those that are kept', () => {
    expect(growths['a map that keeps them']).toBeGreaterThan(bytesMax);
  });
});

test('a node that was started many times is no larger than one that was started a few', () => {
  const sizeAfter = (lives: number): number => {
    const kills = upTo(lives).map((index) => {
      const kill = { kind: 'kill', who: nodes('puppet-01'), restartAfterUs: 10_000 } as const;
      return fault(`kill-${String(index).padStart(3, '0')}`, kill, 100_000 + index * 100_000);
    });
    const parts = { 'puppet-00': {}, 'puppet-01': { lives: upTo(101).map(() => speech('puppet-00', [1, 2], 20)) } };
    const run = simulated({ parts, faults: kills });
    expect(run.inputsOf('puppet-01', 'start')).toHaveLength(lives + 1);
    return run.world.checkpoint().length;
  };
  const [few, many] = [sizeAfter(5), sizeAfter(100)];
  // What grows is the table of faults that have begun and that of their hits: 33 bytes a kill, with its id twice.
  expect(many - few, `${few} bytes after 5 restarts, ${many} after 100`).toBeLessThan(95 * 33);
});
