/**
 * ABD: a register that a majority of servers keeps, without any leader.
 *
 * The algorithm is that of Attiya, Bar-Noy and Dolev, "Sharing Memory Robustly in Message-Passing
 * Systems" (1995), in its form for many writers. Each value bears a version: a count, and the server
 * that wrote it, so that versions of two servers are never equal. The server that a client asks leads the
 * operation through two phases:
 *
 * 1. Ask for the versions of a majority. One of them has the latest value that was completed.
 * 2. Have a majority record a value: for a put the new one under a higher version, for a get the latest
 *    that was found, so that no later get finds an older one.
 *
 * A server leads one operation at a time and leaves other requests waiting. The model and its counts
 * are those of Stateright 0.31.0, examples/linearizable-register.rs: 544 states for two servers and two clients.
 */
import {
  act,
  compareNodeIds,
  Count,
  defineMessage,
  defineProtocol,
  defineRole,
  inIdOrder,
  NodeId,
  roleSetup,
  Schema,
  send,
  type Message,
  type RoleEvent,
  type StartInput,
} from 'orrery';
import { actorModel, defineModel, nodesOf } from 'orrery/checker';
import {
  HeldSchema,
  RequestSchema,
  registerClient,
  registerProperties,
  registerProtocol,
  type Held,
  type RegisterRequest,
} from './register-client.ts';

// Words.

/** Versions are in the order of their counts, and of their writers among equal ones. */
type Version = { readonly count: number; readonly writer: NodeId };
type Versioned = { readonly version: Version; readonly value: Held };

type AbdMessage =
  | { kind: 'VersionAsked'; request: string }
  | { kind: 'VersionTold'; request: string; version: Version; value: Held }
  | { kind: 'Record'; request: string; version: Version; value: Held }
  | { kind: 'Recorded'; request: string };

const VersionSchema = Schema.Struct({ count: Count, writer: NodeId });
const versioned = { request: RequestSchema, version: VersionSchema, value: HeldSchema };

const abdProtocol = defineProtocol({
  name: 'abd',
  about: 'A register in a majority of servers.',
  version: 1,
  transport: 'datagram',
  tolerates: { crash: 'any minority that stays away', byzantine: 'none' },
  messages: [
    defineMessage('VersionAsked', { request: RequestSchema }, ['request']),
    defineMessage('VersionTold', versioned, ['request']),
    defineMessage('Record', versioned, ['request']),
    defineMessage('Recorded', { request: RequestSchema }, ['request']),
  ],
  records: {},
  invariants: [],
  phrases: [],
  measures: [],
});

function compareVersions(a: Version, b: Version): number {
  return a.count - b.count || compareNodeIds(a.writer, b.writer);
}

// The server.

/** The operation that a server leads. */
interface Operation {
  readonly request: string;
  readonly client: NodeId;
  /** What a put writes; null for a get. */
  readonly written: string | null;
  /** In the first phase: what each server of the majority so far holds. */
  readonly told: Readonly<Record<NodeId, Versioned>>;
  /** In the second phase: what is recorded, and by whom so far. */
  readonly recorded: Versioned | null;
  readonly recordedBy: readonly NodeId[];
}

interface ServerContext extends Versioned {
  readonly self: NodeId;
  readonly peers: readonly NodeId[];
  readonly operation: Operation | null;
}

type ServerEvent = RoleEvent<RegisterRequest | AbdMessage>;
type Decide = Parameters<typeof act<ServerContext, ServerEvent>>[0];

const majorityOf = ({ peers }: ServerContext): number => Math.floor((peers.length + 1) / 2) + 1;
const toPeers = ({ peers }: ServerContext, message: Message) => peers.map((peer) => send(peer, message));

function operationOf({ operation }: ServerContext): Operation {
  if (operation === null) throw new Error('a server leads without an operation');
  return operation;
}

/** What a server holds once it was told of something: the later of the two. */
function laterOf(held: Versioned, other: Versioned): Versioned {
  const { version, value } = compareVersions(other.version, held.version) > 0 ? other : held;
  return { version, value };
}

/** A client asks: begin the first phase. Our own version is the first of the majority. */
const lead: Decide = ({ context, event }) => {
  if (event.type !== 'Put' && event.type !== 'Get') return {};
  const { request } = event.message;
  const { self, version, value } = context;
  const written = event.type === 'Put' ? event.message.value : null;
  return {
    context: {
      operation: {
        request,
        client: event.from,
        written,
        told: { [self]: { version, value } },
        recorded: null,
        recordedBy: [],
      },
    },
    commands: toPeers(context, { kind: 'VersionAsked', request }),
  };
};

const tellVersion: Decide = ({ context, event }) => {
  if (event.type !== 'VersionAsked') return {};
  const { version, value } = context;
  return { commands: [send(event.from, { kind: 'VersionTold', request: event.message.request, version, value })] };
};

