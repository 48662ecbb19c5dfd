/** The market's tab in the explorer. */
import type { ViewDefinition, ViewReader, ViewTable } from '../../authoring/actors/system-view.ts';
import { readIntegerField } from '../../authoring/actors/view-fields.ts';
import type { Value } from '../../kernel/codec.ts';
import { chainOf, momentCell, valueText, type Chain } from '../chain/explorer/cells.ts';
import { History } from '../chain/explorer/history.ts';
import { overviewOfRun } from './explorer/from-events.ts';
import { marketMenu, marketPageAt } from './explorer/pages.ts';

/** The chain's tab shows these. */
const routineKinds: ReadonlySet<string> = new Set(['balance-changed', 'block-settled', 'transaction-finalized']);

/** Whether a field says more than the row's block and the page's title do. */
function tells(field: string, value: Value, id: string): boolean {
  if (value === null || field === 'height' || field === 'index') return false;
  return value !== id || !['job', 'lease', 'lock'].includes(field);
}

function eventsNaming(chain: Chain, id: string): ViewTable {
  const events = chain.events.filter(({ kind, data }) => !routineKinds.has(kind) && Object.values(data).includes(id));
  const rows = events.map((event) => {
    const details = Object.fromEntries(Object.entries(event.data).filter(([field, value]) => tells(field, value, id)));
    return [readIntegerField(event.data, 'height'), { text: event.kind }, valueText(chain, details), momentCell(event)];
  });
  return { title: 'Events', columns: ['block', 'event', 'details', 'final'], rows };
}

function pagesOf(chain: Chain): ViewReader['page'] {
  const overview = overviewOfRun(chain);
  return (path) => marketPageAt(overview, path, (id) => eventsNaming({ ...chain, names: overview.names }, id));
}

export const marketTab: ViewDefinition = {
  title: 'Market',
  menu: marketMenu,
  read(byzantine) {
    const history = new History(byzantine);
    let pageAt: ViewReader['page'] | undefined;
    return {
      observation: (observation) => history.observe(observation),
      page: (path) => (pageAt ??= pagesOf(chainOf(history)))(path),
    };
  },
};
