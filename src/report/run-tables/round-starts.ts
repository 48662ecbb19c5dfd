/** Finds when each round began, so that a chart by round can mark what happened at a time. */
import type { ProgressDefinition, SeenObservation } from '../../authoring/actors/system.ts';
import type { Micros } from '../../kernel/time.ts';
import { numberIn, type RunReader } from './reading.ts';

/** The first opening of a round. */
export interface RoundStart {
  readonly round: number;
  readonly atUs: Micros;
}

/** Collects the starts of rounds, in the order of time and of rounds. A round that is opened again counts once. */
export class RoundStarts implements RunReader {
  readonly starts: RoundStart[] = [];
  readonly #progress: ProgressDefinition | undefined;

  constructor(progress: ProgressDefinition | undefined) {
    this.#progress = progress;
  }

  observation({ at, kind, data }: SeenObservation): void {
    if (kind !== this.#progress?.opened) return;
    const round = numberIn(data, this.#progress.field);
    if (round !== undefined && round > (this.starts.at(-1)?.round ?? 0)) this.starts.push({ round, atUs: at });
  }
}
