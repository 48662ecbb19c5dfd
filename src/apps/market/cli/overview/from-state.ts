/** The overview of a live market, from its verified state. */
import type { Balances } from '../../../../actors/chain/explorer/balances.ts';
import {
  claimedName,
  roleName,
  type LeaseOfData,
  type OfferedProduct,
  type Overview,
  type WorkLease,
} from '../../../../actors/market/explorer/overview.ts';
import { toBigInt } from '../../../../kernel/numbers/integers.ts';
import { counted, printable } from '../../../../kernel/text/plain-words.ts';
import { parametersKey, reputationKey, validatorKey } from '../../../../protocols/chain/ledger/entries.ts';
import { decayed } from '../../../../protocols/chain/ledger/reputation.ts';
import {
  dataLeaseKey,
  productKey,
  type DataLease,
  type Product,
} from '../../../../protocols/market/data-leases/entries.ts';
import { marketJobKey, memberKey, type MarketJob } from '../../../../protocols/market/entries.ts';
import { balancesIn } from '../../../chain/cli/accounts.ts';
import { jobsIn } from '../../../chain/cli/job-view.ts';
import type { ModuleView } from '../../../chain/cli/module-view.ts';
import type { State } from '../../../chain/cli/state.ts';

export function addLocks(state: State, balances: Balances): void {
  for (const [account, { stake }] of state.under(memberKey(''))) balances.of(account).stake += toBigInt(stake);
  for (const [, { sponsor, escrow, dispute }] of state.under(marketJobKey(''))) {
    balances.of(sponsor).escrow += toBigInt(escrow);
    if (dispute !== null) balances.of(dispute.challenger).deposits += toBigInt(dispute.deposit);
  }
  for (const [, { requester, escrow, dispute }] of state.under(dataLeaseKey(''))) {
    balances.of(requester).escrow += toBigInt(escrow);
    balances.of(requester).deposits += toBigInt(dispute?.deposit ?? 0);
  }
}

function runningLeaseOf({ id: job, lease, dispute }: MarketJob): WorkLease[] {
  if (lease === null) return [];
  const { number, worker: provider, first, steps, challenge, seats } = lease;
  const checks = [
    ...(challenge?.cause ? [`audit (${challenge.cause})`] : []),
    ...seats.flatMap(({ finding }) => finding ?? []),
    ...(dispute === null ? [] : [`dispute (${dispute.subject})`]),
  ];
  const tokens = { pay: toBigInt(lease.pay), stake: toBigInt(lease.stake), slashed: 0n };
  return [{ job, number, provider, first, steps, ...tokens, outcome: 'running', checks }];
}

export function leaseOfData({ id: job, name, owner, manifests, confirmed }: DataLease): LeaseOfData {
  return { job, name: printable(name), owner, manifests, artifact: confirmed?.artifact ?? null };
}

export function offerOf(entry: Product): Required<OfferedProduct> {
  const { id: product, name, owner, purpose, price, shape, epsilonMaxMilli, roundsMin, about } = entry;
  const rows = shape.rows === shape.persons ? '' : `${counted(shape.rows, 'row')} of `;
  const size = rows + counted(shape.persons, 'person');
  const limits = `ε up to ${epsilonMaxMilli / 1_000}, at least ${counted(roundsMin, 'round')}`;
  const details = printable(`${size}; ${limits}. ${about}`).trimEnd();
  return { product, name: printable(name), owner, purpose: printable(purpose), price: toBigInt(price), details };
}

export const productsOnOffer = (state: State): Product[] =>
  state.under(productKey('')).flatMap(([, product]) => (product.isOffered ? [product] : []));

function reputationsIn(state: State): Map<string, number> {
  const parameters = state.entry(parametersKey)!;
  const entries = state.under(reputationKey(''));
  return new Map(entries.map(([account, entry]) => [account, decayed(entry, state.clock, parameters).score]));
}

export function overviewOfState(
  state: State,
  views: readonly ModuleView[],
  localNames: ReadonlyMap<string, string>,
): Overview {
  const members = state.under(memberKey(''));
  const products = productsOnOffer(state);
  const claims = [...state.under(validatorKey('')), ...members, ...products.map((one) => [one.owner, one] as const)];
  const claimed = claims.map(([account, { node }]) => [account, claimedName(node, account)] as const);
  return {
    height: state.height,
    names: new Map([...claimed, ...localNames]),
    jobs: jobsIn(state, views),
    workLeases: state.under(marketJobKey('')).flatMap(([, job]) => runningLeaseOf(job)),
    dataLeases: state.under(dataLeaseKey('')).map(([, lease]) => leaseOfData(lease)),
    products: products.map(offerOf),
    members: members.map(([account, { role, standing }]) => ({ account, role: roleName(role), standing })),
    balances: balancesIn(state, views),
    reputations: reputationsIn(state),
  };
}
