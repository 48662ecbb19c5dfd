/**
 * Destroys the keys of enrolled persons whose retention has ended, at a node that has no round in which to do so. The
 * vault belongs to the running actor, so the node ends that incarnation and its tasks, and changes the vault before the next.
 */
import { counted } from '../../../kernel/text/plain-words.ts';
import type { Play } from '../../../live/service/supervisor/play.ts';
import { timestampOf } from '../../../protocols/personal-data/documents.ts';
import { deleteExpired, findExpired } from '../../../protocols/personal-data/store.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import { peek, StoppedWorker } from '../cli/privacy/worker-folder.ts';

const checkEveryMs = 3_600_000;

/** Each restart and each training begins a new watch, so a node that waited for an hour first might never check. */
const firstCheckAfterMs = 60_000;

const now = (): string => timestampOf(Date.now() * 1_000);

interface WatchedPlay extends Pick<Play, 'folder'> {
  readonly log: Pick<Play['log'], 'say'>;
  readonly supervisor: Pick<Play['supervisor'], 'isActive' | 'restart'>;
}

/** Checks the node's vault soon after the start and then once an hour, until `close`. */
export class RetentionWatch {
  /** Whether `destroyKeys` must be called before the next incarnation. */
  isDue = false;
  readonly #play: WatchedPlay;
  #timer = this.#checkAfter(firstCheckAfterMs);

  constructor(play: WatchedPlay) {
    this.#play = play;
  }

  #checkAfter(delayMs: number): NodeJS.Timeout {
    return setTimeout(() => {
      this.#timer = this.#checkAfter(checkEveryMs);
      this.#orWarn(() => this.#check());
    }, delayMs).unref();
  }

  #check(): void {
    const { folder, supervisor } = this.#play;
    if (peek(folder, (vault) => findExpired(vault, now())).size === 0) return;
    this.isDue = true;
    if (supervisor.isActive) supervisor.restart();
    else this.destroyKeys();
  }

  /** No incarnation may hold the node's folder. */
  destroyKeys(): void {
    const { folder, log } = this.#play;
    this.isDue = false;
    this.#orWarn(() => {
      const worker = new StoppedWorker(folder);
      try {
        const { size } = worker.change((vault) => deleteExpired(vault, now()));
        if (size > 0) log.say('info', `has destroyed the keys of ${counted(size, 'person')} whose retention has ended`);
      } finally {
        worker.close();
      }
    });
  }

  /** The next check tries again. */
  #orWarn(work: () => void): void {
    try {
      work();
    } catch (error) {
      if (!(error instanceof CommandRefused)) throw error;
      this.#play.log.say('warn', `cannot destroy keys whose retention has ended: ${error.message}`);
    }
  }

  close(): void {
    clearTimeout(this.#timer);
  }
}
