/**
 * Accounting by the privacy loss distribution (PLD): Koskela, Jälkö and Honkela, "Computing Tight Differential Privacy
 * Guarantees Using FFT", 2020. The grid and the truncated tails can only raise ε.
 */
import { exp, log } from '../../kernel/arithmetic.ts';
import { lnOfUpperTail } from '../../kernel/numbers/normal-tail.ts';
import { cyclicSums } from './convolution.ts';
import { lossAt, outputAt, type Mechanism } from './mechanism.ts';
import type { RenyiCurve } from './renyi.ts';

/** `masses[i]` is the probability of the loss `(first + i) × spacing`. */
interface StepLosses {
  readonly first: number;
  readonly masses: Float64Array;
}

/** The `size` losses up to `top × spacing`. `tilt` is the exponent of a good Chernoff bound on the mass above them. */
interface Grid {
  readonly size: number;
  readonly spacing: number;
  readonly top: number;
  readonly tilt: number;
}

/** The share of δ that each truncated tail may take. */
const tailShare = 1e-5;
/**
 * A margin in δ for rounding: a power multiplies the relative error of a Fourier coefficient by the number of steps.
 */
const roundingPerStep = 1e-15;
const gridSizeMin = 1 << 15;
const gridSizeMax = 1 << 20;

/** Rényi divergences bound both tails of the total loss. */
function chooseGrid(curve: RenyiCurve, steps: number, tail: number): Grid {
  const uppers = curve.map(({ order, divergence }) => divergence - log(tail) / (order - 1));
  const above = Math.min(...uppers);
  const below = Math.min(
    ...curve.map(({ order, divergence }) => ((order - 1) * divergence - log(tail)) / order),
    -log(tail),
  );
  let size = gridSizeMin;
  // The total spreads with the root of the steps, and the grid must still resolve one step.
  while (size < gridSizeMax && size < 320 * Math.sqrt(steps)) size *= 2;
  const spacing = (above + below) / size;
  return { size, spacing, top: Math.ceil(above / spacing), tilt: curve[uppers.indexOf(above)]!.order - 1 };
}

/**
 * The mass of a normal distribution between each two edges. It subtracts the smaller tails, so far cells keep their
 * precision.
 */
function cellMasses(edges: Float64Array, mean: number, sigma: number): Float64Array {
  const tails = edges.map((x) => (x === -Infinity ? 0 : exp(lnOfUpperTail(Math.abs(x - mean) / sigma))));
  return tails
    .subarray(1)
    .map((tail, cell) =>
      edges[cell]! < mean && edges[cell + 1]! >= mean ? 1 - tail - tails[cell]! : Math.abs(tail - tails[cell]!),
    );
}

/**
 * The losses of one step for a removed and for an added record, without at most `tail` of their mass. Each cell's mass
 * goes to its two ends so that both P and Q keep theirs (Doroshenko et al., "Connect the Dots", 2022).
 */
function stepLosses(mechanism: Mechanism, spacing: number, tail: number): readonly StepLosses[] {
  const { samplingRate: q, noiseMultiplier: sigma } = mechanism;
  const reach = sigma * Math.sqrt(-2 * log(tail));
  const first = Math.floor(lossAt(mechanism, -reach) / spacing) - 1;
  const last = Math.ceil(lossAt(mechanism, 1 + reach) / spacing) + 1;
  const losses = new Float64Array(last - first + 1).map((_, index) => (first + index) * spacing);
  const ratios = losses.map(exp);
  const edges = losses.map((loss) => outputAt(mechanism, loss));
  const absent = cellMasses(edges, 0, sigma);
  const present = cellMasses(edges, 1, sigma);
  const masses = new Float64Array(losses.length);
  const gap = 1 - exp(-spacing);
  for (let cell = 0; cell < absent.length; cell += 1) {
    const mass = (1 - q) * absent[cell]! + q * present[cell]!;
    const upper = Math.min(mass, Math.max(0, (mass - absent[cell]! * ratios[cell]!) / gap));
    masses[cell]! += mass - upper;
    masses[cell + 1]! += upper;
  }
  return [
    { first, masses },
    { first: -last, masses: masses.map((mass, index) => mass / ratios[index]!).toReversed() },
  ];
}

/** The least ε ≥ 0 with E[max(0, 1 − e^(ε − loss))] ≤ δ. */
function solve(total: Float64Array, { size, spacing, top }: Grid, delta: number): number {
  if (!(delta > 0)) return Infinity;
  const decay = exp(-spacing);
  let above = 0;
  let discounted = 0;
  for (let index = top; index > 0; index -= 1) {
    const mass = total[index & (size - 1)]!;
    above += mass;
    discounted = (discounted + mass) * decay;
    if (above - discounted > delta) return (index - 1) * spacing + log((above - delta) / discounted);
  }
  return 0;
}

/** Infinite where the method gives no bound: δ is within its rounding error, or the losses exceed every grid. */
export function lossDistributionEpsilon(mechanism: Mechanism, curve: RenyiCurve, delta: number): number {
  const { steps } = mechanism;
  const tail = delta * tailShare;
  const available = delta - tail - (steps + 100) * roundingPerStep;
  const grid = chooseGrid(curve, steps, tail);
  const { size, spacing, top, tilt } = grid;
  if (available <= 0 || spacing > 1) return Infinity;
  const sumOf = cyclicSums(size, steps);
  return Math.max(
    ...stepLosses(mechanism, spacing, tail / steps).map(({ first, masses }) => {
      const cyclic = new Float64Array(size);
      let moment = 0;
      for (let index = 0; index < masses.length; index += 1) {
        cyclic[(first + index) & (size - 1)]! += masses[index]!;
        moment += masses[index]! * exp(tilt * (first + index) * spacing);
      }
      // Mass below the grid wraps around to large losses, which is safe. Mass above it would be missed, so it is
      // charged to δ.
      const overflow = exp(steps * log(moment) - tilt * top * spacing);
      return solve(sumOf(cyclic), grid, available - overflow);
    }),
  );
}
