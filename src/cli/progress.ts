/**
 * Shows progress on standard error. A terminal gets a few lines that are updated in place; other outputs get
 * plain lines, one at once and then at most one a second, so that a log stays readable.
 *
 * It has no effect on the run.
 */
import { styleText } from 'node:util';
import { abridged, groupDigits, printable } from '../kernel/text/plain-words.ts';
import type { RunProgress } from '../run/result.ts';
import type { Screen, Terminal } from '../terminal/terminal.ts';
import { learningParts } from './progress-words.ts';

/** Minimum time between two lines, and between two updates of a terminal. */
const intervalMs = 1_000;
const redrawMs = 100;

export class ProgressWriter {
  readonly #terminal: Terminal;
  readonly #quiet: boolean;
  readonly #block: StatusBlock | undefined;
  #title: string | undefined;
  #shownAtMs: number | undefined;
  #latest: RunProgress | undefined;
  /** Round and measures of the last line, as text, because a run changes its measures in place. */
  #logged = '';
  #measuredFrom: RunProgress | undefined;
  #eventsPerSecond: number | undefined;

  /** `title` names the task; it is shown with the first progress, since a run may be refused before that. */
  constructor(terminal: Terminal, quiet: boolean, title: string) {
    this.#terminal = terminal;
    this.#quiet = quiet;
    this.#title = title;
    this.#block = terminal.screen === undefined ? undefined : new StatusBlock(terminal.screen);
  }

  /** Shows the progress of a run, unless a line was shown a moment ago. */
  readonly show = (progress: RunProgress): void => {
    if (this.#quiet) return;
    if (this.#title !== undefined) this.#terminal.words(this.#title);
    this.#title = undefined;
    this.#latest = progress;
    const now = this.#terminal.nowMs();
    const isSoon =
      this.#shownAtMs !== undefined && now - this.#shownAtMs < (this.#block === undefined ? intervalMs : redrawMs);
    if (isSoon) return;
    this.#shownAtMs = now;
    if (this.#block === undefined) this.#log(progress);
    else this.#draw(progress);
  };

  #log(progress: RunProgress): void {
    this.#logged = learningParts(progress).join();
    this.#terminal.words(progressLine(progress));
  }

  #draw(progress: RunProgress): void {
    this.#measureSpeed(progress);
    this.#block!.draw(statusLines(progress, this.#eventsPerSecond));
  }

  #measureSpeed(progress: RunProgress): void {
    const { wallSeconds, events } = (this.#measuredFrom ??= progress);
    const seconds = progress.wallSeconds - wallSeconds;
    if (seconds < 1) return;
    this.#eventsPerSecond = (progress.events - events) / seconds;
    this.#measuredFrom = progress;
  }

  /** Prints a line during a run. */
  readonly words = (line: string): void => {
    this.#block?.clear();
    this.#terminal.words(line);
  };

  /** Leaves the last round and measures on the terminal or in the log; later output follows them. */
  end(): void {
    if (this.#latest === undefined) return;
    if (this.#block === undefined) {
      if (learningParts(this.#latest).join() !== this.#logged) this.#log(this.#latest);
      return;
    }
    // After a run none of its nodes is up any more, so their number is omitted.
    const { standing: _, ...latest } = this.#latest;
    this.#draw(latest);
    this.#block.leave();
    this.#latest = undefined;
  }
}

function listDirectParts({ events, wallSeconds }: RunProgress): string[] {
  return [`${groupDigits(events)} tasks`, `${wallSeconds.toFixed(1)} s`];
}

/** `round 5 of 20 · accuracy 0.873 · virtual 31.2 s · 41,250 events · 2.0 s` */
export function progressLine(progress: RunProgress): string {
  const { virtualUs, events, wallSeconds } = progress;
  if (progress.isDirect === true) return [...learningParts(progress), ...listDirectParts(progress)].join(' · ');
  const times = [
    `virtual ${(virtualUs / 1_000_000).toFixed(1)} s`,
    `${groupDigits(events)} events`,
    `${wallSeconds.toFixed(1)} s`,
  ];
  return [...learningParts(progress), ...times].join(' · ');
}

// A few lines at the bottom of a terminal that are updated during a run.
//
// Lines are cut to the width of the terminal: one that wraps would take two rows, and the next update would
// leave a part of it behind.

/** A line and its colour: problems of the network are highlighted. */
export interface StatusLine {
  readonly text: string;
  readonly style: 'bold' | 'dim' | 'yellow';
}

/**
 * Control sequences of ECMA-48, which every terminal since the VT100 supports: go to the beginning of the
 * line, up, and erase everything below.
 */
const upAndErase = (lines: number): string => `\r\u001B[${lines}A\u001B[J`;

export class StatusBlock {
  readonly #screen: Screen;
  #lines = 0;

  constructor(screen: Screen) {
    this.#screen = screen;
  }

  draw(lines: readonly StatusLine[]): void {
    const { write, columns, hasColours } = this.#screen;
    const width = Math.max(1, columns() - 1);
    const texts = lines.map(({ text, style }) => {
      const flat = printable(text);
      const cut = abridged(flat, width);
      return hasColours ? styleText(style, cut, { validateStream: false }) : cut;
    });
    write(`${this.#lines === 0 ? '' : upAndErase(this.#lines)}${texts.join('\n')}\n`);
    this.#lines = lines.length;
  }

  /** Removes the lines, so that other output can follow. */
  clear(): void {
    if (this.#lines > 0) this.#screen.write(upAndErase(this.#lines));
    this.#lines = 0;
  }

  /** Keeps the lines as they are. */
  leave(): void {
    this.#lines = 0;
  }
}

/** The state of a run, with the number of events in the last second; undefined before the first second is over. */
export function statusLines(progress: RunProgress, eventsPerSecond: number | undefined): StatusLine[] {
  const { virtualUs, events, wallSeconds, standing } = progress;
  const speed = eventsPerSecond === undefined ? [] : [`${groupDigits(Math.round(eventsPerSecond))} a second`];
  const learning = learningParts(progress).join(' · ') || (progress.rounds === null ? '' : 'no round yet');
  const lines: StatusLine[] = learning === '' ? [] : [{ text: learning, style: 'bold' }];
  if (progress.isDirect === true) return [...lines, { text: listDirectParts(progress).join(' · '), style: 'dim' }];
  if (standing !== undefined) {
    const { nodesUp, activeFaults } = standing();
    const faults = activeFaults.length === 0 ? 'no faults' : `faults: ${activeFaults.join(', ')}`;
    lines.push({
      text: `${groupDigits(nodesUp)} nodes up · ${faults}`,
      style: activeFaults.length === 0 ? 'dim' : 'yellow',
    });
  }
  const times = [
    `${groupDigits(events)} events`,
    ...speed,
    `virtual ${(virtualUs / 1_000_000).toFixed(1)} s`,
    `${wallSeconds.toFixed(1)} s`,
  ];
  return [...lines, { text: times.join(' · '), style: 'dim' }];
}
