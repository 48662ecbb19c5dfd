/** The time zone of a process: `TZ` of its environment, or UTC. V8 has one zone for all realms, which stays as it is. */
import type { Runtime } from './runtime.ts';

const dayMs = 86_400_000;
const timeMsMax = 8.64e15;

export class TimeZone {
  readonly #runtime: Runtime;
  /** The realm's own, because those of Orrery's realm trip wires during a step. */
  readonly #Format: typeof Intl.DateTimeFormat;
  readonly #toParts: Intl.DateTimeFormat['formatToParts'];
  readonly #formats = new Map<string, Intl.DateTimeFormat>();

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
    this.#Format = runtime.realm.global.Intl.DateTimeFormat;
    this.#toParts = this.#Format.prototype.formatToParts;
  }

  get name(): string {
    const name = this.#runtime.process.env['TZ']?.replace(/^:/u, '') || 'UTC';
    if (name !== 'UTC') this.#format(name, 'longOffset');
    return name;
  }

  #format(timeZone: string, timeZoneName: 'long' | 'longOffset'): Intl.DateTimeFormat {
    const key = `${timeZoneName} ${timeZone}`;
    try {
      if (!this.#formats.has(key)) this.#formats.set(key, new this.#Format('en-US', { timeZone, timeZoneName }));
    } catch {
      this.#runtime.refuse(`the time zone ${timeZone}`, 'set TZ to a name such as Europe/Berlin');
    }
    return this.#formats.get(key)!;
  }

  #words(timeMs: number, kind: 'long' | 'longOffset'): string {
    const parts = this.#toParts.call(this.#format(this.name, kind), timeMs);
    return parts.find(({ type }) => type === 'timeZoneName')!.value;
  }

  titleAt(timeMs: number): string {
    return this.name === 'UTC' ? 'Coordinated Universal Time' : this.#words(timeMs, 'long');
  }

  /** What is added to UTC. */
  offsetMsAt(timeMs: number): number {
    if (!(Math.abs(timeMs) <= timeMsMax) || this.name === 'UTC') return 0;
    const words = this.#words(timeMs, 'longOffset');
    const [hours = 0, minutes = 0, seconds = 0] = words.match(/\d+/gu)?.map(Number) ?? [];
    return (words.includes('-') ? -1_000 : 1_000) * (3_600 * hours + 60 * minutes + seconds);
  }

  /** A local time that is skipped or repeated counts by the offset before the change, as ECMAScript says. */
  timeOfLocal(localMs: number): number {
    const offsets = [this.offsetMsAt(localMs - dayMs), this.offsetMsAt(localMs + dayMs)];
    return localMs - (offsets.find((offsetMs) => this.offsetMsAt(localMs - offsetMs) === offsetMs) ?? offsets[0]!);
  }
}
