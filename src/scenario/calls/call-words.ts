/** The words of `operate`, `workload` and `finally`. calls.ts decides what they mean for the nodes of a scenario. */
import * as Schema from 'effect/Schema';
import { described, DurationUs, SizeBytes } from '../../authoring/protocols/schemas/quantities.ts';
import type { CallPlan, EndingPlan, Workload, WrittenCall } from '../../faults/calls/plan.ts';
import type { SelectorSchemas } from '../../faults/define.ts';
import { selectorWordsOf } from '../../faults/selector-words.ts';
import type { Value } from '../../kernel/codec.ts';
import { limits } from '../../kernel/limits.ts';
import { At } from '../faults/fault-words.ts';
import { triggerWordsOf } from '../faults/triggers.ts';
import type { Registry } from '../registry.ts';
import { youngerKey } from '../top-level-keys.ts';

const optional = Schema.optionalKey;
/** All that a file can hold is a value. */
const Written = Schema.make<Schema.Codec<Value>>(Schema.Unknown.ast);
const upTo = (maximum: number) => Schema.Int.check(Schema.isBetween({ minimum: 1, maximum }));

const retriesMax = 100;
const retryWords = {
  retries: described(
    optional(Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: retriesMax }))),
    'How often a call that is not answered is made again with the same input; 0 by default.',
  ),
  failover: described(
    optional(Schema.Boolean),
    'Whether each retry goes to the next node of the role. By default only if a workload calls all of them.',
  ),
};

function callWords({ who }: SelectorSchemas) {
  return Schema.Struct({
    id: described(
      optional(
        Schema.String.check(
          Schema.isPattern(/^[A-Za-z0-9][A-Za-z0-9_-]{0,63}$/u, {
            expected: 'an id of up to 64 letters, digits, - and _',
          }),
        ),
      ),
      'A unique name of the call; call-1, call-2 and so on by default.',
    ),
    at: described(
      optional(At),
      'A time or an observation, as for a fault. By default 1ms after the end of the call above, and 1s for the first.',
    ),
    node: described(
      optional(Schema.Union([Schema.String, who])),
      'An id, or a selector whose nodes are all called. By default the first node that has the operation.',
    ),
    name: described(Schema.String, 'The operation.'),
    input: described(
      optional(Schema.Record(Schema.String, Written)),
      'Its input. `{ $repeat: x, size: 1 MiB }` stands for a long text.',
    ),
    timeout: described(optional(DurationUs), 'After this time the outcome is unknown; 10s by default.'),
    ...retryWords,
    expect: described(
      optional(
        Schema.Union([
          Schema.Literals(['answered', 'declined', 'unknown']),
          Schema.Struct({
            result: described(optional(Written), 'The whole result.'),
            declined: described(optional(Schema.String), 'A part of the reason.'),
          }),
        ]),
      ),
      'How the call must end, or the run fails.',
    ),
  });
}

function workloadWords({ who }: SelectorSchemas) {
  const choice = Schema.Union([
    Schema.Array(Written).check(Schema.isMinLength(1)),
    Schema.Struct({ size: SizeBytes }),
    Schema.Struct({ min: Schema.Int, max: Schema.Int }),
  ]);
  return Schema.Struct({
    nodes: described(
      optional(Schema.Union([Schema.String, who])),
      'The nodes among which each call draws one; by default all that have operations.',
    ),
    clients: described(
      optional(upTo(limits.workloadClientsMax)),
      'Clients, each with one call at a time; 4 by default.',
    ),
    calls: described(optional(upTo(limits.eventsPerRunMax)), 'The calls of all clients together.'),
    every: described(
      optional(DurationUs),
      'The mean pause of a client before each call: 50ms, or without `calls` a 200th of the span if that is longer.',
    ),
    from: described(optional(DurationUs), 'When the clients begin; 1s by default.'),
    until: described(
      optional(DurationUs),
      'No call begins later. Without `calls`: 10s after `from`, or 2s after chaos and timed faults if that is later.',
    ),
    untilStop: described(optional(Schema.Boolean), 'Whether the clients also end when one of their nodes stops.'),
    timeout: described(optional(DurationUs), 'After this time the outcome of a call is unknown; 2s by default.'),
    ...retryWords,
    mix: described(
      optional(Schema.Record(Schema.String, Schema.Finite.check(Schema.isBetween({ minimum: 0, maximum: 1_000_000 })))),
      'The operations to call, with their weights; by default all alike.',
    ),
    keys: described(optional(upTo(1_000_000)), 'How many values are drawn for a key; 3 by default.'),
    fields: described(
      optional(Schema.Record(Schema.String, choice)),
      'For FIELD or OPERATION.FIELD: a list of values, `{ size: 1 MiB }` or `{ min: 1, max: 9 }`.',
    ),
    generator: described(
      optional(Schema.String),
      'The path of a module whose `generate` makes the calls, in place of mix, keys and fields.',
    ),
  });
}

