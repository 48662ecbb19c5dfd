/** What the report of a run shows of a market: the profit accounts, and what became of jobs and leases. */
import type { ReportDefinition, ReportReader } from '../../authoring/actors/system.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { compareText } from '../../kernel/ids.ts';
import { tableOf, type TableCell, type Table } from '../../kernel/text/table.ts';
import {
  book,
  bookedKinds,
  noProfits,
  ownerOf,
  perHead,
  statementsOf,
  type Profits,
} from '../../protocols/market/economy/profits.ts';
import { sides } from '../../protocols/market/economy/sides.ts';
import { OpenJobs, openJobKinds } from './open-jobs.ts';

const readKinds: ReadonlySet<string> = new Set([...bookedKinds, 'job-drafted']);
const participantsShownMax = 200;
const sums = ['earned', 'received', 'charged', 'fees', 'effort', 'interest', 'profit'];
const costs: ReadonlySet<string> = new Set(['charged', 'fees', 'effort', 'interest']);

/** Costs are negative, so that a row adds up to its profit. */
const withNegativeCosts = (record: Readonly<Record<string, TableCell>>): Record<string, TableCell> =>
  Object.fromEntries(
    Object.entries(record).map(([name, cell]) => [
      name,
      typeof cell === 'number' ? (costs.has(name) ? -1 : 1) * Math.round(cell) || 0 : cell,
    ]),
  );

/** Counts rows, which are equal if all their cells are. */
class Tally {
  readonly #rows = new Map<string, { readonly cells: readonly string[]; count: number }>();

  add(cells: readonly string[]): void {
    const key = cells.join('\n');
    this.#rows.set(key, { cells, count: (this.#rows.get(key)?.count ?? 0) + 1 });
  }

  table(columns: readonly string[]): Table {
    const rows = [...this.#rows].sort(([a], [b]) => compareText(a, b));
    return { columns, rows: rows.map(([, { cells, count }]) => [...cells, count]) };
  }
}

function leaseRow(profits: Profits, { job, lease, worker, outcome }: ValueMap): string[] {
  const open = profits.jobs[job as string];
  const isFalse = open !== undefined && open.lease === lease && open.cheaters.includes(worker as string);
  return [
    ownerOf(profits, worker as string)?.strategy ?? 'unknown',
    isFalse ? 'falsified' : 'not falsified',
    String(outcome),
  ];
}

function read(): ReportReader {
  const profits = noProfits();
  const open = new OpenJobs();
  const ended = new Tally();
  const leases = new Tally();
  let isReadable = true;
  const take = (kind: string, data: ValueMap): void => {
    if (openJobKinds.has(kind)) open.take(kind, data);
    if (!readKinds.has(kind)) return;
    const lease = kind === 'lease-ended' ? leaseRow(profits, data) : undefined;
    if (!book(profits, kind, data)) return;
    if (lease !== undefined) leases.add(lease);
    if (kind === 'job-closed') ended.add([String(data['status']), String(data['reason'])]);
  };
  return {
    observation({ kind, data }) {
      if (!isReadable) return;
      try {
        take(kind, data);
      } catch {
        isReadable = false; // A user's role may use these kinds with other fields.
      }
    },
    tables() {
      const statements = statementsOf(profits).filter(({ side }) => isReadable && sides.includes(side));
      if (statements.length === 0) return {};
      const bySide = statements.toSorted((a, b) => sides.indexOf(a.side) - sides.indexOf(b.side));
      const waiting = new Tally();
      const columns = ['end', 'reason', 'jobs'];
      for (const reason of open.reasons()) waiting.add(['open', reason]);
      return {
        strategies: tableOf(['side', 'strategy', 'heads', ...sums], perHead(bySide).map(withNegativeCosts)),
        jobs: { columns, rows: [ended, waiting].flatMap((tally) => tally.table(columns).rows) },
        leases: leases.table(['worker', 'work', 'outcome', 'leases']),
        accounts: tableOf(
          ['name', 'strategy', 'cheats', ...sums],
          bySide.slice(0, participantsShownMax).map(withNegativeCosts),
        ),
      };
    },
    spans: () => [],
  };
}

export const marketReport: ReportDefinition = {
  facts: { section: 'market', keys: ['jobs', 'kind', 'steps', 'price', 'cost'] },
  charts: [],
  read,
  listings: [
    {
      title: 'Mean profit per head, in tokens',
      data: 'strategies',
      isInSummary: true,
      lead:
        'Profit is what was earned, and the worth of the true work received, less charges, transaction fees, ' +
        'the cost of computing, and interest on locked tokens.',
    },
    { title: 'Jobs', data: 'jobs', isInSummary: true, lead: 'How the jobs ended, and what the open ones wait for.' },
    {
      title: 'Leases',
      data: 'leases',
      lead: 'How the leases ended, by the strategy of the worker, and by whether it falsified the work.',
    },
    {
      title: 'Profit accounts',
      data: 'accounts',
      lead: `Of the first ${participantsShownMax} participants, in tokens.`,
    },
  ],
};
