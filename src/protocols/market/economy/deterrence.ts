/**
 * Whether cheating is a loss under a market's parameters: p · d · (1 − q) · (R + S) > g. A lease is audited with
 * probability p, a false segment is sampled with d, and the whole panel lets it pass with q. A convicted worker loses
 * its pay R and its stake S, and cheating saves g.
 *
 * Every doubt favours the cheater. Probation, the ban, the sponsor's own checks and the price of withholding a secret
 * are not counted.
 */
import { wholeBps } from '../../chain/ledger/amounts.ts';
import { marketParameterRules, type MarketParameters } from '../parameters.ts';

/** Amounts are multiples of the lease's pay. */
export type Cheat = {
  readonly falseSegments: number;
  /** g */
  readonly saved: number;
  /** d */
  readonly sampled: number;
  readonly convicted: number;
  /** The expected gain over honest work. */
  readonly advantage: number;
};

export type Deterrence = {
  readonly deters: boolean;
  /** p */
  readonly audited: number;
  /** q */
  readonly panelFails: number;
  /** How many draws of segments and panel the cheater can choose from. */
  readonly draws: number;
  /** R + S, less the bounty, which a friend on the panel could win back. */
  readonly loss: number;
  /** The best share of segments to skip, for a cheater that computes the others. */
  readonly skipping: Cheat;
  /**
   * The best cheat of all: one false segment leads to a state whose steps cost nothing, such as unreadable bytes or
   * zero weights. The later segments are then true. No rule can exclude such states for all contracts.
   */
  readonly shortcut: Cheat;
  /** The least value that deters while the other parameters stay; null if none within its bounds does. */
  readonly auditRateBpsMin: number | null;
  readonly stakeBpsMin: number | null;
};

/** Squares a value once for each withholder, since each doubles the draws. */
function overDraws<Value>(
  value: Value,
  { assumedWithholders }: MarketParameters,
  square: (value: Value) => Value,
): Value {
  return Array.from({ length: assumedWithholders }).reduce<Value>(square, value);
}

/**
 * The least deterring rate and stake, in exact integers. Withholding makes the audit certain, so it cannot lower the
 * rate. But a cheater that was drawn for an audit is convicted only if every one of its draws convicts.
 */
function leastOf(parameters: MarketParameters): {
  readonly rate: bigint | undefined;
  readonly stake: bigint | undefined;
} {
  const { auditRateBps, samples, segments, panel, stakeBps, bountyBps, assumedColludingBps, assumedCostBps } =
    parameters;
  const whole = BigInt(wholeBps);
  const forAllSeats = (share: bigint): bigint =>
    Array.from({ length: panel }).reduce<bigint>((product) => product * share, 1n);
  const once = [
    BigInt(Math.min(samples, segments)) * (forAllSeats(whole) - forAllSeats(BigInt(assumedColludingBps))),
    BigInt(segments) * forAllSeats(whole),
  ];
  const [convicting, all] = once.map((count) => overDraws(count, parameters, (value) => value * value)) as [
    bigint,
    bigint,
  ];
  // The inequality is rate · convicting · (whole² + stake · unreturned) > saved.
  const rate = BigInt(auditRateBps);
  const unreturned = whole - BigInt(bountyBps);
  const saved = BigInt(assumedCostBps) * all * whole * whole;
  const leastAbove = (amount: bigint, factor: bigint): bigint | undefined => {
    if (amount < 0n) return 0n;
    return factor === 0n ? undefined : amount / factor + 1n;
  };
  return {
    rate: leastAbove(saved, convicting * (whole * whole + BigInt(stakeBps) * unreturned)),
    stake: leastAbove(saved - rate * convicting * whole * whole, rate * convicting * unreturned),
  };
}

/** The chance that the samples, which are drawn without replacement, include a false segment. */
function sampledShare({ samples, segments }: MarketParameters, falseSegments: number): number {
  let missed = 1;
  for (let drawn = 0; drawn < Math.min(samples, segments); drawn += 1) {
    missed *= Math.max(0, segments - falseSegments - drawn) / (segments - drawn);
  }
  return 1 - missed;
}

export function deterrenceOf(parameters: MarketParameters): Deterrence {
  const {
    auditRateBps,
    segments,
    panel,
    stakeBps,
    bountyBps,
    assumedColludingBps,
    assumedCostBps,
    assumedWithholders,
  } = parameters;
  const audited = auditRateBps / wholeBps;
  const cost = assumedCostBps / wholeBps;
  const panelFails = Array.from({ length: panel }).reduce<number>(
    (product) => (product * assumedColludingBps) / wholeBps,
    1,
  );
  const loss = 1 + (stakeBps / wholeBps) * (1 - bountyBps / wholeBps);
  const cheatOf = (falseSegments: number, saved: number): Cheat => {
    const sampled = sampledShare(parameters, falseSegments);
    const convicted = audited * overDraws(sampled * (1 - panelFails), parameters, (value) => value * value);
    return { falseSegments, saved, sampled, convicted, advantage: saved - convicted * loss };
  };
  const skipping = Array.from({ length: segments }, (_, index) =>
    cheatOf(index + 1, (cost * (index + 1)) / segments),
  ).reduce((best, cheat) => (cheat.advantage > best.advantage ? cheat : best));
  const { rate, stake } = leastOf(parameters);
  const within = (least: bigint | undefined, max: number): number | null =>
    least === undefined || least > max ? null : Number(least);
  return {
    deters: rate !== undefined && rate <= auditRateBps,
    audited,
    panelFails,
    draws: 1 << assumedWithholders,
    loss,
    skipping,
    shortcut: cheatOf(1, cost),
    auditRateBpsMin: within(rate, marketParameterRules.auditRateBps.max),
    stakeBpsMin: within(stake, marketParameterRules.stakeBps.max),
  };
}

/** A share with three significant digits. */
export const percent = (share: number): string => `${Number((share * 100).toPrecision(3))} %`;

/** Why these parameters are refused, and which ones would do; undefined if cheating is a loss. */
export function deterrenceRefusal(parameters: MarketParameters): string | undefined {
  const {
    deters,
    shortcut: { saved, convicted },
    loss,
    auditRateBpsMin,
    stakeBpsMin,
  } = deterrenceOf(parameters);
  if (deters) return undefined;
  const { segments, samples } = parameters;
  const most = Math.min(segments, marketParameterRules.samples.max);
  const samplesLimit = marketParameterRules.samples.max;
  const sampleAll = samples < segments && deterrenceOf({ ...parameters, segments: most, samples: most }).deters;
  const remedies = [
    ...(auditRateBpsMin === null ? [] : [`raise auditRateBps from ${parameters.auditRateBps} to ${auditRateBpsMin}`]),
    ...(stakeBpsMin === null ? [] : [`raise stakeBps from ${parameters.stakeBps} to ${stakeBpsMin}`]),
    ...(sampleAll ? [`set ${segments > samplesLimit ? 'segments and samples' : 'samples'} to ${most}`] : []),
  ];
  const remedy =
    remedies.length > 0
      ? remedies.join(', or ')
      : 'no rate or stake alone is enough: raise both, sample more of the segments, enlarge the panel, or lower the assumed shares';
  return (
    `cheating would pay: a worker saves ${percent(saved)} of its pay with one false segment, is convicted in ${percent(convicted)} ` +
    `of its leases, and then loses ${Number(loss.toPrecision(4))} times its pay; ${remedy}`
  );
}
