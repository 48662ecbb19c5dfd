/** Runs the commands that its parent sends, one after another, with the package in the folder of its argument. */
import { enableCompileCache } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as CommandLine from '../../../src/cli/main.ts';

enableCompileCache();
const urlOf = (module: string): string => pathToFileURL(join(process.argv[2]!, 'dist', module)).href;
const { importModule } = await import(urlOf('platform/code-cache/loader.js'));
const { main }: typeof CommandLine = await importModule(urlOf('cli/main.js'));

async function answer({ words, folder }: { words: string[]; folder: string }): Promise<void> {
  const printed = { stdout: '', stderr: '' };
  process.chdir(folder);
  const exitCode = await main(words, {
    result: (line) => void (printed.stdout += `${line}\n`),
    words: (line) => void (printed.stderr += `${line}\n`),
    bytes: async () => {},
    nowMs: () => performance.now(),
    // Data that the user of this machine has fetched are none of a test's business.
    environment: { ...process.env, ORRERY_DATA: undefined, XDG_CACHE_HOME: join(folder, 'cache') },
    interrupted: new AbortController().signal,
  });
  process.chdir(tmpdir());
  process.send!({ exitCode, ...printed });
}

process.on('message', (request: Parameters<typeof answer>[0]) => void answer(request));
process.on('disconnect', () => process.exit());
process.send!('ready');
