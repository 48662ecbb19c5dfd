/** Lets clients wait until a peer's state may have changed. Polling instead would fill its journal with operations. */
import type { JournalEntry } from '../../live/node/host/journal-entry.ts';

/** A wait ends after this time, so that a client notices a dead connection. */
const waitMs = 25_000;

/**
 * Reading must not wake the reader. The vault answers right after the input that asked, which has counted if it was no
 * operation.
 */
const uncounted = new Set(['operation', 'vaultDone', 'vaultRefused']);

export class Changes {
  #version = 1;
  readonly #waiting = new Set<() => void>();

  wrote(entry: JournalEntry): void {
    if (entry.entry === 'input' && !uncounted.has(entry.input.event.type)) this.note();
  }

  note(): void {
    this.#version += 1;
    for (const wake of this.#waiting) wake();
  }

  /** The current version, as soon as it differs from the known one. */
  async after(known: number | undefined, signal: AbortSignal | undefined): Promise<number> {
    if (known !== this.#version || signal?.aborted) return this.#version;
    const { promise, resolve } = Promise.withResolvers<void>();
    const wake = (): void => resolve();
    const timer = setTimeout(wake, waitMs).unref();
    this.#waiting.add(wake);
    signal?.addEventListener('abort', wake);
    await promise;
    clearTimeout(timer);
    this.#waiting.delete(wake);
    signal?.removeEventListener('abort', wake);
    return this.#version;
  }
}
