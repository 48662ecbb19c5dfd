/** A node of a live run fails: whoever started the run is told by its last lines what it was doing. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { withLastLines } from '../../../../src/live/service/monitoring/last-lines.ts';
import { writeCountingRole } from '../../../end-to-end/scenario-files.ts';
import { command } from '../../../support/live/live-run.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

/** What is said of a node that does something other than to count to three. */
async function crashOf(world: 'memory' | 'tcp', instead: string): Promise<string> {
  const folder = temporaryFolder();
  const scenario = writeCountingRole(folder, `context.said < 2 ? context.said + 1 : ${instead}`);
  const { verdict, words } = await command(
    'run',
    scenario,
    '--world',
    world,
    '--out',
    join(folder, 'run'),
    '--no-report',
  );
  expect(verdict.verdict, words).toBe('crash');
  return verdict.findings[0]!.message.replaceAll(/^ +\d+\.\d{6} s /gmu, '');
}

const lastLines =
  '; its last lines:\nlife 0 begins\nsaid number=1\nsaid number=2\ntook xstate.after.pause.counting.pausing';

test('an actor that crashes while its process lives', async () => {
  const words = await crashOf('memory', 'Date.now()');
  expect(words).toMatch(/^Date\.now was used by counting-0[01] /u);
  expect(words.endsWith(lastLines), words).toBe(true);
});

test('a process that is killed in the middle of a step', async () => {
  const words = await crashOf('tcp', "process.kill(process.pid, 'SIGALRM')");
  expect(words).toMatch(/^its process ended with /u);
  expect(words.endsWith(lastLines), words).toBe(true);
});

test('what a process wrote before it ended comes behind the lines of its node', () => {
  const ended = withLastLines('its process ended with code 1', ['Error: no room']);
  expect(withLastLines(ended, ['life 0 begins'])).toBe(
    'its process ended with code 1; its last lines:\n  life 0 begins\n  Error: no room',
  );
  expect(withLastLines(ended, [])).toBe(ended);
});
