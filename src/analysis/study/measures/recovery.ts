/**
 * Measures of recovery: how long after the first death of a node the others are back at work.
 *
 * Virtual time, from the moment of the first kill (or power cut) to the first honest node that observes the next
 * leader, or a closed round that no node had observed before. A run in which no node died, or in which no such
 * observation followed, has no such number.
 */
import type { Observation } from '../../../kernel/properties.ts';
import { microsPerSecond } from '../../../kernel/time.ts';
import type { Registry } from '../../../scenario/registry.ts';
import type { MeasureWatch, StudyMeasure } from './define.ts';
import { noParameters } from './rounds.ts';

/** A sign of progress: an observation kind, and the field whose value is new each time. */
type Sign = readonly [kind: string, field: string];

/** Waits for the first sign after the first death that has a new value. */
class AfterDeath implements MeasureWatch {
  readonly #fields: ReadonlyMap<string, string>;
  readonly #known = new Set<unknown>();
  #diedAt: number | undefined;
  #backAt: number | undefined;

  constructor(signs: readonly Sign[]) {
    this.#fields = new Map(signs);
  }

  observe({ kind, at, data, honest }: Observation): void {
    if (kind === 'world-killed') this.#diedAt ??= at;
    const field = this.#fields.get(kind);
    if (field === undefined || !honest) return;
    const value = data[field];
    if (this.#diedAt === undefined) this.#known.add(value);
    else if (!this.#known.has(value)) this.#backAt ??= at;
  }

  end(): number | null {
    if (this.#diedAt === undefined || this.#backAt === undefined) return null;
    return (this.#backAt - this.#diedAt) / microsPerSecond;
  }
}

const afterDeath = (name: string, about: string, signsOf: (registry: Registry) => readonly Sign[]): StudyMeasure => ({
  name,
  about,
  unit: 's',
  isShare: false,
  parameters: noParameters,
  start: (_, registry) => new AfterDeath(signsOf(registry)),
});

export const recoveryMeasures: readonly StudyMeasure[] = [
  afterDeath(
    'seconds-to-leader',
    'Virtual time from the first death of a node to the next elected leader.',
    ({ systems }) =>
      systems.flatMap(({ leadership }): Sign[] =>
        leadership === undefined ? [] : [[leadership.begun, leadership.term]],
      ),
  ),
  afterDeath(
    'seconds-to-round',
    'Virtual time from the first death of a node to the next closed round.',
    ({ progress }) => (progress === undefined ? [] : [[progress.closed, progress.field]]),
  ),
];
