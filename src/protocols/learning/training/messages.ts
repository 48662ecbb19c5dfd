/**
 * Messages of federated training: clients ask for it, workers join it, aggregators run its rounds.
 *
 * Models, updates and shards travel as references to blobs, whose bytes count against the link's bandwidth. A shard
 * that a worker already holds is named by its hash only, so that it is not sent back and forth. A worker's messages
 * about its update are signed, because two aggregators receive and compare them.
 */
import * as Schema from 'effect/Schema';
import {
  BlobRefSchema,
  CountSchema,
  defineMessage,
  NodeIdSchema,
  type MessageIn,
  type Writable,
} from '../../../authoring/protocols/message-definitions.ts';
import { PersonalScore } from '../../../ml/training/personal-scores.ts';
import { DeviceReportSchema } from '../../device-policy/rules.ts';
import { spendingFields } from '../private-training/spending.ts';
import { largestModel, largestShard } from './blob-sizes.ts';
import { PooledEvaluationSchema } from './site-figures.ts';
import { FinishedModelSchema, siteMessages } from './site-messages.ts';

const BlobNameSchema = Schema.String.check(Schema.isPattern(/^[0-9a-f]{64}$/u));
const shortTextMax = 512;
/** Human-readable text. */
export const ShortTextSchema = Schema.String.check(Schema.isMaxLength(shortTextMax));
/**
 * Truncates a text to `shortTextMax` bytes, so that it also fits into a record. A lone surrogate, which cannot be
 * encoded, is replaced.
 */
export const toShortText = (text: string): string =>
  text.slice(0, new TextEncoder().encodeInto(text, new Uint8Array(shortTextMax)).read).toWellFormed();

/** What selection by utility needs to know of a worker's training: the root mean square of its samples' losses. */
const UpdateMetricsSchema = Schema.Struct({ lossRms: Schema.Finite.check(Schema.isGreaterThanOrEqualTo(0)) });

/** Client to aggregator: start the training, or let me follow the training that is running. */
export type TrainingRequested = Writable<typeof trainingRequested.Type>;
const trainingRequested = defineMessage('TrainingRequested', { attempt: CountSchema }, ['attempt']);

/** Aggregator to client: the training is running, and `round` is the last committed round. */
export type TrainingStarted = Writable<typeof trainingStarted.Type>;
const trainingStarted = defineMessage('TrainingStarted', { attempt: CountSchema, round: CountSchema }, ['attempt']);

/** Client to aggregator, periodically: renews the subscription, and asks for the final result in case it was missed. */
export type TrainingFollowed = Writable<typeof trainingFollowed.Type>;
const trainingFollowed = defineMessage('TrainingFollowed', { sequence: CountSchema }, ['sequence']);

/** Aggregator to followers: a round was committed and evaluated. `accuracy` is 0 if the sites measure no accuracy. */
export type RoundReported = Writable<typeof roundReported.Type>;
const roundReported = defineMessage(
  'RoundReported',
  { round: CountSchema, accuracy: Schema.Finite, evaluation: Schema.optionalKey(PooledEvaluationSchema) },
  ['round'],
);

/** Only a training of sites has a result. */
const result = Schema.optionalKey(FinishedModelSchema);

export type TrainingFinished = Writable<typeof trainingFinished.Type>;
const trainingFinished = defineMessage(
  'TrainingFinished',
  { rounds: CountSchema, model: BlobRefSchema, result },
  ['rounds'],
  {
    largestBlob: largestModel,
  },
);

/** Client to aggregator: end the training after the round that is being committed, if any. */
export type StopRequested = Writable<typeof stopRequested.Type>;
const stopRequested = defineMessage('StopRequested', { attempt: CountSchema }, ['attempt']);

export type TrainingStopped = Writable<typeof trainingStopped.Type>;
const trainingStopped = defineMessage(
  'TrainingStopped',
  { round: CountSchema, reason: ShortTextSchema, result },
  ['round'],
  { largestBlob: largestModel },
);

/** Worker to aggregator: let me take part. `holding` names the shard that the worker has on its disk. */
export type JoinRequested = Writable<typeof joinRequested.Type>;
const joinRequested = defineMessage('JoinRequested', { attempt: CountSchema, holding: Schema.NullOr(BlobNameSchema) }, [
  'attempt',
]);

/** Aggregator to worker: your shard of the data. `kept` means that the worker already holds the shard. */
export type JoinAccepted = Writable<typeof joinAccepted.Type>;
const joinAccepted = defineMessage(
  'JoinAccepted',
  { attempt: CountSchema, shard: Schema.NullOr(BlobRefSchema), samples: CountSchema, kept: Schema.Boolean },
  ['attempt'],
  { largestBlob: largestShard },
);

/** Worker to aggregator: the shard is on my disk. */
export type JoinConfirmed = Writable<typeof joinConfirmed.Type>;
const joinConfirmed = defineMessage('JoinConfirmed', { attempt: CountSchema }, ['attempt']);

/** Aggregator to a worker that wrongly assumes that it is admitted: join again. */
export type JoinInvited = Writable<typeof joinInvited.Type>;
const joinInvited = defineMessage('JoinInvited', {});

/** Aggregator to a worker or client: send this request to `to` instead. */
export type Redirected = Writable<typeof redirected.Type>;
const redirected = defineMessage('Redirected', { to: NodeIdSchema });

