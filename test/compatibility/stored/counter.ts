/**
 * A counter that survives crashes, and clients that count on it.
 *
 * A client asks for one increment at a time and repeats it until it is answered. The counter keeps its
 * total, and for each client the last answer, on its disk before it answers, so that no increment is
 * lost and none counts twice, whoever crashes. `hastyCounter` is its twin with a mistake that is easily
 * made: it answers before its disk has kept anything.
 *
 * The file reads as one story: words, promises, the two charts, and the roles. docs/testing.md tests it.
 */
import { Count, Duration, Schema, act, defineMessage, defineProtocol, defineRole, factOf, observe, reject, roleSetup, satisfied, save, send, violated, withDefault } from 'orrery';
import type { IssuedCommand, NodeId, Property, RoleEvent } from 'orrery';

// Words.

/** A client's `request` counts up within each of its lives. */
type Asked = { kind: 'IncrementAsked'; life: number; request: number };
type Answered = { kind: 'IncrementAnswered'; life: number; request: number; total: number };

const section = {
  key: 'counter',
  about: 'Clients that count on a counter.',
  schema: Schema.Struct({
    increments: withDefault(Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 10_000 })), 3),
    repeatAfter: withDefault(Duration, '300ms'),
  }),
};

// Promises.

const eachTotalOnce: Property<Record<string, string>> = {
  name: 'each total is given once',
  kind: 'always',
  watches: ['increment-answered'],
  start: () => ({}),
  observe(state, observation) {
    const { life, request, total } = observation.data as { life: number; request: number; total: number };
    const who = `${observation.node} (life ${life}, request ${request})`;
    const before = (state[`total ${total}`] ??= who);
    if (before === who) return satisfied;
    return violated(`${before} and ${who} were both given ${total}`, factOf(observation, `${observation.node} was given ${total}`));
  },
};

const repeated: Property<null> = {
  name: 'an increment was repeated', kind: 'sometimes', watches: ['increment-repeated'], start: () => null, observe: () => satisfied,
};

const answeredOnce: Property<null> = {
  name: 'an increment was answered', kind: 'sometimes', watches: ['increment-answered'], start: () => null, observe: () => satisfied,
};

export const counterProtocol = defineProtocol({
  name: 'counting',
  about: 'Increments, repeated until they are answered.',
  version: 1,
  transport: 'stream',
  tolerates: { crash: 'all: whoever comes back goes on', byzantine: 'none' },
  messages: [
    defineMessage('IncrementAsked', { life: Count, request: Count }, ['life', 'request']),
    defineMessage('IncrementAnswered', { life: Count, request: Count, total: Count }, ['life', 'request']),
  ],
  records: {
    'increment-asked': 'a client asked for an increment',
    'increment-repeated': 'a client asked again, because no answer came',
    'increment-answered': 'a client was told the total after its increment',
  },
  section,
  invariants: [eachTotalOnce],
  phrases: [repeated, answeredOnce],
  measures: [],
});

// The counter.

type Answer = { readonly life: number; readonly request: number; readonly total: number };
interface CounterContext {
  readonly total: number;
  /** The last answer to each client. */
  readonly answers: { readonly [client: NodeId]: Answer };
  /** Tickets of answers that are not on the disk yet. */
  readonly unsaved: readonly string[];
}
type CounterEvent = RoleEvent<Asked>;

const answer = (client: NodeId, given: Answer): IssuedCommand => send(client, { kind: 'IncrementAnswered', ...given });
/** Names one answer, so that what was saved for another never counts for it. */
const ticketOf = (client: NodeId, { life, request }: Answer): string => `${client} ${life} ${request}`;
const keep = ({ total, answers }: Pick<CounterContext, 'total' | 'answers'>, ticket: string): IssuedCommand =>
  save('count', { total, answers }, ticket);

const remember = act<CounterContext, CounterEvent>(({ event }) => {
  const count = event.type === 'restored' ? event.records['count'] : undefined;
  return count === undefined ? {} : { context: count as unknown as Pick<CounterContext, 'total' | 'answers'> };
});

