/**
 * The short form of a role whose nodes replicate a state machine with Raft. The commands of the log are messages of
 * clients.
 */
import * as Schema from 'effect/Schema';
import { defineRole, type IssuedCommand, type RoleDefinition } from '../../authoring/actors/define.ts';
import {
  checkCall,
  checkHandlers,
  checkKeys,
  checkSchemas,
  addAdviceToError,
  makeFieldsError,
} from '../../authoring/actors/handlers/mistakes.ts';
import { makeSpeaker, type Speaker } from '../../authoring/actors/handlers/node.ts';
import { splitInvariants } from '../../authoring/actors/handlers/property.ts';
import {
  checkProtocol,
  makeCheckedCommands,
  sectionOf,
  withPlainForm,
  type DataOf,
  type SchemaFields,
  type Kinds,
  type Protocol,
} from '../../authoring/actors/handlers/protocol.ts';
import { defineProtocol, type ProtocolDefinition } from '../../authoring/protocols/define.ts';
import { makeValidator } from '../../authoring/protocols/schemas/acceptance.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { omitKey } from '../../kernel/collections/maps.ts';
import type { Message } from '../../kernel/contract.ts';
import type { Property } from '../../kernel/properties.ts';
import { anObject, checkAnswer } from '../../kernel/user-code/user-calls.ts';
import { copyOf, freezeWithOwnBytes } from '../../kernel/values/plain-values.ts';
import { readOnlyFromPlain } from '../../kernel/values/read-only.ts';
import { fromPlain, toPlain } from '../../kernel/values/rich-values.ts';
import { raftInvariants, raftObservations, raftPhrases } from '../../protocols/raft/invariants.ts';
import { raftOptionFields } from '../../protocols/raft/options.ts';
import { raftRecovery } from '../../protocols/raft/recovery.ts';
import { replicated } from '../../protocols/raft/state-machine.ts';
import { replicaChart } from './replica.ts';
import { seatPoints } from './seat.ts';

export interface ReplicaParts<Messages extends Kinds, Observations extends Kinds, State extends SchemaFields> {
  readonly about?: string;
  /**
   * What clients and replicas say to each other. A request names its client in a field, because a follower passes it
   * on.
   */
  readonly protocol: Protocol<Messages, Observations>;
  /** The fields of the state, which travels in snapshots. */
  readonly schema: State;
  /** The state before the first request. */
  readonly state: NoInfer<DataOf<State>>;
  /** By kind of request, the state after it. A request that a client repeats may be applied twice. */
  readonly apply: NoInfer<{
    readonly [Kind in keyof Messages]?: (request: DataOf<Messages[Kind]>, state: DataOf<State>) => DataOf<State>;
  }>;
  /** What the leader does once a request is committed and applied. */
  readonly answer?: NoInfer<{
    readonly [Kind in keyof Messages]?: (
      request: DataOf<Messages[Kind]>,
      leader: Speaker<Messages, Observations> & { readonly state: DataOf<State> },
    ) => void | undefined;
  }>;
  readonly properties?: readonly Property[];
}

/** What `apply` and `answer` get for a request or a state. */
function richOf(plain: ValueMap, field: string): Readonly<Record<string, unknown>> {
  return Object.freeze({ ...readOnlyFromPlain(freezeWithOwnBytes(plain, field), field) });
}

const fieldsOf = (request: Message): ReturnType<typeof richOf> => richOf(omitKey(request, 'kind'), request.kind);

const raftSection = sectionOf('raft', raftOptionFields);

function raftProtocolOf(
  name: string,
  version: ProtocolDefinition['version'],
  messages: ProtocolDefinition['messages'],
): ProtocolDefinition {
  return defineProtocol({
    name: `${name}-raft`,
    about: `Raft among the nodes of ${name}.`,
    version,
    transport: 'stream',
    tolerates: { crash: 'fewer than half of the replicas at one time', byzantine: 'none' },
    messages: messages.map(withPlainForm),
    records: raftObservations,
    invariants: raftInvariants,
    phrases: raftPhrases,
    measures: [],
    ...raftSection,
  });
}

