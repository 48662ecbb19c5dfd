/** Hunts in real processes among which some die, hang or do not repeat, or whose time is over. */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { Ledger } from '../../../src/analysis/results/ledger.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { huntIn, mischief, planOf, writeScenario } from './hunts.ts';

describe('a hunt in processes', () => {
  it('records what dies, hangs or throws, told apart by its shape, and goes on', async () => {
    const folder = temporaryFolder();
    const files = ['die', 'hang', 'throw', 'none'].map((deed) =>
      writeScenario(folder, { ...mischief, name: `deed-${deed}`, mischief: { deed } }, `${deed}.yaml`),
    );
    const plan = await planOf(files, '1..2');
    const { entries } = await huntIn(folder, plan, { timeMsMax: 1_500 });
    expect(entries.map(({ verdict }) => verdict)).toEqual([
      'lost',
      'lost',
      'lost',
      'lost',
      'crash',
      'crash',
      'pass',
      'pass',
    ]);
    expect(entries.map(({ shape }) => shape)).toEqual([
      ...Array.from({ length: 2 }, () => 'aborted killed'),
      ...Array.from({ length: 2 }, () => 'aborted slowRun'),
      ...Array.from({ length: 2 }, () => expect.stringMatching(/^crash .*mischief was asked for.* at mischief/u)),
      null,
      null,
    ]);
    // What was lost is tried again the next time; what was made is known.
    const again = await huntIn(folder, await planOf(files[0]!, '1..2'));
    expect(again).toMatchObject({ made: 2, known: 0, tally: { failed: 0, aborted: [{ runs: 2 }] } });
    expect(await huntIn(folder, await planOf(files[2]!, '1..2'))).toMatchObject({ made: 0, known: 2 });
  });

  it('gives up a project only after several lost runs', async () => {
    const folder = temporaryFolder();
    const plan = await planOf(writeScenario(folder, { ...mischief, mischief: { deed: 'die' } }), '1..8');
    const { made } = await huntIn(folder, { ...plan, scenarios: [{ ...plan.scenarios[0]!, isProject: true }] });
    expect(made).toBeGreaterThanOrEqual(3);
    expect(made).toBeLessThan(8);
  });

  it('takes two roles from one file, as the counterexamples of `orrery check` name them', async () => {
    const folder = temporaryFolder();
    const roleFile = fileURLToPath(new URL('../../../examples/single-copy-register.ts', import.meta.url));
    const file = writeScenario(folder, {
      name: 'one-copy',
      roles: { 'single-copy-server': roleFile, 'register-client': roleFile },
      nodes: { 'single-copy-server': 1, 'register-client': 2 },
      expect: [{ sometimes: 'somebody got what somebody put' }],
    });
    const { entries } = await huntIn(folder, await planOf(file, '1..2'));
    expect(entries.map(({ verdict }) => verdict)).toEqual(['pass', 'pass']);
  });

  it('raises an alarm when a run that is made a second time has another trace', async () => {
    const folder = temporaryFolder();
    const plan = await planOf(writeScenario(folder), '1..3');
    const [one, ...others] = (await huntIn(folder, plan)).entries;
    const other = temporaryFolder();
    const ledger = await Ledger.open(join(other, 'ledger.sqlite'));
    for (const entry of [{ ...one!, trace: 'f'.repeat(32) }, ...others]) ledger.record(entry);
    ledger.close();
    const { entries, tally } = await huntIn(other, plan, { again: true });
    expect(entries.map(({ verdict }) => verdict)).toEqual(['nondeterministic', 'pass', 'pass']);
    expect(tally).toMatchObject({ failed: 1, failures: [{ shape: 'nondeterministic', firstSeed: 1, runs: 1 }] });
  });

  it('begins no run when its time is over, and knows other values of a parameter from these', async () => {
    const folder = temporaryFolder();
    const file = writeScenario(folder);
    const late = await huntIn(folder, await planOf(file, '1..3'), { timeMsBudget: 0 });
    expect(late).toMatchObject({ timeIsUp: true, made: 0, interrupted: false });
    await huntIn(folder, await planOf(file, '1'));
    expect(await huntIn(folder, await planOf(file, '1'))).toMatchObject({ known: 1 });
    const other = await planOf(file, '1', ['mischief.ticks=5']);
    expect(await huntIn(folder, other, { signal: AbortSignal.abort() })).toMatchObject({ known: 0 });
  });
});
