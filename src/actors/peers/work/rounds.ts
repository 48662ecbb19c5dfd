/**
 * The coordinator's rounds of federated averaging (B. McMahan et al., "Communication-efficient learning of deep
 * networks from decentralized data", AISTATS 2017, algorithm 1).
 *
 * A round needs an update from a worker or from the owner. A worker that fails is left out until it answers a probe.
 */
import { encode, type ValueMap } from '../../../kernel/codec.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { fromMs } from '../../../kernel/time.ts';
import {
  errorCodes,
  requestError,
  type ReplyBody,
  type RequestError,
} from '../../../protocols/peers/requests/messages.ts';
import { trainingLimits } from '../../../protocols/peers/training/rules.ts';
import {
  inspectTask,
  nextModelTask,
  trainShardTask,
  type Evaluated,
  type Shard,
} from '../../../protocols/peers/training/tasks.ts';
import { intents } from '../../../protocols/peers/ueps/dispatcher.ts';
import {
  after,
  computeThen,
  continuation,
  gather,
  isError,
  resume,
  saveThen,
  type Fallible,
  type Next,
} from './continuations.ts';
import { sendShardPieces, obstacleOf, remoteShards, restoredDataset } from './distribution.ts';
import { computeWithModel, whyModelCannotRun } from './installations.ts';
import { saveRecord } from './records.ts';
import { errorWords, reply as sendReply, request } from './requests.ts';
import { score } from './scores.ts';
import {
  change,
  entriesOf,
  nameOf,
  newId,
  noteAttempt,
  put,
  take,
  type Continuation,
  type CurvePoint,
  type Submitter,
  type Training,
  type WorkNode,
} from './state.ts';
import { addRound, nameTally, withScores } from './tally.ts';

/** Keeps a fast training well below a session's rate limit. */
const pauseBetweenRounds = fromMs(100);
const probeInterval = fromMs(2_000);

type Contribution = Fallible<{ readonly update: BlobRef }>;

const isRunning = ({ state }: WorkNode): boolean => state.training?.phase === 'running';
/** The device failed or was busy, so the same task may succeed later. */
const isTransient = ({ code }: RequestError): boolean => code === errorCodes.timeout;

export function scheduleRound(node: WorkNode): void {
  if (isRunning(node) || node.state.submitted.length > 0) after(node, 'round', pauseBetweenRounds, openRound(null));
}

const openRound: Next<null> = continuation('openRound', (node) => {
  const { attempt: current, absent, submitted, dataset } = node.state;
  const present = isRunning(node) ? remoteShards(node).filter(({ key }) => !(key in absent)) : [];
  if (current !== null || present.length + submitted.length === 0) return;
  const refusal = whyModelCannotRun(node, node.state.training!.settings);
  if (refusal !== undefined) return halt(node, refusal);
  const attempt = newId(node);
  const shards = isRunning(node) ? [dataset!.shards[0]!, ...present] : [];
  change(node, { attempt });
  gather(node, shards, (shard, next) => ask(node, shard, attempt, next), collected({ attempt, shards }));
});

type Asked = { readonly shard: Shard; readonly attempt: string; readonly next: Continuation };

function ask(node: WorkNode, shard: Shard, attempt: string, next: Continuation): void {
  const { settings, weights, round, timeoutSeconds } = node.state.training!;
  const order = {
    ...settings,
    round: round + 1,
    weights: weights.blob,
    shard: shard.data.blob,
    shardBytes: shard.data.bytes,
  };
  if (shard.key === node.key) {
    return computeWithModel(node, { settings }, trainShardTask, { order, weights, data: shard.data }, next);
  }
  const { built: _, ...sent } = order;
  const source = { intent: intents.compute, payload: encode(sent), weights };
  request(node, shard.key, { kind: 'Packet', source }, contributed({ shard, attempt, next }), timeoutSeconds);
}

const contributed = continuation('contributed', (node, asked: Asked, reply: Contribution) => {
  if (node.state.attempt !== asked.attempt) return resume(node, asked.next, reply);
  if (isError(reply)) return leaveOut(node, asked, reply);
  const { update } = reply;
  computeThen(node, inspectTask, { update, settings: node.state.training!.settings }, inspected({ ...asked, update }));
});

