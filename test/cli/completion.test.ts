/** Shells complete the words of `orrery`, by scripts that they read themselves. */
import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { orrery } from './console.ts';

/** What bash offers at the end of a line. */
async function offered(line: string): Promise<string[]> {
  const { exitCode, results } = await orrery(['completion', 'bash']);
  expect(exitCode).toBe(0);
  const words = line.split(' ');
  const program = `${results.join('\n')}
COMP_WORDS=(${words.map((word) => `'${word}'`).join(' ')}); COMP_CWORD=${words.length - 1}; _orrery; printf '%s\\n' "\${COMPREPLY[@]}"`;
  const { stdout, stderr } = spawnSync('bash', ['--norc', '-c', program], { encoding: 'utf8' });
  expect(stderr).toBe('');
  return stdout.trimEnd().split('\n');
}

it.each([
  ['orrery ex', ['export']],
  ['orrery export latest --fo', ['--format']],
  ['orrery export --format ', ['perfetto', 'shiviz', 'otel', 'jsonl', 'csv', 'tensorboard']],
  ['orrery run a.yaml --world ', ['sim', 'memory', 'tcp']],
  ['orrery data f', ['fetch']],
  ['orrery data show digits --part', ['--partition', '--partition-by']],
  ['orrery peer key', ['key-exchange']],
  ['orrery peer training st', ['start', 'status', 'stop']],
  ['orrery peer encryption set --mode r', ['ratchet', 'rsa']],
  ['orrery completion ', ['bash', 'zsh', 'fish', '--help']],
  ['orrery run scen', ['']],
])('bash completes "%s"', async (line, words) => {
  expect(await offered(line)).toEqual(words);
});

const shells = ['zsh', 'fish'] as const;
it.each(shells)('%s reads its script without a complaint (skipped where there is no such shell)', async (shell) => {
  const { exitCode, results } = await orrery(['completion', shell]);
  expect(exitCode).toBe(0);
  expect(results.join('\n')).toContain('orrery');
  if (spawnSync(shell, ['--version']).status !== 0) return;
  const { status, stderr } = spawnSync(shell, ['-c', results.join('\n')], { encoding: 'utf8' });
  expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
});

it('refuses a shell that it does not know', async () => {
  expect(await orrery(['completion', 'tcsh'])).toMatchObject({ exitCode: 2, results: [] });
});
