/** The process of warm-command-line.ts. It loads Orrery as bin/orrery.mjs does, and runs the commands of tests. */
import { enableCompileCache } from 'node:module';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Terminal } from '../../src/terminal/terminal.ts';
import type { BackgroundNews, BackgroundRequest } from './background-command.ts';
import type { WarmRequest } from './warm-command-line.ts';

const code = process.argv[2]!;
const urlOf = (name: string): string =>
  pathToFileURL(join(code, name + (basename(code) === 'src' ? '.ts' : '.js'))).href;

async function loadCommandLine(): Promise<(words: readonly string[], own?: Terminal) => Promise<number>> {
  enableCompileCache();
  const { importModule } = await import(urlOf('platform/code-cache/loader'));
  const { main } = await importModule(urlOf('cli/main'));
  const terminal = (await importModule(urlOf('terminal/terminal'))).processTerminal();
  return (words, own = terminal) => main(words, own);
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

const interruptions = new Map<number, AbortController>();

async function runInBackground({ id, words, environment }: Required<BackgroundRequest>): Promise<void> {
  const tell = (news: Omit<BackgroundNews, 'id'>): void => void process.send!({ id, ...news });
  const interruption = new AbortController();
  interruptions.set(id, interruption);
  const run = await loading;
  const exitCode = await run(words, {
    result: (line) => tell({ stdout: `${line}\n` }),
    bytes: async (pieces) => tell({ stdout: Buffer.concat([...pieces]).toString() }),
    words: (line) => tell({ stderr: `${line}\n` }),
    nowMs: () => performance.now(),
    environment,
    interrupted: interruption.signal,
  });
  tell({ exitCode });
}

process.on('message', (request: WarmRequest | BackgroundRequest) => {
  if (!('id' in request)) void answer(request);
  else if (request.words === undefined) interruptions.get(request.id)!.abort();
  else void runInBackground(request as Required<BackgroundRequest>);
});
