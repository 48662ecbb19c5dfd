/** What a scenario may set under `flower`. Durations decode to microseconds, and `off` to null. */
import * as Schema from 'effect/Schema';
import { SectionRefused, type SectionDefinition } from '../../authoring/protocols/define.ts';
import { AnyValueSchema, CountSchema } from '../../authoring/protocols/message-definitions.ts';
import { described, DurationUs, DurationUsOrOff, withDefault } from '../../authoring/protocols/schemas/quantities.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { failuresOfDefaults } from './known-failures.ts';
import { flowerProgram } from './program.ts';
import { fitBaseline, RuleSwitches, SeededBaseline } from './rules.ts';
import { describeLeftOut, prepareScripts } from './scripts.ts';

const Scalar = Schema.Union([Schema.String, Schema.Finite, Schema.Boolean]);

const optional = <Value extends Schema.Top>(schema: Value, description: string) =>
  Schema.optionalKey(schema.annotate({ description }));

const FlowerSection = Schema.Struct({
  project: described(
    withDefault(Schema.String, '.'),
    'The folder with pyproject.toml or the scripts, as seen from the scenario.',
  ),
  server: optional(Schema.NonEmptyString, 'The command of the script that calls `start_server`. Guessed if left out.'),
  clients: optional(
    Schema.Union([Schema.NonEmptyString, Schema.Array(Schema.NonEmptyString)]),
    'The command of the script that calls `start_client`, or one for each client. `{index}` counts the clients from 0, `{number}` from 1, and `{count}` is their number.',
  ),
  simulation: optional(
    Schema.NonEmptyString,
    'The command of the script that calls `start_simulation` or `run_simulation`.',
  ),
  leftOut: optional(
    Schema.Array(Schema.NonEmptyString),
    'Scripts that start Flower, and that no command runs. The verdict names them. Guessed together with the commands.',
  ),
  serverRestarts: optional(
    Schema.Boolean,
    'Whether faults may kill the server, also inside a save. It starts again with its files, and hunts strike it.',
  ),
  config: described(
    withDefault(Schema.Record(Schema.String, AnyValueSchema), {}),
    'Replaces values of `[tool.flwr.app.config]`.',
  ),
  nodeConfig: described(
    withDefault(Schema.Record(Schema.String, Scalar), {}),
    'The `node_config` of every SuperNode, beside `partition-id` and `num-partitions`.',
  ),
  ids: described(
    withDefault(Schema.Literals(['new', 'kept']), 'new'),
    'The id of a SuperNode after a restart. Flower keeps it only if the node authenticates with a key.',
  ),
  ttl: described(withDefault(DurationUsOrOff, 'off'), 'Lets messages expire after this time, if their TTL is longer.'),
  clientTime: described(
    withDefault(DurationUs, '20s'),
    'The virtual time that a ClientApp takes for a message, on a device of 1 GFLOP/s. The default shrinks to fit short time-outs.',
  ),
  clientsMayRaise: described(
    withDefault(Schema.Boolean, false),
    'Whether an exception of a ClientApp is only an error reply, and does not fail the run.',
  ),
  arraysMayBeNonFinite: described(
    withDefault(Schema.Boolean, false),
    "Whether the ServerApp's arrays may hold NaN or infinity, as statistics with gaps do.",
  ),
  seed: described(withDefault(CountSchema, 0), "Seeds the app's generators. The run's seed decides faults and timing."),
  order: optional(
    CountSchema,
    'Seeds the order of the replies that the ServerApp gets together. If left out, they come as they have arrived; in a hunt where the rule `order` holds, it is 0.',
  ),
  knownFailures: optional(
    Schema.Boolean,
    "Whether a hunt accepts the known failures of Flower's defaults. The hunt sets it; `false` makes them finds again.",
  ),
  timeout: described(withDefault(DurationUs, '10m'), 'The real time that one call into the app may take.'),
  rules: described(
    Schema.optionalKey(RuleSwitches),
    'The rules by which a hunt judges learning. `false` turns one off.',
  ),
  probes: optional(
    Schema.Boolean,
    'Whether the run without faults, with which a hunt begins, probes the app. The hunt sets it unless it is `false`.',
  ),
  baseline: described(
    Schema.optionalKey(Schema.Union([Schema.Literal(true), SeededBaseline])),
    'What a hunt has learned from its run without faults, or `true` in that run. The hunt sets it.',
  ),
});

/** `config.flower` of both roles. */
export type FlowerOptions = typeof FlowerSection.Type & {
  /** For scripts: the number of nodes, and for a simulation their ids by partition. */
  readonly roster?: { readonly count: number; readonly members?: readonly number[] };
};

/** Whether the replies that arrive together get the order that `flower.order` seeds. */
export function ranksReplies({ order, baseline, rules }: FlowerOptions): boolean {
  if (order !== undefined) return true;
  const isOrderHarmless = typeof baseline === 'object' ? baseline.order === true : baseline === true;
  return isOrderHarmless && rules?.order !== false;
}

/** The section `flower`. */
export const flowerSection: SectionDefinition = {
  key: 'flower',
  about: 'A Flower project, whose ServerApp and ClientApp run unchanged.',
  schema: FlowerSection,
  program: (section) => flowerProgram(section as FlowerOptions),
  trainingSeedKey: () => 'seed',
  seedKeys: {
    seed: { decides: "the app's random draws" },
    order: { decides: 'the order of replies', isUsed: (section) => ranksReplies(section as FlowerOptions) },
  },
  knownFailures: ({ knownFailures }) => (knownFailures === true ? failuresOfDefaults : []),
  unexplored: { key: 'leftOut', describe: (section) => describeLeftOut((section as FlowerOptions).leftOut ?? []) },
  advise: ({ rules, probes, baseline }) => [
    ...(Object.values(rules ?? {}).includes(true)
      ? ['flower.rules: true changes nothing. A hunt applies each rule that held in its run without faults.']
      : []),
    ...(probes === true && baseline === undefined
      ? ['flower.probes: true changes nothing. Only a hunt probes the app, and does so by default.']
      : []),
  ],
  prepare(section, { counts: { superlink = 0, supernode = 0 }, indices }) {
    if (superlink !== 1 || supernode === 0) {
      const remedy = 'write nodes: { superlink: 1, supernode: 4 }';
      throw new SectionRefused(`needs one superlink and at least one supernode: ${remedy}`, []);
    }
    if (section['ttl'] === 0) throw new SectionRefused('must be longer than 0us, or off', ['ttl']);

    const { baseline, seed } = section as FlowerOptions;
    const fitted = typeof baseline === 'object' && { baseline: fitBaseline(baseline, supernode, seed) };

    // The path differs between machines, so it must not reach the actors. Scripts that do not run change no trace.
    const { leftOut: _, ...used } = section;
    return {
      ...used,
      ...fitted,
      project: '',
      ...prepareScripts(section as FlowerOptions, supernode, indices?.['supernode']),
    };
  },
};

/** The options of a node's configuration. */
export const flowerOptionsOf = (config: ValueMap): FlowerOptions => config[flowerSection.key] as FlowerOptions;
