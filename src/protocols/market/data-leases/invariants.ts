/** Properties of data leases, judged from what validators observe. They share no code with the transitions. */
import { toBigInt as big, type Unsigned } from '../../../kernel/numbers/integers.ts';
import { factOf, irrelevant, observing, satisfied, violated, type Property } from '../../../kernel/properties.ts';
import { alwaysOfHistory, short, take, type ById, type Judgement } from '../invariants/history.ts';
import type { DataEvents } from './events.ts';

const describeLease = (lease: string): string => `data lease ${short(lease)}`;

type Offered = { owner: string; price: Unsigned; manifests: string };

export const leasesMatchOffers = alwaysOfHistory(
  'a data lease has the price and the manifests of a standing offer',
  (): ById<Offered> => ({}),
  {
    'product-offered'({ product, owner, price, manifests }, offers) {
      offers[product] = { owner, price, manifests };
    },
    'product-withdrawn': ({ product }, offers) => void take(offers, product),
    'data-lease-requested'({ lease, product, owner, price, manifests }, offers, { isWhole }) {
      const offer = offers[product];
      if (offer === undefined) {
        return isWhole ? `${describeLease(lease)} is of a product that is not offered` : undefined;
      }
      const isSame = owner === offer.owner && big(price) === big(offer.price) && manifests === offer.manifests;
      return isSame || `${describeLease(lease)} differs from the offer of its product`;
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
    if (turn.next !== move) return `${describeLease(lease)} was ${move} before it was ${turn.next}`;
    return by === turn[party] || `${describeLease(lease)} was ${move} by ${short(by)}, which is not its ${party}`;
  };

export const partiesTakeTurns = alwaysOfHistory('only its parties move a data lease, in turn', (): ById<Turn> => ({}), {
  'data-lease-requested'({ lease, owner, requester }, turns) {
    turns[lease] = { owner, requester, next: 'accepted' };
  },
  'data-lease-accepted': judgeMove('accepted', 'owner', 'delivered'),
  'data-round-delivered': judgeMove('delivered', 'owner', 'confirmed'),
  // A dispute takes the requester's turn to confirm, and leaves it open.
  'data-round-disputed': judgeMove('confirmed', 'requester', 'confirmed'),
  'data-round-paid': judgeMove('confirmed', 'requester', 'delivered'),
  'data-lease-ended'({ lease, status, by }, turns) {
    const turn = take(turns, lease);
    if (turn === undefined) return undefined;
    const { owner, requester } = turn;
    const entitled = { settled: requester, cancelled: requester, refused: owner, stopped: owner, expired: null };
    return by === entitled[status] || `${describeLease(lease)} was ${status} by the wrong party`;
  },
});

export const ownArtifactsSettle = alwaysOfHistory(
  'only its own artifact pays for a data lease',
  (): ById<string> => ({}),
  {
    'data-round-delivered'({ lease, artifact, artifactOf }, delivered) {
      delivered[lease] = artifact;
      return artifactOf === lease || `${describeLease(lease)} took an artifact of another lease`;
    },
    'data-round-paid'({ lease, round, artifact }, delivered, { isWhole }) {
      const due = take(delivered, lease);
      if (due === undefined && !isWhole) return undefined;
      return (
        artifact === due || `round ${round} of ${describeLease(lease)} was paid for an artifact that was not delivered`
      );
    },
    'data-lease-ended': ({ lease }, delivered) => void take(delivered, lease),
  },
);

/** `halves` has, by the status of an end, the halves of a round that it would now cost. */
type Bill = { price: Unsigned; rounds: number; confirmed: number; halves: Readonly<Record<string, number>> };

const whileTraining = { cancelled: 1 };
const afterDelivery = { cancelled: 2, expired: 2 };

function changeBill(bills: ById<Bill>, lease: string, halves: Bill['halves'], confirmed: number = 0): undefined {
  const bill = bills[lease];
  if (bill !== undefined) bills[lease] = { ...bill, halves, confirmed: bill.confirmed + confirmed };
}

export const ownersArePaidByRounds = alwaysOfHistory(
  'a data lease pays for delivered rounds and half of one that was cancelled in training, and refunds the rest',
  (): ById<Bill> => ({}),
  {
    'data-lease-requested'({ lease, price, rounds }, bills) {
      bills[lease] = { price, rounds, confirmed: 0, halves: {} };
    },
    'data-lease-accepted': ({ lease }, bills) => changeBill(bills, lease, whileTraining),
    'data-round-delivered': ({ lease }, bills) => changeBill(bills, lease, afterDelivery),
    'data-dispute-resolved': ({ lease, verdict }, bills) =>
      changeBill(bills, lease, verdict === 'withheld' ? {} : afterDelivery),
    'data-round-paid': ({ lease }, bills) => changeBill(bills, lease, whileTraining, 1),
    'data-lease-ended'({ lease, status, spent, refund }, bills) {
      const bill = take(bills, lease);
      if (bill === undefined) return undefined;
      const { rounds, confirmed, halves } = bill;
      const isSettled = status === 'settled';
      const isComplete = confirmed === rounds;
      if (isSettled !== isComplete) {
        return `${describeLease(lease)} was ${status} after ${confirmed} of ${rounds} rounds`;
      }
      const price = big(bill.price);
      const due = price * BigInt(confirmed) + (price * BigInt(halves[status] ?? 0)) / 2n;
      if (big(spent) !== due) return `the owner of ${describeLease(lease)} got ${big(spent)}, and ${due} was due`;
      const rest = price * BigInt(rounds) - due;
      return big(refund) === rest || `${describeLease(lease)} refunded ${big(refund)}, and ${rest} was left`;
    },
  },
);

type Clock = { turnBlocks: number; confirmBlocks?: number; deadline: number };

function restartClock({ lease, height }: { lease: string; height: number }, clocks: ById<Clock>): undefined {
  const clock = clocks[lease];
  if (clock !== undefined) clock.deadline = height + clock.turnBlocks;
}

function setClock({ lease, deadline }: { lease: string; deadline: number }, clocks: ById<Clock>): undefined {
  const clock = clocks[lease];
  if (clock !== undefined) clock.deadline = deadline;
}

export const silenceEndsLeases = alwaysOfHistory(
  'a data lease expires exactly at its deadline',
  (): ById<Clock> => ({}),
  {
    'data-lease-requested'({ lease, turnBlocks, height }, clocks) {
      clocks[lease] = { turnBlocks, deadline: height + turnBlocks };
    },
    'data-lease-accepted': restartClock,
    'data-lease-bonded': ({ lease, confirmBlocks }, clocks) =>
      void Object.assign(clocks[lease] ?? {}, { confirmBlocks }),
    'data-round-delivered'({ lease, height }, clocks) {
      const clock = clocks[lease];
      if (clock !== undefined) clock.deadline = height + (clock.confirmBlocks ?? clock.turnBlocks);
    },
    'data-round-disputed': setClock,
    'data-panel-seated': setClock,
    'data-dispute-resolved': setClock,
    'data-round-paid': restartClock,
    'data-lease-ended'({ lease, status, height }, clocks) {
      const clock = take(clocks, lease);
      if (clock === undefined) return undefined;
      const isEarly = status === 'expired' && height < clock.deadline;
      return !isEarly || `${describeLease(lease)} expired at height ${height}, before its deadline ${clock.deadline}`;
    },
    atNewBlock(clocks, { height }) {
      const overdue = Object.keys(clocks).filter((lease) => clocks[lease]!.deadline < height);
      return overdue.length === 0
        ? undefined
        : `${describeLease(overdue.sort()[0]!)} locks its escrow after its deadline`;
    },
  },
);

/** `open` are the seated auditors without a finding, and `lead` is the findings for the owner less those against it. */
type Tally = { price: Unsigned; open: string[]; lead: number };

export const panelsDecide = alwaysOfHistory(
  "an owner loses stake only by its auditors' findings, and at most a round's price",
  (): ById<Tally> => ({}),
  {
    'data-lease-requested'({ lease, price }, tallies) {
      tallies[lease] = { price, open: [], lead: 0 };
    },
    'data-round-disputed': ({ lease }, tallies) => void Object.assign(tallies[lease] ?? {}, { open: [], lead: 0 }),
    'data-panel-seated': ({ lease, auditors }, tallies) => void tallies[lease]?.open.push(...auditors),
    'data-round-attested'({ lease, auditor, finding }, tallies) {
      const tally = tallies[lease];
      if (tally === undefined) return undefined;
      if (!tally.open.includes(auditor)) {
        return `${short(auditor)} attested in ${describeLease(lease)} without an open seat`;
      }

      tally.open = tally.open.filter((other) => other !== auditor);
      tally.lead += { sound: 1, unavailable: -1, silent: 0 }[finding];
      return true;
    },
    'data-dispute-resolved'({ lease, verdict, slashed }, tallies, { parameters }) {
      const tally = tallies[lease];
      if (tally === undefined || parameters === null) return undefined;

      const isGuilty = tally.open.length === 0 && -tally.lead >= Math.min(2, parameters.panel);
      if (isGuilty !== (verdict === 'withheld')) {
        return `the verdict ${verdict} in ${describeLease(lease)} is against the findings`;
      }

      const most = isGuilty ? big(tally.price) : 0n;
      return (
        big(slashed) <= most || `the owner of ${describeLease(lease)} lost ${big(slashed)}, and owed at most ${most}`
      );
    },
    'data-lease-ended': ({ lease }, tallies) => void take(tallies, lease),
  },
);

/** The memory has the owner of each open lease. */
export const ownersStayBonded = alwaysOfHistory(
  'no owner withdraws its stake during a lease',
  (): ById<string> => ({}),
  {
    'data-lease-bonded'({ lease, owner }, owners) {
      owners[lease] = owner;
    },
    'data-lease-ended': ({ lease }, owners) => void take(owners, lease),
    'member-withdrew': ({ account }, owners) =>
      !Object.values(owners).includes(account) || `owner ${short(account)} withdrew while it had a lease`,
  },
);

type OfRound = { readonly lease: string; readonly round: number };

const { property } = observing<DataEvents & { 'data-round-relayed': OfRound }>();

/** By round, the kind of the first of these observations. An auditor may have a proof before a validator reports. */
export const refundedRoundsStaySecret: Property<ById<string>> = property({
  name: 'no auditor passes on the model of a refunded round',
  kind: 'always',
  watches: ['data-round-relayed', 'data-dispute-resolved'],
  start: () => ({}),
  observe(rounds, observation) {
    const { kind, data } = observation;
    if (kind === 'data-dispute-resolved' && data.verdict !== 'withheld') return irrelevant;

    const first = (rounds[`${data.lease} ${data.round}`] ??= kind);
    if (first === kind) return satisfied;
    return violated(
      `the requester of ${describeLease(data.lease)} got round ${data.round} unpaid`,
      factOf(observation, kind),
    );
  },
});

/** This property holds only while no owner is out of reach for a whole dispute, so a scenario must ask for it. */
export const honestOwnersKeepStake: Property<{ nodes: ById<string>; liars: ById<boolean> }> = property({
  name: 'no honest owner is convicted',
  kind: 'always',
  watches: ['world-adversary-started', 'owner-joined', 'data-dispute-resolved'],
  start: () => ({ nodes: {}, liars: {} }),
  observe({ nodes, liars }, observation) {
    const { kind, data } = observation;
    if (kind === 'world-adversary-started') liars[observation.node] = true;
    if (kind === 'owner-joined') nodes[data.account] = data.node;
    if (kind !== 'data-dispute-resolved') return irrelevant;

    const node = nodes[data.owner];
    if (node === undefined) return irrelevant;
    if (data.verdict !== 'withheld' || node in liars) return satisfied;
    return violated(
      `${node} was convicted in ${describeLease(data.lease)}`,
      factOf(observation, `it lost ${big(data.slashed)}`),
    );
  },
});

export const dataLeaseInvariants: readonly Property[] = [
  leasesMatchOffers,
  partiesTakeTurns,
  ownArtifactsSettle,
  ownersArePaidByRounds,
  silenceEndsLeases,
  panelsDecide,
  ownersStayBonded,
  refundedRoundsStaySecret,
];
