/** The thread of shared-translation.ts: stores the translations of each module that it is sent, and of its imports. */
import { parentPort } from 'node:worker_threads';
import { isCached, resolve } from './loader.ts';
import { loadTranslation } from './translations.ts';

/** The thread ends after this long without work, so that a run has its memory. */
const idleMs = 1_500;

const visited = new Set<string>();

/** The loader takes imports from first to last. In the opposite order, the two seldom translate the same file. */
function translateWithImports(url: string): void {
  if (visited.has(url) || !isCached(url)) return;
  visited.add(url);
  const { requests } = loadTranslation(url).outline;
  for (const { specifier } of requests.toReversed()) translateWithImports(resolve(specifier, url));
}

let idleTimer: NodeJS.Timeout | undefined;

parentPort?.on('message', (url: string) => {
  clearTimeout(idleTimer);
  translateWithImports(url);
  idleTimer = setTimeout(() => parentPort?.close(), idleMs);
});
