/**
 * Single-decree Paxos: some servers agree on one value, although frames overtake each other and get lost.
 *
 * The algorithm is that of Lamport's "Paxos Made Simple" (2001). Read its two phases backwards:
 *
 * - Phase 2. The leader of a ballot asks the servers to accept its proposal. Once a majority has, the
 *   proposal is decided, whether or not any server notices.
 * - Phase 1. A server that wants to lead first asks for promises under a new, higher ballot. A server that
 *   promises will accept nothing of lower ballots any more, and tells what it accepted last. A majority
 *   of promises contains a member of every earlier majority; so the leader learns of any value that may
 *   have been decided, and proposes that: of several, the one of the highest ballot. Only if no server
 *   accepted anything is it free to propose the value of its own client.
 *
 * Here every request of a client begins a ballot, each server proposes once, and a server that does not
 * know of a decision leaves questions unanswered. Clients must see a linearizable register. The model
 * and its counts are those of Stateright 0.31.0, examples/paxos.rs: 16,668 states for three servers
 * and two clients.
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
  RequestSchema,
  registerClient,
  registerProperties,
  registerProtocol,
  type RegisterRequest,
} from './register-client.ts';

// Words.

/** Ballots are in the order of their rounds, and of their leaders within a round. */
type Ballot = { readonly round: number; readonly leader: NodeId };
/** What a client asked for, and who has to be told once it is decided. */
type Proposal = { readonly request: string; readonly client: NodeId; readonly value: string };
type AcceptedProposal = { readonly ballot: Ballot; readonly proposal: Proposal };

type PaxosMessage =
  | { kind: 'Prepare'; round: number; leader: NodeId }
  | { kind: 'Prepared'; round: number; leader: NodeId; accepted: AcceptedProposal | null }
  | { kind: 'Accept'; round: number; leader: NodeId; proposal: Proposal }
  | { kind: 'Accepted'; round: number; leader: NodeId }
  | { kind: 'Decided'; round: number; leader: NodeId; proposal: Proposal };

const ballotFields = { round: Count, leader: NodeId };
const ballotKey = ['round', 'leader'];
const ProposalSchema = Schema.Struct({ request: RequestSchema, client: NodeId, value: Schema.String });
const AcceptedSchema = Schema.Struct({ ballot: Schema.Struct(ballotFields), proposal: ProposalSchema });

const paxosProtocol = defineProtocol({
  name: 'paxos',
  about: 'One decision, made by a majority.',
  version: 1,
  transport: 'datagram',
  tolerates: { crash: 'any minority that stays away', byzantine: 'none' },
  messages: [
    defineMessage('Prepare', ballotFields, ballotKey),
    defineMessage('Prepared', { ...ballotFields, accepted: Schema.NullOr(AcceptedSchema) }, ballotKey),
    defineMessage('Accept', { ...ballotFields, proposal: ProposalSchema }, ballotKey),
    defineMessage('Accepted', ballotFields, ballotKey),
    defineMessage('Decided', { ...ballotFields, proposal: ProposalSchema }, ballotKey),
  ],
  records: {},
  invariants: [],
  phrases: [],
  measures: [],
});

function compareBallots(a: Ballot, b: Ballot): number {
  return a.round - b.round || compareNodeIds(a.leader, b.leader);
}

function present<Value>(value: Value | null, what: string): Value {
  if (value === null) throw new Error(`${what} is missing`);
  return value;
}

// The server.

interface ServerContext {
  readonly self: NodeId;
  readonly peers: readonly NodeId[];
  /** The highest ballot that it led or heard of. */
  readonly ballot: Ballot;
  // As leader of that ballot.
  readonly proposal: Proposal | null;
  /** What each server that promised had accepted before. */
  readonly promises: Readonly<Record<NodeId, AcceptedProposal | null>>;
  readonly acceptedBy: readonly NodeId[];
  // As one of those who accept.
  readonly accepted: AcceptedProposal | null;
}

type ServerEvent = RoleEvent<RegisterRequest | PaxosMessage>;
type Decide = Parameters<typeof act<ServerContext, ServerEvent>>[0];

const isMajority = (count: number, { peers }: ServerContext): boolean =>
  count === Math.floor((peers.length + 1) / 2) + 1;
const toPeers = ({ peers }: ServerContext, message: Message) => peers.map((peer) => send(peer, message));
const isBallotOf = ({ round, leader }: Ballot, { ballot }: ServerContext): boolean =>
  ballot.round === round && ballot.leader === leader;

/** A client wants a value: ask for promises under a new ballot. The leader promises to itself. */
const propose: Decide = ({ context, event }) => {
  if (event.type !== 'Put') return {};
  const { request, value } = event.message;
  const ballot = { round: context.ballot.round + 1, leader: context.self };
  const proposal = { request, client: event.from, value };
  return {
    context: { ballot, proposal, promises: { [context.self]: context.accepted }, acceptedBy: [] },
    commands: toPeers(context, { kind: 'Prepare', ...ballot }),
  };
};

/** Another server leads a higher ballot: promise to accept nothing below it. */
const promise: Decide = ({ context, event }) => {
  if (event.type !== 'Prepare') return {};
  const { round, leader } = event.message;
  const promised = { kind: 'Prepared', round, leader, accepted: context.accepted };
  return { context: { ballot: { round, leader } }, commands: [send(event.from, promised)] };
};

/**
 * A promise for our ballot. With a majority of them, propose what the latest of them accepted, or what our client
 * wants.
 */
