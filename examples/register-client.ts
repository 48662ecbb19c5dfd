/**
 * A client of a register: it puts a value, then gets one, and what all clients saw must be explainable.
 *
 * The registers of this folder (single-copy-register.ts, abd.ts, paxos.ts) have this client in common.
 * Client number c puts its letter at server c and gets from server c + 1, counted round the servers, and
 * asks no server twice. It is the client of Stateright's register examples, so that counts can be compared.
 */
import {
  act,
  defineMessage,
  defineProtocol,
  defineRole,
  observe,
  roleSetup,
  satisfied,
  Schema,
  send,
  unmet,
  type NodeId,
  type Property,
  type RoleDefinition,
  type RoleEvent,
  type StartInput,
} from 'orrery';
import { linearizableProperty, operationInvoked, operationReturned } from 'orrery/checker';

// Words.

/** What a register holds; null before the first write. */
export type Held = string | null;

export type RegisterRequest = { kind: 'Put'; request: string; value: string } | { kind: 'Get'; request: string };
export type RegisterAnswer = { kind: 'PutDone'; request: string } | { kind: 'GetDone'; request: string; value: Held };

export const HeldSchema = Schema.NullOr(Schema.String);
/** Names one operation: the client and its count of operations, `register-client-00/1`. */
export const RequestSchema = Schema.String;

// Promises.

type Operation = { readonly kind: 'write'; readonly value: string } | { readonly kind: 'read' };

const linearizable = linearizableProperty<Held, Operation, Held>({
  name: 'the register is linearizable',
  specification: {
    start: null,
    apply: (held, operation) =>
      operation.kind === 'write' ? { state: operation.value, result: null } : { state: held, result: held },
    key: (held) => held ?? '',
    onlyReads: ({ kind }) => kind === 'read',
  },
});

const valueRead: Property = {
  name: 'somebody got what somebody put',
  kind: 'sometimes',
  watches: [operationReturned],
  start: () => null,
  observe: (_, { data }) => (data['result'] === null ? unmet : satisfied),
};

/** What is checked of every register: that it is right, and that it is of use. */
export const registerProperties: readonly Property[] = [linearizable, valueRead];

/** What clients of registers say and promise. */
export const registerProtocol = defineProtocol({
  name: 'register',
  about: 'One value, that clients put and get.',
  version: 1,
  transport: 'datagram',
  tolerates: { crash: 'what its servers tolerate', byzantine: 'none' },
  messages: [
    defineMessage('Put', { request: RequestSchema, value: Schema.String }, ['request']),
    defineMessage('Get', { request: RequestSchema }, ['request']),
    defineMessage('PutDone', { request: RequestSchema }, ['request']),
    defineMessage('GetDone', { request: RequestSchema, value: HeldSchema }, ['request']),
  ],
  records: {
    [operationInvoked]: 'a client began an operation',
    [operationReturned]: 'an operation of a client returned',
  },
  invariants: [linearizable],
  phrases: [valueRead],
  measures: [],
});

// The client.

interface ClientContext {
  readonly self: NodeId;
  /** Its number among the clients, from 0. */
  readonly number: number;
  readonly servers: readonly NodeId[];
  /** Operations begun; the last of them is under way. */
  readonly operations: number;
}

type ClientEvent = RoleEvent<RegisterAnswer>;

const requestOf = ({ self, operations }: ClientContext): string => `${self}/${operations}`;

/** Begins the next operation, at the server whose turn it is. */
function begin(context: ClientContext, operation: Operation) {
  const begun = { ...context, operations: context.operations + 1 };
  const server = context.servers[(context.number + context.operations) % context.servers.length]!;
  const request = requestOf(begun);
  const message =
    operation.kind === 'write' ? { kind: 'Put', request, value: operation.value } : { kind: 'Get', request };
  return {
    context: { operations: begun.operations },
    commands: [observe(operationInvoked, { operation }), send(server, message)],
  };
}

const put = act<ClientContext, ClientEvent>(({ context }) =>
  begin(context, { kind: 'write', value: String.fromCodePoint('A'.codePointAt(0)! + context.number) }),
);

const get = act<ClientContext, ClientEvent>(({ context }) => begin(context, { kind: 'read' }));

const noteResult = act<ClientContext, ClientEvent>(({ event }) => ({
  commands: [observe(operationReturned, { result: event.type === 'GetDone' ? event.message.value : null })],
}));

function clientChart(servers: string) {
  return roleSetup<ClientContext, ClientEvent>()
    .extend({
      guards: {
        answersMe: ({ context, event }) => 'message' in event && event.message.request === requestOf(context),
      },
    })
    .createMachine({
      id: 'register-client',
      context: ({ input }) => firstContext(input, servers),
      initial: 'starting',
      states: {
        starting: { on: { restored: { target: 'putting', actions: put } } },
        putting: { on: { PutDone: { guard: 'answersMe', target: 'getting', actions: [noteResult, get] } } },
        getting: { on: { GetDone: { guard: 'answersMe', target: 'done', actions: noteResult } } },
        done: { type: 'final' },
      },
    });
}

function firstContext({ self, config }: StartInput, servers: string): ClientContext {
  const known = config['known'] as Record<string, readonly NodeId[]>;
  return { self, number: known['register-client']!.indexOf(self), servers: known[servers]!, operations: 0 };
}

/** The client of a register whose servers have this role. */
export function registerClient(servers: string): RoleDefinition {
  return defineRole({
    name: 'register-client',
    about: 'Puts its letter, then gets what is there.',
    protocols: [registerProtocol],
    knows: ['register-client', servers],
    tasks: [],
    concludes: true,
    machine: clientChart(servers),
  });
}
