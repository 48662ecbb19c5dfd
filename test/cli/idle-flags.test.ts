/** Flags that have no effect get a warning. */
import { expect, test } from 'vitest';
import { createProgram } from '../../src/cli/program.ts';
import type { Surroundings } from '../../src/terminal/surroundings.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

/** The flags of a command line that get a warning. The verb does not run. */
function warnedOf(line: string): unknown {
  const warnings: string[] = [];
  const terminal = { environment: {}, words: (warning: string): void => void warnings.push(warning) };
  const program = createProgram({ terminal } as Surroundings, () => {}).hook('preAction', () => {
    throw new Error('parsed');
  });
  expect(() => program.parse(line.split(' '), { from: 'user' })).toThrow('parsed');
  return warnings.map((warning) => warning.split(' ')[1]);
}

test.each([
  ['--steps 3 --seed 2', 'run m.ts --path 0', 'run m.ts'],
  ['--stepper reference', 'run a --world memory', 'run a'],
  ['--pack 2 --from-journal r', 'run m.ts', 'run a'],
  ['--inspect-port 9229', 'replay', 'replay --break-at 0'],
  ['--begin 2030-01-01', 'export r --format csv', 'export r --format otel'],
  ['--out o --jobs 1 --seeds 1 --set a=1 --grid small --ledger l --again --gallery g', 'study --measures', 'study s'],
  ['--moments 4 --redraws 4 --jobs 1', 'why', 'why --inevitable'],
  ['--mutants 1..2 --equivalent e --kill-share 50%', 'hunt', 'hunt --mutate worker'],
  ['--minutes 1 --ledger l --resume --again --out o', 'hunt --mutate worker', 'hunt'],
  ['--take-over-after 60s --connect-within 9s', 'hunt', 'hunt --queue pglite:q'],
  ['--top-k 2 --top-p 0.5 --seed 2', 'infer tiny a', 'infer tiny a --temperature 1'],
  ['--backup-age 1h --soak-time 1h --key k', 'ready n', 'ready n --backup b --soak s --release r'],
  ['--faults 1 --control c --seeds 1 --set a=1', 'ready n --only disk', 'ready n --only quorum,clocks,simulation'],
  ['--backup b --soak s --release r --notices n', 'ready n --only disk', 'ready n'],
  ['--alpha 1 --targets raw', 'data show d', 'data show d --partition dirichlet --predict numbers'],
  ['--gamma 1', 'data show d', 'data show d --partition similarity'],
  ['--hidden 2', 'market estimate s --kind softmax', 'market estimate s --kind mlp'],
  ['--subject-column c', 'privacy enrol s f --consent c', 'privacy enrol s f --consent c --rows r'],
  ['--set a=1', 'privacy inventory', 'privacy inventory s'],
])('%s gets a warning in "%s", and none in "%s"', (flags, idle, used) => {
  expect(warnedOf(`${idle} ${flags}`)).toEqual(flags.match(/--\S+/gu));
  expect([warnedOf(idle), warnedOf(`${used} ${flags}`)]).toEqual([[], []]);
});

test('the warning goes to standard error, and the command gives the same result', async () => {
  const folder = temporaryFolder();
  const plain = await orreryHere(['privacy', 'inventory'], { folder });
  expect(await orreryHere(['privacy', 'inventory', '--set', 'a=1'], { folder })).toMatchObject({
    exitCode: 0,
    stdout: plain.stdout,
    stderr: 'warning: --set has no effect without a scenario.\n',
  });
});
