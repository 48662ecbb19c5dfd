/**
 * A ticket machine that stands at several offices: every buyer gets a number of its own, also when an office burns
 * down.
 *
 * The offices replicate one book (protocols/raft): which number was sold last, and to whom. A buyer asks any office for
 * one ticket at a time, and repeats that at the next office until it is answered.
 *
 * In order: the book, the properties, the offices, the buyers. It is the shortest way to consensus
 * in a protocol of one's own.
 */
import {
  act,
  Count,
  defineMessage,
  defineProtocol,
  defineRole,
  Duration,
  factOf,
  NodeId,
  observe,
  raftParts,
  replicaChart,
  replicated,
  roleSetup,
  satisfied,
  Schema,
  send,
  violated,
  withDefault,
  type Property,
  type RoleEvent,
} from 'orrery';

// The book.

/** A buyer's `request` counts up within each of its lives. */
type Sale = { readonly buyer: NodeId; readonly life: number; readonly request: number };
type Book = {
  readonly last: number;
  readonly sold: { readonly [who: string]: { readonly request: number; readonly ticket: number } };
};

const sale = { buyer: NodeId, life: Count, request: Count };
const whoOf = ({ buyer, life }: Sale): string => `${buyer} in life ${life}`;

const book = replicated<Sale, Book>({
  command: Schema.Struct(sale),
  state: Schema.Struct({
    last: Count,
    sold: Schema.Record(Schema.String, Schema.Struct({ request: Count, ticket: Count })),
  }),
  start: { last: 0, sold: {} },
  apply({ last, sold }, wanted) {
    const before = sold[whoOf(wanted)];
    // A request that was repeated may be decided twice.
    if (before !== undefined && before.request >= wanted.request) return { last, sold };
    return { last: last + 1, sold: { ...sold, [whoOf(wanted)]: { request: wanted.request, ticket: last + 1 } } };
  },
});

// The properties.

const eachTicketOnce: Property<Record<string, string>> = {
  name: 'each ticket is sold once',
  kind: 'always',
  watches: ['ticket-bought'],
  start: () => ({}),
  observe(state, observation) {
    const { life, request, ticket } = observation.data as { life: number; request: number; ticket: number };
    const who = `${observation.node} (life ${life}, request ${request})`;
    const before = (state[`ticket ${ticket}`] ??= who);
    if (before === who) return satisfied;
    return violated(
      `${before} and ${who} both bought ticket ${ticket}`,
      factOf(observation, `bought ticket ${ticket}`),
    );
  },
};

export const ticketProtocol = defineProtocol({
  name: 'tickets',
  about: 'Tickets with numbers, sold at several offices.',
  version: 1,
  transport: 'stream',
  tolerates: { crash: 'fewer than half of the offices at one time', byzantine: 'none' },
  messages: [
    ...book.messages,
    defineMessage('TicketWanted', sale, ['life', 'request']),
    defineMessage('TicketSold', { life: Count, request: Count, ticket: Count }, ['life', 'request']),
  ],
  records: { ...raftParts.observations, 'ticket-bought': 'a buyer was given a ticket' },
  section: {
    key: 'tickets',
    about: 'A ticket machine at several offices.',
    schema: Schema.Struct({
      ...raftParts.options,
      each: withDefault(Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 1_000 })), 10),
      repeatAfter: withDefault(Duration, '500ms'),
    }),
  },
  invariants: [...raftParts.invariants, eachTicketOnce],
  phrases: raftParts.phrases,
  measures: [],
});

// The offices.

type Wanted = { kind: 'TicketWanted' } & Sale;
type Sold = { kind: 'TicketSold'; life: number; request: number; ticket: number };

const officeWith = (machine: typeof book) =>
  defineRole({
    name: 'ticket-office',
    about: 'Sells tickets out of one book with the other offices.',
    protocols: [ticketProtocol],
    knows: ['ticket-office'],
    tasks: [],
    ticks: true,
    buggifyPoints: raftParts.buggifyPoints,
    machine: replicaChart<Sale, Book, Wanted>({
      machine,
      section: 'tickets',
      asks: { TicketWanted: ({ buyer, life, request }) => ({ buyer, life, request }) },
      answer: (wanted, { sold }) => [
        send(wanted.buyer, { kind: 'TicketSold', life: wanted.life, ...sold[whoOf(wanted)]! }),
      ],
    }),
  });

export const ticketOffice = officeWith(book);

/** The same with a mistake: an office takes its own word for that of a majority. */
export const hastyOffice = officeWith({
  ...book,
  raft: {
    ...book.raft,
    firstMember: (self, members, life) => ({ ...book.raft.firstMember(self, members, life), quorum: 1 }),
  },
});

// The buyers.

interface BuyerContext {
  readonly self: NodeId;
  readonly life: number;
  readonly offices: readonly NodeId[];
  readonly options: { readonly each: number; readonly repeatAfter: number };
  readonly request: number;
  readonly tries: number;
}
type BuyerEvent = RoleEvent<Sold>;

/** Asks for the ticket of this request, at another office each time. */
const ask = act<BuyerContext, BuyerEvent>(({ context: { self: buyer, life, request, tries, offices } }) => ({
  context: { tries: tries + 1 },
  commands: [send(offices[tries % offices.length]!, { kind: 'TicketWanted', buyer, life, request })],
}));
const take = act<BuyerContext, BuyerEvent>(({ context, event }) => {
  if (event.type !== 'TicketSold') return {};
  const { life, request, ticket } = event.message;
  return { context: { request: context.request + 1 }, commands: [observe('ticket-bought', { life, request, ticket })] };
});

export const ticketBuyer = defineRole({
  name: 'ticket-buyer',
  about: 'Buys tickets, one after another.',
  protocols: [ticketProtocol],
  knows: ['ticket-office'],
  tasks: [],
  concludes: true,
  machine: roleSetup<BuyerContext, BuyerEvent>()
    .extend({
      guards: {
        isAwaited: ({ context, event }) =>
          event.type === 'TicketSold' &&
          event.message.life === context.life &&
          event.message.request === context.request,
        hasEnough: ({ context }) => context.request > context.options.each,
      },
      delays: { repeatAfter: ({ context }) => context.options.repeatAfter / 1_000 },
    })
    .createMachine({
      id: 'ticket-buyer',
      context: ({ input: { self, incarnation: life, config } }) => {
        const { known, tickets: options } = config as unknown as {
          known: { 'ticket-office': NodeId[] };
          tickets: BuyerContext['options'];
        };
        return { self, life, offices: known['ticket-office'], options, request: 1, tries: 0 };
      },
      initial: 'starting',
      states: {
        starting: { on: { restored: 'asking' } },
        asking: {
          entry: ask,
          on: { TicketSold: { guard: 'isAwaited', target: 'served', actions: take } },
          after: { repeatAfter: { target: 'asking', reenter: true } },
        },
        served: { always: [{ guard: 'hasEnough', target: 'done' }, { target: 'asking' }] },
        done: { type: 'final' },
      },
    }),
});
