/**
 * Reads the parts of a scenario that a report needs, from the header of a trace.
 *
 * A stored run may come from an untrusted source, so the parts are validated before use; additions of later
 * versions are ignored.
 */
import * as Schema from 'effect/Schema';
import type { Fault } from '../../faults/faults.ts';
import type { Value } from '../../kernel/codec.ts';
import type { Expectation } from '../../scenario/resolved.ts';

const Count = Schema.Int.check(Schema.isGreaterThanOrEqualTo(0));
const Ids = Schema.Array(Schema.String);
const Selection = Schema.Union([
  Schema.Struct({ kind: Schema.Literal('nodes'), nodes: Ids }),
  Schema.Struct({ kind: Schema.Literal('state'), role: Schema.String, state: Schema.String }),
]);
const Trigger = Schema.Union([
  Schema.Struct({ kind: Schema.Literal('time'), atUs: Count }),
  Schema.Struct({
    kind: Schema.Literal('record'),
    record: Schema.String,
    where: Schema.Record(Schema.String, Schema.Unknown),
    offsetUs: Count,
  }),
]);
const Effect = Schema.Struct({
  kind: Schema.String,
  forUs: Schema.optionalKey(Count),
  who: Schema.optionalKey(Selection),
  from: Schema.optionalKey(Selection),
  to: Schema.optionalKey(Selection),
  sides: Schema.optionalKey(Schema.Array(Selection)),
});
const Scenario = Schema.Struct({
  name: Schema.String,
  about: Schema.String,
  nodes: Schema.Record(Schema.String, Schema.Array(Count)),
  roles: Schema.optionalKey(Schema.Array(Schema.String)),
  sections: Schema.Record(Schema.String, Schema.Record(Schema.String, Schema.Unknown)),
  faults: Schema.Array(Schema.Struct({ id: Schema.String, trigger: Trigger, effect: Effect, drawn: Schema.Boolean })),
  expect: Schema.Array(Schema.Struct({ kind: Schema.Literals(['always', 'sometimes', 'eventually', 'breaks']) })),
  wrap: Schema.optionalKey(Schema.Array(Schema.Struct({ id: Schema.String, as: Schema.String, nodes: Ids }))),
  machines: Schema.optionalKey(Schema.Array(Ids)),
});

export interface StoredScenario {
  readonly name: string;
  readonly about: string;
  readonly nodes: Readonly<Record<string, readonly number[]>>;
  /** Names of the roles that came from files. */
  readonly roles: readonly string[];
  readonly sections: Readonly<Record<string, Readonly<Record<string, Value>>>>;
  readonly faults: readonly Fault[];
  readonly expect: readonly Expectation[];
  /** The Byzantine nodes, with the adversary that each one runs. */
  readonly wrap: readonly { readonly id: string; readonly as: string; readonly nodes: readonly string[] }[];
  /** The nodes that share a machine; left out where none do. */
  readonly machines?: readonly (readonly string[])[];
}

const isScenario = Schema.is(Scenario);

/** The scenario in a trace's header; undefined when it is not valid for this version. */
export function storedScenarioOf(value: Value): StoredScenario | undefined {
  if (!isScenario(value)) return undefined;
  const scenario = value as unknown as Omit<StoredScenario, 'wrap' | 'roles'> &
    Partial<Pick<StoredScenario, 'wrap' | 'roles'>>;
  return { ...scenario, wrap: scenario.wrap ?? [], roles: scenario.roles ?? [] };
}
