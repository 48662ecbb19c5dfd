/** What the fast paths must leave as it is: machines without SIMD, and tasks that change what they read. */
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { pinnedLines } from '../support/simulations/pinned-traces.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { launcher, orrery, verdictLineOf } from './orrery-process.ts';

test.skipIf(process.arch !== 'x64')(
  'the surrogate model trains without SIMD, in its pinned trace (needs x86-64)',
  () => {
    const words = ['--no-enable-sse4-1', launcher, 'run', 'calm', '--set', 'training.model=bowl', '--no-report'];
    const { stdout } = spawnSync(process.execPath, words, { cwd: temporaryFolder(), encoding: 'utf8' });
    expect(verdictLineOf(stdout)['trace']).toBe(pinnedLines().get('scenarios/calm.yaml')!.line.split(' ')[1]);
  },
);

test.skipIf(process.arch !== 'x64')('without SIMD, a network is refused with advice (needs x86-64)', () => {
  const words = ['--no-enable-sse4-1', launcher, 'run', 'calm', '--set', 'nodes.worker=2', '--no-report'];
  const { stdout, stderr } = spawnSync(process.execPath, words, { cwd: temporaryFolder(), encoding: 'utf8' });
  expect(verdictLineOf(stdout)['verdict']).toBe('invalid');
  expect(stderr).toContain('has no WebAssembly SIMD');
});

test("a user's task on a thread finds process.argv, and changes only its own copy of a blob", async () => {
  const folder = temporaryFolder();
  writeFileSync(
    join(folder, 'counter.mjs'),
    `import { protocol, role } from 'orrery';
    if (process.argv[1].endsWith('counter.mjs')) console.log('started as a program');
    const task = (name, run) => ({ name, version: 1, work: () => 1e6, small: () => false, run });
    export default role('counter', {
      protocol: protocol('counting', { messages: {}, observations: { unchanged: {} } }),
      state: { results: [] },
      tasks: [task('make', (_, { write }) => write(new Uint8Array(40_000))), task('add', ({ blob }, { read }) => ++read(blob)[0])],
      start: (node) => node.compute('make', 'make', {}),
      on: {
        computed({ result }, node) {
          const [blob, ...counts] = [...node.state.results, result];
          node.set({ results: [blob, ...counts] });
          if (counts.length < 3) node.compute('add', 'add', { blob, counts });
          else if (counts.join() === '1,1,1') node.observe('unchanged', {});
        },
      },
    });`,
  );
  const scenario =
    '{ name: counting, roles: { counter: ./counter.mjs }, nodes: { counter: 1 }, expect: [{ sometimes: unchanged }] }';
  writeFileSync(join(folder, 'counting.yaml'), scenario);
  expect(await orrery(['run', 'counting.yaml'], { folder })).toMatchObject({ exitCode: 0 });
});
