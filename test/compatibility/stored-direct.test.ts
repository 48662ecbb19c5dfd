/** The folder of a run in the world `direct` (stored/direct). */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { orreryHere } from '../support/orrery-here.ts';
import { placeRun } from './stored-run.ts';

test('a stored direct run has a report, a replay reaches its last round, and its scenario passes again in that world', async () => {
  const place = placeRun(join(import.meta.dirname, 'stored', 'direct'));
  const orrery = (line: string) => orreryHere(line.split(' '), place);
  expect(await orrery('report runs/stored --out report.html')).toMatchObject({ exitCode: 0 });
  expect((await orrery('replay runs/stored')).stderr).toContain('round 2 of 2');
  const { stdout, stderr } = await orrery('run runs/stored/scenario.resolved.yaml --world direct --no-report --quiet');
  expect(stdout, stderr).toMatch(/^verdict=pass .* world=direct /mu);
});
