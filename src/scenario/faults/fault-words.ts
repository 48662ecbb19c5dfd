/**
 * The schemas of the scenario keys `faults`, `reseed` and `at`.
 *
 * The schema of each kind of fault is in its definition (faults/kinds). faults.ts beside this file decides which keys
 * go together, and what they mean for the nodes of a scenario. `at` and `id` go with exactly one effect.
 */
import * as Schema from 'effect/Schema';
import { DurationUs, described } from '../../authoring/protocols/schemas/quantities.ts';
import type { SelectorSchemas } from '../../faults/define.ts';
import { faultKinds } from '../../faults/registry.ts';
import { dimensions } from '../../kernel/text/units.ts';
import type { Micros } from '../../kernel/time.ts';

const optional = Schema.optionalKey;
const momentForm = 'a moment such as 12s, round 5 or round 5 + 200ms';
const duration = String.raw`\d+(?:\.\d+)? ?(?:${Object.keys(dimensions.duration.units).join('|')})`;

/** `12s`, `round 5`, `round 5 + 200ms`. */
export const momentPattern = new RegExp(String.raw`^(?:round (\d+)(?: ?\+ ?(${duration}))?|(${duration}))$`, 'u');

/** When a fault or a call begins. */
export const At = Schema.Union([
  Schema.String.annotate({ expected: momentForm, description: momentForm }).check(
    Schema.isPattern(momentPattern, { expected: momentForm }),
  ),
  Schema.Struct({
    observe: Schema.String.annotate({ description: 'The kind of observation that begins the fault.' }),
    where: described(
      optional(Schema.Record(Schema.String, Schema.Union([Schema.String, Schema.Finite, Schema.Boolean]))),
      'Values that fields of the observation must have.',
    ),
    after: described(optional(DurationUs), 'Delay between the observation and the fault.'),
    occurrence: described(
      optional(Schema.Int.check(Schema.isGreaterThanOrEqualTo(1, { expected: 'at least 1, for the first match' }))),
      'Which match begins the fault, counted over all honest nodes; the first by default.',
    ),
    since: described(optional(DurationUs), 'Matches before this time are ignored.'),
    before: optional(DurationUs.annotate({ description: 'Matches after this time are ignored.' })),
    atOnce: optional(
      Schema.Struct({
        nodes: described(
          Schema.Int.check(Schema.isGreaterThanOrEqualTo(1, { expected: 'at least 1 node' })),
          'Maximum number of affected nodes per role.',
        ),
        for: DurationUs.annotate({ description: 'How long each of them counts, from the beginning of its fault.' }),
      }).annotate({
        description: 'Skips the fault if faults with this key would affect too many nodes of a role at the same time.',
      }),
    ),
  }),
]);

const countForm = 'a number of nodes, a range such as 3..7, all, or a state';

/** How many nodes of a role, which, or in what state. */
const OfRole = Schema.Union([
  Schema.Int.annotate({ expected: countForm }).check(Schema.isGreaterThanOrEqualTo(1, { expected: 'at least 1 node' })),
  Schema.String.annotate({ expected: countForm }).check(Schema.isMinLength(1, { expected: countForm })),
]).annotate({ identifier: 'NodesOfRole', description: `${countForm[0]!.toUpperCase()}${countForm.slice(1)}.` });

/** A schema of selectors for the roles of a registry; `rest` is for the sides of a partition. */
export function selectorSchemas(roleNames: readonly string[]): SelectorSchemas {
  const roleFields = Object.fromEntries(roleNames.map((role) => [role, optional(OfRole)]));
  const byIds = {
    id: optional(Schema.String),
    ids: optional(Schema.Array(Schema.String)),
    region: optional(Schema.String),
  };
  const byKeys = Schema.Struct({ ...roleFields, ...byIds }).annotate({
    identifier: 'Selector',
    title: 'role or key',
    description: 'Which nodes: {role: …}, {id: …}, {ids: […]} or {region: …}.',
  });
  return {
    who: Schema.Union([Schema.Literals(['all', 'observer']), byKeys]),
    side: Schema.Union([Schema.Literals(['all', 'rest', 'observer']), byKeys]),
  };
}

/** The schema of one fault: the words of every kind, and what is beside them. */
export function faultWords(roleNames: readonly string[]) {
  const selectors = selectorSchemas(roleNames);
  return Schema.Struct({
    id: Schema.String.check(
      Schema.isPattern(/^[A-Za-z0-9][A-Za-z0-9_-]*$/u, { expected: 'an id of letters, digits, - and _' }),
    ).annotateKey({
      description: 'A unique name, used in reports and by --set.',
      messageMissingKey: 'is missing; give the fault a name of your choice, such as "id: first-crash"',
    }),
    at: described(
      optional(At),
      'When the fault begins: a time, a round or an observation. Required except for `frame`.',
    ),
    for: optional(DurationUs.annotate({ description: 'How long it lasts; for ever when left out.' })),
    drawn: described(
      optional(Schema.Boolean),
      'Marks a fault that chaos drew or shrinking kept. Such a fault need not hit.',
    ),
    inWrite: described(
      optional(Schema.Int.check(Schema.isGreaterThanOrEqualTo(1))),
      'Beside `kill` or `powerOff` of a program: waits, at most `for`, until this point of its next file calls.',
    ),
    roster: described(
      optional(Schema.Boolean),
      'Beside `join`: the first roster lacks the nodes. Beside `leave`: they are removed from the roster.',
    ),
    ...Object.fromEntries(faultKinds().map((kind) => [kind.name, optional(kind.schema(selectors))])),
  });
}

/** One change of the salt. */
export const reseedWords = Schema.Struct({
  at: described(DurationUs, 'When the salt changes.'),
  salt: described(Schema.Int.check(Schema.isGreaterThanOrEqualTo(0)), 'The new salt.'),
});

/** One fault as it is in the file, with the words of its kind under the kind's name. */
export interface DecodedFault {
  readonly id: string;
  readonly at?: DecodedTrigger;
  readonly for?: Micros;
  readonly drawn?: boolean;
  readonly inWrite?: number;
  readonly roster?: boolean;
  readonly [kind: string]: unknown;
}
export type DecodedTrigger = typeof At.Type;
