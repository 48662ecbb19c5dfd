/** What a scenario may set under `swarm`. Durations decode to microseconds. */
import * as Schema from 'effect/Schema';
import { SectionRefused } from '../../authoring/protocols/define.ts';
import { between, numberBetween } from '../../authoring/protocols/message-definitions.ts';
import { BitsPerSecond, described, DurationUs, withDefault } from '../../authoring/protocols/schemas/quantities.ts';
import type {
  CarriedTimeout,
  TimedTransfer,
  TransferInput,
} from '../../authoring/protocols/sections/carried-timeouts.ts';
import { idleIf, onlyWith } from '../../authoring/protocols/sections/idle-keys.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { counted, groupDigits } from '../../kernel/text/plain-words.ts';
import { microsPerSecond } from '../../kernel/time.ts';
import type { Model } from '../../ml/models/models.ts';
import { isNeverSent, untrainedTensorsOf } from '../../ml/models/tensor-kinds.ts';
import { localStepsMax } from '../../ml/tasks/task-inputs.ts';
import { momentsOf } from '../../ml/training/optimizer.ts';
import { sparsityAdvice } from '../learning/compression-options.ts';
import { idleAwaitSites } from '../learning/learner/attendance.ts';
import {
  learnerOptionsOf,
  learnerSection,
  learnersOf,
  modelLengthOf,
  localLearnerOptionFields,
  type LearnerOptions,
} from '../learning/learner/options.ts';
import { adviseOnSlowSteps, chooseTableSteps, type SiteDefaultsInput } from '../learning/learner/site-defaults.ts';
import { adviseOnByzantine, countTolerated } from '../learning/training/aggregation.ts';
import { idleRuleKeys } from '../learning/training/idle-keys.ts';
import { trainsAtSites } from '../learning/training/site-metrics.ts';
import { toEachPeer } from '../learning/training/timeouts.ts';
import { allReduceSettingsOf, allReduceWords, type AllReduceSettings } from './all-reduce/options.ts';
import { bytesOfSpan } from './all-reduce/plan.ts';
import { groupSizeMax } from './matchmaking/messages.ts';
import { checkGroupSizes, matchmakingWords } from './matchmaking/options.ts';
import { stepsFactorMax } from './rules.ts';

const key = <S extends Schema.Top>(schema: S, fallback: S['Encoded'], about: string) =>
  described(withDefault(schema, fallback), about);
const Period = DurationUs.check(Schema.makeFilter((us: number) => us >= 1_000, { expected: 'at least 1ms' }));
const Bandwidth = BitsPerSecond.check(
  Schema.makeFilter((bits: number) => bits >= 1_000, { expected: 'at least 1 kbit/s' }),
);

const { minGroup, requestTimeout } = matchmakingWords;

const Words = Schema.Struct({
  method: key(
    Schema.Literals(['diloco', 'synchronous']),
    'diloco',
    'What a round averages: the result of local steps, or one gradient.',
  ),
  ...localLearnerOptionFields,
  localSteps: key(between(1, Math.floor(localStepsMax / stepsFactorMax)), 10, 'Inner steps of a round of diloco.'),
  optimizer: key(
    localLearnerOptionFields.optimizer.schema,
    'adamw',
    'The inner optimiser of diloco, or the shared one of synchronous steps.',
  ),
  outerRate: key(numberBetween(0, 1_000), 0.7, 'Learning rate of the outer step of diloco.'),
  outerMomentum: key(numberBetween(0, 1), 0.9, 'Nesterov momentum of the outer step of diloco.'),
  divideBySpeed: key(
    Schema.Boolean,
    false,
    'Whether the inner steps of a round are divided in proportion to measured speed.',
  ),
  ...allReduceWords,
  bandwidth: key(
    Schema.Union([Bandwidth, Schema.Array(Bandwidth).check(Schema.isMinLength(1))]),
    '10 Mbit/s',
    'What a peer declares to its group; it sets parts and deadlines. A list is dealt to the peers in turn.',
  ),
  minGroup: described(
    minGroup,
    'The fewest members of a group. A majority of the peers rules out a fork, and is the default with sites.',
  ),
  joinTimeout: described(
    Schema.optionalKey(DurationUs),
    'How long the first round waits for all peers, except in a queue. With sites, the default is 30s.',
  ),
  groupWait: key(
    Period,
    '5s',
    'The least time that a group waits for slow peers. It grows to twice the median time of training.',
  ),
  requestTimeout,
  heartbeatEvery: key(
    Period,
    '2s',
    'How often a peer tells the others which state it holds. After three silent times it counts as gone.',
  ),
  stateTimeout: key(
    Period,
    '10s',
    'How long a peer waits for the state of another. Repeated misses double it, up to 32 times.',
  ),
  linger: key(
    DurationUs,
    '30s',
    'How long a finished peer stays for absent ones. For living ones it stays up to 20 times as long.',
  ),
  awaitSites: described(
    Schema.optionalKey(DurationUs),
    'How long silent sites are awaited once a site has ended and too few remain. By default 8 × linger.',
  ),
});

