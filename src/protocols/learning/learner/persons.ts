/**
 * Opens enrolled rows inside the vault: the rows that `orrery privacy enrol` has stored, encrypted for each person. A
 * training uses all persons whose consent and privacy budget allow it. A data lease uses either all persons of its
 * cohort or none.
 */
import type { ActContext } from '../../../crypto/acts.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { decodeDataset, joinDatasets, type Dataset } from '../../../ml/data/dataset.ts';
import { makeSpellingFinder } from '../../../ml/data/persons/spelling.ts';
import { epsilonOf, isWithin, withCharge, type Budget, type Charge, type Limit } from '../../personal-data/budget.ts';
import { isConsent, type AnyConsent, type Use } from '../../personal-data/consent.ts';
import {
  chargedBudget,
  enrolledPersons,
  personalHandles,
  openRows,
  readBudget,
  type Exclusion,
  type Person,
  type SealedRows,
} from '../../personal-data/store.ts';

/**
 * Whose rows are opened, and for what. If `purpose` is null, the purpose in the first usable person's consent applies.
 */
export type PersonsOrder = Omit<Use, 'purpose'> & {
  readonly node: NodeId;
  readonly purpose: string | null;
  readonly takes: (person: SealedRows, place: number) => boolean;
  /** What the training costs each person. `limit` holds beside the person's own. */
  readonly cost?: { readonly charge: Charge; readonly limit: Limit | undefined } | null;
  /** Without a `cost`: the test that a person's budget must pass. With neither, no budget is read. */
  readonly hasBudgetLeft?: (budget: Budget) => boolean;
  readonly personsMax?: number;
};

/** A person's plaintext rows, and the budget with the training's charge in it. `place` is that among the sealed rows. */
export type OpenedPerson = { person: Person; place: number; rows: Uint8Array; budget: Budget | null };

/** A person's stored consent; undefined if it is missing or malformed. */
export function readConsent(vault: ActContext, person: Person): AnyConsent | undefined {
  const consent = vault.get(personalHandles.consent(person));
  return isConsent(consent) ? consent : undefined;
}

/** The budget must also cover what the person has spent under the `alike` spellings of their id. */
function checkBudget(
  vault: ActContext,
  person: Person,
  alike: readonly Person[],
  order: PersonsOrder,
): Budget | Exclusion | null {
  const { node, cost, hasBudgetLeft } = order;
  if (!cost && hasBudgetLeft === undefined) return null;
  const budget = cost ? chargedBudget(vault, node, person, cost.charge, cost.limit) : readBudget(vault, node, person);
  if (typeof budget === 'string') return budget;

  const others = alike.map((other) => readBudget(vault, node, other));
  const fault = others.find((other) => typeof other === 'string');
  if (fault !== undefined) return fault;
  const charges = (others as Budget[]).flatMap((other) => other.charges).reduce(withCharge, budget.charges);
  const limits = alike.length === 0 ? [] : [budget.limit, cost?.limit ?? budget.limit];
  const isCovered =
    limits.every((limit) => isWithin(charges, limit)) && (cost || hasBudgetLeft!({ ...budget, charges }));
  return isCovered ? budget : 'spentBudget';
}

/** Whether a revocation under one of the `alike` spellings came after the person's consent began. */
function isRevokedAsAlike(vault: ActContext, person: Person, alike: readonly Person[]): boolean {
  return alike.some((other) => {
    const revokedAt = readConsent(vault, other)?.revocation?.at;
    return revokedAt !== undefined && (readConsent(vault, person)?.retention.from ?? '') <= revokedAt;
  });
}

/**
 * Decrypts the rows of each person whose consent covers the use and whose budget covers the cost. Counts the other
 * persons by the reason for their exclusion.
 *
 * A vault may hold one person under several spellings of an id. Noise covers one spelling's rows, so where a budget
 * counts, only the first usable spelling is opened.
 */
export function openPersons(vault: ActContext, sealed: readonly SealedRows[], order: PersonsOrder) {
  const opened: OpenedPerson[] = [];
  const excluded = new Map<Exclusion, number>();
  const exclude = (reason: Exclusion) => excluded.set(reason, (excluded.get(reason) ?? 0) + 1);
  const enrolled = enrolledPersons(vault).filter(({ dataProduct }) => dataProduct === order.dataProduct);
  const findAlike = makeSpellingFinder(enrolled.map(({ subject }) => subject));
  const paying = new Set<string>();
  for (const [place, person] of sealed.entries()) {
    if (!order.takes(person, place)) continue;
    const alike = findAlike(person.subject).map((subject) => ({ subject, dataProduct: order.dataProduct }));
    if (alike.some(({ subject }) => paying.has(subject))) continue;

    const purpose = order.purpose ?? readConsent(vault, opened[0]?.person ?? person)?.purpose ?? '';
    const use = { dataProduct: order.dataProduct, purpose, at: order.at };
    const rows = isRevokedAsAlike(vault, person, alike) ? 'revoked' : openRows(vault, person, use);
    const budget = typeof rows === 'string' ? null : checkBudget(vault, person, alike, order);
    if (budget !== null && typeof budget !== 'string') paying.add(person.subject);
    if (typeof rows === 'string') exclude(rows);
    else if (typeof budget === 'string') exclude(budget);
    else if (opened.push({ person, place, rows, budget }) === order.personsMax) break;
  }
  return { opened, excluded };
}

/** Puts the charged budgets on disk. An act must do so before it gives out the rows. */
export function storeCharges(vault: ActContext, persons: readonly Pick<OpenedPerson, 'person' | 'budget'>[]): void {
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