/** Counts what is new, and says again what is old. */
const increment = (hasty: boolean) => act<CounterContext, CounterEvent>(({ context, event }) => {
  if (event.type !== 'IncrementAsked') return {};
  const { from: client, message: { life, request } } = event;
  const last = context.answers[client];
  if (last?.life === life && last.request === request) {
    // Where the save failed or is under way, another one costs little and is answered in the end.
    const ticket = ticketOf(client, last);
    return { commands: [context.unsaved.includes(ticket) ? keep(context, ticket) : answer(client, last)] };
  }
  if (last !== undefined && (life < last.life || (life === last.life && request < last.request))) {
    return { commands: [reject('oldRequest', { client })] };
  }
  const given = { life, request, total: context.total + 1 };
  const counted = { total: given.total, answers: { ...context.answers, [client]: given } };
  const ticket = ticketOf(client, given);
  if (hasty) return { context: counted, commands: [answer(client, given), keep(counted, ticket)] };
  return { context: { ...counted, unsaved: [...context.unsaved, ticket] }, commands: [keep(counted, ticket)] };
});

const answerWhatIsKept = act<CounterContext, CounterEvent>(({ context, event }) => {
  if (event.type !== 'saved' || !context.unsaved.includes(event.ticket)) return {};
  const [client] = event.ticket.split(' ') as [NodeId];
  return {
    context: { unsaved: context.unsaved.filter((ticket) => ticket !== event.ticket) },
    commands: [answer(client, context.answers[client]!)],
  };
});

function counterRole(hasty: boolean) {
  return defineRole({
    name: 'counter',
    about: 'Counts, and forgets nothing that it has told anybody.',
    protocols: [counterProtocol],
    knows: ['counter-client'],
    tasks: [],
    machine: roleSetup<CounterContext, CounterEvent>().createMachine({
      id: 'counter',
      context: { total: 0, answers: {}, unsaved: [] },
      initial: 'starting',
      states: {
        starting: { on: { restored: { target: 'counting', actions: remember } } },
        counting: { on: { IncrementAsked: { actions: increment(hasty) }, saved: { actions: answerWhatIsKept } } },
      },
    }),
  });
}

export const counter = counterRole(false);
export const hastyCounter = counterRole(true);

// The client.

interface ClientContext {
  readonly counter: NodeId;
  readonly life: number;
  readonly increments: number;
  readonly repeatAfterMs: number;
  readonly request: number;
}
type ClientEvent = RoleEvent<Answered>;

const ask = ({ life, counter: to }: ClientContext, request: number): IssuedCommand =>
  send(to, { kind: 'IncrementAsked', life, request });

const askNext = act<ClientContext, ClientEvent>(({ context }) => {
  const request = context.request + 1;
  return { context: { request }, commands: [observe('increment-asked', { life: context.life, request }), ask(context, request)] };
});
const askAgain = act<ClientContext, ClientEvent>(({ context }) => ({
  commands: [observe('increment-repeated', { life: context.life, request: context.request }), ask(context, context.request)],
}));
const noteAnswer = act<ClientContext, ClientEvent>(({ event }) => {
  if (event.type !== 'IncrementAnswered') return {};
  const { life, request, total } = event.message;
  return { commands: [observe('increment-answered', { life, request, total })] };
});

export const counterClient = defineRole({
  name: 'counter-client',
  about: 'Asks for increments, one after another.',
  protocols: [counterProtocol],
  knows: ['counter'],
  tasks: [],
  concludes: true,
  machine: roleSetup<ClientContext, ClientEvent>()
    .extend({
      guards: {
        isAwaited: ({ context, event }) =>
          event.type === 'IncrementAnswered' && event.message.life === context.life && event.message.request === context.request,
        hasEnough: ({ context }) => context.request >= context.increments,
      },
      delays: { repeatAfter: ({ context }) => context.repeatAfterMs },
    })
    .createMachine({
      id: 'counter-client',
      context: ({ input }) => {
        const { known, counter: options } = input.config as unknown as {
          known: { counter: readonly NodeId[] };
          counter: { increments: number; repeatAfter: number };
        };
        const { increments, repeatAfter } = options;
        return { counter: known.counter[0]!, life: input.incarnation, increments, repeatAfterMs: repeatAfter / 1_000, request: 0 };
      },
      initial: 'starting',
      states: {
        starting: { on: { restored: { target: 'waiting', actions: askNext } } },
        waiting: {
          on: { IncrementAnswered: { guard: 'isAwaited', target: 'answered', actions: noteAnswer } },
          after: { repeatAfter: { target: 'waiting', reenter: true, actions: askAgain } },
        },
        answered: { always: [{ guard: 'hasEnough', target: 'done' }, { target: 'waiting', actions: askNext }] },
        done: { type: 'final' },
      },
    }),
});
