/** The results of a study on a terminal: a line for each cell. */
import { cellText, type Cell } from '../../analysis/study/grid.ts';
import type { CellEstimate, StudySummary } from '../../analysis/study/summary.ts';
import { estimateText, withRemarks } from './numbers.ts';

/** `rule=krum byzantine=8: accuracy 0.853 ± 0.012 · passed 1` */
export function cellLines({ plan, estimates }: StudySummary): string[] {
  const byCell = new Map<Cell, string[]>(plan.cells.map((cell) => [cell, []]));
  for (const estimate of estimates) byCell.get(estimate.cell)!.push(measureText(estimate));
  return [...byCell].map(([cell, texts]) => `${cellText(cell)}: ${texts.join(' · ')}`);
}

function measureText(ofCell: CellEstimate): string {
  const { column, unit, isShare } = ofCell.measure;
  const figure = `${column} ${estimateText(ofCell.estimate, { isShare })}${unit === '' || isShare || unit === 'share' ? '' : ` ${unit}`}`;
  return withRemarks(figure, ofCell);
}