const inspected = continuation(
  'inspected',
  (node, asked: Asked & { update: BlobRef }, result: Fallible<{ fault: string | null }>) => {
    if (isError(result)) {
      noteAttempt(
        node,
        asked.shard.key,
        `${nameOf(node, asked.shard.key)}: its update was not checked: ${result.reason}`,
      );
      return resume(node, asked.next, result);
    }
    if (result.fault === null) {
      noteAttempt(node, asked.shard.key, null);
      return resume(node, asked.next, { update: asked.update });
    }
    score(node, asked.shard.key, 'failure');
    node.blame(nameOf(node, asked.shard.key), result.fault);
    leaveOut(node, asked, requestError('invalid', `its update is refused (${result.fault})`));
  },
);

function leaveOut(node: WorkNode, { shard, next }: Asked, error: RequestError): void {
  const words = errorWords(nameOf(node, shard.key), error);
  put(node, 'absent', shard.key, words);
  noteAttempt(node, shard.key, words);
  if (error.code === errorCodes.notFound) sendShardPieces(node, shard, probeLater(shard.key));
  else resume(node, probeLater(shard.key), null);
  resume(node, next, error);
}

const probeLater: Next<string> = continuation('probeLater', (node, key: string) =>
  after(node, `probe/${nameOf(node, key)}`, probeInterval, probe(key)),
);

const probe = continuation('probe', (node, key: string) => {
  if (isRunning(node) && key in node.state.absent) request(node, key, { kind: 'GetStats' }, probed(key));
});

const probed = continuation('probed', (node, key: string, reply: ReplyBody) => {
  if (take(node, 'absent', key) === undefined) return;
  const obstacle = obstacleOf(node, key, reply);
  if (obstacle === undefined) return scheduleRound(node);
  put(node, 'absent', key, obstacle);
  resume(node, probeLater(key), null);
});

type Attempt = { readonly attempt: string; readonly shards: readonly Shard[] };

const collected = continuation('collected', (node, { attempt, shards }: Attempt, results: readonly Contribution[]) => {
  const { training, dataset, submitted } = node.state;
  if (node.state.attempt !== attempt) return;
  const own = results[0] ?? null;
  if (isError(own) && !isTransient(own)) return halt(node, own.reason);
  // An update weighs as much as the shard that the coordinator gave, so a worker cannot claim more.
  const trained = shards.flatMap(({ key, samples }, place) => {
    const result = results[place]!;
    return isError(result) ? [] : [{ worker: key, update: result.update, samples }];
  });
  const workers = trained.filter(({ worker }) => worker !== node.key).map(({ worker }) => nameOf(node, worker));
  if (workers.length + submitted.length === 0) return endAttempt(node);
  const updates = [...trained, ...submitted.map(({ worker, update, samples }) => ({ worker, update, samples }))];
  const input = { settings: training!.settings, weights: training!.weights, test: dataset!.test, updates };
  const submitters = submitted.map(({ submitter }) => submitter);
  const keys = [
    ...trained.map(({ worker }) => worker),
    ...submitters.map((one) => (typeof one === 'string' ? node.key : one.key)),
  ];
  const weighed = updates.map(({ samples }, place) => ({ site: keys[place]!, weight: samples }));
  const failures = shards.flatMap(({ key }, place) => {
    const result = results[place]!;
    return place > 0 && isError(result) ? [[key, errorWords(nameOf(node, key), result)] as const] : [];
  });
  const counted = training!.tally && { tally: addRound(node, training!.tally, weighed, Object.fromEntries(failures)) };
  computeWithModel(
    node,
    { settings: input.settings },
    nextModelTask,
    input,
    merged({ attempt, workers, updates: updates.length, submitters, ...counted }),
  );
});

export function endAttempt(node: WorkNode): void {
  change(node, { attempt: null });
  scheduleRound(node);
}

/** Tells who submitted a gradient the round that applied it, or the reason of a failure. */
export function endSubmission(node: WorkNode, submitter: Submitter, outcome: { round: number } | string): void {
  const hasFailed = typeof outcome === 'string';
  if (typeof submitter === 'string') {
    return hasFailed ? node.decline(submitter, outcome) : node.answer(submitter, outcome);
  }
  sendReply(node, submitter, hasFailed ? requestError('failed', outcome) : { kind: 'UpdateApplied', ...outcome });
}

