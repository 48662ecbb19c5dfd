/** The graph of a system's view: buttons on a grid, over the lines that lead to their parents. */
import type { JSX } from 'preact';
import type { ShownGraph } from '../../src/explorer/view-api.ts';
import { PartHead, type Links } from './cells.tsx';

/** In pixels. */
export const columnWidth = 104;
const [boxWidth, boxHeight, rowHeight, labelHeight] = [84, 42, 52, 22];
const boxSize = { width: `${boxWidth}px`, height: `${boxHeight}px` };
const gap = columnWidth - boxWidth;

/** A line changes its row right behind the parent, so that it runs along the child's row. */
function lineBetween(fromColumn: number, fromRow: number, column: number, row: number): string {
  const middleOf = (one: number): number => labelHeight + one * rowHeight + boxHeight / 2;
  const [x, y] = [(Math.max(-2, fromColumn) + 1) * columnWidth, middleOf(fromRow)];
  return `M${x} ${y}C${x + gap / 2} ${y} ${x + gap / 2} ${middleOf(row)} ${x + gap} ${middleOf(row)}H${column * columnWidth + gap}`;
}

interface GraphProps {
  readonly graph: ShownGraph;
  /** The open page, whose boxes are marked. */
  readonly page: string;
  readonly links: Links;
  readonly move: (from: number) => void;
}

export function Graph({ graph, page, links, move }: GraphProps): JSX.Element {
  const { title, columns, from, step, total } = graph;
  const boxes = columns.flatMap((column, index) =>
    column.boxes.map((box) => ({ ...box, column: index, label: column.label })),
  );
  // Rows that are empty in these columns take no space.
  const rows = [...new Set(boxes.flatMap(({ row, parent }) => [row, parent?.[1] ?? row]))].toSorted((a, b) => a - b);
  const [width, height] = [columns.length * columnWidth, labelHeight + rowHeight * rows.length];
  return (
    <section aria-label={title}>
      <PartHead part={graph} last={total - step} move={move} />
      <div class="graph" style={{ width: `${width}px`, height: `${height}px` }}>
        <svg width={width} height={height} aria-hidden="true">
          {columns.map(({ label }, index) => (
            <text key={index} x={index * columnWidth + gap + boxWidth / 2} y={13}>
              {label}
            </text>
          ))}
          {boxes.map(
            ({ parent, column, row, tone }, index) =>
              parent && (
                <path
                  key={index}
                  class={tone}
                  d={lineBetween(parent[0] - from, rows.indexOf(parent[1]), column, rows.indexOf(row))}
                />
              ),
          )}
        </svg>
        {boxes.map(({ column, row, label, lines, tone, page: own }) => (
          <button
            key={`${from + column} ${row}`}
            type="button"
            class={tone}
            onClick={() => links.toPage(own)}
            aria-label={`${label}: ${lines.join(', ')}`}
            aria-current={own === page}
            style={{
              left: `${column * columnWidth + gap}px`,
              top: `${labelHeight + rows.indexOf(row) * rowHeight}px`,
              ...boxSize,
            }}
          >
            {lines.map((line) => (
              <span key={line}>{line}</span>
            ))}
          </button>
        ))}
      </div>
    </section>
  );
}