function endingWords(selectors: SelectorSchemas) {
  const { id: _id, at: _at, retries: _retries, failover: _failover, ...fields } = callWords(selectors).fields;
  const node = described(fields.node, 'An id or a selector. By default all nodes for a read, and else the first.');
  const until = described(fields.expect, 'Repeats the call at each node until it ends so, as when a queue is drained.');
  const names = optional(Schema.Array(Schema.String));
  return Schema.Struct({
    heal: described(
      optional(DurationUs),
      'Every fault ends by this time, and none begins later. By default when chaos and the written faults are over.',
    ),
    settle: described(optional(DurationUs), 'The time without faults and calls before `verify`; 10s by default.'),
    verify: described(
      optional(Schema.Array(Schema.Struct({ ...fields, node, until }))),
      'The final calls, one after another. By default every key that a call has named is read at every living node.',
    ),
    baseline: described(
      optional(
        Schema.Struct({
          works: described(names, 'Operations that only final calls make, and that must succeed.'),
          lists: described(names, 'Reads that must not keep getting 404.'),
          declines: described(names, 'Operations that may keep getting a status from 400 to 499.'),
          fails: described(names, 'Operations that never work, and are not judged.'),
        }),
      ),
      'What a service does without faults, for `recovers`. A hunt finds this out by itself.',
    ),
  });
}

export type DecodedEnding = ReturnType<typeof endingWords>['Type'];
export type DecodedCall = ReturnType<typeof callWords>['Type'];
export type DecodedWorkload = ReturnType<typeof workloadWords>['Type'];

/** The schemas of the three keys. */
export function callKeys(registry: Registry, selectors: SelectorSchemas): Schema.Struct.Fields {
  const workload = workloadWords(selectors);
  return {
    [youngerKey('operate', registry)]: described(
      optional(Schema.Array(callWords(selectors))),
      'Calls of operations, one per entry.',
    ),
    [youngerKey('workload', registry)]: described(
      optional(Schema.Union([workload, Schema.Array(workload)])),
      'Concurrent clients that call operations; or a list of such workloads.',
    ),
    [youngerKey('finally', registry)]: described(
      optional(endingWords(selectors)),
      'Ends all faults, lets the system settle, and then makes final calls.',
    ),
  };
}

/** The words of a plan under their keys. */
export function callWordsOf({ written, workloads, ending }: CallPlan, registry: Registry): object {
  const loads = workloads.map(workloadWordsOf);
  return {
    ...(written.length > 0 && { [youngerKey('operate', registry)]: written.map((call) => lineOf(call, registry)) }),
    ...(loads.length > 0 && { [youngerKey('workload', registry)]: loads.length === 1 ? loads[0] : loads }),
    ...(ending && { [youngerKey('finally', registry)]: endingWordsOf(ending, registry) }),
  };
}

function endingWordsOf({ healAtUs, settleUs, verify, baseline }: EndingPlan, registry: Registry): DecodedEnding {
  const lines = verify?.map((call) => lineOf(call, registry)).map(({ id: _id, at: _at, ...line }) => line);
  return { heal: healAtUs, settle: settleUs, ...(lines && { verify: lines }), ...(baseline && { baseline }) };
}

function lineOf({ trigger, who, timeoutUs, retry, ...rest }: WrittenCall, { progress }: Registry): DecodedCall {
  const node = who.kind === 'nodes' && who.nodes.length === 1 ? who.nodes[0]! : selectorWordsOf(who);
  return { ...rest, at: triggerWordsOf(trigger, progress), node, timeout: timeoutUs, ...retry };
}

function workloadWordsOf({ who, everyUs, fromUs, untilUs, timeoutUs, retry, ...rest }: Workload): DecodedWorkload {
  const until = untilUs === undefined ? {} : { until: untilUs };
  return { ...rest, nodes: selectorWordsOf(who), every: everyUs, from: fromUs, ...until, timeout: timeoutUs, ...retry };
}