/**
 * Aggregator to a worker or client, and the answer. Both overtake blobs, so they distinguish a slow link from a cut
 * link.
 */
export type ReachProbed = Writable<typeof reachProbed.Type>;
const reachProbed = defineMessage('ReachProbed', {}, [], { isUrgent: () => true });

export type ReachConfirmed = Writable<typeof reachConfirmed.Type>;
const reachConfirmed = defineMessage('ReachConfirmed', {}, [], { isUrgent: () => true });

/**
 * Worker to aggregator: a heartbeat. `round` is the newest round that the worker knows, and `answered` the newest round
 * for which its update was acknowledged. `failure` says why the worker can never deliver an update for `round`. That
 * field is sent in an additional frame, because a node that does not know the field rejects the frame.
 */
export type HeartbeatSent = Writable<typeof heartbeatSent.Type>;
const heartbeatSent = defineMessage(
  'HeartbeatSent',
  { sequence: CountSchema, round: CountSchema, answered: CountSchema, failure: Schema.optionalKey(ShortTextSchema) },
  ['sequence'],
  { isUrgent: () => true },
);

/**
 * Only with `resting: silent`. Aggregator to a worker that the open round does not need, in answer to a heartbeat: send
 * no more heartbeats. `round` repeats the heartbeat's round, so a worker that has got a later round since ignores the
 * message.
 */
export type RestGranted = typeof restGranted.Type;
const restGranted = defineMessage('RestGranted', { round: CountSchema }, ['round'], {
  isUrgent: () => true,
  isYounger: true,
});

/** Only with `resting: silent`. Aggregator to a worker that is selected for `round`: send heartbeats again. */
export type HeartbeatRequested = typeof heartbeatRequested.Type;
const heartbeatRequested = defineMessage('HeartbeatRequested', { round: CountSchema }, ['round'], {
  isUrgent: () => true,
  isYounger: true,
});

/**
 * Aggregator to its workers: train on this model. `witness` is another aggregator, which is to receive the update's
 * digest. `broadcast` is what the strategy gives workers beside the model, such as SCAFFOLD's control variate.
 * `counted` and `addressed` are for this worker alone (round-commit/attendance.ts).
 */
export type RoundOpened = Writable<typeof roundOpened.Type>;
const roundOpened = defineMessage(
  'RoundOpened',
  {
    round: CountSchema,
    weights: BlobRefSchema,
    witness: Schema.NullOr(NodeIdSchema),
    broadcast: Schema.optionalKey(BlobRefSchema),
    counted: Schema.optionalKey(CountSchema),
    countedUpdate: Schema.optionalKey(ShortTextSchema),
    addressed: Schema.optionalKey(BlobRefSchema),
  },
  ['round'],
  { largestBlob: largestModel },
);

/** Worker to its aggregator, signed. */
export type UpdateSubmitted = Writable<typeof updateSubmitted.Type>;
const updateSubmitted = defineMessage(
  'UpdateSubmitted',
  {
    round: CountSchema,
    update: BlobRefSchema,
    samples: CountSchema,
    metrics: Schema.optionalKey(UpdateMetricsSchema),
    personal: Schema.optionalKey(PersonalScore),
    ...spendingFields,
  },
  ['round'],
  { signed: true, largestBlob: largestModel },
);

/** Worker to its witness, signed: the update that I sent to my aggregator has this digest. */
export type UpdateClaimed = Writable<typeof updateClaimed.Type>;
const updateClaimed = defineMessage(
  'UpdateClaimed',
  { round: CountSchema, digest: BlobNameSchema, samples: CountSchema },
  ['round'],
  {
    signed: true,
  },
);

/** Aggregator to worker: this round needs nothing more from you. That does not say that the round counts the update. */
export type UpdateReceived = Writable<typeof updateReceived.Type>;
const updateReceived = defineMessage('UpdateReceived', { round: CountSchema }, ['round']);

/** Worker to aggregator: announces a graceful departure. A site that cannot take part gives the `reason`. */
export type WorkerLeft = Writable<typeof workerLeft.Type>;
const workerLeft = defineMessage('WorkerLeft', { round: CountSchema, reason: Schema.optionalKey(ShortTextSchema) }, [
  'round',
]);

/**
 * Only with `selection.devices`. Worker to its aggregator, and from there to the other members: the state of the
 * worker's device.
 */
export type DeviceReported = Writable<typeof deviceReported.Type>;
const deviceReported = defineMessage(
  'DeviceReported',
  { worker: NodeIdSchema, device: DeviceReportSchema },
  ['worker'],
  { exact: true },
);

export const trainingMessages = [
  trainingRequested,
  trainingStarted,
  trainingFollowed,
  roundReported,
  trainingFinished,
  stopRequested,
  trainingStopped,
  joinRequested,
  joinAccepted,
  joinConfirmed,
  joinInvited,
  redirected,
  reachProbed,
  reachConfirmed,
  heartbeatSent,
  roundOpened,
  updateSubmitted,
  updateClaimed,
  updateReceived,
  workerLeft,
  deviceReported,
  ...siteMessages,
  restGranted,
  heartbeatRequested,
];
export type TrainingMessage = Writable<MessageIn<typeof trainingMessages>>;
