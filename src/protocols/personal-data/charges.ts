/** The charges of a person. Each training or lease may bring other settings, so the list needs a limit. */
import { exp } from '../../kernel/arithmetic.ts';
import { withCharge, type Charge } from './budget.ts';

/** This many of the newest charges can be taken back: one for each lease that a product may have open. */
export const refundableCharges = 4;

export const chargesMax = 32;

/** A step with more sampling and less noise bounds the loss of either. */
const covering = (a: Charge, b: Charge): Charge => ({
  samplingRate: Math.max(a.samplingRate, b.samplingRate),
  noiseMultiplier: Math.min(a.noiseMultiplier, b.noiseMultiplier),
  steps: a.steps + b.steps,
});

/** About the Rényi divergence of order 2. It only chooses what to join, so the bound does not rest on it. */
const weightOf = ({ samplingRate, noiseMultiplier, steps }: Charge): number =>
  steps * samplingRate * samplingRate * (exp(1 / (noiseMultiplier * noiseMultiplier)) - 1);

function cheapestPair(charges: readonly Charge[]): readonly [Charge, Charge] {
  const pairs = charges.flatMap((a, place) =>
    charges.slice(place + 1).map((b) => ({ a, b, loss: weightOf(covering(a, b)) - weightOf(a) - weightOf(b) })),
  );
  const { a, b } = pairs.reduce((best, pair) => (pair.loss < best.loss ? pair : best));
  return [a, b];
}

/** Beyond `chargesMax`, one charge covers two older ones. The newest stay apart, since they may be taken back. */
export function withBoundedCharge(charges: readonly Charge[], charge: Charge): readonly Charge[] {
  const all = withCharge(charges, charge);
  if (all.length <= chargesMax) return all;
  const pair = cheapestPair(all.slice(0, -refundableCharges));
  return [covering(...pair), ...all.filter((one) => !pair.includes(one))];
}

/** Steps that another charge has covered meanwhile stay. */
export function withoutCharge(charges: readonly Charge[], charge: Charge): readonly Charge[] {
  const { samplingRate, noiseMultiplier, steps } = charge;
  const place = charges.findIndex(
    (one) => one.samplingRate === samplingRate && one.noiseMultiplier === noiseMultiplier && one.steps >= steps,
  );
  if (place < 0) return charges;
  const left = charges[place]!.steps - steps;
  return left === 0 ? charges.toSpliced(place, 1) : charges.with(place, { ...charge, steps: left });
}
