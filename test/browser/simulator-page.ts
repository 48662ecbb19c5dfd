/** The simulator in a page: both bundled as a page's builder would, and served from this machine alone. */
import { readdirSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { build, type BuildOptions } from 'esbuild';
import { repositoryRoot } from '../tidy/sources.ts';

/** What the page keeps for tests to call. */
const pageText = `
import { BrowserSimulator } from './src/browser/simulator.ts';
globalThis.simulator = new BrowserSimulator(new Worker('/worker.js', { type: 'module' }));
`;

async function bundled(entry: Pick<BuildOptions, 'entryPoints' | 'stdin'>): Promise<string> {
  const { outputFiles } = await build({
    ...entry,
    absWorkingDir: repositoryRoot,
    write: false,
    logLevel: 'error',
    bundle: true,
    platform: 'browser',
    format: 'esm',
    target: 'es2024',
  });
  return outputFiles[0]!.text;
}

/** Serves a page with a simulator until `close`. */
export async function serveSimulatorPage(): Promise<{ readonly address: string; readonly close: () => void }> {
  const script = 'text/javascript';
  const files = new Map<string, readonly [string, string | Uint8Array]>([
    ['/', ['text/html', '<!doctype html><title>Simulator</title><script type="module" src="/page.js"></script>']],
    ['/page.js', [script, await bundled({ stdin: { contents: pageText, resolveDir: repositoryRoot, loader: 'ts' } })]],
    ['/worker.js', [script, await bundled({ entryPoints: ['src/browser/worker.ts'] })]],
  ]);
  // esbuild leaves the addresses of the tiny model as they are.
  const tiny = join(repositoryRoot, 'scenarios', 'models', 'tiny');
  for (const name of readdirSync(tiny)) {
    files.set(`/scenarios/models/tiny/${name}`, ['application/octet-stream', readFileSync(join(tiny, name))]);
  }
  const server = createServer(({ url }, response) => {
    const file = files.get(url ?? '');
    if (file === undefined) return void response.writeHead(404).end();
    response.writeHead(200, { 'content-type': file[0] }).end(file[1]);
  });
  await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening));
  const { port } = server.address() as AddressInfo;
  return { address: `http://127.0.0.1:${port}/`, close: () => void server.close() };
}
