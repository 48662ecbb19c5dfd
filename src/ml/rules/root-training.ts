/**
 * How the committee learns the root update of FLTrust, as data: its samples, and the options by which workers train.
 */
import * as Schema from 'effect/Schema';
import { Schedule } from '../strategies/schedules.ts';
import { optimizerNames } from '../training/optimizer.ts';

const Count = Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 1_000_000 }));

export const RootTraining = Schema.Struct({
  /** The root data set; null for the quadratic model. */
  data: Schema.NullOr(Schema.Struct({ blob: Schema.String, bytes: Schema.Int })),
  samples: Count,
  rounds: Count,
  localEpochs: Count,
  /** Replaces `localEpochs`. */
  localSteps: Schema.optionalKey(Count),
  batch: Count,
  rate: Schema.Finite,
  momentum: Schema.Finite,
  rateSchedule: Schema.optionalKey(Schedule),
  optimizer: Schema.optionalKey(Schema.Literals(optimizerNames)),
  weightDecay: Schema.optionalKey(Schema.Finite),
});
export type RootTraining = typeof RootTraining.Type;
