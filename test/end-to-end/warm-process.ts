/** The process of warm-command-line.ts. It loads Orrery as bin/orrery.mjs does, and runs one command after another. */
import { enableCompileCache } from 'node:module';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { WarmRequest } from './warm-command-line.ts';

const code = process.argv[2]!;
const urlOf = (name: string): string =>
  pathToFileURL(join(code, name + (basename(code) === 'src' ? '.ts' : '.js'))).href;

async function loadCommandLine(): Promise<(words: readonly string[]) => Promise<number>> {
  enableCompileCache();
  const { importModule } = await import(urlOf('platform/code-cache/loader'));
  const { main } = await importModule(urlOf('cli/main'));
  const terminal = (await importModule(urlOf('terminal/terminal'))).processTerminal();
  return (words) => main(words, terminal);
}

const loading = loadCommandLine();

async function answer({ words, folder, environment }: WarmRequest): Promise<void> {
  const run = await loading;
  Object.assign(process.env, environment);
  process.chdir(folder);
  const exitCode = await run(words);
  process.chdir(tmpdir()); // The test removes its folder.
  for (const stream of [process.stdout, process.stderr]) stream.write(`\0exit ${exitCode}\0`);
}

process.on('message', (request) => void answer(request as WarmRequest));
