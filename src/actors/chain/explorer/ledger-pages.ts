/** The pages of accounts, transactions and other events of the ledger, and of the proofs that clients checked. */
import type { ViewCell, ViewObservation, ViewPage, ViewTable } from '../../../authoring/actors/system-view.ts';
import { readIntegerField, readTextField } from '../../../authoring/actors/view-fields.ts';
import type { Value } from '../../../kernel/codec.ts';
import { compareText } from '../../../kernel/ids.ts';
import {
  accountCell,
  amountCell,
  digestCell,
  heightCell,
  momentCell,
  nodeCell,
  valueText,
  type Chain,
} from './cells.ts';
import { bookEvents, EventBooks, ledgerBookings } from './event-books.ts';
import { jobsTable } from './job-summary.ts';

type Events = readonly ViewObservation[];

export function transactionsTable(chain: Chain, events: Events): ViewTable {
  const rows = events
    .filter(({ kind }) => kind === 'transaction-finalized')
    .map(({ data, ...moment }) => [
      heightCell(chain, readIntegerField(data, 'height')),
      digestCell(readTextField(data, 'id')),
      readTextField(data, 'type'),
      accountCell(chain, readTextField(data, 'from')),
      readIntegerField(data, 'nonce'),
      accountCell(chain, readTextField(data, 'to')),
      amountCell(data['amount']),
      amountCell(data['fee']),
      momentCell(moment),
    ]);
  return {
    title: 'Transactions',
    columns: ['block', 'id', 'type', 'from', 'nonce', 'to', 'amount', 'fee', 'final'],
    rows,
  };
}

export function eventsTable(chain: Chain, events: Events): ViewTable {
  const rows = events
    .filter(({ kind }) => kind !== 'transaction-finalized')
    .map(({ kind, data, ...moment }) => {
      const { height: _, index: __, ...details } = data;
      return [
        heightCell(chain, readIntegerField(data, 'height')),
        { text: kind },
        valueText(chain, details),
        momentCell(moment),
      ];
    });
  return { title: 'Events', columns: ['block', 'event', 'details', 'final'], rows };
}

export function transactionsPage(chain: Chain): ViewPage {
  const table = transactionsTable(chain, chain.events);
  return {
    title: 'Transactions',
    lead: 'Those of final blocks.',
    facts: [['transactions', table.rows.length]],
    tables: [table],
  };
}

/** Nearly every block has these. They are shown with their block and their account. */
const routineKinds = new Set(['genesis-account', 'balance-changed', 'block-settled']);

export function eventsPage(chain: Chain): ViewPage {
  const table = eventsTable(
    chain,
    chain.events.filter(({ kind }) => !routineKinds.has(kind)),
  );
  const lead = 'What final blocks did to stake, locks, proposals and training jobs.';
  return { title: 'Ledger events', lead, facts: [['events', table.rows.length]], tables: [table] };
}

export function jobsPage(chain: Chain): ViewPage {
  const { jobs } = bookEvents(new EventBooks(), ledgerBookings, chain.events);
  return {
    title: 'Jobs in rounds',
    lead: 'A sponsor closes each round, and so pays its contributors.',
    facts: [['jobs', jobs.size]],
    tables: [jobsTable([...jobs.values()], { job: digestCell, account: (account) => accountCell(chain, account) })],
  };
}

type Holdings = { balance: Value; bonded: Value; sent: number; changed: number };

function holdingsIn(events: Events): Map<string, Holdings> {
  const accounts = new Map<string, Holdings>();
  for (const { kind, data } of events) {
    const isSent = kind === 'transaction-finalized';
    if (!isSent && kind !== 'genesis-account' && kind !== 'balance-changed' && kind !== 'stake-changed') continue;
    const account = readTextField(data, isSent ? 'from' : 'account');
    const { balance, bonded, sent } = accounts.get(account) ?? { balance: 0, bonded: 0, sent: 0 };
    accounts.set(account, {
      balance: data['balance'] ?? balance,
      bonded: data['bonded'] ?? bonded,
      sent: isSent ? readIntegerField(data, 'nonce') + 1 : sent,
      changed: readIntegerField(data, 'height'),
    });
  }
  return accounts;
}