export type SwarmOptions = Omit<LearnerOptions<typeof Words.Type>, 'byzantine'> & {
  /** How many peers may vouch for a false state. */
  readonly byzantine: number;
  readonly allReduce: AllReduceSettings;
  /** The vectors that the shared optimiser keeps. */
  readonly moments: number;
  /** Set under `privacy`: the state then counts the noisy steps behind it. */
  readonly countsSteps?: true;
  /** At sites: the peers whose contributions the state counts. */
  readonly countedSites?: readonly string[];
  /** Set on a slow or unknown line: how long each step of all-reduce may be extended while all members work on it. */
  readonly reducingGraceUs?: number;
};

/** Tells all-reduce of the untrained tensors, where its compression or its rule could spoil them. */
function withUntrained(settings: AllReduceSettings, model: Model): AllReduceSettings {
  const { compression, rule } = settings;
  const tensors = untrainedTensorsOf(model);
  if (tensors.length === 0 || (compression === null && rule.name === 'mean')) return settings;
  const untrained = tensors.map((tensor) => ({
    offset: tensor.offset,
    length: tensor.length,
    isSent: !isNeverSent(tensor),
  }));
  return { ...settings, untrained };
}

/** In one step of all-reduce a peer sends each other its part. The deadline follows from the declared bandwidth. */
function transferOfParts({ sections, peers }: TransferInput): TimedTransfer {
  const { allReduce, bandwidth, learners } = swarmOptionsOf(sections);
  const partBytes = bytesOfSpan(allReduce, { offset: 0, length: Math.floor(allReduce.length / learners.count) });
  const declaredUs = (8 * (learners.count - 1) * partBytes * microsPerSecond) / Math.min(...[bandwidth].flat());
  const what = `the parts of a model, of ${groupDigits(partBytes)} bytes each for ${counted(peers, 'peer')},`;
  return { what, bytes: peers * partBytes, largestBytes: partBytes, allowanceUs: declaredUs };
}

function transferOfState({ sections }: TransferInput): TimedTransfer {
  const options = swarmOptionsOf(sections);
  return toEachPeer('weights and moments', 4 * modelLengthOf(options) * (1 + options.moments), 1);
}

const amongPeers = { from: 'swarm-peer', to: ['swarm-peer'] };
/** Every other message may wait behind the parts of a step. */
const behindParts = { ...amongPeers, transfer: transferOfParts, allowsFarLine: true };

const timeouts: readonly CarriedTimeout[] = [
  {
    ...behindParts,
    key: 'slack',
    graceKey: 'reducingGraceUs',
    preparedKey: 'allReduce.slackUs',
    roundTrips: 3,
    ifTooShort: 'refusal',
  },
  { ...behindParts, key: 'groupWait', roundTrips: 8, includesStart: true },
  { ...behindParts, key: 'requestTimeout', roundTrips: 1.5, transfers: 1, overtakes: true },
  { ...behindParts, key: 'heartbeatEvery', roundTrips: 3, transfers: 1, overtakes: true },
  { ...behindParts, key: 'linger', roundTrips: 8 },
  { ...amongPeers, key: 'groupWait', roundTrips: 1, ifTooShort: 'warning' },
  { ...amongPeers, key: 'stateTimeout', roundTrips: 4, transfer: transferOfState, ifTooShort: 'warning' },
];

