/**
 * Attackers that lie about their rows (`rowsFactor` under `wrap`).
 *
 * An update is weighted by the number of rows that its worker claims. When the aggregators have dealt out the data
 * themselves, they know each worker's share and cap its claim at that, so a lie would have no effect. Real sites bring
 * their own data, and their claims cannot be checked in this way. To let a scenario with dealt data show the attack as
 * it would hit sites, the aggregators get a list of these attackers, and believe their claims up to `rowsMax`. Deployed
 * aggregators have no such list, and keep the cap for every worker.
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

/**
 * Lists the attackers, with the most rows that each may claim. The mean adds whole numbers, so all updates together
 * must stay below `mergedSamplesMax` units of `samplesUnit` rows. The other rules have no such limit.
 */
export function prepareRowClaims(
  { rule, samplesUnit = 1 }: { readonly rule: AggregationRule; readonly samplesUnit?: number },
  dealtRows: number,
  { rowClaimers = [] }: PrepareInput,
): RowClaimOptions {
  if (rowClaimers.length === 0) return {};
  const mergedRowsMax = mergedSamplesMax * samplesUnit - 1;
  // The attackers share equally what the dealt rows leave of that limit.
  const rowsMaxUnderMean = Math.floor((mergedRowsMax - dealtRows) / rowClaimers.length);
  return { rowClaims: { workers: rowClaimers, rowsMax: rule.name === 'mean' ? rowsMaxUnderMean : claimedRowsMax } };
}

/**
 * The most rows for which the update of a worker counts. `assigned` is the number of rows that the committee gave it.
 */
export function findRowsMax({ rowClaims }: RowClaimOptions, worker: NodeId, assigned: number): number {
  return rowClaims?.workers.includes(worker) === true ? Math.max(assigned, rowClaims.rowsMax) : assigned;
}
