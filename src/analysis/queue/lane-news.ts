/**
 * The format in which a *lane*, one process of a guided search, reports through a queue's database. A failure that it
 * has found travels as the text of its scenario.
 *
 * Everything that is read back passes the schema: any program with the queue's password may have written it.
 */
import * as Schema from 'effect/Schema';
import { limits } from '../../kernel/limits.ts';
import { truncated } from '../../kernel/text/plain-words.ts';
import type { LaneNews } from '../hunt/guided/lane-messages.ts';
import { VerdictClassSchema } from '../results/entry.ts';
import { Evidence } from '../results/evidence.ts';
import { FailureSketch } from '../results/story.ts';

/** Maximum characters of one row. Quoting can double the size of a corpus. */
export const newsLettersMax = 3 * limits.corpusBytesMax;

const Count = Schema.Int.check(Schema.isGreaterThanOrEqualTo(0));
const Counts = Schema.Record(Schema.String, Count);
const Names = Schema.Array(Schema.String);

const Tally = Schema.Struct({
  runs: Count,
  wholeRuns: Count,
  resumedRuns: Count,
  unconfirmed: Count,
  firstUnconfirmed: Schema.String,
  events: Count,
  strategies: Schema.Record(Schema.String, Schema.Struct({ runs: Count, events: Count, situations: Count })),
  situations: Count,
  situationsMetOnce: Count,
  curve: Schema.Array(Schema.Struct({ runs: Count, situations: Count })),
  faultsMax: Count,
  faultKinds: Schema.Record(Schema.String, Schema.Struct({ there: Count, hit: Count })),
  sometimes: Counts,
  idleFaults: Names,
  unexercised: Names,
  evidence: Evidence,
  inputs: Schema.Record(Schema.String, Counts),
  failures: Counts,
  knownFailures: Schema.optionalKey(Counts),
  bounds: Schema.String,
  areBoundsAssumed: Schema.Boolean,
});

const Fact = Schema.Struct({ sequence: Schema.Int, at: Schema.Finite, node: Schema.String, words: Schema.String });

const Find = Schema.Struct({
  verdict: VerdictClassSchema,
  finding: Schema.Struct({
    class: VerdictClassSchema,
    property: Schema.String,
    at: Schema.Finite,
    node: Schema.String,
    event: Schema.Int,
    message: Schema.String,
    facts: Schema.Array(Fact),
  }),
  cause: Schema.String,
  shape: Schema.String,
  seed: Count,
  faults: Count,
  run: Count,
  text: Schema.String,
  sketch: Schema.optional(FailureSketch),
});

const QueuedNews = Schema.Union([
  Schema.Struct({
    kind: Schema.Literal('report'),
    tally: Tally,
    situations: Schema.Array(Count),
    find: Schema.NullOr(Find),
    corpus: Schema.NullOr(Schema.String.check(Schema.isMaxLength(limits.corpusBytesMax))),
    processorSeconds: Schema.Finite,
  }),
  Schema.Struct({ kind: Schema.Literal('refused'), message: Schema.String }),
  Schema.Struct({ kind: Schema.Literal('aborted'), message: Schema.String }),
  Schema.Struct({ kind: Schema.Literal('lost'), lost: Schema.String }),
]);
export type QueuedNews = typeof QueuedNews.Type;

/** The JSON of the keys that the schema has. */
export function newsText(news: LaneNews): string {
  return JSON.stringify(Schema.encodeSync(QueuedNews)(news));
}

/** The news of a text, or what is wrong with it, as the end of a sentence. */
export function readNews(text: string): QueuedNews | string {
  try {
    return Schema.decodeUnknownSync(QueuedNews)(JSON.parse(text));
  } catch (error) {
    return `cannot be read: ${truncated(String(error).replaceAll(/\s+/gu, ' '), 200)}`;
  }
}
