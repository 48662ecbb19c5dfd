/**
 * A keeper lends one lease at a time, and remembers on its disk which one it lent last.
 *
 * Borrowers ask for the lease, hold it for a while and give it back; between themselves they chat, as
 * members of a network do, which has nothing to do with the lease. Each lending has a number of its
 * own, so that no node can mistake an old lease for a new one. With `lease.answer: beforeSaving` the
 * keeper makes the classic mistake: it lends before its save is acknowledged, and a crash in between
 * makes it lend the same number again. docs/guides/failures.md asks why.
 */
import {
  act,
  choose,
  Count,
  defineMessage,
  defineProtocol,
  defineRole,
  Duration,
  factOf,
  irrelevant,
  observe,
  roleSetup,
  satisfied,
  save,
  Schema,
  send,
  stampOf,
  uniform,
  violated,
  withDefault,
  type NodeId,
  type Property,
  type RoleEvent,
  type StartInput,
} from 'orrery';

// Words.

type Asked = { kind: 'LeaseAsked'; attempt: number };
type Lent = { kind: 'LeaseLent'; lease: number };
type Refused = { kind: 'LeaseRefused'; attempt: number };
type Returned = { kind: 'LeaseReturned'; lease: number };
type Chat = { kind: 'Chatted'; turn: number };

interface LeaseOptions {
  readonly leases: number;
  /** Durations in µs, as sections hold them. */
  readonly holdFor: number;
  readonly lendFor: number;
  readonly chatEvery: number;
  readonly answer: 'afterSaving' | 'beforeSaving';
}

const section = {
  key: 'lease',
  about: 'One lease that goes from hand to hand.',
  schema: Schema.Struct({
    leases: withDefault(Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 100_000 })), 20),
    holdFor: withDefault(Duration, '200ms'),
    lendFor: withDefault(Duration, '2s'),
    chatEvery: withDefault(Duration, '100ms'),
    answer: withDefault(Schema.Literals(['afterSaving', 'beforeSaving']), 'afterSaving'),
  }),
};

// Promises.

/** A fact as it is in the state of a property. */
type Taken = { sequence: number; at: number; node: NodeId; words: string };

const oneBorrower: Property<{ held: { [lease: string]: Taken } }> = {
  name: 'a lease has one borrower',
  kind: 'always',
  watches: ['lease-held'],
  start: () => ({ held: {} }),
  observe(state, observation) {
    const lease = `lease ${String(observation.data['lease'])}`;
    const fact: Taken = factOf(observation, `took ${lease}`);
    const before = (state.held[lease] ??= fact);
    return before === fact ? satisfied : violated(`${before.node} and ${observation.node} hold ${lease}`, before, fact);
  },
};

/** Who holds the lease without having given it back. Keys are ids, which iterate in the order of their holding. */
const oneAtATime: Property<{ holding: { [node: string]: Taken } }> = {
  name: 'one borrower holds the lease at a time',
  kind: 'always',
  watches: ['lease-held', 'lease-returned'],
  start: () => ({ holding: {} }),
  observe(state, observation) {
    const { node, kind, data } = observation;
    if (kind === 'lease-returned') {
      delete state.holding[node];
      return irrelevant;
    }
    const [before] = Object.values(state.holding);
    const fact: Taken = factOf(observation, `took lease ${String(data['lease'])}`);
    state.holding[node] = fact;
    return before === undefined
      ? satisfied
      : violated(`${node} took the lease while ${before.node} held it`, before, fact);
  },
};

const inVain: Property<null> = {
  name: 'somebody asked for the lease in vain',
  kind: 'sometimes',
  watches: ['lease-refused'],
  start: () => null,
  observe: () => satisfied,
};

const allLent: Property<null> = {
  name: 'all leases were lent',
  kind: 'eventually',
  watches: ['leases-over'],
  start: () => null,
  observe: (_, { kind }) => (kind === 'leases-over' ? satisfied : irrelevant),
};

