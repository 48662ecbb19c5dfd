/** `orrery hunt` as a user meets it: what is printed, what is written, how it ends. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { describe, expect, it } from 'vitest';
import { systems } from '../../../../src/actors/systems.ts';
import { Ledger } from '../../../../src/analysis/results/ledger.ts';
import { huntProgressLine } from '../../../../src/cli/verbs/hunt/hunt-seeds.ts';
import { mischief, writeScenario } from '../../../analysis/hunt/hunts.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { orrery, RecordingEngine } from '../../console.ts';

const engine = Object.assign(new RecordingEngine(), { systems });

describe('orrery hunt', () => {
  it('with --first begins no run after a failure, even one of the ledger', async () => {
    const folder = temporaryFolder();
    const file = writeScenario(folder, { ...mischief, mischief: { deed: 'throw' } });
    const argv = ['hunt', file, '--first', '--ledger', join(folder, 'ledger.sqlite'), '--jobs', '1', '--json'];
    for (const known of [0, 1]) {
      const { exitCode, results } = await orrery(argv, engine);
      expect([exitCode, JSON.parse(results[0]!)]).toMatchObject([20, { runs: 1, known, timeIsUp: false }]);
    }
  });

  it('groups what fails with the lines to paste, writes results, and ends with 20', async () => {
    const folder = temporaryFolder();
    const file = writeScenario(folder, { ...mischief, mischief: { deed: 'throw' } });
    const out = join(folder, 'out');
    const ledger = ['--ledger', join(folder, 'ledger.sqlite'), '--jobs', '1', '--quiet'];
    const argv = ['hunt', file, '--seeds', '4..5', '--set', 'mischief.ticks=2', ...ledger];
    const { exitCode, results, words } = await orrery([...argv, '--out', out, '--verbose'], engine);
    expect([exitCode, words]).toEqual([20, []]);
    expect(results[0]).toBe('mischief: 2 runs: crash 2');
    expect(results[1]).toBe('  1 distinct failure:');
    expect(results[2]).toMatch(/^ {4}2 runs, first with seed 4: crash .*mischief was asked for/u);
    expect(results.slice(4, 6)).toEqual([
      `      npx orrery run ${file} --seed 4 --set mischief.ticks=2`,
      `      npx orrery shrink ${file} --seed 4 --set mischief.ticks=2`,
    ]);
    expect(results).toContain('  kinds of faults:');
    expect(results.at(-1)).toMatch(
      /^hunt=found scenario=mischief runs=2 known=0 failed=2 distinct=1 cached=0 virtual=\d+\.\d{6} wall=\d+\.\d{3}$/u,
    );
    expect(readdirSync(out).sort()).toEqual(['failures.csv', 'hunt.json', 'report.html', 'runs.csv']);
    expect(readFileSync(join(out, 'runs.csv'), 'utf8').split('\r\n')[1]).toMatch(/^mischief,4,crash,/u);
    const again = await orrery([...argv, '--json'], engine);
    expect(again.exitCode).toBe(20);
    expect(again.results).toHaveLength(1);
    expect(JSON.parse(again.results[0]!)).toMatchObject({
      hunt: 'found',
      runs: 2,
      known: 2,
      failed: 2,
      distinct: 1,
      repeated: 0,
      scenarios: [{ name: 'mischief', failures: [{ verdict: 'crash', firstSeed: 4, runs: 2 }] }],
    });
  });

  it('says in words what is wrong before anything runs, and ends with 2', async () => {
    const folder = temporaryFolder();
    const path = join(folder, 'ledger.sqlite');
    const file = writeScenario(folder);
    const said = async (...argv: string[]) => {
      const { exitCode, words } = await orrery(['hunt', file, '--ledger', path, ...argv], engine);
      expect(exitCode).toBe(2);
      return words.join('\n');
    };
    expect(await said('--seeds', '9..1')).toMatch(/^orrery: --seeds 9\.\.1: the range 9\.\.1 is empty/u);
    expect(await said('--minutes', '0')).toMatch(/0 minutes allow no run/u);
    expect(await said('--jobs', 'all')).toMatch(/jobs are a whole number/u);
    expect(await said('--out', folder)).toMatch(/holds .*, which is no part of a hunt; it stays as it is$/u);
    expect(await said('--set', 'chaos.until=soon')).toMatch(
      /--set chaos\.until=soon: chaos\.until: expected a duration/u,
    );
    const wrong = await orrery(['hunt', join(folder, 'none.yaml'), '--ledger', path], engine);
    const nothing = 'hunt=invalid scenario=- runs=0 known=0 failed=0 distinct=0 cached=0 virtual=0.000000 wall=0.000';
    expect(wrong).toMatchObject({ exitCode: 2, results: [nothing] });
    (await Ledger.open(path)).close();
    const database = new DatabaseSync(path);
    database.exec('PRAGMA user_version = 99');
    database.close();
    expect(await said()).toMatch(/is a ledger of version 99, and this Orrery reads version \d+$/u);
  });

  it('ends with 23 when nothing was found and something never happened, and with 130 when it was interrupted', async () => {
    const folder = temporaryFolder();
    // With no tick to come, the one thing that should happen never does.
    const file = writeScenario(folder, { ...mischief, mischief: { ticks: 0 } });
    const argv = ['hunt', file, '--seeds', '1', '--jobs', '1', '--quiet', '--ledger', join(folder, 'ledger.sqlite')];
    const interrupted = await orrery(argv, engine, {}, AbortSignal.abort());
    expect(interrupted.exitCode).toBe(130);
    expect(interrupted.results.at(-1)).toMatch(/^hunt=interrupted scenario=mischief runs=0 /u);
    const vacuous = await orrery(argv, engine);
    expect(vacuous.exitCode).toBe(23);
    expect(vacuous.results).toEqual(expect.arrayContaining(['  never happened in any run:', '    a clock ticked']));
    expect(vacuous.results.at(-1)).toMatch(/^hunt=vacuous scenario=mischief runs=1 known=0 failed=0 /u);
  });
});

describe('the progress of a hunt', () => {
  const progress = {
    done: 370,
    all: 1_000,
    known: 12,
    repeated: 0,
    repeats: 0,
    failed: new Map([
      ['fail', 2],
      ['lost', 1],
    ] as const),
    virtualUs: 22_320_000_000,
    wallSeconds: 35.8,
  } as const;

  it('has pace, virtual hours, failures by class and the time that is left', () => {
    expect(huntProgressLine(progress, 63)).toBe(
      '370 of 1000 runs · 12 cached · 10 runs/s · 6.2 virtual hours · 2 fail, 1 lost · about 63 s left',
    );
    expect(huntProgressLine({ ...progress, done: 12, failed: new Map() })).toBe('12 of 1000 runs · 12 cached');
    expect(huntProgressLine({ ...progress, done: 1_000, failed: new Map(), repeated: 3, repeats: 9 })).toBe(
      '1000 of 1000 runs · 12 cached · 6.2 virtual hours · no failure · 3 of 9 repeated',
    );
  });
});
