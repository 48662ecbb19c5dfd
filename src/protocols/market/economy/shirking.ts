/**
 * Whether an auditor loses by not checking under version 2 of the rules: f · (A + F) > c. A share f of the audits has a
 * planted error. An auditor that misses one loses its pay A and the fine F, and a check costs at most c, the cost of
 * the work.
 *
 * An auditor that sees another root unsealed can leave its own seal closed. It then loses A and a few tokens for its
 * silence, instead of F. So checking pays for leases of every size only if f · A ≥ c, as it is by default.
 * Bounties and slashes for real fraud are not counted.
 */
import { wholeBps } from '../../chain/ledger/amounts.ts';
import { checkingParameterRules, hasRules2, type MarketParameters } from '../parameters.ts';
import { percent } from './deterrence.ts';

/** Amounts are multiples of the lease's pay, except `payMax`. */
export type Shirking = {
  readonly deters: boolean;
  /** f */
  readonly planted: number;
  /** A + F */
  readonly loss: number;
  /** c */
  readonly saved: number;
  /** The expected gain over checking. */
  readonly advantage: number;
  /**
   * The `advantage` of an auditor that opens no wrong seal, before deducting the share of its stake that silence costs.
   */
  readonly advantageIfSealed: number;
  /** The least fine that deters; null if none within its bounds does. */
  readonly fineBpsMin: number | null;
  /** The largest pay, in tokens, at which a closed seal and a fine deter an auditor with the least stake; null for any. */
  readonly payMax: number | null;
};

/** Undefined under version 1 of the rules. */
export function shirkingOf(parameters: MarketParameters): Shirking | undefined {
  if (!hasRules2(parameters)) return undefined;
  const { plantRateBps, fineBps, auditPayBps, assumedCostBps, auditorStakeMin } = parameters;
  const lossBps = Math.min(parameters.auditorSilenceBps, parameters.auditorSlashBps);
  const lossTokens = Math.floor((auditorStakeMin * lossBps) / wholeBps);
  // What the fine has to outweigh, in the square of basis points.
  const unmet = assumedCostBps * wholeBps - plantRateBps * auditPayBps;
  const fineBpsMin = unmet < 0 ? 0 : Math.floor(unmet / plantRateBps) + 1;
  return {
    deters: plantRateBps * fineBps > unmet,
    planted: plantRateBps / wholeBps,
    loss: (auditPayBps + fineBps) / wholeBps,
    saved: assumedCostBps / wholeBps,
    advantage: (unmet - plantRateBps * fineBps) / (wholeBps * wholeBps),
    advantageIfSealed: unmet / (wholeBps * wholeBps),
    fineBpsMin: fineBpsMin <= checkingParameterRules.fineBps.max ? fineBpsMin : null,
    payMax: unmet <= 0 ? null : Math.max(0, Math.ceil((lossTokens * plantRateBps * wholeBps) / unmet) - 1),
  };
}

/**
 * Why these parameters are refused, and which ones would do; undefined if checking pays, and under version 1 of the
 * rules.
 */
export function shirkingRefusal(parameters: MarketParameters): string | undefined {
  const shirking = shirkingOf(parameters);
  if (shirking === undefined || shirking.deters) return undefined;
  const { saved, planted, loss, fineBpsMin } = shirking;
  const fine = fineBpsMin === null ? '' : `, or raise fineBps from ${parameters.fineBps} to ${fineBpsMin}`;
  return (
    `not checking would pay: an auditor saves ${percent(saved)} of a lease's pay, meets a plant in ${percent(planted)} ` +
    `of its audits, and then loses ${loss} times that pay; raise plantRateBps${fine}`
  );
}