const protocol = defineProtocol({
  name: 'lease',
  about: 'Asking for a lease, lending it, giving it back.',
  version: 1,
  transport: 'stream',
  tolerates: { crash: 'all, for as long as disks keep what they acknowledged', byzantine: 'none' },
  messages: [
    defineMessage('LeaseAsked', { attempt: Count }, ['attempt']),
    defineMessage('LeaseLent', { lease: Count }, ['lease']),
    defineMessage('LeaseRefused', { attempt: Count }, ['attempt']),
    defineMessage('LeaseReturned', { lease: Count }, ['lease']),
    defineMessage('Chatted', { turn: Count }, ['turn']),
  ],
  records: {
    'lease-lent': 'the keeper decided to lend',
    'lease-held': 'a borrower took the lease',
    'lease-returned': 'a borrower gave the lease back',
    'lease-refused': 'a borrower was told to come back later',
    'leases-over': 'the keeper has lent as often as it was to',
  },
  section,
  invariants: [oneBorrower],
  phrases: [oneAtATime, inVain, allLent],
  measures: [],
});

// The keeper.

type KeeperEvent = RoleEvent<Asked | Returned>;

interface KeeperContext {
  readonly options: LeaseOptions;
  /** Number of the last lease, and who has it; null when it is back. */
  readonly lease: number;
  readonly borrower: NodeId | null;
}

const remember = act<KeeperContext, KeeperEvent>(({ event }) => {
  if (event.type !== 'restored') return {};
  const kept = event.records['lease'] as { lease: number; borrower: NodeId | null } | undefined;
  return { context: { lease: kept?.lease ?? 0, borrower: kept?.borrower ?? null } };
});

const lend = act<KeeperContext, KeeperEvent>(({ context, event }) => {
  if (event.type !== 'LeaseAsked') return {};
  const lease = context.lease + 1;
  const lent = send(event.from, { kind: 'LeaseLent', lease });
  const early = context.options.answer === 'beforeSaving' ? [lent] : [];
  const kept = save('lease', { lease, borrower: event.from }, `lend lease=${lease}`);
  return { context: { lease, borrower: event.from }, commands: [observe('lease-lent', { lease }), kept, ...early] };
});

const handOver = act<KeeperContext, KeeperEvent>(({ context: { lease, borrower, options } }) => ({
  commands: options.answer === 'afterSaving' ? [send(borrower!, { kind: 'LeaseLent', lease })] : [],
}));

const refuse = act<KeeperContext, KeeperEvent>(({ event }) =>
  event.type === 'LeaseAsked'
    ? { commands: [send(event.from, { kind: 'LeaseRefused', attempt: event.message.attempt })] }
    : {},
);

const takeBack = act<KeeperContext, KeeperEvent>(({ context: { lease } }) => ({
  context: { borrower: null },
  commands: [save('lease', { lease, borrower: null }, `back lease=${lease}`)],
}));

const sayOver = act<KeeperContext, KeeperEvent>(({ context: { lease } }) => ({
  commands: [observe('leases-over', { lease })],
}));

const keeperChart = roleSetup<KeeperContext, KeeperEvent>()
  .extend({
    guards: {
      isOver: ({ context }) => context.lease >= context.options.leases && context.borrower === null,
      isLent: ({ context }) => context.borrower !== null,
      // The answer to an earlier save may still be on its way: that the last lease is back says nothing of this one.
      isKept: ({ context, event }) => event.type === 'saved' && event.ticket === `lend lease=${context.lease}`,
      isCurrent: ({ context, event }) =>
        event.type === 'LeaseReturned' && event.from === context.borrower && event.message.lease === context.lease,
    },
    delays: { lendFor: ({ context }) => context.options.lendFor / 1_000 },
  })
  .createMachine({
    id: 'keeper',
    context: ({ input }) => ({ options: input.config['lease'] as unknown as LeaseOptions, lease: 0, borrower: null }),
    initial: 'starting',
    on: { LeaseAsked: { actions: refuse } },
    states: {
      starting: { on: { restored: { target: 'choosing', actions: remember } } },
      choosing: {
        always: [{ guard: 'isOver', target: 'over' }, { guard: 'isLent', target: 'lent' }, { target: 'free' }],
      },
      free: { on: { LeaseAsked: { target: 'saving', actions: lend } } },
      saving: { on: { saved: { guard: 'isKept', target: 'lent', actions: handOver } } },
      lent: {
        on: { LeaseReturned: { guard: 'isCurrent', target: 'choosing', actions: takeBack } },
        after: { lendFor: { target: 'choosing', actions: takeBack } },
      },
      over: { entry: sayOver, type: 'final' },
    },
  });

