/** The overview of a market after the last event of a run. */
import { readIntegerField } from '../../../authoring/actors/view-fields.ts';
import { printable } from '../../../kernel/text/plain-words.ts';
import type { OpenStatus } from '../../../protocols/market/data-leases/fields.ts';
import type { Chain } from '../../chain/explorer/cells.ts';
import {
  bookEvents,
  EventBooks,
  ledgerBookings,
  type Bookings,
  type Fields,
} from '../../chain/explorer/event-books.ts';
import {
  claimedName,
  dataAwaited,
  disputeAwaited,
  roleName,
  type LeaseOfData,
  type MemberSummary,
  type OfferedProduct,
  type Overview,
  type WorkLease,
} from './overview.ts';

class MarketBooks extends EventBooks {
  readonly names = new Map<string, string>();
  /** By job, oldest first. */
  readonly workLeases = new Map<string, WorkLease[]>();
  /** By job, the model that its running lease has revealed. */
  readonly results = new Map<string, string>();
  /** By job, the root that its provider last showed in a trial, and how many auditors took it for true. */
  readonly trials = new Map<string, { readonly shown: string; readonly believers: number }>();
  readonly dataLeases = new Map<string, LeaseOfData>();
  /** By lease of data, the time for each of its moves. */
  readonly turnBlocks = new Map<string, number>();
  /** Under version 4 of the rules, the time for confirming a round. */
  readonly confirmBlocks = new Map<string, number>();
  readonly reputations = new Map<string, number>();
  readonly products = new Map<string, OfferedProduct>();
  readonly members = new Map<string, MemberSummary>();
}

function change<Item>(items: Map<string, Item>, id: string, changesOf: (item: Item) => Partial<Item>): void {
  const item = items.get(id);
  if (item !== undefined) items.set(id, { ...item, ...changesOf(item) });
}

function addMember({ members, names, balances }: MarketBooks, { text, tokens }: Fields, role: string): void {
  const account = text('account');
  members.set(account, { account, role, standing: 'active' });
  if (!names.has(account)) names.set(account, claimedName(text('node'), account));
  balances.of(account).stake = tokens('stake');
}

const memberBookings: Bookings<MarketBooks> = {
  'member-joined': (books, fields) => addMember(books, fields, roleName(fields.text('role'))),
  'owner-joined': (books, fields) => addMember(books, fields, 'owner'),
  'reputation-changed': ({ reputations }, { text, count }) => void reputations.set(text('account'), count('score')),
  'member-moved': ({ members }, { text }) => change(members, text('account'), () => ({ standing: text('to') })),
  'member-staked'({ balances }, { text, tokens }) {
    balances.of(text('account')).stake += tokens('amount');
  },
  'member-withdrew'({ balances }, { text, tokens }) {
    balances.of(text('account')).stake -= tokens('amount');
  },
  'market-charged'({ balances }, { text, tokens }) {
    if (!['baseFee', 'deposit'].includes(text('for'))) balances.of(text('account')).stake -= tokens('amount');
  },
};

const awaitedIn: ReadonlyMap<string, string> = new Map([
  ['draft', 'the sponsor to fund it'],
  ['funded', 'a provider'],
  ['assigned', 'the provider to train'],
  ['committed', 'the beacon, an audit, or the result'],
  ['disputed', 'the end of a dispute'],
]);

const jobBookings: Bookings<MarketBooks> = {
  'job-drafted'(books, { text, count, tokens }) {
    books.addJob({
      job: text('job'),
      kind: 'work',
      sponsor: text('sponsor'),
      unit: 'steps',
      total: count('steps'),
      totalReward: tokens('reward'),
      model: text('artifact'),
    });
    books.workLeases.set(text('job'), []);
  },
  'job-moved'(books, { text, count }) {
    const waitsFor = awaitedIn.get(text('to')) ?? 'the end of the review';
    books.changeJob(text('job'), { status: text('to'), dueAt: count('deadline'), waitsFor });
  },
  'market-paid'(books, { text, tokens }) {
    if (['work', 'audit'].includes(text('for'))) books.spend(text('job'), tokens('amount'));
  },
  'job-rewound'(books, { text, count, tokens }) {
    const job = text('job');
    books.changeJob(job, { done: count('done'), model: text('artifact') });
    books.spend(job, -tokens('repaid'));
    books.balances.of(text('worker')).stake -= tokens('repaid');
    const isUndone = ({ number, outcome }: WorkLease): boolean => outcome === 'paid' && number >= count('lease');
    const leases = books.workLeases.get(job) ?? [];
    books.workLeases.set(
      job,
      leases.map((lease) => (isUndone(lease) ? { ...lease, outcome: 'undone' } : lease)),
    );
  },
  'job-closed': (books, fields) => books.endJob(fields.text('job'), fields),
};

/** A job has one lease at a time. */
function changeLease(books: MarketBooks, job: string, changesOf: (lease: WorkLease) => Partial<WorkLease>): void {
  const leases = books.workLeases.get(job) ?? [];
  const lease = leases.pop();
  if (lease !== undefined) leases.push({ ...lease, ...changesOf(lease) });
}

function noteCheck(books: MarketBooks, job: string, words: string): void {
  changeLease(books, job, ({ checks }) => ({ checks: [...checks, words] }));
}

