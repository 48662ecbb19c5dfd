/** Checks by a test write whether a node can write to its folder. */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { orRefuseAs } from '../../../platform/system-words.ts';
import { JournalRefused } from '../storage/refused.ts';

/** How long the last result is reused. */
const validForMs = 5_000;

export class FolderProbe {
  readonly #file: string;
  #askedMs = Number.NEGATIVE_INFINITY;
  #refusal: string | undefined;

  constructor(folder: string) {
    this.#file = join(folder, 'probe');
  }

  /** Why the folder cannot be written; undefined where it can. */
  refusal(): string | undefined {
    const now = performance.now();
    if (now - this.#askedMs < validForMs) return this.#refusal;
    this.#askedMs = now;
    try {
      // A new file needs room on the disk, as the next part of a journal does.
      orRefuseAs(JournalRefused, 'write', this.#file, () => {
        writeFileSync(this.#file, new Date().toISOString(), { mode: 0o600 });
        rmSync(this.#file);
      });
      this.#refusal = undefined;
    } catch (error) {
      this.#refusal = (error as Error).message;
    }
    return this.#refusal;
  }
}
