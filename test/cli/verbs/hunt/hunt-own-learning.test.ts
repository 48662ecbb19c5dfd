/** What a hunt of seeds says about a user's own learning roles: the faults that it lacks, and the jobs that they use. */
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { systems } from '../../../../src/actors/systems.ts';
import { flatScenario } from '../../../actors/learning/own-roles/runs.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { orrery, RecordingEngine } from '../../console.ts';

const engine = Object.assign(new RecordingEngine(), { systems });

function writeProject(words = {}) {
  const folder = temporaryFolder();
  const [file, out] = [join(folder, 'flat.json'), join(folder, 'out')];
  copyFileSync('test/actors/learning/own-roles/rows.csv', join(folder, 'rows.csv'));
  writeFileSync(file, JSON.stringify(flatScenario({ nodes: { server: 1, device: 3 }, ...words })));
  const flags = ['--jobs', '1', '--ledger', join(folder, 'ledger.sqlite')];
  const hunt = (...more: string[]) => orrery(['hunt', file, '--seeds', '1', ...flags, ...more], engine);
  return { folder, file, out, flags, hunt };
}

test('a hunt without faults to draw offers a command at its start and under its headline, and that has faults', async () => {
  const { folder, file, out, flags, hunt } = writeProject();
  const command = `npx orrery hunt ${file} --search guided --set training.rounds=2`;
  const offer = `hunt with crashes, pauses and network faults: ${command}`;

  const { words, results } = await hunt('--set', 'training.rounds=2', '--out', out);
  expect(words).toContain(`flat has no \`chaos\`, so its seeds draw no faults. To ${offer}`);
  expect(results.slice(0, 2)).toEqual([
    'flat: no failure in 1 run (seeds 1), but no fault was drawn, because the scenario has no `chaos`',
    `  next        ${offer}`,
  ]);
  expect(readFileSync(join(out, 'report.html'), 'utf8')).toContain(offer);
  const long = await hunt('--set', 'training.rounds=2', '--coverage', join(folder, 'coverage.json'));
  expect(long.results).toContain(`    ${offer}`);

  const guided = [...command.split(' ').slice(2), ...flags, '--runs', '40', '--first', '--out', join(folder, 'guided')];
  // The server of flat.ts merges even if no update has come, which only faults can show.
  const found = (await orrery(guided, engine)).results.join('\n');
  expect(found).toMatch(/fail: every job can succeed \(run \d+, \d+ faults?\)/u);
});

test('coverage lists the jobs that a role uses, everywhere, and a hunt with chaos offers no faults', async () => {
  const chaos = { until: '1s', atOnce: { device: 1 }, kinds: ['pause'] };
  const { folder, out, hunt } = writeProject({ chaos });
  const { words, results } = await hunt('--coverage', join(folder, 'coverage.json'), '--out', out);
  const files = ['coverage.json', 'coverage.txt', 'out/hunt.json', 'out/report.html'];
  const texts = [results.join('\n'), ...files.map((file) => readFileSync(join(folder, file), 'utf8'))];
  for (const text of texts) {
    expect(text).toContain('running on fitted');
    expect(text).not.toMatch(/on (?:summed|drawn|jobFailed|orrery-job)|belongsToJob/u);
  }
  expect([...words, ...texts].join('\n')).not.toContain('hunt with crashes');

  const { device } = JSON.parse(texts[1]!);
  expect([device.transitions, device.neverTaken]).toEqual([{ taken: 3, of: 4 }, ['running on fitted']]);
});
