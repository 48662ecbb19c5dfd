/**
 * Measures of learning against a threshold: in which round it was reached, and in how many runs.
 *
 * `{ measure: rounds-to, with: { of: accuracy, atLeast: 0.9 } }` gives the first round whose value meets the threshold,
 * over all honest nodes that report one, and nothing for a run that never reached it.
 */
import * as Schema from 'effect/Schema';
import type { Measure } from '../../../authoring/protocols/define.ts';
import { findMeasure, readMeasuredValue } from '../../../authoring/protocols/named-measures.ts';
import { present } from '../../../kernel/assert.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { Observation } from '../../../kernel/properties.ts';
import { microsPerSecond, type Micros } from '../../../kernel/time.ts';
import { nearestWord } from '../../../scenario/nearest-word.ts';
import type { Registry } from '../../../scenario/registry.ts';
import type { Counters } from '../../../simulator/watching/recorder.ts';
import { bytesSent, bytesWords, refuseUnknownMessage } from './bytes.ts';
import { refuseUnknownKind } from './counts.ts';
import { NamedReadings, roundFieldOf } from './curves.ts';
import type { MeasureWatch, StudyMeasure } from './define.ts';
import { Spending } from './spending.ts';

const bounds = ['atLeast', 'atMost'] as const;
const thresholdWords = {
  of: Schema.String,
  atLeast: Schema.optionalKey(Schema.Finite),
  atMost: Schema.optionalKey(Schema.Finite),
} as const;
const Threshold = Schema.Struct(thresholdWords);

function refuse(parameters: ValueMap, registry: Registry): ReturnType<NonNullable<StudyMeasure['refuse']>> {
  const measureName = String(parameters['of']);
  const byRound = [...registry.measures.values()]
    .filter((measure) => roundFieldOf(measure) !== undefined)
    .map(({ name }) => name);
  const measure = findMeasure(registry.measures, measureName);
  if (measure === undefined || roundFieldOf(measure) === undefined) {
    const nearest = nearestWord(measureName, byRound);
    return {
      message: `no measure "${measureName}" is reported per round`,
      ...(nearest === undefined ? {} : { nearest }),
    };
  }
  const given = bounds.filter((bound) => parameters[bound] !== undefined);
  return given.length === 1 ? undefined : { message: 'expected exactly one of atLeast and atMost' };
}

/** When a value was first within the bound. */
interface Reached {
  readonly round: number;
  readonly atUs: Micros;
  readonly bytes: number;
}

/** Remembers the first round whose value is within the bound. */
class FirstRound implements MeasureWatch {
  readonly #measure: Measure;
  readonly #parameters: ValueMap;
  readonly #give: (reached: Reached | null) => number | null;
  /** When the latest observation of the kind `after` was made. */
  #fromUs: Micros = 0;
  #reached: Reached | null = null;
  /** The values by round. They decide if no node has reported the measure itself, as for a pooled one. */
  readonly #pooled: NamedReadings;
  #isReported = false;

  constructor(
    measure: Measure,
    parameters: ValueMap,
    give: (reached: Reached | null) => number | null,
    registry: Registry,
  ) {
    this.#pooled = new NamedReadings(measure.name, registry, new Spending(registry, parameters));
    this.#measure = measure;
    this.#parameters = parameters;
    this.#give = give;
  }

  observe(observation: Observation, counters: Readonly<Counters>): void {
    const { kind, at, data, honest } = observation;
    if (!this.#isReported) this.#pooled.observe(observation, counters);
    if (honest && kind === this.#parameters['after']) this.#fromUs = at;
    if (!honest || kind !== this.#measure.kind) return;
    const round = data[this.#measure.roundField ?? ''];
    const value = readMeasuredValue(this.#measure, data);
    if (typeof round !== 'number' || typeof value !== 'number') return;
    this.#isReported = true;
    if (!this.#reaches(value)) return;
    if (this.#reached !== null && round >= this.#reached.round) return;
    this.#reached = { round, atUs: at - this.#fromUs, bytes: bytesSent(counters, this.#parameters) };
  }

  #reaches(value: number): boolean {
    const { atLeast, atMost } = this.#parameters;
    return typeof atLeast === 'number' ? value >= atLeast : value <= Number(atMost);
  }

  end({ outcome }: Parameters<MeasureWatch['end']>[0]): number | null {
    if (outcome.withheld?.[this.#measure.kind]) return null;
    const pooled = (this.#isReported ? [] : this.#pooled.list(outcome)).find(({ value }) => this.#reaches(value));
    if (pooled === undefined) return this.#give(this.#reached);
    return this.#give({ round: pooled.round!, atUs: pooled.spent.us - this.#fromUs, bytes: pooled.spent.bytes });
  }
}

function createStart(give: (reached: Reached | null) => number | null): StudyMeasure['start'] {
  return (parameters, registry) => {
    const measureName = String(parameters['of']);
    return new FirstRound(
      present(findMeasure(registry.measures, measureName), `the measure "${measureName}"`),
      parameters,
      give,
      registry,
    );
  };
}

export const thresholdMeasures: readonly StudyMeasure[] = [
  {
    name: 'rounds-to',
    about:
      'The first round in which a measure is at least, or at most, a value: with { of, atLeast } or { of, atMost }.',
    unit: 'rounds',
    isShare: false,
    worksDirectly: true,
    parameters: Threshold,
    refuse,
    start: createStart((reached) => reached?.round ?? null),
  },
  {
    name: 'seconds-to',
    about:
      'Virtual time until a measure is at least, or at most, a value: with { of, atLeast } or { of, atMost }. ' +
      'It counts from the beginning, or from the latest observation of the kind { after }.',
    unit: 's',
    isShare: false,
    parameters: Schema.Struct({ ...thresholdWords, after: Schema.optionalKey(Schema.String) }),
    refuse: ({ after, ...threshold }, registry) =>
      refuse(threshold, registry) ?? (after === undefined ? undefined : refuseUnknownKind({ of: after }, registry)),
    start: createStart((reached) => (reached === null ? null : reached.atUs / microsPerSecond)),
  },
  {
    name: 'bytes-to',
    about:
      'Bytes that links were charged until a measure is at least, or at most, a value: with { of, atLeast } or { of, atMost }.',
    unit: 'B',
    isShare: false,
    parameters: Schema.Struct({ ...thresholdWords, ...bytesWords }),
    refuse: (parameters, registry) => refuse(parameters, registry) ?? refuseUnknownMessage(parameters, registry),
    start: createStart((reached) => reached?.bytes ?? null),
  },
  {
    name: 'reached',
    about: 'Whether a measure ever was at least, or at most, a value: with { of, atLeast } or { of, atMost }.',
    unit: 'share of runs',
    isShare: true,
    worksDirectly: true,
    parameters: Threshold,
    refuse,
    start: createStart((reached) => (reached === null ? 0 : 1)),
  },
];
