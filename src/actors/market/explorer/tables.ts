/** The tables of a market's overview. */
import type { ViewCell, ViewTable, ViewTone } from '../../../authoring/actors/system-view.ts';
import { compareText } from '../../../kernel/ids.ts';
import { places, totalOf, type Place } from '../../chain/explorer/balances.ts';
import { accountCell, digestCell } from '../../chain/explorer/cells.ts';
import { compareJobs, tokensCell, type Naming } from '../../chain/explorer/job-summary.ts';
import { ownerStandingOf, type LeaseOfData, type OfferedProduct, type Overview, type WorkLease } from './overview.ts';

export const shortId = (id: string): string => id.slice(0, 12);

const jobCell = (id: string): ViewCell => ({ text: shortId(id), full: id, page: `job/${id}` });

export const namingOf = (overview: Pick<Overview, 'names'>): Naming => ({
  job: jobCell,
  account: (account) => accountCell(overview, account),
});

const outcomeTones: ReadonlyMap<string, ViewTone> = new Map([
  ['paid', 'good'],
  ['running', 'alert'],
  ['void', 'quiet'],
]);

export const workLeasesTable = (overview: Overview, leases: readonly WorkLease[]): ViewTable => ({
  title: 'Leases of work',
  columns: ['job', 'lease', 'provider', 'steps', 'outcome', 'agreed pay', 'stake', 'slashed', 'checks'],
  rows: leases.map(({ job, number, provider, first, steps, outcome, pay, stake, slashed, checks }) => [
    jobCell(job),
    number,
    accountCell(overview, provider),
    { text: `${first + 1} to ${first + steps}` },
    { text: outcome, tone: outcomeTones.get(outcome) ?? 'bad' },
    ...[pay, stake, slashed].map(tokensCell),
    checks.join(', '),
  ]),
});

export function dataLeasesTable(overview: Overview, leases: readonly LeaseOfData[]): ViewTable {
  const byJob = new Map(leases.map((lease) => [lease.job, lease]));
  const jobs = overview.jobs.filter(({ job }) => byJob.has(job)).toSorted(compareJobs);
  return {
    title: 'Leases of data',
    columns: ['job', 'product', 'owner', 'requester', 'status', 'rounds', 'paid', 'consents', 'artifact'],
    rows: jobs.map(({ job, sponsor, status, done, total, spent }) => {
      const { name, owner, manifests, artifact } = byJob.get(job)!;
      return [
        jobCell(job),
        name,
        accountCell(overview, owner),
        accountCell(overview, sponsor),
        status,
        { text: `${done} of ${total}` },
        tokensCell(spent),
        digestCell(manifests),
        digestCell(artifact ?? ''),
      ];
    }),
  };
}

export function productsTable(overview: Overview, products: readonly OfferedProduct[]): ViewTable {
  const hasDetails = products.some(({ details }) => details !== undefined);
  const hasStakes = products.some(({ owner }) => ownerStandingOf(overview, owner) !== undefined);
  const standingCells = (owner: string): ViewCell[] => {
    const { stake = 0n, reputation = 0 } = ownerStandingOf(overview, owner) ?? {};
    return hasStakes ? [tokensCell(stake), reputation] : [];
  };

  return {
    title: 'Data on offer',
    columns: [
      'product',
      'name',
      'owner',
      ...(hasStakes ? ['stake', 'reputation'] : []),
      'purpose',
      'price of a round',
      ...(hasDetails ? ['as its owner says'] : []),
    ],
    rows: products.map(({ product, name, owner, purpose, price, details = '' }) => [
      { text: shortId(product), full: product },
      name,
      accountCell(overview, owner),
      ...standingCells(owner),
      purpose,
      tokensCell(price),
      ...(hasDetails ? [details] : []),
    ]),
  };
}

export const placeTitle = (place: Place): string => (place === 'stake' ? 'market stake' : place);

export function balancesTable(overview: Overview, accounts: readonly string[]): ViewTable {
  const members = new Map(overview.members.map(({ account, role, standing }) => [account, `${role}, ${standing}`]));
  // Accounts without a name come last.
  const nameOf = (account: string): string => overview.names.get(account) ?? `~${account}`;
  return {
    title: 'Balances',
    columns: ['account', 'member', ...places.map(placeTitle), 'total'],
    rows: accounts
      .toSorted((a, b) => compareText(nameOf(a), nameOf(b)))
      .map((account) => {
        const balance = overview.balances.of(account);
        const tokens = [...places.map((place) => balance[place]), totalOf(balance)];
        return [accountCell(overview, account), { text: members.get(account) ?? '' }, ...tokens.map(tokensCell)];
      }),
  };
}
