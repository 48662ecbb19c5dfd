/** What a command loads, as V8's debugger lists it in each process and thread. */
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect } from 'vitest';
import { temporaryFolder } from '../support/temporary-folder.ts';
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

export async function loadedBy(...words: string[]) {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'list.mjs'), listScripts);
  const environment = { NODE_OPTIONS: `--import=${pathToFileURL(join(folder, 'list.mjs'))}` };
  expect(await orrery(words, { folder, environment })).toMatchObject({ exitCode: 0 });
  return readdirSync(folder)
    .filter((name) => name.startsWith('scripts-'))
    .map((name) => {
      const lines = readFileSync(join(folder, name), 'utf8').trim().split('\n');
      const systems = lines.flatMap((line) => /\/src\/actors\/(\w+)\/system\.ts$/u.exec(line)?.[1] ?? []);
      const ofPrograms = lines.filter((line) => /\/src\/programs\/|\/node_modules\/esbuild\//u.test(line));
      const packages = new Set(lines.flatMap((line) => /.*\/node_modules\/([^/]+)\//u.exec(line)?.[1] ?? []));
      return {
        packages,
        ofPrograms,
        modules: lines.length,
        uncached: lines.filter((line) => line.startsWith('esm ')).length,
        systems,
      };
    });
}
