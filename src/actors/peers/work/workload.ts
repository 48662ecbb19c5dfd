/**
 * Stands in for the owners in a simulation: once a second, each issues the operations that are due. The first peer
 * coordinates.
 */
import type { ValueMap } from '../../../kernel/codec.ts';
import { choose } from '../../../kernel/draws.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { microsPerSecond } from '../../../kernel/time.ts';
import { defined } from '../../../protocols/learning/round-commit/carried.ts';
import type { ReplyBody } from '../../../protocols/peers/requests/messages.ts';
import { pickTableOptions, type PreparedWorkload } from '../../../protocols/peers/training/own-files.ts';
import { trainingLimits } from '../../../protocols/peers/training/rules.ts';
import type { Outcome } from '../part.ts';
import { after, continuation, gather, isError } from './continuations.ts';
import { remoteShards } from './distribution.ts';
import { candidateKeys, surveyedMax } from './operation.ts';
import { saveRecord } from './records.ts';
import { request, secondsToWait } from './requests.ts';
import { change, entriesOf, nameOf, type NamedWorkload, type WorkNode } from './state.ts';

/**
 * The key of the record which says that the simulated owner has installed the scenario's bundle. Its text is a stored
 * name, and does not mean that a training has finished.
 */
export const workloadInstalledKey = 'finished';

const bundleName = 'code';
/** The owners of workers act once a second, so within this time they have installed a bundle that has arrived. */
const installingTime = 2 * microsPerSecond;
const tickets = { install: 'install', train: 'train' } as const;

/** The operations that an owner issues at random under `workload.control`, each to another peer. */
const controls: readonly (readonly [operation: string, input: ValueMap])[] = [
  ['work.pause', { seconds: 1 }],
  ['work.stop', {}],
  ['work.logs', {}],
  ['work.note', { text: 'hello' }],
  ['peers.ping', { generation: 1 }],
];

/**
 * Starts the workload after the node has read its records. `damaged` has the keys of the unreadable records. A worker
 * whose record `stopped` is unreadable assumes that it was stopped, so the workload starts it again, as its owner
 * would.
 */
export function beginWorkload(node: WorkNode, damaged: readonly string[]): void {
  if (node.state.workload !== null && damaged.includes('stopped')) node.operate('work.start', {});
  continueWorkload(node);
}

/** Lets a worker authorise the coordinator if that is still to do, and arms the timer of the next tick. */
export function continueWorkload(node: WorkNode): void {
  const { workload, authorized } = node.state;
  if (workload === null) return;
  const place = workload.peers.indexOf(node.self);
  const { authorizing: authorizerCount } = workload;
  const shouldAuthorize = place > 0 && place <= authorizerCount;
  if (shouldAuthorize && authorized.length === 0) {
    node.operate('work.authorize', { peer: workload.peers[0]! });
  }
  after(node, 'workload', microsPerSecond, tick(null));
}

const tick = continuation<null>('tick', (node) => {
  const workload = node.state.workload!;
  const isCoordinator = node.self === workload.peers[0];
  installBundle(node, workload);
  if (isCoordinator) coordinate(node, workload);
  const { training, absent } = node.state;
  // The coordinator disturbs its workers only while all take part, so that the training can finish.
  const areAllTraining = training?.phase === 'running' && Object.keys(absent).length === 0;
  if (workload.control && (!isCoordinator || areAllTraining)) {
    const others = workload.peers.filter((peer) => peer !== node.self);
    const [name, input] = controls[choose(node.dice, 'control', controls.length)]!;
    node.operate(name, { ...input, peer: others[choose(node.dice, 'controlled peer', others.length)]! });
  }
  continueWorkload(node);
});

/**
 * Installs the scenario's bundle once, if this peer is to install it. A peer that has the archive, as the first peer
 * does, installs from the archive. A worker waits until the coordinator has sent it the bundle.
 */
function installBundle(node: WorkNode, { bundle, archive }: PreparedWorkload): void {
  const shouldInstall = bundle !== undefined && bundle.installedBy.includes(node.self);
  if (!shouldInstall || node.state.hasWorkloadInstalled) return;
  const { digest, entry } = bundle;
  if (archive === undefined && Object.values(node.state.bundles).every(({ root }) => root !== digest)) return;
  change(node, { hasWorkloadInstalled: true });
  node.operate('bundle.install', { digest, ...entry, ...(archive && { tar: archive }) }, tickets.install);
}

