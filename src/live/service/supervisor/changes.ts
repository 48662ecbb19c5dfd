/** Lets any number of callers wait for the next change of something. A caller that gives up leaves nothing behind. */
export class Changes {
  readonly #waiting = new Set<() => void>();

  /** Resolves at the next `announce`, or when the signal fires. */
  next(signal?: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        this.#waiting.delete(wake);
        signal?.removeEventListener('abort', wake);
        resolve();
      };
      this.#waiting.add(wake);
      signal?.addEventListener('abort', wake);
    });
  }

  announce(): void {
    for (const wake of this.#waiting) wake();
  }
}
