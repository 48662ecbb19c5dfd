/**
 * Canaries by the command line, as a user hunts: each planted bug is found within a fixed budget of seeds,
 * under its name, and shrunk to a scenario that fails in the same way; its healthy twin passes the same hunt.
 */
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { canaries, canaryPath } from '../support/bugs/canaries.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { sampled } from '../support/sampled.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const budget = ['--seeds', '1..40', '--jobs', '1'];

describe.each(sampled(canaries, Math.ceil(canaries.length / 2)))('$name', (canary) => {
  const path = canaryPath(canary);

  test('is found, named and shrunk', async () => {
    const folder = temporaryFolder();
    const hunt = await orreryHere(['hunt', path, ...budget, '--quiet', '--out', 'hunt'], { folder });
    expect(hunt.exitCode, hunt.stderr).toBe(20);
    expect(hunt.stdout).toMatch(/^hunt=found /mu);
    expect(hunt.stdout).toContain(canary.property === '' ? canary.verdict : `: ${canary.property} (`);
    const seed = /first with seed (?<seed>\d+)/u.exec(hunt.stdout)!.groups!['seed']!;
    const small = join(folder, 'small.yaml');
    const shrink = await orreryHere(['shrink', path, '--seed', seed, '--out', small, '--quiet'], { folder });
    expect(shrink.exitCode, shrink.stderr).toBe(0);
    expect(shrink.stdout).toMatch(/^shrink=minimal /mu);
    const again = await orreryHere(['run', small, '--json', '--quiet', '--no-report'], { folder });
    const { verdict, findings } = JSON.parse(again.stdout) as { verdict: string; findings: { property: string }[] };
    expect([verdict, findings[0]!.property]).toEqual([canary.verdict, canary.property]);
    const fixed = await orreryHere(['run', small, '--quiet', '--set', canary.healthy, '--no-report'], { folder });
    expect(fixed.stdout).toMatch(/^verdict=pass /mu);
  });

  test('has a healthy twin that passes the same hunt', async () => {
    const hunt = await orreryHere(['hunt', path, ...budget, '--quiet', '--set', canary.healthy], {
      folder: temporaryFolder(),
    });
    expect(hunt.stdout).toMatch(/^hunt=clean /mu);
    expect(hunt.exitCode, hunt.stderr).toBe(0);
  });
});