const noteVersion: Decide = ({ context, event }) => {
  if (event.type !== 'VersionTold') return {};
  const { version, value } = event.message;
  const operation = operationOf(context);
  return { context: { operation: { ...operation, told: { ...operation.told, [event.from]: { version, value } } } } };
};

/** A majority has told: have the new value recorded, or the latest. We record it first. */
const beginRecording: Decide = ({ context }) => {
  const operation = operationOf(context);
  const { self } = context;
  const latest = Object.values(operation.told).reduce(laterOf);
  const recorded =
    operation.written === null
      ? latest
      : { version: { count: latest.version.count + 1, writer: self }, value: operation.written };
  return {
    context: { ...laterOf(context, recorded), operation: { ...operation, told: {}, recorded, recordedBy: [self] } },
    commands: toPeers(context, { kind: 'Record', request: operation.request, ...recorded }),
  };
};

const recordValue: Decide = ({ context, event }) => {
  if (event.type !== 'Record') return {};
  const { request, version, value } = event.message;
  return { context: laterOf(context, { version, value }), commands: [send(event.from, { kind: 'Recorded', request })] };
};

const noteRecorded: Decide = ({ context, event }) => {
  const operation = operationOf(context);
  if (event.type !== 'Recorded') return {};
  return {
    context: { operation: { ...operation, recordedBy: inIdOrder(new Set([...operation.recordedBy, event.from])) } },
  };
};

/** A majority has recorded: the operation is done. */
const answer: Decide = ({ context }) => {
  const { client, request, written, recorded } = operationOf(context);
  const message =
    written === null ? { kind: 'GetDone', request, value: recorded!.value } : { kind: 'PutDone', request };
  return { context: { operation: null }, commands: [send(client, message)] };
};

function firstContext({ self, config }: StartInput): ServerContext {
  const servers = (config['known'] as Record<string, readonly NodeId[]>)['abd-server']!;
  return {
    self,
    peers: servers.filter((one) => one !== self),
    version: { count: 0, writer: self },
    value: null,
    operation: null,
  };
}

const isAboutOurs = (context: ServerContext, event: ServerEvent): boolean =>
  'message' in event && event.message.request === context.operation?.request;

const machine = roleSetup<ServerContext, ServerEvent>()
  .extend({
    guards: {
      completesMajority: ({ context, event }) =>
        isAboutOurs(context, event) && Object.keys(operationOf(context).told).length + 1 === majorityOf(context),
      isOurs: ({ context, event }) => isAboutOurs(context, event),
      completesRecording: ({ context, event }) =>
        isAboutOurs(context, event) && operationOf(context).recordedBy.length + 1 === majorityOf(context),
      isAlone: ({ context }) => majorityOf(context) === 1,
    },
    actions: {
      lead: act(lead),
      tellVersion: act(tellVersion),
      noteVersion: act(noteVersion),
      beginRecording: act(beginRecording),
      recordValue: act(recordValue),
      noteRecorded: act(noteRecorded),
      answer: act(answer),
    },
  })
  .createMachine({
    id: 'abd-server',
    context: ({ input }) => firstContext(input),
    initial: 'free',
    on: { VersionAsked: { actions: 'tellVersion' }, Record: { actions: 'recordValue' } },
    states: {
      free: {
        on: {
          Put: { target: 'asking', actions: 'lead' },
          Get: { target: 'asking', actions: 'lead' },
        },
      },
      asking: {
        always: { guard: 'isAlone', target: 'free', actions: ['beginRecording', 'answer'] },
        on: {
          VersionTold: [
            { guard: 'completesMajority', target: 'recording', actions: ['noteVersion', 'beginRecording'] },
            { guard: 'isOurs', actions: 'noteVersion' },
          ],
        },
      },
      recording: {
        on: {
          Recorded: [
            { guard: 'completesRecording', target: 'free', actions: ['noteRecorded', 'answer'] },
            { guard: 'isOurs', actions: 'noteRecorded' },
          ],
        },
      },
    },
  });

export const abdServer = defineRole({
  name: 'abd-server',
  about: 'Keeps a value with its version, and leads the operations that clients ask it for.',
  protocols: [registerProtocol, abdProtocol],
  knows: ['abd-server'],
  tasks: [],
  machine,
});

export const client = registerClient(abdServer.name);

export default defineModel({
  name: 'abd',
  about: 'The register of Attiya, Bar-Noy and Dolev: clients put a value each, and then get one.',
  parameters: {
    servers: { about: 'how many servers keep the value', default: 2, min: 1, max: 5 },
    clients: { about: 'how many clients put and get', default: 2, min: 1, max: 4 },
  },
  build: ({ servers, clients }) =>
    actorModel({
      nodes: nodesOf([
        { role: abdServer, count: servers },
        { role: client, count: clients },
      ]),
      network: 'unordered',
      properties: registerProperties,
      scenario: { name: 'abd', sometimes: 'somebody got what somebody put' },
    }),
});