const holdingColumns = ['balance', 'bonded stake', 'transactions sent', 'last change'];

const holdingCells = (chain: Chain, { balance, bonded, sent, changed }: Holdings): ViewCell[] => [
  amountCell(balance),
  amountCell(bonded),
  sent,
  heightCell(chain, changed),
];

export function accountsPage(chain: Chain): ViewPage {
  // Accounts without a name come last.
  const nameOf = (account: string): string => chain.names.get(account) ?? `~${account}`;
  const rows = [...holdingsIn(chain.events)]
    .toSorted(([a], [b]) => compareText(nameOf(a), nameOf(b)))
    .map(([account, holdings]) => [accountCell(chain, account), digestCell(account), ...holdingCells(chain, holdings)]);
  return {
    title: 'Accounts',
    lead: 'Free balances and bonded stake after the last final block. Unbonding stake, escrows and deposits are in neither.',
    facts: [
      ['accounts', rows.length],
      ['as of', heightCell(chain, chain.tree.newest?.height ?? 0)],
    ],
    tables: [{ title: 'Accounts', columns: ['account', 'key', ...holdingColumns], rows }],
  };
}

export function accountPage(chain: Chain, account: string): ViewPage | undefined {
  const events = chain.events.filter(({ data }) =>
    ['account', 'from', 'to', 'sponsor'].some((field) => data[field] === account),
  );
  if (events.length === 0) return undefined;
  const cells = holdingCells(chain, holdingsIn(events).get(account) ?? { balance: 0, bonded: 0, sent: 0, changed: 0 });
  return {
    title: `Account ${chain.names.get(account) ?? account.slice(0, 8)}`,
    lead: `Its key is ${account}.`,
    facts: holdingColumns.map((name, index) => [name, cells[index]!]),
    tables: [transactionsTable(chain, events), eventsTable(chain, events)],
  };
}

export function proofsPage(chain: Chain): ViewPage {
  const { proofs } = chain.history;
  const rowOf = (proof: ViewObservation, outcome: ViewCell): ViewCell[] => {
    const { node, kind, data } = proof;
    const key = kind === 'head-refused' ? 'the head of the chain' : readTextField(data, 'key');
    const names = key.split('/').map((part) => valueText(chain, part));
    return [
      momentCell(proof),
      node,
      nodeCell(chain, readTextField(data, 'from')),
      { text: names.join('/'), full: key },
      heightCell(chain, readIntegerField(data, 'height')),
      digestCell(readTextField(data, 'root')),
      outcome,
    ];
  };
  const valueOf = ({ data: { value } }: ViewObservation): string =>
    value === undefined ? '' : value === null ? 'absent' : valueText(chain, value);
  const verified = proofs.filter(({ kind }) => kind === 'proof-verified').map((proof) => rowOf(proof, valueOf(proof)));
  const refused = proofs
    .filter(({ kind }) => kind !== 'proof-verified')
    .map((proof) => rowOf(proof, { text: readTextField(proof.data, 'reason'), tone: 'bad' }));
  const columns = ['checked', 'client', 'answered by', 'key', 'block', 'state root'];
  return {
    title: 'Proofs',
    lead: 'A client checks the certificate of a final block, and then the Merkle proof of a key against the state root of that block.',
    facts: [
      ['verified', verified.length],
      ['refused', refused.length],
      ['clients', new Set(proofs.map(({ node }) => node)).size],
    ],
    tables: [
      { title: 'Refused', columns: [...columns, 'reason'], rows: refused },
      { title: 'Verified', columns: [...columns, 'value'], rows: verified },
    ],
  };
}
