/**
 * Properties of receipts. They add up what clients, servers and validators observe, and share no code with any of them.
 */
import { sometimesObserved } from '../../../authoring/protocols/sometimes.ts';
import {
  factOf,
  handlerOf,
  irrelevant,
  observing,
  satisfied,
  unmet,
  violated,
  type PropertyOutcome,
  type Property,
} from '../../../kernel/properties.ts';
import type { Events } from '../../chain/ledger/events.ts';
import type { ChainData, InBlock } from '../../chain/observations.ts';
import type { InferenceObservations } from '../observations.ts';
import type { ReceiptObservations } from './observations.ts';

const { property } = observing<Observed>();

type Observed = ReceiptObservations & InferenceObservations & InBlock<Events> & Pick<ChainData, 'block-finalized'>;
type Sums = Record<string, number>;

/** A judge returns what is wrong, true if all is well, and nothing if it only took a note. */
type Judges = { [Kind in keyof Observed]?: (data: Observed[Kind], node: string, sums: Sums) => string | true | void };

function always(name: string, judges: Judges): Property<Sums> {
  return {
    name,
    kind: 'always',
    watches: Object.keys(judges),
    start: () => ({}),
    observe(sums, observation): PropertyOutcome {
      const { kind, data, node } = observation;
      const verdict = handlerOf(judges, kind)?.(data, node, sums);
      if (typeof verdict === 'string') return violated(verdict, factOf(observation, `${node} observed ${kind}`));
      return verdict === true ? satisfied : irrelevant;
    },
  };
}

const add = (sums: Sums, key: string, more: number): number => (sums[key] = (sums[key] ?? 0) + more);

/** Raises a sum to `level`, and returns by how much. */
const raise = (sums: Sums, key: string, level: number): number => {
  const rise = Math.max(0, level - (sums[key] ?? 0));
  add(sums, key, rise);
  return rise;
};

/** Covers accepted work by a receipt or a write-off. */
function cover(sums: Sums, client: string, request: string, server: string, units: number): string | true {
  add(sums, `${client} ${request}`, -units);
  const left = add(sums, `${client} ${request} ${server}`, -units);
  return left >= 0 || `${client} accounted to ${server} for ${-left} units of request ${request} more than it accepted`;
}

export const acceptedWorkIsReceipted = always(
  'accepted work is receipted exactly once, unless its server fails to sign',
  {
    'work-accepted'({ request, servers, units }, client, sums) {
      for (const [index, server] of servers.entries()) {
        add(sums, `${client} ${request}`, units[index]!);
        add(sums, `${client} ${request} ${server}`, units[index]!);
      }
    },
    'receipt-countersigned': ({ request, server, session, serial, units }, client, sums) =>
      cover(sums, client, request, server, raise(sums, `receipt ${client} ${server} ${session} ${serial}`, units)),
    'work-written-off': ({ request, server, units }, client, sums) => cover(sums, client, request, server, units),
    'request-receipted'({ request }, client, sums) {
      const left = sums[`${client} ${request}`] ?? 0;
      return left === 0 || `${client} closed request ${request} with ${left} units that no receipt covers`;
    },
  },
);

export const convictedIsNotPaid = always('a client accepts no work of a server that it has convicted', {
  'inference-convicted': ({ request, server }, client, sums) => void add(sums, `${client} ${request} ${server}`, 1),
  'work-accepted'({ request, servers }, client, sums) {
    const convicted = servers.find((server) => `${client} ${request} ${server}` in sums);
    return (
      convicted === undefined ||
      `${client} accepted work of ${convicted} for request ${request} after it had convicted that server`
    );
  },
});

/** Every validator reports each settlement, so one counts by its place in the chain. */
export const paidOnce = always('a receipt is paid at most once, and never above its countersigned amount', {
  'work-accepted': (_, client, sums) => void (sums[`honest ${client}`] = 1),
  'receipt-countersigned': ({ server, serial, amount }, client, sums) =>
    void raise(sums, `signed ${client} ${server} ${serial}`, amount),
  'receipt-settled'({ client, server, serial, amount, paid, height, index }, _, sums) {
    if (raise(sums, `event ${height} ${index}`, 1) === 0) return undefined;
    const receipt = `${client} ${server} ${serial}`;
    raise(sums, `claimed ${receipt}`, amount);
    // A Byzantine client's own observations do not count.
    const most = sums[`${`honest ${client}` in sums ? 'signed' : 'claimed'} ${receipt}`] ?? 0;
    const total = add(sums, `paid ${receipt}`, paid);
    return total <= most || `${client} paid ${server} ${total} tokens for receipt ${serial}, which is worth ${most}`;
  },
});

