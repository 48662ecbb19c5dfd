/** The part of a hunt's results that the explorer shows. The keys are those of hunt.json. */
import * as Schema from 'effect/Schema';

const Count = Schema.Int.check(Schema.isGreaterThanOrEqualTo(0));

/** The failed runs of one shape. A failure that no run has shown has a `command` in place of a `firstSeed`. */
const Failure = Schema.Struct({
  shape: Schema.String,
  verdict: Schema.String,
  property: Schema.String,
  message: Schema.String,
  runs: Count,
  firstSeed: Schema.optionalKey(Count),
  command: Schema.optionalKey(Schema.String),
});

export const HuntSummary = Schema.Struct({
  seeds: Schema.String,
  interrupted: Schema.Boolean,
  scenarios: Schema.Array(
    Schema.Struct({
      name: Schema.String,
      file: Schema.String,
      set: Schema.Array(Schema.String),
      runs: Count,
      failures: Schema.Array(Failure),
      /** Each `sometimes` that held in no run, and each fault that hit in none. */
      never: Schema.Array(Schema.String),
    }),
  ),
});
export type HuntSummary = typeof HuntSummary.Type;
