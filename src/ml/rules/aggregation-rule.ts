/**
 * The aggregation rules as data: their names, their parameters, and how many updates each needs.
 *
 * A rule merges many updates into one. The mean is weighted by samples and lives in merge.ts, because a
 * committee adds it up in parts; all others need every update in one place, and count each update once,
 * since a Byzantine sender could state any weight.
 */
import * as Schema from 'effect/Schema';
import { present } from '../../kernel/assert.ts';
import { limits } from '../../kernel/limits.ts';
import { counted } from '../../kernel/text/plain-words.ts';
import type { Stream } from '../streams.ts';
import { bulyan } from './bulyan.ts';
import { centeredClipping } from './centered-clipping.ts';
import { coordinateMedian } from './coordinate-median.ts';
import { flTrust } from './fltrust.ts';
import { geometricMedian } from './geometric-median.ts';
import { meanAt } from './geometry.ts';
import { krum, multiKrum } from './krum.ts';
import { meanAroundMedian } from './meamed.ts';
import { leastDiameterSubset } from './minimum-diameter.ts';
import { monna } from './monna.ts';
import { bucketMeans, clipAdaptively, clipToNorm, mixNeighbours } from './pre-aggregation.ts';
import { RootTraining } from './root-training.ts';
import { ServerRows } from './server-score.ts';
import { signGuard } from './sign-guard.ts';
import { averageLeastVarying, divideAndConquer, droppedBy, filterByCovariance } from './spectral-rules.ts';
import { trimmedMean } from './trimmed-mean.ts';

const integer = (minimum: number, maximum: number) => Schema.Int.check(Schema.isBetween({ minimum, maximum }));
const number = (minimum: number, maximum: number) => Schema.Finite.check(Schema.isBetween({ minimum, maximum }));

/** The parameters of rules with their ranges; a scenario's options use the same schemas. */
export const aggregationFields = {
  /** f: how many of the updates may be Byzantine. */
  byzantine: integer(0, limits.nodesMax),
  /** τ of centered clipping, in the Euclidean length of an update; `auto` is the median distance from the centre. */
  clippingRadius: Schema.Union([number(1e-9, 1e9), Schema.Literal('auto')]),
  /** L of centered clipping. */
  clippingIterations: integer(1, 100),
  /** ν of the geometric median, in the Euclidean length of an update. */
  smoothing: number(1e-12, 1e3),
  /** Steps of the geometric median. */
  smoothingIterations: integer(1, 1_000),
  /** c, b and the iterations of DnC. */
  dncFilter: number(0, 100),
  dncCoordinates: integer(1, 1e9),
  dncIterations: integer(1, 100),
  /** s of bucketing. */
  bucketSize: integer(1, limits.nodesMax),
  /** c of static clipping, in the Euclidean length of an update. */
  clippingNorm: number(1e-9, 1e9),
  /** The options passed to a user's rule. */
  options: Schema.Record(Schema.String, Schema.Union([Schema.Finite, Schema.String, Schema.Boolean])),
} as const;

const { byzantine, clippingRadius, clippingIterations, smoothing, smoothingIterations } = aggregationFields;
const { dncFilter, dncCoordinates, dncIterations, bucketSize, clippingNorm, options } = aggregationFields;

export const preAggregationNames = ['nnm', 'bucketing', 'arc', 'static-clipping'] as const;
export const preAggregationsMax: number = 4;

const PreAggregation = Schema.Union([
  Schema.Struct({ name: Schema.Literal('nnm') }),
  Schema.Struct({ name: Schema.Literal('arc') }),
  Schema.Struct({ name: Schema.Literal('bucketing'), size: bucketSize }),
  Schema.Struct({ name: Schema.Literal('static-clipping'), norm: clippingNorm }),
]);
export type PreAggregation = typeof PreAggregation.Type;

const common = {
  byzantine,
  /** If set, a merge tolerates as many Byzantine updates as it can bear, and `byzantine` is only the least number. */
  bearsMost: Schema.optionalKey(Schema.Literal(true)),
  preAggregate: Schema.optionalKey(Schema.Array(PreAggregation).check(Schema.isMaxLength(preAggregationsMax))),
  /** The training seed, if the rule or a pre-aggregation step uses randomness. */
  seed: Schema.optionalKey(integer(0, Number.MAX_SAFE_INTEGER)),
} as const;