/** Sends the bundle to the workers that lack it. */
function sendBundle(node: WorkNode, content: BlobRef): void {
  const { deployment = { isSending: false, delivered: [], readyAt: null } } = node.state;
  const keys = remoteShards(node)
    .map(({ key }) => key)
    .filter((key) => !deployment.delivered.includes(key));
  if (deployment.isSending || keys.length === 0) return;
  change(node, { deployment: { ...deployment, isSending: true } });
  const question = { kind: 'Deploy', source: { name: bundleName, content, piece: null } } as const;
  const seconds = secondsToWait(node, keys.length * content.bytes);
  gather(node, keys, (key, next) => request(node, key, question, next, seconds), bundleSent(keys));
}

const bundleSent = continuation('bundleSent', (node, keys: readonly string[], replies: readonly ReplyBody[]) => {
  const { delivered, readyAt } = node.state.deployment!;
  const reached = keys.filter((_, place) => !isError(replies[place]!));
  change(node, {
    deployment: {
      isSending: false,
      delivered: [...delivered, ...reached],
      readyAt: readyAt ?? node.now + installingTime,
    },
  });
});

function observeObstacle(node: WorkNode, reason: string | undefined): void {
  if (reason !== undefined) node.observe('peer-training-blocked', { reason });
}

/** Takes the outcome of an operation that the workload has issued. */
export function noteOutcome(node: WorkNode, ticket: string, outcome: Outcome): void {
  if (ticket === tickets.train && 'reason' in outcome) observeObstacle(node, outcome.reason);
  if (ticket !== tickets.install) return;
  if ('reason' in outcome) change(node, { hasWorkloadInstalled: false });
  else saveRecord(node, workloadInstalledKey, true);
}

/** The scenario's own peers that the coordinator knows so far. Any other contact gets no row. */
function listReceivers(node: WorkNode, { peers }: NamedWorkload): string[] {
  const contacts = new Set(candidateKeys(node).map((key) => nameOf(node, key)));
  return peers.filter((peer) => contacts.has(peer)).slice(0, surveyedMax);
}

function distributeData(node: WorkNode, workload: NamedWorkload): void {
  const { workers, samples, table, consentDate, seed } = workload;
  const source =
    table === undefined
      ? { samples }
      : { csv: table, ...pickTableOptions(workload), peers: listReceivers(node, workload) };
  node.operate('dataset.distribute', { workers, ...source, ...defined({ consentDate, seed }) }, tickets.train);
}

function startTraining(node: WorkNode, workload: PreparedWorkload): void {
  const { rounds, model, hidden, epochs, batch, rate, csv } = workload;
  // A round on a table waits as long as that of a live peer, so that both leave out the same workers.
  const seconds = workload.timeoutSeconds ?? (csv === undefined ? 3 : undefined);
  const timeoutSeconds = seconds && Math.min(seconds, trainingLimits.timeoutSecondsMax);
  const chosen = typeof model === 'string' ? { model } : model;
  const settings = defined({ timeoutSeconds, epochs, batch, rate, hidden: model === 'mlp' ? hidden : undefined });
  node.operate('training.start', { rounds, ...settings, ...chosen }, tickets.train);
}

/**
 * Takes the coordinator's next step: it distributes the data, sends the bundle, starts the training, or restarts absent
 * workers.
 */
function coordinate(node: WorkNode, workload: NamedWorkload): void {
  const { dataset, training, isPreparing, absent, problem } = node.state;
  if (isPreparing || training?.phase === 'finished') return;
  if (dataset === null) return distributeData(node, workload);
  const [firstAbsenceReason] = entriesOf(absent).map(([, reason]) => reason);
  observeObstacle(node, problem ?? firstAbsenceReason);
  if (workload.archive !== undefined) {
    sendBundle(node, workload.archive);
    if (node.now < (node.state.deployment?.readyAt ?? Infinity)) return;
  }
  if (training?.phase !== 'running') return startTraining(node, workload);
  for (const { key } of remoteShards(node)) {
    if (key in absent && node.isConnected(nameOf(node, key))) node.operate('work.start', { peer: nameOf(node, key) });
  }
}