const keysFrom = (sums: Sums, prefix: string): string[] => Object.keys(sums).filter((key) => key.startsWith(prefix));

/** A client that stops loses its open requests, and no longer repeats their countersignatures. */
function forgetRequests(sums: Sums, client: string): void {
  for (const key of keysFrom(sums, `unpaid ${client} `)) {
    if (`open ${client} ${key.split(' ').at(-1)!}` in sums) delete sums[key];
  }
  for (const key of keysFrom(sums, `open ${client} `)) delete sums[key];
}

/** Fulfilled when every request of a running client has its receipts, and the ledger has paid them all. */
export const allSettled: Property<Sums> = property({
  name: 'the ledger pays every receipt that an honest client has countersigned',
  kind: 'eventually',
  watches: [
    'inference-begun',
    'request-receipted',
    'receipt-countersigned',
    'receipt-settled',
    'block-finalized',
    'world-killed',
    'world-left',
  ],
  start: () => ({}),
  observe(sums, { kind, data, node }): PropertyOutcome {
    if (kind === 'inference-begun') {
      sums[`open ${node} ${data.request}`] = 1;
    } else if (kind === 'request-receipted') {
      delete sums[`open ${node} ${data.request}`];
      add(sums, 'receipted', 1);
    } else if (kind === 'receipt-countersigned') {
      raise(sums, `unpaid ${node} ${data.server} ${data.serial} ${data.request}`, data.amount);
    } else if (kind === 'receipt-settled') {
      for (const key of keysFrom(sums, `unpaid ${data.client} ${data.server} ${data.serial} `)) {
        if (data.amount >= sums[key]!) delete sums[key];
      }
    } else if (kind === 'block-finalized') {
      // A block that no validator has reported may have paid any receipt: see chain/unreported-blocks.ts.
      const followsGap = raise(sums, 'height', data.height) > 1;
      if (followsGap) for (const key of keysFrom(sums, 'unpaid ')) delete sums[key];
    } else {
      forgetRequests(sums, node);
    }
    const waiting = keysFrom(sums, 'open ').length + keysFrom(sums, 'unpaid ').length;
    return 'receipted' in sums && waiting === 0 ? satisfied : unmet;
  },
});

/**
 * The same once the system has settled, or at the end of a run. `allSettled` is fulfilled at its first moment, which may
 * precede every fault.
 */
export const settledInTheEnd: Property<Sums> = {
  ...allSettled,
  name: 'no countersigned receipt stays unpaid',
  watches: [...allSettled.watches, 'world-settled', 'world-run-ended'],
  observe(sums, observation): PropertyOutcome {
    if (observation.kind !== 'world-settled' && observation.kind !== 'world-run-ended') {
      allSettled.observe(sums, observation);
      return unmet;
    }

    const [waiting] = [...keysFrom(sums, 'open '), ...keysFrom(sums, 'unpaid ')].sort();
    if (waiting === undefined) {
      return 'receipted' in sums ? satisfied : { ...unmet, because: 'no request has receipts' };
    }

    const [status, client] = waiting.split(' ');
    return { ...unmet, because: `a receipt of ${client!} is still ${status!}` };
  },
};

export const receiptInvariants: readonly Property[] = [acceptedWorkIsReceipted, convictedIsNotPaid];

export const receiptPhrases: readonly Property[] = [
  sometimesObserved('a receipt was countersigned', 'receipt-countersigned'),
  sometimesObserved('an inflated receipt was refused', 'receipt-refused', ({ reason }) => reason === 'inflatedReceipt'),
  sometimesObserved('a convicted server forfeited its pay', 'work-forfeited', ({ units }) => units !== 0),
  sometimesObserved('a client ran out of credit', 'credit-refused'),
  sometimesObserved('a receipt bounced', 'receipt-bounced'),
];
