/** What a command loads, as V8's debugger lists it in each process and thread. The limits are a tenth above today's counts. */
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { orrery } from './orrery-process.ts';

const listScripts = `import { appendFileSync } from 'node:fs';
  import { Session } from 'node:inspector';
  import { threadId } from 'node:worker_threads';
  const session = new Session();
  session.connect();
  session.on('Debugger.scriptParsed', ({ params: { url, isModule } }) => {
    if (url.startsWith('file:')) appendFileSync(['scripts', process.pid, threadId].join('-'), (isModule ? 'esm ' : '') + url + '\\n');
  });
  session.post('Debugger.enable');`;

async function loadedBy(...words: string[]) {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'list.mjs'), listScripts);
  const environment = { NODE_OPTIONS: `--import=${pathToFileURL(join(folder, 'list.mjs'))}` };
  expect(await orrery(words, { folder, environment })).toMatchObject({ exitCode: 0 });
  return readdirSync(folder).filter((name) => name.startsWith('scripts-')).map((name) => {
    const lines = readFileSync(join(folder, name), 'utf8').trim().split('\n');
    const systems = lines.flatMap((line) => /\/src\/actors\/(\w+)\/system\.ts$/u.exec(line)?.[1] ?? []);
    return { modules: lines.length, uncached: lines.filter((line) => line.startsWith('esm ')).length, systems };
  });
}

test('a small run loads no system and few modules, nearly all from the code cache', async () => {
  const [main, ...others] = await loadedBy('run', join(repositoryRoot, 'examples/ring/lossy-ring.yaml'));
  expect([main!.systems, others]).toEqual([[], []]);
  expect(main!.modules).toBeLessThan(770);
  expect(main!.uncached).toBeLessThan(40);
});

test('--help loads little more than the declarations of the verbs', async () => {
  const [main] = await loadedBy('--help');
  expect(main!.modules).toBeLessThan(80);
});

const oneRound = '--set training.rounds=1 --set nodes.worker=2 --set expect=[{"sometimes":round-closed}]';

test.each([
  { helper: 'the process of a hunt', system: 'gossip', words: 'hunt rumours --seeds 1' },
  { helper: 'a compute thread', system: 'learning', words: `run calm --threads 1 ${oneRound}` },
])('$helper loads only the system of its scenario', async ({ system, words }) => {
  const loaded = await loadedBy(...words.split(' '));
  expect(loaded.length).toBeGreaterThan(1);
  for (const { systems } of loaded) expect(systems).toEqual([system]);
});
