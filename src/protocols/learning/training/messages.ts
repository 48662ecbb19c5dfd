/**
 * Messages of federated training: clients ask for it, workers join it, aggregators run its rounds.
 *
 * Models, updates and shards travel as references to blobs, whose bytes count against the link's bandwidth. A shard
 * that a worker already holds is named by its hash only, so that it is not sent back and forth. A worker's messages
 * about its update are signed, because two aggregators receive and compare them.
 */
import * as Schema from 'effect/Schema';
import type { BlobRef } from '../../../kernel/blobs.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { BlobRefSchema, CountSchema, defineMessage, NodeIdSchema } from '../../define.ts';
import { DeviceReportSchema, type DeviceReport } from '../../device-policy/rules.ts';
import { largestModel, largestShard } from './blob-sizes.ts';

/** Client to aggregator: start the training, or let me follow the one that runs. */
export type TrainingRequested = { kind: 'TrainingRequested'; attempt: number };
/** Aggregator to client: it runs, and `round` is the last committed round. */
export type TrainingStarted = { kind: 'TrainingStarted'; attempt: number; round: number };
/** Client to aggregator, periodically: renews the subscription, and asks for the final result in case it was missed. */
export type TrainingFollowed = { kind: 'TrainingFollowed'; sequence: number };
/** Aggregator to followers: a round was committed and evaluated. */
export type RoundReported = { kind: 'RoundReported'; round: number; accuracy: number };
export type TrainingFinished = { kind: 'TrainingFinished'; rounds: number; model: BlobRef };
/** Client to aggregator: end the training after the round that is being committed, if any. */
export type StopRequested = { kind: 'StopRequested'; attempt: number };
export type TrainingStopped = { kind: 'TrainingStopped'; round: number; reason: string };

/** Worker to aggregator: let me take part. `holding` names the shard that it has on its disk. */
export type JoinRequested = { kind: 'JoinRequested'; attempt: number; holding: string | null };
/** Aggregator to worker: its shard of the data. `kept` means that the worker already holds it. */
export type JoinAccepted = {
  kind: 'JoinAccepted';
  attempt: number;
  shard: BlobRef | null;
  samples: number;
  kept: boolean;
};
/** Worker to aggregator: the shard is on my disk. */
export type JoinConfirmed = { kind: 'JoinConfirmed'; attempt: number };
/** Aggregator to a worker that wrongly assumes that it is admitted: join again. */
export type JoinInvited = { kind: 'JoinInvited' };
/** Aggregator to a worker or client: send this request to `to` instead. */
export type Redirected = { kind: 'Redirected'; to: NodeId };
/** Aggregator to a worker or client, and the answer. Both overtake blobs, so they tell a slow link from a cut one. */
export type ReachProbed = { kind: 'ReachProbed' };
export type ReachConfirmed = { kind: 'ReachConfirmed' };
/**
 * Worker to aggregator: a heartbeat. `round` is the newest round that the worker knows, `answered` the newest
 * acknowledged to it. `failure` says why it can never deliver an update for that round. It is sent in an additional
 * frame, because a node that does not know the field rejects the frame.
 */
export type HeartbeatSent = {
  kind: 'HeartbeatSent';
  sequence: number;
  round: number;
  answered: number;
  failure?: string;
};
/**
 * Aggregator to its workers: train on this model. `witness` is another aggregator, which is to receive the update's
 * digest. `broadcast` is what the strategy gives workers beside the model, such as SCAFFOLD's control variate.
 */
export type RoundOpened = {
  kind: 'RoundOpened';
  round: number;
  weights: BlobRef;
  witness: NodeId | null;
  broadcast?: BlobRef;
};
/** What selection by utility needs to know of a worker's training: the root mean square of its samples' losses. */
export type UpdateMetrics = { lossRms: number };
/** Worker to its aggregator, signed. */
export type UpdateSubmitted = {
  kind: 'UpdateSubmitted';
  round: number;
  update: BlobRef;
  samples: number;
  metrics?: UpdateMetrics;
};
/** Worker to its witness, signed: the update that I sent to my aggregator has this digest. */
export type UpdateClaimed = { kind: 'UpdateClaimed'; round: number; digest: string; samples: number };
/**
 * Aggregator to worker: this round needs nothing more from you. With error feedback, `late` says that it closed without
 * the update.
 */
