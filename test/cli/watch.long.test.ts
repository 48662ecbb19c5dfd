/** `orrery run --watch` as a process, while its files are edited. */
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { ended, startOrrery } from '../end-to-end/orrery-process.ts';
import { smallText, writeCountingRole, writeScenario } from '../end-to-end/scenario-files.ts';
import { planted, TrainerProject } from '../support/learning/trainer-project.ts';
import { patiently } from '../support/patience.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

function startWatching(folder: string) {
  const child = startOrrery(['run', '--watch', '--json', '--threads', '1'], { folder });
  const end = ended(child);
  let output = '';
  child.stderr!.on('data', (text: string) => (output += text));
  const next = async (awaited = 'Press Ctrl-C'): Promise<string> => {
    await vi.waitFor(() => expect(output).toContain(awaited), patiently);
    return output;
  };
  return {
    next,
    /** Saves as editors do, by a rename, and returns the output of the next run. */
    save(name: string, text: string, awaited?: string): Promise<string> {
      output = '';
      writeFileSync(join(folder, '.saving'), text);
      renameSync(join(folder, '.saving'), join(folder, name));
      return next(awaited);
    },
    /** Returns the verdicts on standard output. */
    async interrupt(): Promise<string[]> {
      child.kill('SIGINT');
      const { exitCode, stdout } = await end;
      expect(exitCode).toBe(130);
      return stdout
        .trim()
        .split('\n')
        .map((line) => (JSON.parse(line) as { verdict: string }).verdict);
    },
  };
}

test('it follows the imports of a role through a missing file, a syntax error and an endless loop', async () => {
  const folder = temporaryFolder();
  writeCountingRole(folder, '1', "import { enough } from './limit.ts';", 'enough');
  const watcher = startWatching(folder);
  expect(await watcher.next()).toContain('cannot be imported');
  expect(await watcher.save('limit.ts', 'export const enough = 5;')).toContain('PASS');
  expect(await watcher.save('limit.ts', 'export const (')).toContain('cannot be imported');
  await watcher.save('limit.ts', 'export const enough = 1; console.error("looping"); for (;;);', 'looping');
  const changes = await watcher.save('limit.ts', 'export const enough = 0;');
  expect(changes).toMatch(
    /Changed: limit\.ts.*verdict: pass → vacuous.*trace: \w+ → \w+\n {2}events: \d+ → \d+ \(-10\)/su,
  );
  expect(await watcher.interrupt()).toEqual(['invalid', 'pass', 'invalid', 'vacuous']);
});

test('it follows a trainer and its data, but not the log that the trainer writes', async () => {
  const project = new TrainerProject({ trainer: `${planted()} 2>> log.txt` });
  const watcher = startWatching(project.folder);
  await watcher.next();
  expect(await watcher.save('trainer.mjs', `${project.read('trainer.mjs')};console.error('edited');`)).toContain(
    'Changed: trainer.mjs\n',
  );
  expect(await watcher.save('table.csv', `${project.read('table.csv')}\n1,1,b`)).toContain('Changed: table.csv\n');
  expect(await watcher.interrupt()).toEqual(['pass', 'pass', 'pass']);
  expect(project.leftBehind()).toEqual([]);
});

test('it follows the scenario and a model module, and compares measures', async () => {
  const folder = temporaryFolder();
  const text = readFileSync(writeScenario(folder), 'utf8');
  const watcher = startWatching(folder);
  await watcher.next();
  expect(await watcher.save('small.yaml', text.replace('rounds: 4', 'rounds: 3'))).toMatch(
    /rounds: 4 → 3 \(-1\).*loss: \S+ → /su,
  );
  expect(await watcher.save('small.yaml', smallText.replace('model: bowl', 'model: ./model.ts'))).toContain(
    'does not exist',
  );
  expect(await watcher.save('model.ts', 'throw new Error("the new model");')).toContain('the new model');
  await watcher.interrupt();
});
