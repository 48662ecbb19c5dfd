/** The thread of shared-translation.ts: stores the translations of each module that it is sent, and of its imports. */
import { parentPort } from 'node:worker_threads';
import { isCached, resolve } from './loader.ts';
import { loadTranslation } from './translations.ts';

/** The thread ends this long after the loader's last import, to free its memory for the run. */
const idleMs = 1_000;

const visited = new Set<string>();

/** The loader takes imports from first to last. In the opposite order, the two seldom translate the same file. */
function translateWithImports(url: string): void {
  if (visited.has(url) || !isCached(url)) return;
  visited.add(url);
  const { requests } = loadTranslation(url).outline;
  for (const { specifier } of requests.toReversed()) translateWithImports(resolve(specifier, url));
}

let idleTimer: NodeJS.Timeout | undefined;

parentPort?.on('message', (url: string | undefined) => {
  clearTimeout(idleTimer);
  if (url === undefined) idleTimer = setTimeout(() => parentPort?.close(), idleMs);
  else translateWithImports(url);
});
