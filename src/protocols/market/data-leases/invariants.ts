/** Properties of data leases, judged from what validators observe. They share no code with the transitions. */
import { toBigInt as big, type Unsigned } from '../../../kernel/integers.ts';
import type { Property } from '../../../kernel/properties.ts';
import { always, short, take, type ById, type Judgement } from '../invariants/history.ts';

const named = (lease: string): string => `data lease ${short(lease)}`;

type Offered = { owner: string; price: Unsigned; manifests: string };

export const leasesMatchOffers = always(
  'a data lease has the price and the manifests of a standing offer',
  (): ById<Offered> => ({}),
  {
    'product-offered'({ product, owner, price, manifests }, offers) {
      offers[product] = { owner, price, manifests };
    },
    'product-withdrawn': ({ product }, offers) => void take(offers, product),
    'data-lease-requested'({ lease, product, owner, price, manifests }, offers, { isWhole }) {
      const offer = offers[product];
      if (offer === undefined) return isWhole ? `${named(lease)} is of a product that is not offered` : undefined;
      const isSame = owner === offer.owner && big(price) === big(offer.price) && manifests === offer.manifests;
      return isSame || `${named(lease)} differs from the offer of its product`;
    },
  },
);

type Move = 'accepted' | 'delivered' | 'confirmed';
type Turn = { owner: string; requester: string; next: Move };

const judgeMove =
  (move: Move, party: 'owner' | 'requester', next: Move) =>
  ({ lease, by }: { lease: string; by: string }, turns: ById<Turn>): Judgement => {
    const turn = turns[lease];
    if (turn === undefined) return undefined;
    turns[lease] = { ...turn, next };
    if (turn.next !== move) return `${named(lease)} was ${move} before it was ${turn.next}`;
    return by === turn[party] || `${named(lease)} was ${move} by ${short(by)}, which is not its ${party}`;
  };

export const partiesTakeTurns = always('only its parties move a data lease, in turn', (): ById<Turn> => ({}), {
  'data-lease-requested'({ lease, owner, requester }, turns) {
    turns[lease] = { owner, requester, next: 'accepted' };
  },
  'data-lease-accepted': judgeMove('accepted', 'owner', 'delivered'),
  'data-round-delivered': judgeMove('delivered', 'owner', 'confirmed'),
  'data-round-paid': judgeMove('confirmed', 'requester', 'delivered'),
  'data-lease-ended'({ lease, status, by }, turns) {
    const turn = take(turns, lease);
    if (turn === undefined) return undefined;
    const { owner, requester } = turn;
    const entitled = { settled: requester, cancelled: requester, refused: owner, stopped: owner, expired: null };
    return by === entitled[status] || `${named(lease)} was ${status} by the wrong party`;
  },
});

export const ownArtifactsSettle = always('only its own artifact pays for a data lease', (): ById<string> => ({}), {
  'data-round-delivered'({ lease, artifact, artifactOf }, delivered) {
    delivered[lease] = artifact;
    return artifactOf === lease || `${named(lease)} took an artifact of another lease`;
  },
  'data-round-paid'({ lease, round, artifact }, delivered, { isWhole }) {
    const due = take(delivered, lease);
    if (due === undefined && !isWhole) return undefined;
    return artifact === due || `round ${round} of ${named(lease)} was paid for an artifact that was not delivered`;
  },
  'data-lease-ended': ({ lease }, delivered) => void take(delivered, lease),
});

/** `halves` has, by the status of an end, the halves of a round that it would now cost. */
type Bill = { price: Unsigned; rounds: number; confirmed: number; halves: Readonly<Record<string, number>> };

const whileTraining = { cancelled: 1 };
const afterDelivery = { cancelled: 2, expired: 2 };

function changeBill(bills: ById<Bill>, lease: string, halves: Bill['halves'], confirmed: number = 0): undefined {
  const bill = bills[lease];
  if (bill !== undefined) bills[lease] = { ...bill, halves, confirmed: bill.confirmed + confirmed };
}

export const ownersArePaidByRounds = always(
  'a data lease pays for delivered rounds and half of one that was cancelled in training, and refunds the rest',
  (): ById<Bill> => ({}),
  {
    'data-lease-requested'({ lease, price, rounds }, bills) {
      bills[lease] = { price, rounds, confirmed: 0, halves: {} };
    },
    'data-lease-accepted': ({ lease }, bills) => changeBill(bills, lease, whileTraining),
    'data-round-delivered': ({ lease }, bills) => changeBill(bills, lease, afterDelivery),
    'data-round-paid': ({ lease }, bills) => changeBill(bills, lease, whileTraining, 1),
    'data-lease-ended'({ lease, status, spent, refund }, bills) {
      const bill = take(bills, lease);
      if (bill === undefined) return undefined;
      const { rounds, confirmed, halves } = bill;
      if ((status === 'settled') !== (confirmed === rounds)) {
        return `${named(lease)} was ${status} after ${confirmed} of ${rounds} rounds`;
      }
      const price = big(bill.price);
      const due = price * BigInt(confirmed) + (price * BigInt(halves[status] ?? 0)) / 2n;
      if (big(spent) !== due) return `the owner of ${named(lease)} got ${big(spent)}, and ${due} was due`;
      const rest = price * BigInt(rounds) - due;
      return big(refund) === rest || `${named(lease)} refunded ${big(refund)}, and ${rest} was left`;
    },
  },
);

type Clock = { turnBlocks: number; deadline: number };

function restartClock({ lease, height }: { lease: string; height: number }, clocks: ById<Clock>): undefined {
  const clock = clocks[lease];
  if (clock !== undefined) clock.deadline = height + clock.turnBlocks;
}

export const silenceEndsLeases = always('a data lease expires exactly at its deadline', (): ById<Clock> => ({}), {
  'data-lease-requested'({ lease, turnBlocks, height }, clocks) {
    clocks[lease] = { turnBlocks, deadline: height + turnBlocks };
  },
  'data-lease-accepted': restartClock,
  'data-round-delivered': restartClock,
  'data-round-paid': restartClock,
  'data-lease-ended'({ lease, status, height }, clocks) {
    const clock = take(clocks, lease);
    if (clock === undefined) return undefined;
    const isEarly = status === 'expired' && height < clock.deadline;
    return !isEarly || `${named(lease)} expired at height ${height}, before its deadline ${clock.deadline}`;
  },
  atNewBlock(clocks, { height }) {
    const overdue = Object.keys(clocks).filter((lease) => clocks[lease]!.deadline < height);
    return overdue.length === 0 ? undefined : `${named(overdue.sort()[0]!)} locks its escrow after its deadline`;
  },
});

export const dataLeaseInvariants: readonly Property[] = [
  leasesMatchOffers,
  partiesTakeTurns,
  ownArtifactsSettle,
  ownersArePaidByRounds,
  silenceEndsLeases,
];
