/**
 * The points inside file calls at which a `kill` or `powerOff` with `inWrite` can fall: before and after each change,
 * and within a write. Linux looks for a fatal signal before each page that it copies, so a killed write ends at a
 * multiple of 4,096 bytes in its file, and one within a page is never torn.
 */
import { groupDigits } from '../../../kernel/text/plain-words.ts';
import type { Machine } from '../machine.ts';

const kernelPageBytes = 4_096;

/** Counts the kill points that a process passes, and interrupts it at the one for which a fault waits. */
export class KillPoints {
  readonly #machine: Machine;
  /** The points up to and including the awaited one; undefined while no fault waits. */
  #pointsLeft: number | undefined;

  constructor(machine: Machine) {
    this.#machine = machine;
  }

  /** Begins to count. A waiting fault always ends this process, so later calls change nothing. */
  awaitPoint(point: number | undefined): void {
    this.#pointsLeft ??= point;
  }

  /** Whether a fault waits for a point that is still to come. */
  get isAwaited(): boolean {
    return (this.#pointsLeft ?? 0) > 0;
  }

  /** Makes a change that a kill cannot divide. */
  passChange(description: string, makeChange: () => void): void {
    this.#pass(`before ${description}`);
    makeChange();
    this.#pass(`after ${description}`);
  }

  /** Makes a write of `sizeBytes` at `offset`. `writePart` takes the bounds of a part of those bytes. */
  passWrite(path: string, offset: number, sizeBytes: number, writePart: (start: number, end: number) => void): void {
    const description = `a write of ${groupDigits(sizeBytes)} ${sizeBytes === 1 ? 'byte' : 'bytes'} to ${path}`;
    const firstPage = Math.floor(offset / kernelPageBytes);
    const borders = Math.floor((offset + sizeBytes - 1) / kernelPageBytes) - firstPage;

    this.passChange(description, () => {
      if (borders === 0) return writePart(0, sizeBytes);
      const border = firstPage + 1 + Math.floor(this.#machine.random('kill points').uniform() * borders);
      const writtenBytes = border * kernelPageBytes - offset;
      writePart(0, writtenBytes);
      this.#pass(`after the first ${groupDigits(writtenBytes)} of ${description}`);
      writePart(writtenBytes, sizeBytes);
    });
  }

  #pass(where: string): void {
    this.#pointsLeft! -= 1;
    if (this.#pointsLeft === 0) this.#machine.interrupt(where);
  }
}
