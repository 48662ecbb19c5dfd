/**
 * Measures that count: observations of a kind, refusals, events, messages, time, and whether it passed.
 *
 * `{ measure: count, with: { of: leader-elected } }` counts what honest nodes recorded.
 */
import * as Schema from 'effect/Schema';
import type { Measure } from '../../../authoring/protocols/define.ts';
import { findMeasure, readMeasuredValue } from '../../../authoring/protocols/named-measures.ts';
import { microsPerSecond } from '../../../kernel/time.ts';
import { nearestWord } from '../../../scenario/nearest-word.ts';
import type { LooseSchema } from '../../../scenario/words.ts';
import type { MeasureWatch, StudyMeasure } from './define.ts';
import { noParameters } from './rounds.ts';

type Ended = Parameters<MeasureWatch['end']>[0];

const atTheEnd = (name: string, about: string, unit: string, take: (ended: Ended) => number): StudyMeasure => ({
  name,
  about,
  unit,
  isShare: false,
  parameters: noParameters,
  start: () => ({ end: take }),
});

/** The name of the measure that counts observations. */
export const countMeasure = 'count';

/** Counts observations of one kind. */
class KindCount implements MeasureWatch {
  readonly #kind: string;
  #count = 0;

  constructor(kind: string) {
    this.#kind = kind;
  }

  observe({ kind, honest }: Parameters<NonNullable<MeasureWatch['observe']>>[0]): void {
    if (honest && kind === this.#kind) this.#count += 1;
  }

  end(): number {
    return this.#count;
  }
}

function meanOf(measure: Measure, fromRound: number | undefined): MeasureWatch {
  const { kind, roundField = '' } = measure;
  let sum = 0;
  let count = 0;
  return {
    observe(observation) {
      const value =
        observation.honest && observation.kind === kind ? readMeasuredValue(measure, observation.data) : undefined;
      const isTooEarly = fromRound !== undefined && Number(observation.data[roundField]) < fromRound;
      if (typeof value === 'number' && !isTooEarly) [sum, count] = [sum + value, count + 1];
    },
    end: ({ outcome }) => (count === 0 || outcome.withheld?.[kind] ? null : sum / count),
  };
}

/** Checks that the parameter `of` names a kind of observation. */
export const refuseUnknownKind: NonNullable<StudyMeasure['refuse']> = ({ of }, { records }) => {
  if (records.has(String(of))) return undefined;
  const nearest = nearestWord(String(of), records.keys());
  return { message: `no role records "${String(of)}"`, ...(nearest === undefined ? {} : { nearest }) };
};

export const countMeasures: readonly StudyMeasure[] = [
  {
    name: 'passed',
    about: 'Whether the run passed: every expectation of its scenario came true. Always in the table.',
    unit: 'share of runs',
    isShare: true,
    worksDirectly: true,
    parameters: noParameters,
    start: () => ({ end: (_, passed) => (passed ? 1 : 0) }),
  },
  {
    name: countMeasure,
    about: 'How often honest nodes recorded a kind of observation: with { of }.',
    unit: 'times',
    isShare: false,
    worksDirectly: true,
    parameters: Schema.Struct({ of: Schema.String }) as unknown as LooseSchema,
    refuse: refuseUnknownKind,
    start: ({ of }) => new KindCount(String(of)),
  },
  {
    name: 'mean-of',
    about:
      'The mean of all values that honest nodes reported for a measure, in its unit: with { of }, or { of, fromRound }.',
    unit: '',
    isShare: false,
    worksDirectly: true,
    bounds: {},
    parameters: Schema.Struct({
      of: Schema.String,
      fromRound: Schema.optionalKey(Schema.Int.check(Schema.isGreaterThanOrEqualTo(1))),
    }),
    refuse({ of, fromRound }, { measures }) {
      const measure = findMeasure(measures, String(of));
      if (fromRound !== undefined && measure !== undefined && measure.roundField === undefined) {
        return { message: `"${String(of)}" is not reported per round: remove fromRound` };
      }
      const reported = [...measures.values()]
        .filter(({ scorer, ofAdversary }) => (scorer ?? ofAdversary) === undefined)
        .map(({ name }) => name);
      if (reported.includes(String(of)) || measure?.entry !== undefined) return undefined;
      const nearest = nearestWord(String(of), reported);
      return { message: `no role reports a measure "${String(of)}"`, ...(nearest === undefined ? {} : { nearest }) };
    },
    start: ({ of, fromRound }, { measures }) =>
      meanOf(findMeasure(measures, String(of))!, fromRound as number | undefined),
  },
  atTheEnd(
    'rejected',
    'What nodes rejected: messages that they could not use, for any reason.',
    'times',
    ({ rejected }) => Object.values(rejected).reduce((sum, count) => sum + count, 0),
  ),
  atTheEnd('virtual-seconds', 'Virtual time of the whole run.', 's', ({ virtualUs }) => virtualUs / microsPerSecond),
  atTheEnd('events', 'Inputs that were given to nodes.', 'events', ({ events }) => events),
  atTheEnd('messages', 'Messages that were delivered.', 'messages', ({ messages }) => messages),
];
