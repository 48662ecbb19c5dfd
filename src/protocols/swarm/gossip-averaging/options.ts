/** What a scenario may set under `gossip-averaging`. Durations decode to microseconds. */
import * as Schema from 'effect/Schema';
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import { between } from '../../../authoring/protocols/message-definitions.ts';
import { described, DurationUs, withDefault } from '../../../authoring/protocols/schemas/quantities.ts';
import type { TimedTransfer, TransferInput } from '../../../authoring/protocols/sections/carried-timeouts.ts';
import { idleIf } from '../../../authoring/protocols/sections/idle-keys.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { Compression } from '../../../ml/compression/compression.ts';
import { aggregationFields, refusalOf, type RobustRule } from '../../../ml/rules/aggregation-rule.ts';
import { excessOf } from '../../../ml/rules/rule-work.ts';
import { attendanceOptionFields, idleAttendanceKeys } from '../../learning/learner/attendance.ts';
import {
  learnerOptionsOf,
  learnerSection,
  localLearnerOptionFields,
  modelLengthOf,
  type LearnerOptions,
} from '../../learning/learner/options.ts';
import { chooseTableSteps, type SiteDefaultsInput } from '../../learning/learner/site-defaults.ts';
import { guardsRows } from '../../learning/learner/site.ts';
import {
  adviseOnByzantine,
  aggregationOptionFields,
  Byzantine,
  ClippingRadius,
  ruleOf,
} from '../../learning/training/aggregation.ts';
import { idleRuleKeys } from '../../learning/training/idle-keys.ts';
import { toEachPeer } from '../../learning/training/timeouts.ts';
import { degreeOf, neighboursMax } from './topology.ts';

/** FLTrust and SignGuard judge the direction of an update, which a difference between two models does not have. */
const ruleNames = [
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
  'caf',
  'smea',
] as const;

const Words = Schema.Struct({
  ...localLearnerOptionFields,
  topology: described(
    withDefault(Schema.Literals(['ring', 'random', 'all']), 'ring'),
    'Which nodes are neighbours. Only sites change the graph, to close it around missing ones.',
  ),
  neighbours: described(
    Schema.optionalKey(between(2, neighboursMax)),
    'Neighbours of a node, an even number: 2 in a ring, 4 if random. Sites with tables may default to 8.',
  ),
  aggregate: described(withDefault(Schema.Literals(ruleNames), 'mean'), 'The rule by which a node combines models.'),
  byzantine: described(
    Byzantine,
    'f: how many neighbours of one node may be Byzantine. With auto, as many as the rule can bear, and none under mean.',
  ),
  preAggregate: aggregationOptionFields.preAggregate,
  clippingNorm: aggregationOptionFields.clippingNorm,
  clippingRadius: described(
    ClippingRadius,
    'Centered clipping: the longest pull of a neighbour. With auto, it is the median.',
  ),
  clippingIterations: described(
    withDefault(aggregationFields.clippingIterations, 1),
    'Centered clipping: steps a round.',
  ),
  smoothing: aggregationOptionFields.smoothing,
  smoothingIterations: aggregationOptionFields.smoothingIterations,
  mixing: described(
    Schema.optionalKey(Schema.Finite.check(Schema.isGreaterThan(0), Schema.isLessThanOrEqualTo(1))),
    'How far a node moves towards the result of the rule: 1, or less by default where compression loses much.',
  ),
  wait: described(
    withDefault(DurationUs.check(Schema.isGreaterThanOrEqualTo(1_000, { expected: 'at least 1ms' })), '5s'),
    'How long a node waits for a neighbour. One that missed this wait is not awaited until it has caught up.',
  ),
  staleness: described(
    withDefault(between(1, 1_000), 4),
    'The most rounds by which a model may be behind and still count.',
  ),
  saveEvery: described(withDefault(between(1, 1_000_000), 10), "Rounds between two saves of a node's model."),
  ...attendanceOptionFields,
});

export type GossipOptions = Omit<LearnerOptions<typeof Words.Type>, 'mixing'> & {
  readonly rule: RobustRule;
  readonly mixing: number;
  /** Set on a slow or unknown line: how long a neighbour that is not known to be silent is awaited. */
  readonly waitGraceUs?: number;
};

/** The copies must keep up with the models, so a method that leaves out more needs a smaller step. */
function usualMixing(compression: Compression | null): number {
  if (compression === null || compression.name === 'int8') return 1;
  if (compression.name === 'top-k') return Math.min(1, 0.03 + 2 * compression.keep);
  return compression.name === 'qsgd' ? Math.min(1, compression.levels / 25) : 0.7;
}

