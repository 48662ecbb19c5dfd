/** Sends a pipe's data in the sizes and at the times that its shaper plans. */
import type { Emission, Shaper } from './carrier.ts';

/** Sends one emission and resolves when the next may follow. */
type Emit = (data: Buffer, paddingBytes: number) => Promise<void>;

export class ShapedSender {
  readonly #shaper: Shaper;
  readonly #bytesMax: number;
  readonly #emit: Emit;
  #waiting: Buffer = Buffer.alloc(0);
  #plan: { readonly emission: Emission; readonly timer: NodeJS.Timeout | undefined } | undefined;
  #writer: { readonly belowBytes: number; readonly resume: () => void } | undefined;
  #isStopped = false;

  /** `bytesMax` bounds one emission, and the data that waits before the writer is held back. */
  constructor(shaper: Shaper, bytesMax: number, emit: Emit) {
    this.#shaper = shaper;
    this.#bytesMax = bytesMax;
    this.#emit = emit;
    queueMicrotask(() => this.#ask());
  }

  write(chunks: readonly Buffer[]): Promise<void> {
    this.#waiting = Buffer.concat([this.#waiting, ...chunks]);
    if (this.#plan?.timer !== undefined && this.#plan.emission.yieldsToData === true) this.#dropPlan();
    this.#ask();
    return this.#until(this.#bytesMax);
  }

  /** Resolves when the last data has been handed on. */
  drain(): Promise<void> {
    return this.#until(1);
  }

  received(bytes: number): void {
    this.#shaper.received?.(bytes, performance.now());
    this.#ask();
  }

  stop(): void {
    this.#isStopped = true;
    this.#dropPlan();
    this.#writer?.resume();
  }

  #until(belowBytes: number): Promise<void> {
    if (this.#waiting.length < belowBytes || this.#isStopped) return Promise.resolve();
    return new Promise((resume) => {
      this.#writer = { belowBytes, resume };
    });
  }

  #dropPlan(): void {
    clearTimeout(this.#plan?.timer);
    this.#plan = undefined;
  }

  #ask(): void {
    if (this.#plan !== undefined || this.#isStopped) return;
    const emission = this.#shaper.next(this.#waiting.length, performance.now());
    if (emission === undefined) return;
    if (emission.delayMs > 0) {
      this.#plan = { emission, timer: setTimeout(() => this.#carryOut(emission), emission.delayMs) };
    } else this.#carryOut(emission);
  }

  #carryOut(emission: Emission): void {
    this.#plan = { emission, timer: undefined };
    const bytes = Math.max(0, Math.min(Math.round(emission.bytes), this.#bytesMax));
    const data = this.#waiting.subarray(0, bytes);
    this.#waiting = this.#waiting.subarray(data.length);
    this.#emit(data, bytes - data.length).then(
      () => {
        this.#dropPlan();
        this.#ask();
      },
      () => this.stop(),
    );
    if (this.#writer === undefined || this.#waiting.length >= this.#writer.belowBytes) return;
    this.#writer.resume();
    this.#writer = undefined;
  }
}
