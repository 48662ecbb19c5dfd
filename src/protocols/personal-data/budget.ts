/** The privacy budget of one person in one data product. A charge stays once anything of its round is released. */
import * as Schema from 'effect/Schema';
import { memoizeByText } from '../../authoring/protocols/remembered.ts';
import { makeValidator } from '../../authoring/protocols/schemas/acceptance.ts';
import type { Primitives } from '../../crypto/primitives.ts';
import { encode } from '../../kernel/codec.ts';
import { equalBytes } from '../../kernel/encoding/bytes.ts';
import { composedEpsilon } from '../../ml/privacy/accountant.ts';
import { accountingRanges } from '../../ml/privacy/mechanism.ts';

const within = ([minimum, maximum]: readonly [number, number]): Schema.Finite =>
  Schema.Finite.check(Schema.isBetween({ minimum, maximum }));

export const Epsilon = within([0.001, 1_000_000]);
export const Delta = within(accountingRanges.delta);

export const Limit = Schema.Struct({ epsilon: Epsilon, delta: Delta });

export const Charge = Schema.Struct({
  samplingRate: within(accountingRanges.samplingRate),
  noiseMultiplier: within(accountingRanges.noiseMultiplier),
  steps: Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: accountingRanges.steps[1] })),
});

const Budget = Schema.Struct({
  /** The worker, the data product and the person. A record that is found under other names is foreign. */
  owner: Schema.String,
  limit: Limit,
  /** Steps with the same sampling rate and noise multiplier are counted together. */
  charges: Schema.Array(Charge),
  checksum: Schema.Uint8Array,
});

export type Charge = typeof Charge.Type;
export type Budget = typeof Budget.Type;
export type Limit = Budget['limit'];

export const budgetFaults = {
  missingBudget: 'the budget record is missing',
  damagedBudget: 'the budget record is damaged',
  foreignBudget: 'the budget record belongs to another worker, person or data product',
  spentBudget: 'the privacy budget is spent',
} as const;

const checksumOf = (primitives: Primitives, { owner, limit, charges }: Omit<Budget, 'checksum'>): Uint8Array =>
  primitives.hash('SHA256', encode([owner, limit, charges]));

export const budgetOf = (primitives: Primitives, fields: Omit<Budget, 'checksum'>): Budget => ({
  ...fields,
  checksum: checksumOf(primitives, fields),
});

const accepts = makeValidator(Budget, 'refused');

/** What is wrong with a stored budget; undefined if the record is the intact budget of this owner. */
export function faultOfBudget(
  primitives: Primitives,
  record: unknown,
  owner: string,
): Exclude<keyof typeof budgetFaults, 'spentBudget'> | undefined {
  if (record === undefined) return 'missingBudget';
  const budget = record as Budget;
  if (!accepts(record) || !equalBytes(budget.checksum, checksumOf(primitives, budget))) return 'damagedBudget';
  return budget.owner === owner ? undefined : 'foreignBudget';
}

export function withCharge(charges: readonly Charge[], charge: Charge): readonly Charge[] {
  const place = charges.findIndex(
    (one) => one.samplingRate === charge.samplingRate && one.noiseMultiplier === charge.noiseMultiplier,
  );
  return place < 0
    ? [...charges, charge]
    : charges.with(place, { ...charge, steps: charges[place]!.steps + charge.steps });
}

/** The persons of a training share a few histories, and each takes the accountant some 35 ms. */
const epsilonOfText = memoizeByText(4_096, (text) => composedEpsilon(...(JSON.parse(text) as [Charge[], number])));

/** An upper bound on the ε of these charges together; infinite beyond the accountant's range. */
export function epsilonOf(charges: readonly Charge[], delta: number): number {
  return charges.some(({ steps }) => steps > accountingRanges.steps[1])
    ? Infinity
    : epsilonOfText(JSON.stringify([charges, delta]));
}

/** Rounded up, so that it stays a bound, but not for the error of a product such as 0.007 × 1000. */
export const boundWords = (epsilon: number): string =>
  `ε ≤ ${Math.ceil(Number((epsilon * 1_000).toPrecision(14))) / 1_000}`;

export const isWithin = (charges: readonly Charge[], { epsilon, delta }: Limit): boolean =>
  epsilonOf(charges, delta) <= epsilon;
