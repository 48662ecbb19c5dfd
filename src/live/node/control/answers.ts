/** Schemas for the answers of a live node's control server; the API's description is generated from them. */
import * as Schema from 'effect/Schema';
import type { WorkDefinition, WorkProgress } from '../../../authoring/actors/system.ts';
import { capitalized } from '../../../kernel/text/plain-words.ts';

const about = (description: string): { readonly description: string } => ({ description });
const nullable = <Inner extends Schema.Constraint>(inner: Inner): Schema.NullOr<Inner> => Schema.NullOr(inner);

const Check = Schema.Struct({
  name: Schema.String,
  passes: Schema.Boolean,
  words: Schema.String.annotate(about('A human-readable result.')),
}).annotate({ identifier: 'Check' });

export const healthSchema = Schema.Struct({ checks: Schema.Array(Check) }).annotate({ identifier: 'Health' });
/**
 * The answer of `/healthz` and `/readyz`.
 *
 * @interface
 */
export type Health = (typeof healthSchema)['Type'];

/** The name of an operation follows it. */
export const operationsPath = '/v1/operations/';

export const phases = ['starting', 'living', 'resting', 'ended'] as const;

export const statusSchema = Schema.Struct({
  node: Schema.String.annotate(about('The node of the scenario, such as worker-03.')),
  role: Schema.String,
  scenario: Schema.String,
  run: Schema.String.annotate(about('Names the network, by its scenario and roster: the same for all of its nodes.')),
  // Optional, because during an upgrade a client also meets nodes of earlier versions, which do not send it.
  code: Schema.optionalKey(
    Schema.String.annotate(about('Names the code: the same for all nodes unless an upgrade is under way.')),
  ),
  orrery: Schema.optionalKey(Schema.String.annotate(about('The version of Orrery. Nodes of 0.1.0 leave it out.'))),
  phase: Schema.Literals(phases).annotate(
    about('A node that is started on demand is idle until it is asked to start.'),
  ),
  life: nullable(Schema.Int).annotate(about('The number of its life, from 0.')),
  states: Schema.Array(Schema.String).annotate(about('The states in which its chart is.')),
  round: nullable(Schema.Int).annotate(about('The newest round that it takes part in or follows.')),
  waiting: Schema.optionalKey(
    Schema.String.annotate(about('For whom it has waited for five seconds or more. The wording may change.')),
  ),
  peersConnected: Schema.Int,
  mailbox: Schema.Int.annotate(about('Inputs that wait for it.')),
  lastStep: nullable(Schema.String).annotate(about('When it handled its last input (ISO 8601).')),
  addresses: Schema.Array(Schema.String).annotate(about('Where other nodes reach it.')),
  reachable: nullable(Schema.Boolean).annotate(about('Whether peers can dial it there; null before one has tried.')),
  numerics: Schema.optionalKey(
    Schema.String.annotate(about('The numerics tag of this node, if it trains through WebGPU.')),
  ),
  trainsOn: Schema.optionalKey(Schema.String.annotate(about('With `numerics`: its device, or why it has none now.'))),
}).annotate({ identifier: 'Status' });
/**
 * The answer of `/v1/status`.
 *
 * @interface
 */
export type NodeStatus = (typeof statusSchema)['Type'];

/** The id of a machine's node follows it, and then any path of that node's own API. */
export const membersPath = '/v1/nodes/';

/** The answer of a machine's `/v1/status`: the status of its main node, with those of all. */
export const machineStatusSchema = Schema.Struct({
  ...statusSchema.fields,
  members: Schema.optionalKey(Schema.Array(statusSchema).annotate(about('Every node of this machine.'))),
}).annotate({ identifier: 'MachineStatus' });
export type MachineStatus = (typeof machineStatusSchema)['Type'];

export const peersSchema = Schema.Struct({
  peers: Schema.Array(
    Schema.Struct({
      id: Schema.String,
      connected: Schema.Boolean,
      relayed: Schema.Boolean.annotate(about('Whether a connection to it leads through a relay.')),
    }),
  ),
}).annotate({ identifier: 'Peers' });
/**
 * The answer of `/v1/peers`.
 *
 * @interface
 */
export type NodePeers = (typeof peersSchema)['Type'];

/** The body of every refusal. */
export const problemSchema = Schema.Struct({
  message: Schema.String.annotate(about('For people; its wording may change.')),
  code: Schema.optionalKey(
    Schema.String.annotate(about('RATE_LIMITED, QUOTA_EXCEEDED or BACKPRESSURE. Later versions may add codes.')),
  ),
  declined: Schema.optionalKey(
    Schema.String.annotate(about('The word with which the node or its actor declined an operation.')),
  ),
  field: Schema.optionalKey(Schema.String.annotate(about('The field of the input that is malformed or too large.'))),
  _tag: Schema.optionalKey(Schema.Literals(['Unauthorized', 'NotPossible'])),
});
export type Problem = (typeof problemSchema)['Type'];

export const workFields = {
  phase: Schema.Literals(['unknown', 'running', 'finished', 'stopped']).annotate(
    about('As far as this node has heard.'),
  ),
  round: nullable(Schema.Int),
};

/** The state of the network's work, in the terms of its system. */
export const workSchema = ({ name, quality }: WorkDefinition) =>
  Schema.Struct({
    ...workFields,
    [quality.name]: nullable(Schema.Finite).annotate(about(quality.about)),
    metrics: Schema.optionalKey(
      Schema.Record(Schema.String, Schema.Finite).annotate(about('Further figures of the result, by name.')),
    ),
  }).annotate({ identifier: capitalized(name) });

/** Converts the state of the work to its API response. */
export const workAnswer = ({ quality }: WorkDefinition, state: WorkProgress) =>
  ({
    phase: state.phase,
    round: state.round,
    [quality.name]: state.quality,
    ...(state.metrics && { metrics: state.metrics }),
  }) as never;

/** What the server needs from its node. Each answer is made at once, from memory. */
export interface ControlledNode {
  /** Whether the node makes progress; one that does not should be restarted. */
  health(): Health;
  /** Whether other nodes can rely on it now. */
  readiness(): Health;
  status(): NodeStatus;
  peers(): NodePeers;
  /** The state of the network's work. */
  work(): WorkProgress;
  /** Metrics in the text format of Prometheus. */
  metrics(): string;
  /** Starts the work, or joins it if it is already running; returns the reason if the node cannot. */
  startWork(): string | undefined;
  /** Stops the work; returns the reason if the node cannot. */
  stopWork(): string | undefined;
}