const RobustRule = Schema.Union([
  Schema.Struct({ name: Schema.Literal('median'), ...common }),
  Schema.Struct({ name: Schema.Literal('trimmed-mean'), ...common }),
  Schema.Struct({ name: Schema.Literal('krum'), ...common }),
  Schema.Struct({ name: Schema.Literal('multi-krum'), ...common }),
  Schema.Struct({ name: Schema.Literal('geometric-median'), ...common, smoothing, smoothingIterations }),
  Schema.Struct({ name: Schema.Literal('centered-clipping'), ...common, clippingRadius, clippingIterations }),
  Schema.Struct({ name: Schema.Literal('bulyan'), ...common }),
  Schema.Struct({ name: Schema.Literal('mda'), ...common }),
  Schema.Struct({ name: Schema.Literal('monna'), ...common, trustedWorker: Schema.optionalKey(Schema.String) }),
  Schema.Struct({ name: Schema.Literal('meamed'), ...common }),
  Schema.Struct({ name: Schema.Literal('dnc'), ...common, dncFilter, dncCoordinates, dncIterations }),
  Schema.Struct({ name: Schema.Literal('fltrust'), ...common, root: Schema.optionalKey(RootTraining) }),
  Schema.Struct({ name: Schema.Literal('signguard'), ...common }),
  Schema.Struct({ name: Schema.Literal('caf'), ...common }),
  Schema.Struct({ name: Schema.Literal('smea'), ...common }),
  // The mean in which each update counts once.
  Schema.Struct({ name: Schema.Literal('average'), ...common }),
  Schema.Struct({
    name: Schema.Literal('file'),
    ...common,
    file: Schema.String,
    module: Schema.String,
    options,
    least: integer(1, limits.nodesMax),
    /** Given if the rule calls `score`. */
    root: Schema.optionalKey(ServerRows),
  }),
]);
/** A rule that needs all updates in one place and weighs them alike. */
export type RobustRule = typeof RobustRule.Type;

export const AggregationRule = Schema.Union([Schema.Struct({ name: Schema.Literal('mean') }), ...RobustRule.members]);
export type AggregationRule = typeof AggregationRule.Type;
export type AggregationRuleName = Exclude<AggregationRule['name'], 'file'>;

/** All names, in display order. */
export const aggregationRuleNames = [
  'mean',
  'median',
  'trimmed-mean',
  'krum',
  'multi-krum',
  'geometric-median',
  'centered-clipping',
  'bulyan',
  'mda',
  'monna',
  'meamed',
  'dnc',
  'fltrust',
  'signguard',
  'caf',
  'smea',
  'average',
] as const satisfies readonly AggregationRuleName[];

/** The settings of all rules together. */
export interface AggregationSettings {
  readonly byzantine: number;
  readonly clippingRadius: number | 'auto';
  readonly clippingIterations: number;
  readonly smoothing: number;
  readonly smoothingIterations: number;
  readonly dncFilter?: number;
  readonly dncCoordinates?: number;
  readonly dncIterations?: number;
  readonly trustedWorker?: string;
}

/** Builds the named rule with the settings that apply to it. */
export function aggregationRuleOf(name: AggregationRuleName, settings: AggregationSettings): AggregationRule {
  switch (name) {
    case 'mean':
      return { name };
    case 'geometric-median': {
      const { byzantine: tolerated, smoothing: floor, smoothingIterations: steps } = settings;
      return { name, byzantine: tolerated, smoothing: floor, smoothingIterations: steps };
    }
    case 'centered-clipping': {
      const { byzantine: tolerated, clippingRadius: radius, clippingIterations: steps } = settings;
      return { name, byzantine: tolerated, clippingRadius: radius, clippingIterations: steps };
    }
    case 'dnc': {
      const {
        byzantine: tolerated,
        dncFilter: filter = 1,
        dncCoordinates: coordinates = 10_000,
        dncIterations: steps = 1,
      } = settings;
      return { name, byzantine: tolerated, dncFilter: filter, dncCoordinates: coordinates, dncIterations: steps };
    }
    case 'monna': {
      const { byzantine: tolerated, trustedWorker } = settings;
      return { name, byzantine: tolerated, ...(trustedWorker === undefined ? {} : { trustedWorker }) };
    }
    default:
      return { name, byzantine: settings.byzantine };
  }
}

