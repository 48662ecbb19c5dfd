/**
 * Counts in a site's vault the noisy steps that one training has charged, so that its artifacts can state its ε. The
 * count outlives a kill, a *reset* (`orrery privacy reset`) and a *restore* from a backup. Where the true number is
 * unknown, the count errs on the high side.
 */
import type { PrivacySpending } from '../../../authoring/protocols/results/artifacts.ts';
import { defineAct, type ActContext } from '../../../crypto/acts.ts';
import type { PrivacyOptions } from './options.ts';
import { payableRounds } from './round-costs.ts';
import { lastRestoreIn } from './site-budget.ts';

/**
 * The entry of the vault with a site's count. The budgets of enrolled persons cannot serve, as they do not distinguish
 * trainings.
 */
export const stepCountHandle = 'site/steps';

/**
 * Noisy steps of a training. In a charge, `steps` are that charge's steps. In the vault, they are the total, and the
 * other fields come from the latest charge.
 */
export type StepCount = {
  readonly training: number;
  readonly steps: number;
  readonly round?: number;
  readonly noiseMultiplier?: number;
  readonly isByPerson?: boolean;
  readonly isFinished?: boolean;
};

/**
 * `isReset` is set by a reset, and cleared by the next charge. `spansReset` stays set once the count has gone on across
 * a reset or restore. `restoredAt` is the time of the last restore whose lost steps have been added.
 */
type StoredCount = StepCount & {
  readonly isReset?: boolean;
  readonly spansReset?: boolean;
  readonly restoredAt?: string;
};

/** At a site, `privacy` bounds what a restore may have lost. */
type Charging = StepCount & { readonly privacy?: PrivacyOptions };

/** A site's own spending. With `spansReset` it may exceed the training's budget. */
export type OwnSpending = PrivacySpending & { readonly stepsCharged: number; readonly spansReset: boolean };

/**
 * Finds the count to which a charge adds. After a reset, a site cannot tell a new training from the former training
 * with the same number. So it keeps the count, unless the rounds have begun again and the former training had finished
 * or had another noise multiplier.
 */
function findCount(vault: ActContext, { training, round = 1, noiseMultiplier }: StepCount): StoredCount | undefined {
  const storedCount = vault.get(stepCountHandle) as StoredCount | undefined;
  if (storedCount?.training !== training) return undefined;
  const wasOver = storedCount.isFinished === true || storedCount.noiseMultiplier !== noiseMultiplier;
  const hasBegunAgain = round === 1 || round < (storedCount.round ?? Infinity);
  return storedCount.isReset === true && wasOver && hasBegunAgain ? undefined : storedCount;
}

/** More rounds than any training has. It ends the search for payable rounds if the budget is very large. */
const lostRoundsMax = 1_000_000;

/** A restored site may have spent this training's whole budget after its backup, so its first charge adds that. */
function boundLostSteps(vault: ActContext, { steps, privacy }: Charging): number {
  const { restoredAt = null } = (vault.get(stepCountHandle) ?? {}) as Partial<StoredCount>;
  const isFirstCharge = steps > 0 && restoredAt !== lastRestoreIn(vault);
  return isFirstCharge && privacy ? privacy.steps * payableRounds(privacy, lostRoundsMax) : 0;
}

/** Adds a charge to the count, and gives the total. With 0 steps it only reads, or marks the training as finished. */
export const countSpending = defineAct('privacy/count-spending', (charging: Charging, vault): OwnSpending => {
  const { privacy: _, ...charge } = charging;
  const previousCount = findCount(vault, charge);
  const lostSteps = boundLostSteps(vault, charging);
  const steps = charge.steps + lostSteps + (previousCount?.steps ?? 0);
  const isByPerson = steps > 0 && [previousCount, charge].every((part) => !part?.steps || part.isByPerson === true);
  const spansReset = lostSteps > 0 || previousCount?.isReset === true || previousCount?.spansReset === true;

  const restoredAt = lastRestoreIn(vault);
  const count = { ...charge, steps, isByPerson, spansReset, ...(restoredAt !== null && { restoredAt }) };
  if (charge.steps > 0) vault.put(stepCountHandle, count, 'disk');
  else if (previousCount && charge.isFinished) {
    vault.put(stepCountHandle, { ...previousCount, isFinished: true }, 'disk');
  }
  return { stepsCharged: steps, ...(isByPerson && { isByPerson }), spansReset };
});

/**
 * Notes `orrery privacy reset`. Returns the steps of an unfinished training, which the next training will count too.
 */
export function markCountAsReset(vault: ActContext): number {
  const storedCount = vault.get(stepCountHandle) as StoredCount | undefined;
  if (storedCount === undefined) return 0;
  vault.put(stepCountHandle, { ...storedCount, isReset: true }, 'disk');
  return storedCount.isFinished === true || storedCount.noiseMultiplier === undefined ? 0 : storedCount.steps;
}
