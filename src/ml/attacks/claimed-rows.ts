/**
 * The attack of claiming a false number of rows. If a rule weights each update by the number that its sender states, an
 * attacker can choose its own weight.
 *
 * A. Portnoy, Y. Tirosh, D. Hendler, "Towards Federated Learning with Byzantine-Robust Client Weighting", 2022.
 */

/** The most rows that a merge takes for one update. */
export const claimedRowsMax: number = 4_294_967_296;

/** The rows that an attacker claims: a whole number from 1 to `most`. An attacker without rows still has none. */
export function multiplyRows(rows: number, factor: number, most: number = claimedRowsMax): number {
  return rows === 0 ? 0 : Math.min(most, Math.max(1, Math.round(rows * factor)));
}
