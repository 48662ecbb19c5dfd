/** Shells complete the words of `orrery`, by scripts that they read themselves. */
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { outputOf, programOrSkip } from '../../../support/outside-programs.ts';
import { skipWithout } from '../../../support/platform.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { orrery } from '../../console.ts';

/** What bash offers at the end of a line. */
async function offered(line: string): Promise<string[]> {
  skipWithout('shell');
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
  ['orrery export --format ', ['perfetto', 'shiviz', 'otel', 'jsonl', 'csv', 'tensorboard', 'jepsen']],
  ['orrery run a.yaml --world ', ['sim', 'direct', 'memory', 'tcp']],
  ['orrery data f', ['fetch']],
  ['orrery data show digits --part', ['--partition', '--partition-by']],
  ['orrery peer key', ['key-exchange']],
  ['orrery peer training st', ['start', 'status', 'stop']],
  ['orrery peer encryption set --mode r', ['ratchet', 'rsa']],
  ['orrery completion ', ['bash', 'zsh', 'fish']],
  ['orrery completion zsh ', ['']],
  ['orrery run ', ['']],
  ['orrery export latest --out ', ['']],
  ['orrery run scen', ['']],
])('bash completes "%s"', async (line, words) => {
  expect(await offered(line)).toEqual(words);
});

/** Lines that end in Tab, in a folder whose only file is `my net.yaml`, and the arguments that they lead to. */
const typed = [
  ['exp', 'export'],
  ['run ', 'run|my net.yaml'],
  ['run m', 'run|my net.yaml'],
  ['run status --wor', 'run|status|--world'],
  ['run --world t', 'run|--world|tcp'],
  ['deploy --out ', 'deploy|--out|my net.yaml'],
  ['data show ', 'data|show|my net.yaml'],
  ['peer training sto', 'peer|training|stop'],
  ['completion f', 'completion|fish'],
] as const;

/** Writes the script of a shell, and returns the options for a shell that knows nothing else. */
async function prepared(shell: string) {
  const [home, cwd] = [temporaryFolder(), temporaryFolder()];
  writeFileSync(join(cwd, 'my net.yaml'), '');
  writeFileSync(join(home, 'script'), (await orrery(['completion', shell])).results.join('\n'));
  return { cwd, env: { HOME: home, PATH: process.env['PATH'], TERM: 'xterm' } };
}

const shells = [
  ['bash', '--norc'],
  ['zsh', '-f'],
] as const;
it.for(shells)('Tab in a terminal of %s gives a file where one is meant', async ([shell, flag], context) => {
  const [terminal, program] = [programOrSkip(context, 'script'), programOrSkip(context, shell)];
  const options = await prepared(shell);
  const start = ['source ~/script', 'orrery() { local IFS="|"; echo "$*" >> ~/got; }'];
  const input = [...start, ...typed.map(([line]) => `orrery ${line}\t`), 'exit 0', ''].join('\n');
  outputOf(terminal, ['--quiet', '--command', `${program} ${flag} -i`, '/dev/null'], {
    ...options,
    input,
    timeout: 300_000,
  });
  expect(readFileSync(join(options.env.HOME, 'got'), 'utf8').trimEnd().split('\n')).toEqual(
    typed.map(([, words]) => words),
  );
});

it('fish offers a file where one is meant', async (context) => {
  const fish = programOrSkip(context, 'fish');
  const asked = typed.map(([line]) => `complete -C 'orrery ${line}' | string split -f1 \\t | string join ,`);
  const offers = outputOf(
    fish,
    ['--no-config', '-c', ['source ~/script', ...asked, 'true'].join('\n')],
    await prepared('fish'),
  );
  expect(offers.trimEnd().split('\n')).toEqual(typed.map(([, words]) => words.split('|').at(-1)));
});

it('refuses a shell that it does not know', async () => {
  expect(await orrery(['completion', 'tcsh'])).toMatchObject({ exitCode: 2, results: [] });
});
