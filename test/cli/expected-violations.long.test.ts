/** A run that passes because it breaks what its scenario expects it to break. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { engine } from '../../src/cli/built-in-engine.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { orrery } from './console.ts';

it('is reported as such, and `why` explains the violation', async () => {
  const folder = join(temporaryFolder(), 'run');
  await orrery(['run', 'man-in-the-middle', '--out', folder, '--quiet'], engine);
  const report = readFileSync(join(folder, 'report.html'), 'utf8');
  expect(report).toContain('The run broke the expectations that its scenario lists under');
  expect(report).toContain('<th class="number">opened</th>');
  const { results } = await orrery(['why', folder, '--property', 'agreement', '--quiet'], engine);
  expect(results.at(-1)).toContain('why=told scenario=man-in-the-middle property="agreement"');
});