/**
 * Defines a role whose nodes form one Raft group. A scenario sets its timing under `raft`.
 *
 * @example
 * ```ts
 * import { Count, NodeId, protocol, replica } from 'orrery';
 *
 * const ids = protocol('ids', { messages: { Ask: { client: NodeId }, Give: { id: Count } } });
 *
 * export const issuer = replica('issuer', {
 *   protocol: ids,
 *   schema: { last: Count },
 *   state: { last: 0 },
 *   apply: { Ask: (_request, { last }) => ({ last: last + 1 }) },
 *   answer: { Ask: ({ client }, leader) => leader.send(client, 'Give', { id: leader.state.last }) },
 * });
 * ```
 */
export function replica<Messages extends Kinds, Observations extends Kinds, State extends SchemaFields>(
  name: string,
  parts: ReplicaParts<Messages, Observations, State>,
): RoleDefinition {
  checkCall('replica', name, parts, ['protocol', 'schema', 'state', 'apply', 'answer', 'properties', 'about']);
  const {
    protocol,
    schema,
    state: first,
    apply = {},
    answer = {},
  } = parts as unknown as ReplicaParts<Kinds, Kinds, SchemaFields>;
  const owner = `the role "${name}"`;
  if (Array.isArray(parts.protocol)) throw new Error(`${owner} is a replica, which takes one protocol and no list`);
  checkProtocol(owner, protocol);
  checkSchemas(`the schema of ${owner}`, schema);
  checkKeys(`the protocol "${protocol.name}" has no message`, apply, Object.keys(protocol.fields.messages));
  checkKeys(`\`apply\` of ${owner} has no request`, answer, Object.keys(apply));
  for (const handlers of [apply, answer]) checkHandlers(owner, handlers);
  const accepts = makeValidator(Schema.Struct(schema));
  const checkedState = (state: object, what: string): ValueMap => {
    if (!accepts(state)) throw makeFieldsError(what, schema, { ...state });
    return toPlain({ ...state });
  };
  const machine = replicated<Message, ValueMap>({
    command: Schema.Union(protocol.messages.filter(({ kind }) => kind in apply).map((message) => message.schema)),
    state: Schema.Struct(schema),
    start: checkedState(first, `the state of ${owner}`),
    apply(state, request) {
      try {
        const after = apply[request.kind]!(fieldsOf(request), richOf(state, 'state'));
        checkAnswer(`apply.${request.kind}`, after, { ...anObject, words: 'the new state' });
        return checkedState(after, `the state that apply.${request.kind} returns`);
      } catch (error) {
        throw addAdviceToError(error, 'return a new state');
      }
    },
  });
  const raft = raftProtocolOf(name, protocol.version, machine.messages);
  const checked = makeCheckedCommands(protocol);
  return defineRole({
    name,
    about: parts.about ?? 'Replicates a state machine with Raft.',
    protocols: [protocol, raft],
    knows: [name],
    tasks: [],
    ticks: true,
    recovery: raftRecovery,
    buggifyPoints: seatPoints,
    ...splitInvariants(parts.properties),
    machine: replicaChart<Message, ValueMap, Message>({
      machine,
      section: 'raft',
      asks: Object.fromEntries(Object.keys(apply).map((kind) => [kind, (request: Message) => request])),
      answer(request, state) {
        const commands: IssuedCommand[] = [];
        const leader = { ...makeSpeaker(commands, checked), state: richOf(state, 'state') };
        checkAnswer(
          `answer.${request.kind}`,
          answer[request.kind]?.(Object.assign({}, fromPlain(copyOf(omitKey(request, 'kind')))), leader),
        );
        return commands;
      },
    }),
  });
}
