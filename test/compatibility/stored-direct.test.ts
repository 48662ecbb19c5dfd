/** The folder of a run in the world `direct` (stored/direct). */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { orreryHere } from '../support/orrery-here.ts';
import { expectOpenRun, placeRun } from './stored-run.ts';

test('a stored direct run opens whole, and its scenario passes again in that world', async () => {
  const place = placeRun(join(import.meta.dirname, 'stored', 'direct'));
  await expectOpenRun(place, 'runs/stored');
  const line = 'run runs/stored/scenario.resolved.yaml --world direct --no-report --quiet --out again';
  const { stdout, stderr } = await orreryHere(line.split(' '), place);
  expect(stdout, stderr).toMatch(/^verdict=pass .* world=direct /mu);
});
