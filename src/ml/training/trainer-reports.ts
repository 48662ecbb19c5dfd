/** What a trainer may say about a training or an evaluation, beside its weights. */
import * as Schema from 'effect/Schema';
import type { HeldOutScores } from './held-out-scores.ts';

const ownMetricsMax = 32;
const metricName = /^(?!__proto__$)[\w@./+-][\w@./+ -]{0,63}$/u;

/** A trainer's own measures by name, such as an AUC. */
export const OwnMetrics = Schema.Record(Schema.String, Schema.Finite).check(
  Schema.makeFilter((metrics) => {
    const names = Object.keys(metrics);
    if (names.length > ownMetricsMax) return `expected at most ${ownMetricsMax} metrics`;
    return names.every((name) => metricName.test(name)) || 'a name has 1 to 64 letters, digits, spaces or _@./+-';
  }),
);

/** The tokens over which a language model's loss and accuracy are means. The bound keeps the sum of all sites exact. */
export const ScoredTokens = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 1e11 }));

/** The keys that both replies have. A null is a measure that the trainer does not take. */
export const Reported = Schema.Struct({
  loss: Schema.NullOr(Schema.Finite),
  accuracy: Schema.optionalKey(Schema.NullOr(Schema.Finite.check(Schema.isBetween({ minimum: 0, maximum: 1 })))),
  samples: Schema.optionalKey(Schema.Unknown),
  scoredTokens: Schema.optionalKey(ScoredTokens),
  metrics: Schema.optionalKey(OwnMetrics),
});

/** Only an evaluation that asked for them has `HeldOutScores`. */
export type TrainerReport = Partial<HeldOutScores> & {
  readonly loss: number;
  readonly accuracy: number;
  /** The trainer's own count, or −1 if that is no finite number. No bound has been applied to it. */
  readonly samples?: number;
  readonly scoredTokens?: number;
  readonly metrics?: typeof OwnMetrics.Type;
  /** The measures that the trainer did not take. They are 0 here. */
  readonly unmeasured?: readonly ('loss' | 'accuracy')[];
};

export function reportOf(reply: typeof Reported.Type): TrainerReport {
  const { loss, accuracy, samples, scoredTokens, metrics } = reply;
  const unmeasured = (['loss', 'accuracy'] as const).filter((name) => typeof reply[name] !== 'number');
  return {
    loss: loss ?? 0,
    accuracy: accuracy ?? 0,
    ...(samples !== undefined && { samples: Number.isFinite(samples) ? Number(samples) : -1 }),
    ...(scoredTokens !== undefined && { scoredTokens }),
    ...(metrics !== undefined && { metrics }),
    ...(unmeasured.length > 0 && { unmeasured }),
  };
}
