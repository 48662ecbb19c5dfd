/** The market's pages, which are the same for a run and for a live chain. */
import type { ViewDefinition, ViewPage, ViewTable } from '../../../authoring/actors/system-view.ts';
import { places } from '../../chain/explorer/balances.ts';
import { digestCell } from '../../chain/explorer/cells.ts';
import { isOpenJob, jobsTable, tokensCell } from '../../chain/explorer/job-summary.ts';
import type { Overview } from './overview.ts';
import {
  balancesTable,
  dataLeasesTable,
  namingOf,
  placeTitle,
  productsTable,
  shortId,
  workLeasesTable,
} from './tables.ts';

/** The ledger's events that name a job or an account. Only a run has them. */
export type EventsOf = (id: string) => ViewTable;

const jobsPage = (overview: Overview): ViewPage => ({
  title: 'Jobs',
  lead: 'Providers train the kind "work", owners train "data" at home, and contributors train "rounds".',
  facts: [
    ['open', overview.jobs.filter(isOpenJob).length],
    ['ended', overview.jobs.filter((job) => !isOpenJob(job)).length],
    ['as of', `block ${overview.height}`],
  ],
  tables: [jobsTable(overview.jobs, namingOf(overview))],
});

function leasesPage(overview: Overview, eventsOf?: EventsOf): ViewPage {
  const { workLeases, dataLeases, products } = overview;
  const limit = eventsOf === undefined ? ' The state has only those leases of work that are running.' : '';
  return {
    title: 'Leases',
    lead: `A provider leases steps of a job, and a requester leases rounds of training on an owner's data.${limit}`,
    facts: [
      ['leases of work', workLeases.length],
      ['leases of data', dataLeases.length],
      ['products on offer', products.length],
    ],
    tables: [
      workLeasesTable(overview, workLeases),
      dataLeasesTable(overview, dataLeases),
      productsTable(overview, products),
    ],
  };
}

function balancesPage(overview: Overview): ViewPage {
  const { byAccount } = overview.balances;
  const sums = places.map((place) => {
    const tokens = [...byAccount.values()].reduce((sum, balance) => sum + balance[place], 0n);
    return [placeTitle(place), tokensCell(tokens)] as const;
  });
  return {
    title: 'Balances',
    lead: 'An account can spend only its free tokens. The treasury and burned tokens belong to no account.',
    facts: [...sums, ['as of', `block ${overview.height}`]],
    tables: [balancesTable(overview, [...byAccount.keys()])],
  };
}

/** The only row of a table, without its first cell and its empty ones. */
const factsOf = ({ columns, rows: [row = []] }: ViewTable): ViewPage['facts'] =>
  row
    .map((cell, index) => [columns[index]!, cell] as const)
    .slice(1)
    .filter(([, cell]) => (typeof cell === 'object' && 'text' in cell ? cell.text : cell) !== '');

function jobPage(overview: Overview, id: string): ViewPage | undefined {
  const isIt = ({ job }: { readonly job: string }): boolean => job === id;
  const job = overview.jobs.find(isIt);
  if (job === undefined) return undefined;
  return {
    title: `Job ${shortId(id)}`,
    lead: `Its id is ${id}.`,
    facts: [
      ...factsOf(jobsTable([job], namingOf(overview))),
      ['reward', tokensCell(job.totalReward)],
      ['model', job.model === null ? 'none' : digestCell(job.model)],
    ],
    tables: [
      workLeasesTable(overview, overview.workLeases.filter(isIt)),
      dataLeasesTable(overview, overview.dataLeases.filter(isIt)),
    ],
  };
}

function accountPage(overview: Overview, account: string): ViewPage | undefined {
  if (!overview.balances.byAccount.has(account)) return undefined;
  const isOwn = ({ owner }: { readonly owner: string }): boolean => owner === account;
  const jobs = overview.jobs.filter(({ sponsor }) => sponsor === account);
  const leases = overview.workLeases.filter(({ provider }) => provider === account);
  return {
    title: `Account ${overview.names.get(account) ?? shortId(account)}`,
    lead: `Its key is ${account}.`,
    facts: factsOf(balancesTable(overview, [account])),
    tables: [
      jobsTable(jobs, namingOf(overview)),
      workLeasesTable(overview, leases),
      dataLeasesTable(overview, overview.dataLeases.filter(isOwn)),
      productsTable(overview, overview.products.filter(isOwn)),
    ],
  };
}

const listed = [
  { page: 'jobs', title: 'Jobs', make: jobsPage },
  { page: 'leases', title: 'Leases', make: leasesPage },
  { page: 'balances', title: 'Balances', make: balancesPage },
];

export const marketMenu: ViewDefinition['menu'] = listed.map(({ page, title }) => ({ page, title }));

export function marketPageAt(overview: Overview, path: string, eventsOf?: EventsOf): ViewPage | undefined {
  const [, kind, id] = /^(job|account)\/(.+)$/u.exec(path) ?? [];
  if (id === undefined) return listed.find(({ page }) => page === path)?.make(overview, eventsOf);
  const page = kind === 'job' ? jobPage(overview, id) : accountPage(overview, id);
  if (page === undefined || eventsOf === undefined) return page;
  return { ...page, tables: [...page.tables, eventsOf(id)] };
}
