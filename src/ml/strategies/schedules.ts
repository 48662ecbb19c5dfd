/** Learning rates that change from round to round, as PyTorch's schedulers change them from epoch to epoch. */
import * as Schema from 'effect/Schema';
import { cos, pow } from '../../kernel/arithmetic.ts';
import type { optimizerNames } from '../training/optimizer.ts';

const pi = 3.141_592_653_589_793;

const Rounds = Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 1_000_000 }));
const Factor = Schema.Finite.check(Schema.isBetween({ minimum: 0, maximum: 1 }));
const warmup = Schema.optionalKey(Rounds).annotateKey({ description: 'Rounds in which the rate rises evenly before the schedule begins.' });

export const Schedule = Schema.Union([
  Schema.Struct({ name: Schema.Literals(['constant', 'inverse-sqrt']), warmup }),
  Schema.Struct({ name: Schema.Literal('exponential'), factor: Factor, warmup }),
  Schema.Struct({ name: Schema.Literal('step'), factor: Factor, every: Rounds, warmup }),
  Schema.Struct({
    name: Schema.Literals(['cosine', 'linear']),
    to: Schema.optionalKey(Factor).annotateKey({ description: 'The factor at the end; 0 where it is left out.' }),
    rounds: Schema.optionalKey(Rounds).annotateKey({ description: 'Its length with the warm-up; by default that of the training.' }),
    warmup,
  }),
]);
export type Schedule = typeof Schedule.Type;

/** What a rate is multiplied by in a round, counted from 1, of a training of `rounds`. */
export function factorOf(schedule: Schedule | undefined, round: number, rounds: number): number {
  if (schedule === undefined) return 1;
  const rising = schedule.warmup ?? 0;
  if (round <= rising) return round / rising;
  const past = round - rising - 1;
  switch (schedule.name) {
    case 'constant':
      return 1;
    case 'inverse-sqrt':
      return 1 / Math.sqrt(past + 1);
    case 'exponential':
      return power(schedule.factor, past);
    case 'step':
      return power(schedule.factor, Math.floor(past / schedule.every));
    case 'cosine':
    case 'linear': {
      const progress = Math.min(1, past / Math.max(1, (schedule.rounds ?? rounds) - rising));
      const left = schedule.name === 'linear' ? 1 - progress : (1 + cos(pi * progress)) / 2;
      return left + (1 - left) * (schedule.to ?? 0);
    }
  }
}

const power = (factor: number, times: number): number => (times === 0 ? 1 : factor && pow(factor, times));

/** The options of a training that say how a worker trains. */
export interface LocalOptions {
  readonly rounds: number;
  readonly localEpochs: number;
  readonly batch: number;
  readonly rate: number;
  readonly momentum: number;
  readonly rateSchedule?: Schedule;
  readonly optimizer?: (typeof optimizerNames)[number];
  readonly weightDecay?: number;
}

export type Hyperparameters = Pick<LocalOptions, 'batch' | 'rate' | 'momentum' | 'optimizer' | 'weightDecay'> & { readonly epochs: number };

/** How a worker trains in a round, as `learning/train` is told. */
export function hyperparametersOf(options: LocalOptions, round: number): Hyperparameters {
  const { localEpochs: epochs, batch, momentum, optimizer, weightDecay } = options;
  const rate = options.rate * factorOf(options.rateSchedule, round, options.rounds);
  return { epochs, batch, rate, momentum, ...(optimizer && { optimizer }), ...(weightDecay !== undefined && { weightDecay }) };
}