export const leaseKeeper = defineRole({
  name: 'lease-keeper',
  about: 'Lends one lease at a time.',
  machine: keeperChart,
  protocols: [protocol],
  knows: [],
  tasks: [],
  concludes: true,
});

// The borrowers.

type BorrowerEvent = RoleEvent<Lent | Refused | Chat>;

interface BorrowerContext {
  readonly options: LeaseOptions;
  readonly keeper: NodeId;
  readonly others: readonly NodeId[];
  readonly attempt: number;
  readonly lease: number;
  readonly turn: number;
}

function borrowerAtStart({ self, config }: StartInput): BorrowerContext {
  const known = config['known'] as { [role: string]: readonly NodeId[] };
  const others = known['lease-borrower']!.filter((id) => id !== self);
  const options = config['lease'] as unknown as LeaseOptions;
  return { options, keeper: known['lease-keeper']![0]!, others, attempt: 0, lease: 0, turn: 0 };
}

const ask = act<BorrowerContext, BorrowerEvent>(({ context }) => {
  const attempt = context.attempt + 1;
  return { context: { attempt }, commands: [send(context.keeper, { kind: 'LeaseAsked', attempt })] };
});

const hold = act<BorrowerContext, BorrowerEvent>(({ event }) => {
  if (event.type !== 'LeaseLent') return {};
  const { lease } = event.message;
  return { context: { lease }, commands: [observe('lease-held', { lease })] };
});

const giveBack = act<BorrowerContext, BorrowerEvent>(({ context }) => ({
  commands: [
    observe('lease-returned', { lease: context.lease }),
    send(context.keeper, { kind: 'LeaseReturned', lease: context.lease }),
  ],
}));

const sayRefused = act<BorrowerContext, BorrowerEvent>(() => ({ commands: [observe('lease-refused', {})] }));

const chat = act<BorrowerContext, BorrowerEvent>(({ context, event }) => {
  const turn = context.turn + 1;
  const to = context.others[choose(event.dice, 'chat', context.others.length)]!;
  return { context: { turn }, commands: [send(to, { kind: 'Chatted', turn })] };
});

const borrowerChart = roleSetup<BorrowerContext, BorrowerEvent>()
  .extend({
    delays: {
      pause: ({ event }) => 300 + 600 * uniform(stampOf(event).dice, 'pause'),
      patience: 1_000,
      holdFor: ({ context }) => context.options.holdFor / 1_000,
      chatEvery: ({ context }) => context.options.chatEvery / 1_000,
    },
  })
  .createMachine({
    id: 'borrower',
    context: ({ input }) => borrowerAtStart(input),
    type: 'parallel',
    states: {
      lease: {
        initial: 'content',
        states: {
          content: { after: { pause: { target: 'asking', actions: ask } } },
          asking: {
            on: {
              LeaseLent: { target: 'holding', actions: hold },
              LeaseRefused: { target: 'content', actions: sayRefused },
            },
            after: { patience: 'content' },
          },
          holding: { after: { holdFor: { target: 'content', actions: giveBack } } },
        },
      },
      chat: {
        initial: 'chatting',
        states: { chatting: { after: { chatEvery: { target: 'chatting', reenter: true, actions: chat } } } },
      },
    },
  });

export const leaseBorrower = defineRole({
  name: 'lease-borrower',
  about: 'Asks for the lease, holds it, gives it back, and chats.',
  machine: borrowerChart,
  protocols: [protocol],
  knows: ['lease-keeper', 'lease-borrower'],
  tasks: [],
});