/** A minimum number of updates, with its derivation as text. */
interface Need {
  readonly least: number;
  readonly arithmetic: string;
}

const atLeast = (least: number): Need => ({ least, arithmetic: `at least ${least}` });
const larger = (a: Need, b: Need): Need => (b.least > a.least ? b : a);

function linear(factor: number, tolerated: number, more: number): Need {
  const least = factor * tolerated + more;
  return { least, arithmetic: `${factor} · ${tolerated} + ${more} = ${least}` };
}

/** Krum and Bulyan have the conditions of their papers, FLTrust has none, and most others need an honest majority. */
function needOfLastStep(rule: RobustRule): Need {
  switch (rule.name) {
    case 'average':
    case 'fltrust':
      return atLeast(1);
    case 'file':
      return atLeast(rule.least);
    case 'krum':
    case 'multi-krum':
      return linear(2, rule.byzantine, 3);
    case 'bulyan':
      return linear(4, rule.byzantine, 3);
    case 'dnc': {
      const least = droppedBy(rule) + 1;
      return larger(linear(2, rule.byzantine, 1), {
        least,
        arithmetic: `⌊${rule.dncFilter} · ${rule.byzantine}⌋ + 1 = ${least}`,
      });
    }
    default:
      return linear(2, rule.byzantine, 1);
  }
}

/** Each Byzantine worker may spoil a bucket of its own, so bucketing lowers n and leaves f unchanged. */
function needOf(rule: AggregationRule): Need {
  if (rule.name === 'mean') return atLeast(1);
  return (rule.preAggregate ?? []).reduceRight((need: Need, step): Need => {
    if (step.name === 'static-clipping') return need;
    if (step.name !== 'bucketing') return larger(need, linear(2, rule.byzantine, 1));
    const { least, arithmetic } = linear(step.size, need.least - 1, 1);
    return { least, arithmetic: `${need.arithmetic} buckets of ${step.size}, hence ${arithmetic}` };
  }, needOfLastStep(rule));
}

/** The minimum number of updates that a rule needs. */
export function leastUpdates(rule: AggregationRule): number {
  return needOf(rule).least;
}

/**
 * The rule for a merge of this many updates. Under `bearsMost`, its `byzantine` is the largest minority for which the
 * updates are enough.
 */
export function fitRule<Rule extends RobustRule>(rule: Rule, updates: number): Rule {
  if (rule.bearsMost === undefined) return rule;
  const canBear = (tolerated: number): boolean =>
    2 * tolerated < updates && leastUpdates({ ...rule, byzantine: tolerated }) <= updates;
  let most = rule.byzantine;
  while (canBear(most + 1)) most += 1;
  return { ...rule, byzantine: most };
}

const titles: Readonly<Record<AggregationRuleName, string>> = {
  mean: 'the mean',
  median: 'the median',
  'trimmed-mean': 'the trimmed mean',
  krum: 'Krum',
  'multi-krum': 'Multi-Krum',
  'geometric-median': 'the geometric median',
  'centered-clipping': 'centered clipping',
  bulyan: 'Bulyan',
  mda: 'MDA',
  monna: 'MoNNA',
  meamed: 'Meamed',
  dnc: 'DnC',
  fltrust: 'FLTrust',
  signguard: 'SignGuard',
  caf: 'CAF',
  smea: 'SMEA',
  average: 'the average',
};

/** The name of a rule in a sentence. */
export function titleOf(rule: AggregationRule): string {
  const title = rule.name === 'file' ? `the rule of ${rule.file}` : titles[rule.name];
  if (rule.name === 'mean' || rule.preAggregate === undefined) return title;
  return `${title} after ${rule.preAggregate.map(({ name }) => name).join(' and ')}`;
}

