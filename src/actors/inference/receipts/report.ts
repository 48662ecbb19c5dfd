/** What the report of a run shows of receipts: a row for each server. */
import { compareText } from '../../../kernel/ids.ts';
import type { SeenObservation } from '../../../kernel/properties.ts';
import { printable } from '../../../kernel/text/plain-words.ts';
import { tableOf, type Table } from '../../../kernel/text/table.ts';

const serversMax = 40;
const columns = ['accepted', 'receipted', 'unsigned', 'forfeited', 'paid'] as const;

export const receiptsListing = {
  title: 'Receipts by server',
  data: 'receipts',
  isInSummary: true,
  lead:
    'Units of work as clients report them; a unit is one layer at one position. The score is the lowest that a client gives. ' +
    'Where there is a ledger, paid is what clients paid in tokens, and reputation is that of the ledger.',
};

type Row = Record<(typeof columns)[number], number> & { readonly scores: Map<string, number>; account: unknown };

/** A stored trace may hold anything. */
const numberOf = (value: unknown): number => (typeof value === 'number' ? value : 0);

export class ReceiptsByServer {
  readonly #rows = new Map<string, Row>();
  /** The highest cumulative figure of each receipt. Every validator reports a settlement, and it counts once. */
  readonly #levels = new Map<string, number>();
  readonly #reputations = new Map<unknown, number>();

  #add(server: unknown, column: (typeof columns)[number], more: number): Row | undefined {
    if (typeof server !== 'string' || (!this.#rows.has(server) && this.#rows.size === serversMax)) return undefined;
    const row = this.#rows.get(server) ?? {
      accepted: 0,
      receipted: 0,
      unsigned: 0,
      forfeited: 0,
      paid: 0,
      scores: new Map(),
      account: null,
    };
    this.#rows.set(server, row);
    row[column] += more;
    return row;
  }

  #rise(receipt: readonly unknown[], level: unknown): number {
    const key = JSON.stringify(receipt);
    const before = this.#levels.get(key) ?? 0;
    this.#levels.set(key, Math.max(before, numberOf(level)));
    return Math.max(0, numberOf(level) - before);
  }

  observe({ node, kind, data }: SeenObservation): void {
    const { server, servers, client, serial, units, amount, score, payee = null, account } = data;
    if (kind === 'work-accepted' && Array.isArray(servers) && Array.isArray(units)) {
      for (const [index, each] of servers.entries()) this.#add(each, 'accepted', numberOf(units[index]));
    }
    if (kind === 'receipt-countersigned') {
      this.#add(server, 'receipted', this.#rise([kind, node, server, serial], units));
    }
    if (kind === 'work-written-off') this.#add(server, 'unsigned', numberOf(units));
    if (kind === 'work-forfeited') this.#add(server, 'forfeited', numberOf(units));
    if (kind === 'server-rated') this.#add(server, 'accepted', 0)?.scores.set(node, numberOf(score));
    if (kind === 'reputation-changed') this.#reputations.set(account, numberOf(score));
    const paid =
      kind === 'receipt-settled'
        ? this.#add(server, 'paid', this.#rise([kind, client, server, serial], amount))
        : undefined;
    if (paid !== undefined) paid.account = payee;
  }

  table(): Table {
    const rows = [...this.#rows]
      .sort(([a], [b]) => compareText(a, b))
      .map(([server, { scores, account, ...sums }]) => ({
        server: printable(server),
        ...sums,
        score: scores.size === 0 ? null : Math.min(...scores.values()),
        reputation: this.#reputations.get(account) ?? 0,
      }));
    const ledgerColumns = rows.some(({ paid }) => paid > 0) ? ['paid', 'reputation'] : [];
    return tableOf(['server', 'accepted', 'receipted', 'unsigned', 'forfeited', 'score', ...ledgerColumns], rows);
  }
}
