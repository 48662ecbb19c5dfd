/**
 * Attackers that lie about their rows (`rowsFactor` under `wrap`).
 *
 * A committee that deals the data knows each share, and counts no update for more. A committee of real sites cannot know
 * their rows. Dealt data stand in for those of sites, so the committee takes the word of these attackers, as it would take
 * that of a site. A deployed committee has no such list, and goes on counting only what it has dealt.
 */
import type { PrepareInput } from '../../../authoring/protocols/define.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { claimedRowsMax } from '../../../ml/attacks/claimed-rows.ts';
import { mergedSamplesMax } from '../../../ml/merging/merge.ts';
import type { AggregationRule } from '../../../ml/rules/aggregation-rule.ts';

/** What a prepared section has if some workers may lie about their rows. */
export interface RowClaimOptions {
  readonly rowClaims?: { readonly workers: readonly NodeId[]; readonly rowsMax: number };
}

/** The mean adds whole numbers, so all updates together must stay below `mergedSamplesMax` units. The other rules have no such limit. */
export function prepareRowClaims(
  { rule, samplesUnit = 1 }: { readonly rule: AggregationRule; readonly samplesUnit?: number },
  dealtRows: number,
  { rowClaimers = [] }: PrepareInput,
): RowClaimOptions {
  if (rowClaimers.length === 0) return {};
  const rowsMaxUnderMean = Math.floor((mergedSamplesMax * samplesUnit - 1 - dealtRows) / rowClaimers.length);
  return { rowClaims: { workers: rowClaimers, rowsMax: rule.name === 'mean' ? rowsMaxUnderMean : claimedRowsMax } };
}

/**
 * The most rows for which the update of a worker counts. `assigned` is the number of rows that the committee gave it.
 */
export function findRowsMax({ rowClaims }: RowClaimOptions, worker: NodeId, assigned: number): number {
  return rowClaims?.workers.includes(worker) === true ? Math.max(assigned, rowClaims.rowsMax) : assigned;
}