/** A message, with the arithmetic, if a rule has too few updates; otherwise undefined. `noun` names an attacker. */
export function refusalOf(
  rule: AggregationRule,
  updates: number,
  noun: string = 'Byzantine worker',
): string | undefined {
  const { least, arithmetic } = needOf(rule);
  if (updates >= least) return undefined;
  const among = rule.name === 'mean' ? 'of' : `with ${counted(rule.byzantine, noun)} among`;
  const isDefault = rule.name !== 'mean' && rule.name !== 'file' && rule.bearsMost === true && rule.byzantine > 0;
  const otherwise = isDefault ? ', unless you write byzantine: 0' : '';
  return `${titleOf(rule)} ${among} ${counted(updates, 'update')}: it needs ${arithmetic}${otherwise}`;
}

/** What some rules need beside the updates; tasks/rule-merging.ts provides it. */
export interface RuleAids {
  /** For bucketing, DnC and SignGuard. */
  readonly stream?: Stream | undefined;
  /** For FLTrust: the update learned from the root data set. */
  readonly root?: Float32Array | undefined;
  /** For MoNNA: the index of the trusted update. */
  readonly trusted?: number | undefined;
  /** A user's rule. */
  readonly own?: ((updates: readonly Float32Array[]) => Float32Array) | undefined;
}

/**
 * Aggregates updates by a rule. There must be enough of them (see `refusalOf`), all mergeable and of one length, in id
 * order. `lastAggregate` is the previous round's result; only centered clipping uses it, and
 * begins at 0 where there is none. The mean is not here: see `sumUpdates` and `applySum` of merge.ts.
 */
export function aggregateUpdates(
  named: RobustRule,
  given: readonly Float32Array[],
  lastAggregate: Float32Array | undefined,
  aids: RuleAids = {},
): Float32Array {
  const rule = fitRule(named, given.length);
  const stream = (): Stream => present(aids.stream, 'the stream of a rule that draws');
  let updates = given;
  for (const step of rule.preAggregate ?? []) {
    updates = applyStep(step, updates, rule.byzantine, stream);
  }
  switch (rule.name) {
    case 'median':
      return coordinateMedian(updates);
    case 'trimmed-mean':
      return trimmedMean(updates, rule.byzantine);
    case 'krum':
      return krum(updates, rule.byzantine);
    case 'multi-krum':
      return multiKrum(updates, rule.byzantine);
    case 'geometric-median':
      return geometricMedian(updates, rule, coordinateMedian(updates));
    case 'centered-clipping':
      return centeredClipping(updates, rule, lastAggregate);
    case 'bulyan':
      return bulyan(updates, rule.byzantine);
    case 'mda':
      return meanAt(updates, leastDiameterSubset(updates, rule.byzantine));
    case 'monna':
      return monna(updates, rule.byzantine, aids.trusted);
    case 'meamed':
      return meanAroundMedian(updates, updates.length - rule.byzantine);
    case 'dnc':
      return divideAndConquer(updates, rule, stream());
    case 'fltrust':
      return flTrust(updates, present(aids.root, 'the root update of FLTrust'));
    case 'signguard':
      return signGuard(updates, stream());
    case 'caf':
      return filterByCovariance(updates, rule.byzantine);
    case 'smea':
      return averageLeastVarying(updates, rule.byzantine);
    case 'average':
      return meanAt(updates, [...updates.keys()]);
    case 'file':
      return present(aids.own, 'the function of a rule from a file')(updates);
  }
}

function applyStep(
  step: PreAggregation,
  updates: readonly Float32Array[],
  tolerated: number,
  stream: () => Stream,
): Float32Array[] {
  switch (step.name) {
    case 'nnm':
      return mixNeighbours(updates, tolerated);
    case 'bucketing':
      return bucketMeans(updates, step.size, stream());
    case 'arc':
      return clipAdaptively(updates, tolerated);
    case 'static-clipping':
      return clipToNorm(updates, step.norm);
  }
}

/** Whether the input of a merge must name the round: a rule with a seed uses new random numbers in each round. */
export function readsRound(rule: AggregationRule): boolean {
  return 'seed' in rule;
}

/** Whether a user's rule scores models on rows of the server. */
export const scoresModels = (rule: AggregationRule): boolean => rule.name === 'file' && rule.root !== undefined;

export function hasBuckets({ preAggregate = [] }: RobustRule): boolean {
  return preAggregate.some(({ name }) => name === 'bucketing');
}
