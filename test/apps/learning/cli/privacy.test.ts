import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { orrery } from '../../../cli/console.ts';

const plan = (flags: string) => orrery(['privacy', 'plan', ...flags.split(' ')]);

test('the examples of the manual print what it shows', async () => {
  const manual = readFileSync(new URL('../../../../docs/learning/privacy.md', import.meta.url), 'utf8');
  const examples = [...manual.matchAll(/^\$ orrery privacy plan (.*)\n([^`]*)\n```/gmu)];
  expect(examples).toHaveLength(1);
  for (const [, flags, output] of examples) {
    expect(await plan(flags!)).toMatchObject({ exitCode: 0, results: output!.split('\n') });
  }
});

// That statement has a noise multiplier of 2 with microbatches, which double the sensitivity.
test('both observers get the ε of the statement that TensorFlow Privacy tests', async () => {
  const { results } = await plan('--samples 10000 --batch 64 --epochs 5 --delta 1e-6 --noise 1 --json');
  expect(JSON.parse(results[0]!)).toMatchObject({
    steps: 782,
    secretSampling: { epsilon: expect.closeTo(1.199, 3) },
    knownSampling: { epsilon: expect.closeTo(12.595, 3), uses: 5 },
  });
});

test.each([
  ['--steps 5 --noise 1', 2, 'Give --samples and --batch'],
  ['--sampling-rate 1 --noise 1', 2, 'Give --epochs or --steps'],
  ['--sampling-rate 1 --steps 5', 2, 'Give --noise'],
  ['--sampling-rate 25% --steps 5 --noise 1', 2, '--sampling-rate must be a number from 1e-9 to 1'],
  ['--sampling-rate 1 --steps 10.000 --noise 1', 2, '--steps must be a whole number'],
  ['--sampling-rate 1 --steps 5 --noise 0', 2, '--noise must be'],
  ['--samples 10 --batch 11 --steps 5 --noise 1', 2, '--batch must be a whole number from 1 to 10'],
  ['--samples 1e9 --batch 1 --epochs 1 --noise 1', 2, 'Plan larger batches'],
  ['--sampling-rate 1 --steps 1000 --epsilon 0.001', 2, 'No noise multiplier'],
  ['--sampling-rate 1 --steps 5 --noise 1 --epsilon 1', 2, 'cannot be used with'],
  ['--sampling-rate 1 --steps 5 --noise 0x10', 2, '--noise must be'],
  ['--sampling-rate 0.5 --steps 4 --noise 4', 0, 'puts many records into more than 2 steps'],
  ['--samples 1e6 --batch 100 --steps 5 --noise 1', 0, 'Choose --delta well below'],
])('%s ends with %i and advice', async (flags, code, advice) => {
  const { exitCode, words } = await plan(flags);
  expect({ exitCode, words: String(words) }).toEqual({ exitCode: code, words: expect.stringContaining(advice) });
});
