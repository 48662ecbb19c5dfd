/**
 * Shares the translation of modules with a second thread, at the first start of a checkout.
 *
 * The thread (translation-thread.ts) only fills the store. Nothing waits for it, so its failure costs only speed.
 */
import type { Worker } from 'node:worker_threads';

/** The few files of an edit are translated before a thread could start. */
const strippedFilesBeforeThread = 16;

let strippedFiles = 0;
let importedUrl: string | undefined;
let thread: Worker | undefined;

/** Tells the thread which module the loader is importing: undefined when it has finished. */
export function shareTranslation(url: string | undefined): void {
  importedUrl = url;
  thread?.postMessage(url, []);
}

/** Counts a TypeScript file that the store lacked. Starts the thread when they become many, once in a process. */
export function countStrippedFile(): void {
  strippedFiles += 1;
  if (strippedFiles !== strippedFilesBeforeThread || importedUrl === undefined) return;

  const threads = process.getBuiltinModule('node:worker_threads');
  // Threads and forked processes belong to pools, which leave no core idle.
  const isInPool = !threads.isMainThread || process.send !== undefined;
  if (isInPool || process.getBuiltinModule('node:os').availableParallelism() < 2) return;

  try {
    const withoutPreloads = { execArgv: [], env: { ...process.env, NODE_OPTIONS: '' } };
    thread = new threads.Worker(new URL('./translation-thread.ts', import.meta.url), withoutPreloads);
    thread.on('error', () => {}).unref();
    thread.postMessage(importedUrl, []);
  } catch {
    // This process may not start threads, and translates alone.
  }
}