function halt(node: WorkNode, problem: string): void {
  for (const { submitter } of node.state.submitted) endSubmission(node, submitter, problem);
  change(node, { training: { ...node.state.training!, phase: 'stopped' }, attempt: null, submitted: [], problem });
  saveRecord(node, 'training', node.state.training);
}

type Merge = { attempt: string; workers: readonly string[]; updates: number; submitters: readonly Submitter[] } & Pick<
  Training,
  'tally'
>;

const merged = continuation(
  'merged',
  (node, { attempt, workers, updates, submitters, ...counted }: Merge, model: Fallible<Evaluated>) => {
    if (node.state.attempt !== attempt) return;
    noteAttempt(node, node.key, isError(model) && isTransient(model) ? `the merge failed: ${model.reason}` : null);
    if (isError(model)) return isTransient(model) ? endAttempt(node) : halt(node, model.reason);
    const before = node.state.training!;
    const { weights, accuracy, loss } = model;
    const round = before.round + 1;
    const phase = round >= before.rounds ? 'finished' : before.phase;
    const point = { round, accuracy, loss, updates };
    const missing = remoteShards(node).length - workers.length;
    const report = { ...point, training: before.id, phase, workers, missing, weights: weights.blob };
    change(node, { submitted: node.state.submitted.slice(submitters.length) });
    const training = { ...before, ...counted, weights, round, rounds: Math.max(round, before.rounds), phase };
    const amended = withAmenders(withScores(training, model), before.phase, submitters);
    const tallied = nameTally(node, amended);
    adopt(
      node,
      amended,
      point,
      roundSaved({ attempt, submitters, report: { ...report, ...(tallied && { model: tallied }) } }),
    );
  },
);

/** Updates `amendedBy` after a round that closed in this phase. */
function withAmenders(closed: Training, phase: Training['phase'], submitters: readonly Submitter[]): Training {
  const { amendedBy = [], ...training } = closed;
  if (phase === 'running') return training;
  const keys = submitters.flatMap((submitter) => (typeof submitter === 'string' ? [] : [submitter.key]));
  return { ...training, amendedBy: [...new Set([...amendedBy, ...keys])] };
}

/** Makes a model the current one, and saves it with its point of the curve. */
export function adopt(node: WorkNode, training: Training, point: CurvePoint, next: Continuation): void {
  const { curvePointsMax } = trainingLimits;
  change(node, {
    training,
    curve: point.round === 0 ? [point] : [...node.state.curve, point].slice(-curvePointsMax),
    problem: null,
  });
  saveRecord(node, `point/${point.round % curvePointsMax}`, { training: training.id, point });
  saveThen(node, 'training', training, next);
}

type Closing = Pick<Merge, 'attempt' | 'submitters'> & { report: CurvePoint };

const roundSaved = continuation('roundSaved', (node, closing: Closing, failure: Fallible) => {
  const { attempt, submitters, report } = closing;
  const isCurrent = node.state.attempt === attempt;
  const outcome = failure === null ? { round: report.round } : `the gradient was applied, but ${failure.reason}`;
  for (const submitter of submitters) endSubmission(node, submitter, outcome);
  if (failure === null) node.observe('peer-round-closed', report);
  if (!isCurrent) return;
  change(node, { problem: failure?.reason ?? null });
  if (failure === null) endAttempt(node);
  else after(node, `save/${attempt}`, probeInterval, saveAgain({ ...closing, submitters: [] }));
});

const saveAgain: Next<Closing> = continuation('saveAgain', (node, closing: Closing) => {
  if (node.state.attempt === closing.attempt) saveThen(node, 'training', node.state.training, roundSaved(closing));
});

export function restoreTraining(node: WorkNode, records: ValueMap): void {
  const dataset = restoredDataset(records);
  const training = records['training'] as Training | undefined;
  change(node, { dataset });
  if (training === undefined) return;
  const points = entriesOf(records, 'point/').map(([, record]) => record as { training: string; point: CurvePoint });
  const curve = points
    .filter((one) => one.training === training.id && one.point.round <= training.round)
    .map(({ point }) => point);
  change(node, { training, curve: curve.sort((a, b) => a.round - b.round) });
  if (isRunning(node) && training.dataset !== dataset?.id) {
    halt(node, 'the data set was lost; run dataset.distribute again');
  }
  node.observe('peer-training-restored', {
    training: training.id,
    round: training.round,
    phase: node.state.training!.phase,
  });
  scheduleRound(node);
}
