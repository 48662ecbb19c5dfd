/**
 * The rules by which a hunt judges how an app learns, and what a baseline run has to say for each.
 *
 * The weights stay in Python, so the rules are computed there (sdk/python/orrery_trainer/flower_app/audit.py).
 * Only `resume` spans the lives of a server, and is in resume.ts.
 */
import * as Schema from 'effect/Schema';
import { CountSchema } from '../../authoring/protocols/define.ts';
import { described } from '../../authoring/protocols/schemas/quantities.ts';

/** The property of each rule. */
export const ruleNames = {
  movement: 'the model moves',
  aggregation: "the next model is the same function of its round's replies",
  order: 'the order of replies does not matter',
  rejoin: 'a node that returns is asked again',
  recovery: 'the model recovers once faults have healed',
  resume: 'a restarted server resumes from the model of its round',
} as const;

/** A key of `flower.rules`. */
export type Rule = keyof typeof ruleNames;

const optional = <S extends Schema.Top>(schema: S, about: string) => described(Schema.optionalKey(schema), about);
const Rounds = Schema.Int.check(Schema.isGreaterThanOrEqualTo(1));
const Positive = Schema.Finite.check(Schema.isGreaterThan(0));

/** `flower.rules`. */
export const RuleSwitches = Schema.Struct({
  movement: optional(Schema.Boolean, 'The run without faults changes the model that it sends for training.'),
  aggregation: optional(
    Schema.Boolean,
    "Each new model is the same function of its round's replies: a mean, weighted mean, median or trimmed mean of " +
      'weights or updates, with a server rate and momentum, or a linear combination. Noise grows as replies get fewer. ' +
      'A round may keep its model. Turn it off for a strategy that reuses old replies on purpose.',
  ),
  order: optional(
    Schema.Boolean,
    'The ServerApp, run again on the same replies in another order, reaches the same models. Strategies that select ' +
      'replies, or mix one after another into the model, are exempt.',
  ),
  rejoin: optional(Schema.Boolean, 'No online node is left out of all of the last rounds. It needs three rounds.'),
  recovery: optional(
    Schema.Boolean,
    'The model moves again once all nodes reply. One with a single weight matrix that comes to rest without faults ' +
      'must not come to rest elsewhere, unless its clients keep no state and their updates fade.',
  ),
  resume: optional(
    Schema.Boolean,
    'With `serverRestarts`, a server that starts again from older or other weights repeats the rounds that they lack.',
  ),
});

const Law = Schema.Struct({
  of: described(Schema.Array(Schema.String), 'The aggregates that fit the replies; empty if no known one does.'),
  keep: optional(Schema.Finite, 'The factor of the last model; 0 if left out.'),
  rate: optional(Schema.Finite, 'The factor of the aggregate; 1 if left out.'),
  momentum: optional(Schema.Finite, "The factor of the model's last step."),
  summed: optional(Positive, 'What divides `rate` for the aggregate `sum`.'),
  noise: optional(
    Schema.Struct({
      scale: described(Positive, 'Its standard deviation.'),
      gain: described(Positive, 'The share of a large shift of all replies that reaches the model.'),
      samples: described(Positive, 'The number of values from which `scale` is estimated.'),
    }),
    'The noise that the server adds.',
  ),
});

const Rest = Schema.Struct({
  at: described(Schema.Array(Schema.Finite), 'A projection of the last model.'),
  radius: described(Positive, 'The distance that counts as the same place.'),
  within: described(Rounds, 'The rounds in which the model covers three quarters of its way.'),
});

/** What a baseline run has learned. A rule that is left out does not apply. */
export const Baseline = Schema.Struct({
  nodes: described(CountSchema, 'The number of SuperNodes. With another one, `noise` and `rest` do not apply.'),
  replies: optional(CountSchema, 'The fewest replies of a round.'),
  aggregation: optional(Law, 'How the next model follows from the replies.'),
  order: optional(Schema.Literal(true), 'The order of replies did not matter.'),
  rejoin: optional(
    Schema.Struct({
      within: described(Rounds, 'The rounds in which an online node must be asked.'),
      asked: optional(CountSchema, 'The nodes of a round, if each round asks all.'),
    }),
    'How nodes are chosen.',
  ),
  recovery: optional(Schema.Struct({ rest: optional(Rest, 'Where the model comes to rest.') }), 'Each round moved it.'),
  resume: optional(
    Schema.Struct({
      rounds: described(Rounds, 'Its rounds.'),
      arrays: described(CountSchema, 'The arrays of its model.'),
    }),
    'The training that a restarted server must complete.',
  ),
});
export type Baseline = typeof Baseline.Type;

/** `flower.baseline`, in which a hunt also states what the baseline run was seeded with. */
export const SeededBaseline = Schema.Struct({
  ...Baseline.fields,
  seed: optional(CountSchema, 'The `flower.seed` of that run. With another one, `noise` and `rest` do not apply.'),
});

/**
 * What still holds with so many nodes, and with this `flower.seed`. Shrinking removes nodes, which changes every
 * client's data. Another seed may change the data and the first model.
 */
export function fitBaseline(baseline: typeof SeededBaseline.Type, nodes: number, seed = baseline.seed): Baseline {
  const isSameSeed = baseline.seed === undefined || seed === baseline.seed;
  if (nodes === baseline.nodes && isSameSeed) return baseline;

  const { aggregation, recovery, replies = nodes } = baseline;
  return {
    ...baseline,
    replies: Math.min(replies, nodes),
    ...(aggregation?.noise && { aggregation: { of: [] } }),
    ...(recovery && { recovery: {} }),
  };
}
