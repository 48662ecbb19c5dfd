/** The drills say whether the targets of docs/operate/recovery.md are met. All times are virtual. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { blocksOf } from '../../assets/operator/manual.ts';
import { orreryHere } from '../../support/orrery-here.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

async function drill(scenario: string, ...set: readonly string[]) {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'total-loss.yaml'), blocksOf('recovery', 'yaml')[0]!);
  const flags = ['--out', 'run', '--no-report', '--verbose', ...set.flatMap((one) => ['--set', one])];
  const { exitCode, stdout, stderr } = await orreryHere(['run', scenario, ...flags], { folder });
  const [columns] = readFileSync(join(folder, 'run', 'measures.csv'), 'utf8').split('\n');
  return { exitCode, printed: stdout + stderr, columns };
}

test("the manual's total loss meets its targets, and misses a recovery point that is newer than its backup", async () => {
  const met = await drill('total-loss.yaml');
  expect(met).toMatchObject({
    exitCode: 0,
    printed: expect.stringContaining('committeeRpo 3.038 · committeeRto 5.335'),
  });
  expect(met.columns).not.toContain('Rpo');

  const missed = await drill('total-loss.yaml', 'expect.1.atEnd.committeeRpo="<= 2"');
  expect(missed.exitCode).toBe(20);
  expect(missed.printed).toMatch(/✗ atEnd: committeeRpo <= 2\n +✓ atEnd: committeeRto <= 15/u);
});

/** The targets of the manual's table, as a setting that replaces the expectations of a shipped drill. */
const targetsOf = (system: string, rtoSeconds: number): string =>
  `expect=[{ atEnd: { ${system}Rpo: "<= 0" } }, { atEnd: { ${system}Rto: "<= ${rtoSeconds}" } }]`;

test.each([
  ['chain', 10],
  ['committee', 15],
])('the shipped drill of the %s meets its targets', async (system, rtoSeconds) => {
  const { exitCode, printed } = await drill(`${system}-drill`, targetsOf(system, rtoSeconds));
  expect(exitCode, printed).toBe(0);
});

test('a validator that comes back late misses the recovery time, and one that never does meets no target', async () => {
  const slowRestore = [targetsOf('chain', 10), 'faults.0.restore.down=11s'];
  const late = await drill('chain-drill', ...slowRestore, 'limits.virtualTime=15s');
  expect(late.exitCode).toBe(20);
  expect(late.printed).toMatch(/✓ atEnd: chainRpo <= 0\n +✗ atEnd: chainRto <= 10/u);

  const never = await drill('chain-drill', ...slowRestore, 'limits.virtualTime=5s');
  expect(never.exitCode).not.toBe(0);
  expect(never.printed).toMatch(/chainRpo was never measured.*✗ atEnd: chainRpo <= 0\n +✗ atEnd: chainRto <= 10/su);
});