/** DiLoCo's own settings suit language models and hundreds of rounds. In twenty, its outer momentum still swings. */
function siteDefaults(section: ValueMap, input: SiteDefaultsInput): ValueMap {
  const { isUntunedTable, isWritten } = input;
  // Two groups would each charge their sites' budgets, and the work of one would be dropped when they meet.
  const majority = Math.floor(input.siteCount / 2) + 1;
  const grouping = { joinTimeout: 30 * microsPerSecond, minGroup: Math.max(2, majority) };
  if (!isUntunedTable) return grouping;
  if (section['method'] === 'synchronous') {
    // A round is one step.
    const length = !isWritten('rounds') && { rounds: 200, evaluateEvery: 10, rateSchedule: 'cosine' };
    return { ...grouping, optimizer: 'sgd', ...length };
  }
  return { ...chooseTableSteps(section, input), ...grouping, optimizer: 'sgd', outerMomentum: 0.5 };
}

export const swarmSection = learnerSection({
  key: 'swarm',
  about: 'What a swarm learns, and how its peers average it.',
  role: 'swarm-peer',
  schema: Words,
  choosesRule: true,
  idleKeys: [
    // Under any rule, `byzantine` also decides how many peers must vouch for a state.
    ...idleRuleKeys.filter(({ keys }) => !keys.includes('byzantine')),
    idleAwaitSites,
    onlyWith('method', ['diloco'], ['localSteps', 'outerRate', 'outerMomentum']),
    idleIf(
      ['crossCheckTolerance'],
      ({ at }) => !(at('crossCheck') ?? at('byzantine')),
      'there is no cross-check',
      'set crossCheck to true',
    ),
  ],
  siteDefaults,
  // An outer momentum would add up the noise of many rounds.
  privateDefaults: () => ({ optimizer: 'sgd', outerRate: 1, outerMomentum: 0 }),
  advise: (words, counts) => [
    ...adviseOnByzantine(words, counts['swarm-peer'] ?? 0),
    ...sparsityAdvice(words),
    ...adviseOnSlowSteps(words, 'swarm', words.rounds * (words.method === 'diloco' ? words.localSteps : 1)),
  ],
  timeouts,
  prepare(options) {
    const {
      method,
      compression,
      learners: { count: peers },
    } = options;
    if (peers > groupSizeMax) {
      throw new SectionRefused(`has ${peers} peers, and its one group can have at most ${groupSizeMax}`, []);
    }
    if (method === 'synchronous' && options.divideBySpeed) {
      throw new SectionRefused('a synchronous round is one step, which cannot be divided: take the method diloco', [
        'divideBySpeed',
      ]);
    }
    if (options.privacy !== undefined && options.divideBySpeed) {
      throw new SectionRefused('the noise of privacy is planned for equal steps at all peers: remove this key', [
        'divideBySpeed',
      ]);
    }
    const allReduce = withUntrained(
      allReduceSettingsOf(options, { compression, length: modelLengthOf(options), peers }),
      options.model,
    );
    checkGroupSizes({ minGroup: options.minGroup, maxGroup: groupSizeMax, rule: allReduce.rule }, peers);
    const common = {
      allReduce,
      byzantine: countTolerated(options, allReduce.rule),
      ...(options.privacy && { countsSteps: true }),
      ...(trainsAtSites(options) && { countedSites: learnersOf(options) }),
    };
    return method === 'diloco' ? { ...common, moments: 1 } : { ...common, moments: momentsOf(options), localSteps: 1 };
  },
});

export const swarmOptionsOf = (config: ValueMap): SwarmOptions => learnerOptionsOf<SwarmOptions>(config, 'swarm');