/** Every site sends its status to every other. */
const sitesMax = 256;

function prepare(
  options: LearnerOptions<typeof Words.Type>,
): Pick<GossipOptions, 'rule' | 'mixing' | 'compression' | 'saveEvery'> {
  const { topology, neighbours, compression, seed } = options;
  if (neighbours !== undefined && topology === 'all') {
    throw new SectionRefused('has no use with all: leave it out', ['neighbours']);
  }
  if (neighbours !== undefined && neighbours % 2 === 1) {
    throw new SectionRefused('must be even: half are on each side', ['neighbours']);
  }
  if (guardsRows(options) && options.learners.count > sitesMax) {
    throw new SectionRefused(
      `gossip with sites, privacy or consent takes at most ${sitesMax} nodes: use the section training`,
      [],
    );
  }
  const degree = degreeOf(options);
  if (degree > neighboursMax) {
    throw new SectionRefused(`gives each node ${degree} neighbours, and the limit is ${neighboursMax}: take random`, [
      'topology',
    ]);
  }
  const named = ruleOf(options);
  const rule: RobustRule = named.name === 'mean' ? { name: 'average', byzantine: 0 } : { ...named, seed };
  const refusal = refusalOf(rule, degree + 1, 'Byzantine node');
  if (refusal !== undefined) {
    const remedy = degree + 1 < options.learners.count ? 'Raise neighbours' : 'Add nodes';
    throw new SectionRefused(
      `a node has ${degree} + 1 models, with its own: ${refusal}. ${remedy}, or lower byzantine`,
      ['byzantine'],
    );
  }
  const excess = excessOf(rule, degree + 1, modelLengthOf(options));
  if (excess !== undefined) throw new SectionRefused(excess, ['aggregate']);
  // The next difference holds what this one left out, so error feedback cannot be off. The flag also makes QSGD
  // contractive.
  return {
    rule,
    saveEvery: options.privacy === undefined ? options.saveEvery : 1,
    mixing: options.mixing ?? usualMixing(compression),
    compression: compression && { ...compression, errorFeedback: true },
  };
}

/** A node's first message to a neighbour is its whole model, also under compression. */
function transferOfModels({ sections, peers }: TransferInput): TimedTransfer {
  const options = gossipOptionsOf(sections);
  return toEachPeer('models', 4 * modelLengthOf(options), Math.min(peers, degreeOf(options)));
}

/** Up to nine sites are all neighbours, and so end with one model. */
function siteDefaults(section: ValueMap, input: SiteDefaultsInput): ValueMap {
  if (!input.isUntunedTable) return {};
  const steps = chooseTableSteps(section, input);
  return input.isWritten('topology') ? steps : { ...steps, neighbours: 8 };
}

export const gossipAveragingSection = learnerSection({
  key: 'gossip-averaging',
  about: 'How nodes train and average their models with a few neighbours.',
  role: 'gossip-learner',
  schema: Words,
  choosesRule: true,
  idleKeys: [
    ...idleRuleKeys,
    ...idleAttendanceKeys,
    idleIf(
      ['saveEvery'],
      ({ at }) => at('privacy') !== undefined,
      'with privacy every round is saved, since a repeated one is charged again',
    ),
    idleIf(['compression.errorFeedback'], () => true, 'gossip always feeds the error of compression back'),
  ],
  siteDefaults,
  // The more sites a mean has, the more of their noise cancels.
  privateDefaults: (_, { isWritten }) => (isWritten('topology') ? {} : { neighbours: 8 }),
  prepare,
  timeouts: [
    {
      key: 'wait',
      graceKey: 'waitGraceUs',
      allowsFarLine: true,
      from: 'gossip-learner',
      to: ['gossip-learner'],
      roundTrips: 8,
      includesStart: true,
      transfer: transferOfModels,
      ifTooShort: 'warning',
    },
  ],
  advise(words, counts) {
    const learners = { role: 'gossip-learner', count: counts['gossip-learner'] ?? 0 };
    return adviseOnByzantine(words, degreeOf({ ...words, learners }) + 1);
  },
});

export const gossipOptionsOf = (config: ValueMap): GossipOptions =>
  learnerOptionsOf<GossipOptions>(config, gossipAveragingSection.key);

/** Whether all nodes have the same model after a round in which none is late, but for rounding. */
export function mixesToOneModel(options: GossipOptions): boolean {
  const { learners, mixing, compression, rule } = options;
  return degreeOf(options) === learners.count - 1 && mixing === 1 && compression === null && rule.name === 'average';
}
