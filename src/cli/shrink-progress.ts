/**
 * Shows the progress of shrinking on standard error. A terminal gets one line that is updated in place. Other outputs
 * get a line at once, and further ones at growing intervals.
 */
import type { ShrinkProgress } from '../analysis/shrink/shrink.ts';
import { counted } from '../kernel/text/plain-words.ts';
import type { Terminal } from '../terminal/terminal.ts';
import { StatusBlock } from './progress.ts';

const redrawMs = 100;
/** The time between two lines of a log doubles from the first of these to the second. */
const intervalMsMin = 5_000;
const intervalMsMax = 60_000;

type Output = Pick<Terminal, 'nowMs' | 'words' | 'screen'>;

export class ShrinkProgressWriter {
  readonly #terminal: Output;
  readonly #quiet: boolean;
  readonly #block: StatusBlock | undefined;
  #dueAtMs = -Infinity;
  #intervalMs = intervalMsMin;

  constructor(terminal: Output, quiet: boolean) {
    this.#terminal = terminal;
    this.#quiet = quiet;
    this.#block = terminal.screen && new StatusBlock(terminal.screen);
  }

  readonly show = (progress: ShrinkProgress): void => {
    const nowMs = this.#terminal.nowMs();
    if (this.#quiet || nowMs < this.#dueAtMs) return;
    const text = shrinkProgressLine(progress);
    if (this.#block === undefined) {
      this.#terminal.words(text);
      this.#dueAtMs = nowMs + this.#intervalMs;
      this.#intervalMs = Math.min(2 * this.#intervalMs, intervalMsMax);
    } else {
      this.#block.draw([{ text, style: 'dim' }]);
      this.#dueAtMs = nowMs + redrawMs;
    }
  };

  /** Removes the line from a terminal. */
  readonly end = (): void => this.#block?.clear();
}

/** `3 faults · 21 nodes · 73 tries · looking at which nodes matter` */
export function shrinkProgressLine({ pass, size, tries }: ShrinkProgress): string {
  const made = tries === 1 ? '1 try' : `${tries} tries`;
  const calls = size.calls === undefined ? [] : [counted(size.calls, 'call')];
  return [...calls, counted(size.faults, 'fault'), counted(size.nodes, 'node'), made, `looking at ${pass}`].join(' · ');
}