export type UpdateReceived = { kind: 'UpdateReceived'; round: number; late?: true };
/** Worker to aggregator: announces a graceful departure. */
export type WorkerLeft = { kind: 'WorkerLeft'; round: number };
/**
 * Only with `selection.devices`. Worker to its aggregator, and from there to the other members: the state of the
 * worker's device.
 */
export type DeviceReported = { kind: 'DeviceReported'; worker: NodeId; device: DeviceReport };

export type TrainingMessage =
  | TrainingRequested
  | TrainingStarted
  | TrainingFollowed
  | RoundReported
  | TrainingFinished
  | StopRequested
  | TrainingStopped
  | JoinRequested
  | JoinAccepted
  | JoinConfirmed
  | JoinInvited
  | Redirected
  | ReachProbed
  | ReachConfirmed
  | HeartbeatSent
  | RoundOpened
  | UpdateSubmitted
  | UpdateClaimed
  | UpdateReceived
  | WorkerLeft
  | DeviceReported;

const BlobNameSchema = Schema.String.check(Schema.isPattern(/^[0-9a-f]{64}$/u));
const wordsMax = 512;
/** Human-readable text. */
export const WordsSchema = Schema.String.check(Schema.isMaxLength(wordsMax));
/**
 * Truncates a text to as many bytes, so that it also fits into a record. A lone surrogate, which cannot be encoded, is
 * replaced.
 */
export const wordsOf = (text: string): string =>
  text.slice(0, new TextEncoder().encodeInto(text, new Uint8Array(wordsMax)).read).toWellFormed();

const UpdateMetricsSchema = Schema.Struct({ lossRms: Schema.Finite.check(Schema.isGreaterThanOrEqualTo(0)) });

export const trainingMessages = [
  defineMessage('TrainingRequested', { attempt: CountSchema }, ['attempt']),
  defineMessage('TrainingStarted', { attempt: CountSchema, round: CountSchema }, ['attempt']),
  defineMessage('TrainingFollowed', { sequence: CountSchema }, ['sequence']),
  defineMessage('RoundReported', { round: CountSchema, accuracy: Schema.Finite }, ['round']),
  defineMessage('TrainingFinished', { rounds: CountSchema, model: BlobRefSchema }, ['rounds'], {
    largestBlob: largestModel,
  }),
  defineMessage('StopRequested', { attempt: CountSchema }, ['attempt']),
  defineMessage('TrainingStopped', { round: CountSchema, reason: WordsSchema }, ['round']),
  defineMessage('JoinRequested', { attempt: CountSchema, holding: Schema.NullOr(BlobNameSchema) }, ['attempt']),
  defineMessage(
    'JoinAccepted',
    { attempt: CountSchema, shard: Schema.NullOr(BlobRefSchema), samples: CountSchema, kept: Schema.Boolean },
    ['attempt'],
    { largestBlob: largestShard },
  ),
  defineMessage('JoinConfirmed', { attempt: CountSchema }, ['attempt']),
  defineMessage('JoinInvited', {}),
  defineMessage('Redirected', { to: NodeIdSchema }),
  defineMessage('ReachProbed', {}, [], { isUrgent: () => true }),
  defineMessage('ReachConfirmed', {}, [], { isUrgent: () => true }),
  defineMessage(
    'HeartbeatSent',
    { sequence: CountSchema, round: CountSchema, answered: CountSchema, failure: Schema.optionalKey(WordsSchema) },
    ['sequence'],
    { isUrgent: () => true },
  ),
  defineMessage(
    'RoundOpened',
    {
      round: CountSchema,
      weights: BlobRefSchema,
      witness: Schema.NullOr(NodeIdSchema),
      broadcast: Schema.optionalKey(BlobRefSchema),
    },
    ['round'],
    { largestBlob: largestModel },
  ),
  defineMessage(
    'UpdateSubmitted',
    {
      round: CountSchema,
      update: BlobRefSchema,
      samples: CountSchema,
      metrics: Schema.optionalKey(UpdateMetricsSchema),
    },
    ['round'],
    { signed: true, largestBlob: largestModel },
  ),
  defineMessage('UpdateClaimed', { round: CountSchema, digest: BlobNameSchema, samples: CountSchema }, ['round'], {
    signed: true,
  }),
  defineMessage('UpdateReceived', { round: CountSchema, late: Schema.optionalKey(Schema.Literal(true)) }, ['round']),
  defineMessage('WorkerLeft', { round: CountSchema }, ['round']),
  defineMessage('DeviceReported', { worker: NodeIdSchema, device: DeviceReportSchema }, ['worker'], { exact: true }),
];
