/**
 * How a learner uses the rows of enrolled persons, within its vault. A training takes all persons who can pay, and a
 * data lease all of its cohort or none.
 */
import type { ActContext } from '../../../crypto/acts.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { decodeDataset, joinDatasets, type Dataset } from '../../../ml/data/dataset.ts';
import { epsilonOf, type Budget, type Charge, type Limit } from '../../personal-data/budget.ts';
import type { Use } from '../../personal-data/consent.ts';
import {
  chargedBudget,
  personalHandles,
  openRows,
  type Exclusion,
  type Person,
  type SealedRows,
} from '../../personal-data/store.ts';

/** What one training costs each person. `limit` holds beside the person's own. */
export type Cost = { readonly charge: Charge; readonly limit?: Limit };

/** A person's plaintext rows, and the budget with the training's charge in it; null for a training without cost. */
export type OpenedPerson = { readonly person: Person; readonly rows: Uint8Array; readonly budget: Budget | null };

/** Decrypts a person's rows if their consent covers the use and their budget the cost. It stores nothing. */
export function openPerson(
  vault: ActContext,
  node: NodeId,
  person: SealedRows,
  { use, cost }: { readonly use: Use; readonly cost: Cost | null },
): OpenedPerson | Exclusion {
  const rows = openRows(vault, person, use);
  if (typeof rows === 'string') return rows;
  const budget = cost && chargedBudget(vault, node, person, cost.charge, cost.limit);
  return typeof budget === 'string' ? budget : { person, rows, budget };
}

/** Puts the charged budgets on disk. An act must do so before it gives out the rows. */
export function storeCharges(vault: ActContext, persons: readonly Omit<OpenedPerson, 'rows'>[]): void {
  for (const { person, budget } of persons) {
    if (budget !== null) vault.put(personalHandles.budget(person), budget, 'disk');
  }
}

/** The largest ε that one of these budgets has spent, by default at its own δ. */
export const mostSpent = (budgets: readonly Budget[], delta?: number): number =>
  budgets.reduce((most, { charges, limit }) => Math.max(most, epsilonOf(charges, delta ?? limit.delta)), 0);

/** Joins the persons' rows as DP-SGD takes them. Throws `DatasetRefused`. */
export function joinPersons(rows: readonly Uint8Array[]): { readonly data: Dataset; readonly rowsOfPersons: number[] } {
  const parts = rows.map((bytes) => decodeDataset(bytes, 'rows'));
  return { data: joinDatasets(parts, 'rows'), rowsOfPersons: parts.map(({ labels }) => labels.length) };
}
