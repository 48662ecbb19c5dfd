/**
 * Keeps short losses of connections out of a node's log, except at the level `debug`. They are normal, because every
 * node closes its connections when a training begins or ends.
 */
import type { LinkLog } from '../../../live/service/monitoring/log-watcher.ts';
import type { NodeLog } from '../../../live/service/monitoring/node-log.ts';

export class LastingLinks implements LinkLog {
  readonly #log: Pick<NodeLog, 'say'>;
  readonly #logDelayMs: number;
  /** What the log last said of each peer of the roster. */
  readonly #told = new Map<string, 'up' | 'down'>();
  readonly #untoldLosses = new Map<string, NodeJS.Timeout>();
  #hasBegun = false;

  constructor(log: Pick<NodeLog, 'say'>, logDelayMs: number = 15_000) {
    this.#log = log;
    this.#logDelayMs = logDelayMs;
  }

  began(line: string): void {
    this.#log.say(this.#hasBegun ? 'debug' : 'info', line);
    this.#hasBegun = true;
  }

  up(peer: string, line: string): void {
    clearTimeout(this.#untoldLosses.get(peer));
    this.#untoldLosses.delete(peer);
    this.#log.say(this.#told.get(peer) === 'up' ? 'debug' : 'info', line);
    this.#told.set(peer, 'up');
  }

  down(peer: string, line: string): void {
    this.#log.say('debug', line);
    if (this.#told.get(peer) === 'down' || this.#untoldLosses.has(peer)) return;
    const tell = (): void => {
      this.#untoldLosses.delete(peer);
      this.#told.set(peer, 'down');
      this.#log.say('info', `${line}, ${this.#logDelayMs / 1_000} s ago`);
    };
    this.#untoldLosses.set(peer, setTimeout(tell, this.#logDelayMs));
  }

  close(): void {
    for (const timer of this.#untoldLosses.values()) clearTimeout(timer);
  }
}
