/** The chain's tab in the explorer. */
import type { ViewDefinition, ViewPage } from '../../authoring/actors/system-view.ts';
import { chainOf, type Chain } from './explorer/cells.ts';
import { blocksPage, epochPage, oneViewPage, validatorsPage } from './explorer/consensus-pages.ts';
import { History } from './explorer/history.ts';
import {
  accountPage,
  accountsPage,
  eventsPage,
  jobsPage,
  proofsPage,
  transactionsPage,
} from './explorer/ledger-pages.ts';

const menu = [
  { page: 'blocks', title: 'Blocks', make: blocksPage },
  { page: 'validators', title: 'Validators', make: validatorsPage },
  { page: 'accounts', title: 'Accounts', make: accountsPage },
  { page: 'transactions', title: 'Transactions', make: transactionsPage },
  { page: 'jobs', title: 'Jobs in rounds', make: jobsPage },
  { page: 'events', title: 'Ledger events', make: eventsPage },
  { page: 'proofs', title: 'Proofs', make: proofsPage },
];

function pageAt(chain: Chain, path: string): ViewPage | undefined {
  const [, kind, name = ''] = /^(view|epoch|account)\/(.+)$/u.exec(path) ?? [];
  if (kind === 'account') return accountPage(chain, name);
  if (kind === 'epoch') return epochPage(chain, Number(name));
  const view = kind === 'view' ? chain.history.views.get(name) : undefined;
  return view === undefined ? menu.find(({ page }) => page === path)?.make(chain) : oneViewPage(chain, view);
}

export const chainView: ViewDefinition = {
  title: 'Chain',
  menu: menu.map(({ page, title }) => ({ page, title })),
  read(byzantine) {
    const history = new History(byzantine);
    let chain: Chain | undefined;
    return {
      observation: (observation) => history.observe(observation),
      page: (path) => pageAt((chain ??= chainOf(history)), path),
    };
  },
};
