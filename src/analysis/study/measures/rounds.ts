/**
 * Measures over the rounds of a run: how many, how long, and what each cost.
 *
 * Costs are taken between the first opening of a round and the first observation of the last closed one, so that
 * joining and handing out data, which happen once, do not distort short runs. Bytes are what links were charged: whole
 * frames with blobs, envelopes and signatures.
 */
import * as Schema from 'effect/Schema';
import type { ProgressDefinition } from '../../../authoring/actors/system.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { Observation } from '../../../kernel/properties.ts';
import { microsPerSecond } from '../../../kernel/time.ts';
import type { LooseSchema } from '../../../scenario/words.ts';
import type { Counters } from '../../../simulator/watching/recorder.ts';
import { bytesSent, bytesWords, refuseUnknownMessage } from './bytes.ts';
import type { MeasureWatch, StudyMeasure } from './define.ts';

/** The schema of measures without parameters. */
export const noParameters = Schema.Struct({}) as unknown as LooseSchema;

/** What was spent up to some moment. */
interface Spent {
  readonly us: number;
  readonly bytes: number;
  readonly messages: number;
}

type Per = 'round' | 'run';

/** Watches from the first opened round to the last closed one, and gives what was spent in between. */
class RoundsSpan implements MeasureWatch {
  readonly #progress: ProgressDefinition | undefined;
  readonly #take: (spent: Spent) => number;
  readonly #per: Per;
  readonly #parameters: ValueMap;
  #from: Spent | undefined;
  #to: Spent | undefined;
  readonly #closed = new Set<number>();

  constructor(
    progress: ProgressDefinition | undefined,
    take: (spent: Spent) => number,
    per: Per,
    parameters: ValueMap,
  ) {
    this.#progress = progress;
    this.#per = per;
    this.#parameters = parameters;
    this.#take = take;
  }

  observe({ kind, at, data, honest }: Observation, counters: Readonly<Counters>): void {
    const { opened, closed, field } = this.#progress ?? {};
    if (!honest || field === undefined || (kind !== opened && kind !== closed)) return;
    const round = data[field];
    if (typeof round !== 'number') return;
    const spent = (): Spent => ({ us: at, bytes: bytesSent(counters, this.#parameters), messages: counters.messages });
    if (kind === opened) {
      this.#from ??= spent();
    } else if (!this.#closed.has(round)) {
      this.#closed.add(round);
      this.#to = spent();
    }
  }

  end(): number | null {
    if (this.#from === undefined || this.#to === undefined) return null;
    return (this.#take(this.#to) - this.#take(this.#from)) / (this.#per === 'round' ? this.#closed.size : 1);
  }
}

const overRounds =
  (per: Per) =>
  (name: string, about: string, unit: string, take: (spent: Spent) => number): StudyMeasure => ({
    name,
    unit,
    isShare: false,
    parameters: noParameters,
    about: `${about} from the first opened round to the last closed one${per === 'round' ? ', by closed rounds' : ''}.`,
    start: (parameters, { progress }) => new RoundsSpan(progress, take, per, parameters),
  });
const aRound = overRounds('round');
const allRounds = overRounds('run');

const withoutKinds = (measure: StudyMeasure): StudyMeasure => ({
  ...measure,
  parameters: Schema.Struct(bytesWords),
  refuse: refuseUnknownMessage,
});

export const roundMeasures: readonly StudyMeasure[] = [
  {
    name: 'rounds',
    about: 'Rounds that were closed.',
    unit: 'rounds',
    isShare: false,
    worksDirectly: true,
    parameters: noParameters,
    start: () => ({ end: ({ outcome }) => outcome.rounds }),
  },
  aRound('seconds-a-round', 'Virtual time', 's', ({ us }) => us / microsPerSecond),
  withoutKinds(aRound('bytes-a-round', 'Bytes that links were charged', 'B', ({ bytes }) => bytes)),
  aRound('messages-a-round', 'Messages that were delivered', 'messages', ({ messages }) => messages),
  allRounds('seconds-of-rounds', 'Virtual time', 's', ({ us }) => us / microsPerSecond),
  withoutKinds(allRounds('bytes-of-rounds', 'Bytes that links were charged', 'B', ({ bytes }) => bytes)),
];
