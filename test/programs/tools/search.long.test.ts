/** A guided search of programs whose checkpoints cannot be restored. */
import { expect, onTestFinished, test } from 'vitest';
import { programLimits } from '../../../src/programs/limits.ts';
import { searchScenario } from '../../../src/testing/testing.ts';
import { folderWith } from '../../support/programs/programs.ts';

test('a program with more inputs than its journal keeps is not called nondeterministic', async () => {
  const { journalBytesMax } = programLimits;
  Object.assign(programLimits, { journalBytesMax: 500 });
  onTestFinished(() => void Object.assign(programLimits, { journalBytesMax }));
  const folder = folderWith({
    'app.mjs': `let n = 0; setInterval(() => console.log(['up', 'on', 'off'][Math.floor(n++ / 20) % 3]), 50);`,
  });
  const scenario = {
    name: 'long',
    roles: { app: { program: './app.mjs' } },
    nodes: { app: 2 },
    chaos: { until: '4s', atOnce: { app: 1 }, kinds: ['pause'] },
    expect: [{ sometimes: 'program-log' }],
    limits: { virtualTime: '5s' },
  };
  expect(await searchScenario(scenario, { folder, runs: 25 })).toMatchObject({ hunt: 'clean', runs: 25 });
});
