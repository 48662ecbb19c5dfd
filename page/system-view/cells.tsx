/** Cells, tables and their paging in a system's view. */
import type { JSX } from 'preact';
import type { ShownCell, ShownTable } from '../../src/explorer/view-api.ts';
import { groupDigits } from '../../src/kernel/text/plain-words.ts';

/** What the links of a view do. */
export interface Links {
  toPage(page: string): void;
  toEvent(event: number, atUs: number): void;
}

export const secondsText = (atUs: number): string => `${(atUs / 1_000_000).toFixed(3)} s`;

export function Cell({ cell, links }: { readonly cell: ShownCell; readonly links: Links }): JSX.Element {
  if (typeof cell !== 'object') return <>{Number.isSafeInteger(cell) ? groupDigits(cell) : cell}</>;
  if ('event' in cell) {
    const inspect = (): void => links.toEvent(cell.event, cell.atUs);
    return (
      <button type="button" class="link" title="Inspect this event" onClick={inspect}>
        {secondsText(cell.atUs)}
      </button>
    );
  }
  const { text, full, tone, page } = cell;
  if (page === undefined) {
    return (
      <span class={tone} title={full}>
        {text}
      </span>
    );
  }
  return (
    <button type="button" class="link" title={full} onClick={() => links.toPage(page)}>
      <span class={tone}>{text}</span>
    </button>
  );
}

interface PartHeadProps {
  readonly part: Pick<ShownTable, 'title' | 'from' | 'step' | 'total'>;
  /** The index at which the last part begins. */
  readonly last: number;
  readonly move: (from: number) => void;
}

export function PartHead({ part: { title, from, step, total }, last, move }: PartHeadProps): JSX.Element {
  const moves = [
    ['First', '«', 0],
    ['Previous', '‹', from - step],
    ['Next', '›', from + step],
    ['Last', '»', last],
  ] as const;
  return (
    <header>
      <h3>{title}</h3>
      {total <= step ? null : (
        <>
          <small>
            {groupDigits(from + 1)}–{groupDigits(Math.min(from + step, total))} of {groupDigits(total)}
          </small>
          {moves.map(([name, sign, wanted]) => {
            const to = Math.max(0, Math.min(wanted, last));
            return (
              <button
                key={name}
                type="button"
                class="icon"
                aria-label={name}
                disabled={to === from}
                onClick={() => move(to)}
              >
                {sign}
              </button>
            );
          })}
        </>
      )}
    </header>
  );
}

interface TableProps {
  readonly table: ShownTable;
  readonly links: Links;
  readonly move: (from: number) => void;
}

export function Table({ table, links, move }: TableProps): JSX.Element {
  const { title, columns, rows, step, total } = table;
  const classes = columns.map((_, index) =>
    rows.some((row) => typeof row[index] === 'number') ? 'number' : undefined,
  );
  return (
    <section aria-label={title}>
      <PartHead part={table} last={step * Math.floor((total - 1) / step)} move={move} />
      {total === 0 ? (
        <p class="quiet">No row matches the filter.</p>
      ) : (
        <table>
          <thead>
            <tr>
              {columns.map((column, index) => (
                <th key={column} scope="col" class={classes[index]}>
                  {column}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {rows.map((row, place) => (
              <tr key={place}>
                {row.map((cell, index) => (
                  <td key={index} class={classes[index]}>
                    <Cell cell={cell} links={links} />
                  </td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      )}
    </section>
  );
}