const leaseBookings: Bookings<MarketBooks> = {
  'lease-begun'({ workLeases }, { text, count, tokens }) {
    workLeases.get(text('job'))?.push({
      job: text('job'),
      number: count('lease'),
      provider: text('worker'),
      first: count('first'),
      steps: count('steps'),
      pay: tokens('pay'),
      stake: tokens('stake'),
      slashed: 0n,
      outcome: 'running',
      checks: [],
    });
  },
  'challenge-drawn'(books, { text }) {
    if (text('cause') !== '') noteCheck(books, text('job'), `audit (${text('cause')})`);
  },
  'checkpoints-shown': ({ trials }, { text }) => void trials.set(text('job'), { shown: text('root'), believers: 0 }),
  'finding-unsealed'({ trials }, { text }) {
    change(trials, text('job'), ({ shown, believers }) => (text('root') === shown ? { believers: believers + 1 } : {}));
  },
  'trial-ended'(books, { text, has }) {
    const believers = books.trials.get(text('job'))?.believers ?? 0;
    if (has('plant')) noteCheck(books, text('job'), `planted error (missed by ${believers})`);
  },
  'lease-attested': (books, { text }) => noteCheck(books, text('job'), text('finding')),
  'dispute-opened': (books, { text }) => noteCheck(books, text('job'), `dispute (${text('subject')})`),
  'lease-revealed': ({ results }, { text }) => void results.set(text('job'), text('result')),
  'lease-ended'(books, { text, count, tokens }) {
    const job = text('job');
    changeLease(books, job, () => ({ outcome: text('outcome'), slashed: tokens('slashed') }));
    if (text('outcome') !== 'paid') return;
    change(books.jobs, job, ({ done }) => ({ done: done + count('steps'), model: books.results.get(job) ?? null }));
  },
};

function beginTurn(
  { jobs, turnBlocks, confirmBlocks, pausedBlocks }: MarketBooks,
  { text, count }: Fields,
  status: OpenStatus,
): void {
  const forConfirming = status === 'delivered' ? confirmBlocks.get(text('lease')) : undefined;
  const dueAt = count('height') - pausedBlocks + (forConfirming ?? turnBlocks.get(text('lease')) ?? 0);
  change(jobs, text('lease'), ({ done }) => ({ status, dueAt, waitsFor: dataAwaited(status, done) }));
}

function moveDispute({ jobs }: MarketBooks, { text, count, has }: Fields): void {
  change(jobs, text('lease'), ({ done }) => ({
    dueAt: count('deadline'),
    waitsFor: has('verdict') ? dataAwaited('delivered', done) : disputeAwaited(done),
  }));
}

const dataBookings: Bookings<MarketBooks> = {
  'product-offered'({ products }, { text, tokens }) {
    const product = text('product');
    products.set(product, {
      product,
      name: text('name'),
      owner: text('owner'),
      purpose: text('purpose'),
      price: tokens('price'),
    });
  },
  'product-withdrawn': ({ products }, { text }) => void products.delete(text('product')),
  'data-lease-requested'(books, fields) {
    const { text, count, tokens } = fields;
    const job = text('lease');
    const total = count('rounds');
    const totalReward = tokens('price') * BigInt(total);
    const name = books.products.get(text('product'))?.name ?? '';
    books.addJob({ job, kind: 'data', sponsor: text('requester'), unit: 'rounds', total, totalReward, model: null });
    books.changeJob(job, { escrow: totalReward });
    books.dataLeases.set(job, { job, name, owner: text('owner'), manifests: text('manifests'), artifact: null });
    books.turnBlocks.set(job, count('turnBlocks'));
    beginTurn(books, fields, 'requested');
  },
  'data-lease-accepted': (books, fields) => beginTurn(books, fields, 'running'),
  'data-round-delivered'(books, fields) {
    books.results.set(fields.text('lease'), fields.text('model'));
    beginTurn(books, fields, 'delivered');
  },
  'data-round-paid'(books, fields) {
    const { text, count, tokens } = fields;
    const job = text('lease');
    books.spend(job, tokens('amount'));
    books.changeJob(job, { done: count('round'), model: books.results.get(job) ?? null });
    change(books.dataLeases, job, () => ({ artifact: text('artifact') }));
    beginTurn(books, fields, 'running');
  },
  'data-lease-bonded': (books, { text, count }) => void books.confirmBlocks.set(text('lease'), count('confirmBlocks')),
  'data-round-disputed': moveDispute,
  'data-panel-seated': moveDispute,
  'data-dispute-resolved': moveDispute,
  'data-lease-ended': (books, fields) => books.endJob(fields.text('lease'), fields),
};

const bookings: Bookings<MarketBooks> = {
  ...ledgerBookings,
  ...memberBookings,
  ...jobBookings,
  ...leaseBookings,
  ...dataBookings,
};

export function overviewOfRun({ events, names, tree }: Chain): Overview {
  const books = new MarketBooks();
  for (const [account, name] of names) books.names.set(account, printable(name));
  bookEvents(books, bookings, events);
  return {
    height: Math.max(tree.newest?.height ?? 0, readIntegerField(events.at(-1)?.data ?? {}, 'height')),
    names: books.names,
    jobs: [...books.jobs.values()],
    workLeases: [...books.workLeases.values()].flat(),
    dataLeases: [...books.dataLeases.values()],
    products: [...books.products.values()],
    members: [...books.members.values()],
    balances: books.balances,
    reputations: books.reputations,
  };
}