const takePromise: Decide = ({ context, event }) => {
  if (event.type !== 'Prepared') return {};
  const { ballot, self } = context;
  const promises = { ...context.promises, [event.from]: event.message.accepted };
  if (!isMajority(Object.keys(promises).length, context)) return { context: { promises } };
  const latest = Object.values(promises).reduce(laterOf, null);
  const proposal = latest?.proposal ?? present(context.proposal, 'the proposal of a leader');
  return {
    context: { promises, proposal, accepted: { ballot, proposal }, acceptedBy: [self] },
    commands: toPeers(context, { kind: 'Accept', ...ballot, proposal }),
  };
};

function laterOf(a: AcceptedProposal | null, b: AcceptedProposal | null): AcceptedProposal | null {
  if (a === null || b === null) return a ?? b;
  return compareBallots(a.ballot, b.ballot) >= 0 ? a : b;
}

const accept: Decide = ({ event }) => {
  if (event.type !== 'Accept') return {};
  const { round, leader, proposal } = event.message;
  const ballot = { round, leader };
  return {
    context: { ballot, accepted: { ballot, proposal } },
    commands: [send(event.from, { kind: 'Accepted', ...ballot })],
  };
};

const takeAcceptance: Decide = ({ context, event }) =>
  event.type === 'Accepted' ? { context: { acceptedBy: inIdOrder(new Set([...context.acceptedBy, event.from])) } } : {};

/** A majority has accepted: tell the client, then the other servers. */
const tellDecision: Decide = ({ context }) => {
  const { ballot } = context;
  const proposal = present(context.proposal, 'the proposal of a leader');
  const { client, request } = proposal;
  return {
    commands: [
      ...toPeers(context, { kind: 'Decided', ...ballot, proposal }),
      send(client, { kind: 'PutDone', request }),
    ],
  };
};

const learnDecision: Decide = ({ event }) => {
  if (event.type !== 'Decided') return {};
  const { round, leader, proposal } = event.message;
  return { context: { ballot: { round, leader }, accepted: { ballot: { round, leader }, proposal } } };
};

const answer: Decide = ({ context, event }) => {
  if (event.type !== 'Get') return {};
  const { value } = present(context.accepted, 'what was decided').proposal;
  return { commands: [send(event.from, { kind: 'GetDone', request: event.message.request, value })] };
};

function firstContext({ self, config }: StartInput): ServerContext {
  const servers = (config['known'] as Record<string, readonly NodeId[]>)['paxos-server']!;
  const ballot = { round: 0, leader: servers[0]! };
  return {
    self,
    peers: servers.filter((one) => one !== self),
    ballot,
    proposal: null,
    promises: {},
    acceptedBy: [],
    accepted: null,
  };
}

const machine = roleSetup<ServerContext, ServerEvent>()
  .extend({
    guards: {
      hasNotProposed: ({ context }) => context.proposal === null,
      isHigher: ({ context, event }) => event.type === 'Prepare' && compareBallots(event.message, context.ballot) > 0,
      isNotLower: ({ context, event }) => event.type === 'Accept' && compareBallots(event.message, context.ballot) >= 0,
      isOurs: ({ context, event }) => event.type === 'Prepared' && isBallotOf(event.message, context),
      decides: ({ context, event }) =>
        event.type === 'Accepted' &&
        isBallotOf(event.message, context) &&
        !context.acceptedBy.includes(event.from) &&
        isMajority(context.acceptedBy.length + 1, context),
      isAcceptanceOfOurs: ({ context, event }) => event.type === 'Accepted' && isBallotOf(event.message, context),
    },
    actions: {
      propose: act(propose),
      promise: act(promise),
      takePromise: act(takePromise),
      accept: act(accept),
      answer: act(answer),
      takeAcceptance: act(takeAcceptance),
      tellDecision: act(tellDecision),
      learnDecision: act(learnDecision),
    },
  })
  .createMachine({
    id: 'paxos-server',
    context: ({ input }) => firstContext(input),
    initial: 'undecided',
    states: {
      undecided: {
        on: {
          Put: { guard: 'hasNotProposed', actions: 'propose' },
          Prepare: { guard: 'isHigher', actions: 'promise' },
          Prepared: { guard: 'isOurs', actions: 'takePromise' },
          Accept: { guard: 'isNotLower', actions: 'accept' },
          Accepted: [
            { guard: 'decides', target: 'decided', actions: ['takeAcceptance', 'tellDecision'] },
            { guard: 'isAcceptanceOfOurs', actions: 'takeAcceptance' },
          ],
          Decided: { target: 'decided', actions: 'learnDecision' },
        },
      },
      decided: { on: { Get: { actions: 'answer' } } },
    },
  });

export const paxosServer = defineRole({
  name: 'paxos-server',
  about: 'Proposes, promises and accepts, until it knows of a decision.',
  protocols: [registerProtocol, paxosProtocol],
  knows: ['paxos-server'],
  tasks: [],
  machine,
});

export const client = registerClient(paxosServer.name);

export default defineModel({
  name: 'paxos',
  about: 'Single-decree Paxos behind a register: clients put a value each, and then get what was decided.',
  parameters: {
    servers: { about: 'how many servers vote', default: 3, min: 1, max: 5 },
    clients: { about: 'how many clients put and get', default: 2, min: 1, max: 4 },
  },
  build: ({ servers, clients }) =>
    actorModel({
      nodes: nodesOf([
        { role: paxosServer, count: servers },
        { role: client, count: clients },
      ]),
      network: 'unordered',
      properties: registerProperties,
      scenario: { name: 'paxos', sometimes: 'somebody got what somebody put' },
    }),
});
