/**
 * The record of one run in the ledger of results (ledger.ts). It has the run's key, and its *figures*: how it ended,
 * its counts and its measures.
 *
 * A run is identified by code, scenario and seed, all of them known before it begins, so that a study or a hunt can ask
 * whether it was already executed. Parameters are part of the scenario's digest. What is read back from a file is
 * validated against the schema here, since a ledger may come from elsewhere or be damaged.
 */
import * as Schema from 'effect/Schema';
import { exitCodes, type VerdictClass } from '../../judge/verdict.ts';
import { Evidence } from './evidence.ts';
import { FailureSketch } from './story.ts';

const Digest = Schema.String.check(Schema.isPattern(/^[0-9a-f]{64}$/u));
/** A SHA-256, or the fingerprint of 128 bits that a hunt keeps of a run that did not fail. */
const TraceDigest = Schema.String.check(Schema.isPattern(/^(?:[0-9a-f]{32}){1,2}$/u));
const Count = Schema.Int.check(Schema.isGreaterThanOrEqualTo(0));
const Classes = Object.keys(exitCodes) as VerdictClass[];
export const VerdictClassSchema = Schema.Literals(Classes);

/** Identifies a run before it is executed. */
export interface RunKey {
  /** Digest of the code, `codeId` of scenario/identity. */
  readonly code: string;
  /**
   * Digest of the scenario with its parameters, roles and data. For a study's run, the scenario as it was resolved,
   * `scenarioId` of scenario/identity; for a hunt's run, as it was written, `HuntScenario.digest` of
   * analysis/hunt/work.
   */
  readonly scenario: string;
  readonly seed: number;
}

/** The fields of a finding that distinguish runs. */
const FindingEntry = Schema.Struct({
  class: VerdictClassSchema,
  property: Schema.String,
  message: Schema.String,
  /** Only on the first finding of a run that a hunt has confirmed. */
  sketch: Schema.optionalKey(FailureSketch),
});

/** Figures of a run by name; null where the run produced no value. */
const Figures = Schema.Record(Schema.String, Schema.NullOr(Schema.Finite));

/** A value of a measure: its round, if it has one, and the microseconds and bytes since the first round began. */
const CurvePoint = Schema.Tuple([Schema.NullOr(Schema.Finite), Schema.Finite, Schema.Finite, Schema.Finite]);
export type CurvePoint = typeof CurvePoint.Type;

/** The values of a measure through a run. `round` is the round that the run's figure of this measure describes. */
const Curve = Schema.Struct({ round: Schema.NullOr(Schema.Finite), points: Schema.Array(CurvePoint) });
export type Curve = typeof Curve.Type;

/** How often something happened, by name. */
const Counts = Schema.Record(Schema.String, Count);

/** Faults of one kind in one run: how many there were, and how many of them hit something. */
const KindOfFault = Schema.Struct({ there: Count, hit: Count });

/** A run's coverage of one role's chart, as host/intent packs it. */
const RoleSeen = Schema.Struct({
  taken: Schema.String.check(Schema.isPattern(/^(?:[0-9a-f]{2})*$/u)),
  answers: Schema.String.check(Schema.isPattern(/^(?:[0-9a-f]{2})*$/u)),
  points: Counts,
  saves: Schema.Array(Schema.String),
});

/** A run that completed, or that was started and lost. */
export const LedgerEntry = Schema.Struct({
  code: Digest,
  scenario: Digest,
  seed: Count,
  /** `lost`: the process that executed the run died, hung or ran out of memory; it may be tried again. */
  verdict: Schema.Literals([...Classes, 'lost']),
  /** Null where the run produced no trace. */
  trace: Schema.NullOr(TraceDigest),
  /** The hash of the trace without its header (see judge/trace). */
  traceWithoutHeader: Schema.NullOr(TraceDigest),
  /** The run's id, twelve hexadecimal digits. */
  id: Schema.String.check(Schema.isPattern(/^[0-9a-f]{12}$/u)),
  events: Count,
  virtualUs: Count,
  wallSeconds: Schema.Finite.check(Schema.isGreaterThanOrEqualTo(0)),
  /** How often the run was begun. */
  attempts: Count,
  findings: Schema.Array(FindingEntry),
  /** The shape of the most severe finding, as judge/failure-shape writes it; null where nothing was found. */
  shape: Schema.NullOr(Schema.String),
  /** How often each fault hit, by its id. */
  faultHits: Counts,
  /** How often each `sometimes` held. */
  sometimes: Counts,
  /** Invariants whose antecedent never fired. */
  unexercised: Schema.Array(Schema.String),
  faultKinds: Schema.Record(Schema.String, KindOfFault),
  /** Coverage of the charts by role; empty where it was not recorded. */
  intent: Schema.Record(Schema.String, RoleSeen),
  measures: Figures,
  /** Missing for a run without a result, and for those of ledgers before version 4. */
  evidence: Schema.optionalKey(Evidence),
  /** By the names of `measures`. Only a study's runs have curves, and none in ledgers before version 5. */
  curves: Schema.optionalKey(Schema.Record(Schema.String, Curve)),
});
export type LedgerEntry = typeof LedgerEntry.Type;

/** `fail after 120 events`. */
export const endWordsOf = ({ verdict, events }: LedgerEntry): string => `${verdict} after ${events} events`;

/** Marks an entry as nondeterministic. */
export function asNondeterministic(entry: LedgerEntry, message: string): LedgerEntry {
  const findings = [{ class: 'nondeterministic', property: '', message }] as const;
  return { ...entry, verdict: 'nondeterministic', findings, shape: 'nondeterministic' };
}

/** Fields that are stored as JSON in a row. */
export const jsonFields = [
  'findings',
  'faultHits',
  'sometimes',
  'unexercised',
  'faultKinds',
  'intent',
  'measures',
] as const;

/** One row of the table, as SQLite gives it. */
const LedgerRow = Schema.Struct({
  ...LedgerEntry.fields,
  findings: Schema.String,
  faultHits: Schema.String,
  sometimes: Schema.String,
  unexercised: Schema.String,
  faultKinds: Schema.String,
  intent: Schema.String,
  measures: Schema.String,
  evidence: Schema.NullOr(Schema.String),
  curves: Schema.NullOr(Schema.String),
});

export type LedgerRow = typeof LedgerRow.Type;

const decodeRow = Schema.decodeUnknownSync(LedgerRow, { onExcessProperty: 'error' });
export const decodeEntry = Schema.decodeUnknownSync(LedgerEntry, { onExcessProperty: 'error' });

/** The entry of a row. Throws when the row is not what a ledger of this version holds. */
export function entryOfRow(row: unknown): LedgerEntry {
  const { evidence, curves, ...plain } = decodeRow(row);
  const fromJson = Object.fromEntries(jsonFields.map((field) => [field, JSON.parse(plain[field]) as unknown]));
  return decodeEntry({
    ...plain,
    ...fromJson,
    ...(evidence !== null && { evidence: JSON.parse(evidence) }),
    ...(curves !== null && { curves: JSON.parse(curves) }),
  });
}

/** The row of an entry. */
export function rowOfEntry(entry: LedgerEntry): LedgerRow {
  const toJson = Object.fromEntries(jsonFields.map((field) => [field, JSON.stringify(entry[field])]));
  const evidence = entry.evidence === undefined ? null : JSON.stringify(entry.evidence);
  const curves = entry.curves === undefined ? null : JSON.stringify(entry.curves);
  return { ...entry, evidence, curves, ...(toJson as Record<(typeof jsonFields)[number], string>) };
}
