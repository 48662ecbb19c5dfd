/**
 * Cuts streamed text before its first stop string. Text that may be the start of one is held back until that is
 * decided.
 */
export class StopStrings {
  readonly #stops: readonly string[];
  #held = '';
  #hasStopped = false;

  constructor(stops: readonly string[]) {
    this.#stops = stops;
  }

  get hasStopped(): boolean {
    return this.#hasStopped;
  }

  /**
   * The text that can be sent now. The stop string that ends first counts, so the result does not depend on how the
   * text is divided.
   */
  push(piece: string): string {
    if (this.#hasStopped) return '';
    const text = this.#held + piece;
    const [first] = this.#stops
      .map((stop) => ({ start: text.indexOf(stop), length: stop.length }))
      .filter(({ start }) => start >= 0)
      .sort((a, b) => a.start + a.length - (b.start + b.length) || a.start - b.start);
    this.#hasStopped = first !== undefined;
    const end = first?.start ?? this.#undecidedFrom(text);
    this.#held = this.#hasStopped ? '' : text.slice(end);
    return text.slice(0, end);
  }

  /** The text that was held back when no more follows. */
  end(): string {
    return this.#held;
  }

  #undecidedFrom(text: string): number {
    let start = 0;
    while (start < text.length && !this.#stops.some((stop) => stop.startsWith(text.slice(start)))) start += 1;
    return start;
  }
}
