/** What a system's views of a run and of a running network have in common. */
import type { JSX } from 'preact';
import type { OfferedView, ShownPage } from '../../src/explorer/view-api.ts';
import { Cell, Table, type Links } from './cells.tsx';

interface MenuProps {
  readonly menu: OfferedView['menu'];
  readonly page: string | undefined;
  readonly links: Links;
}

export function Menu({ menu, page, links }: MenuProps): JSX.Element {
  return (
    <>
      {menu.map((one) => (
        <button
          key={one.page}
          type="button"
          class="tab"
          aria-current={one.page === page}
          onClick={() => links.toPage(one.page)}
        >
          {one.title}
        </button>
      ))}
      <span class="space" />
    </>
  );
}

interface FilterProps {
  readonly text: string | number;
  readonly change: (text: string) => void;
}

export function Filter({ text, change }: FilterProps): JSX.Element {
  return (
    <input
      type="search"
      aria-label="Filter rows"
      placeholder="Filter rows"
      value={text}
      onInput={({ currentTarget }) => change(currentTarget.value)}
    />
  );
}

interface FactsAndTablesProps {
  readonly shown: ShownPage;
  readonly links: Links;
  readonly move: (parameter: string, from: number) => void;
}

export function FactsAndTables({ shown: { facts, tables }, links, move }: FactsAndTablesProps): JSX.Element {
  return (
    <>
      <dl class="facts">
        {facts.map(([name, cell]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>
              <Cell cell={cell} links={links} />
            </dd>
          </div>
        ))}
      </dl>
      {tables.map((table, index) => (
        <Table key={table.title} table={table} links={links} move={(from) => move(`from${index}`, from)} />
      ))}
    </>
  );
}
