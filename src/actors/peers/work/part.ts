/**
 * The part `work` of a peer: requests, scores, bundles and training. Every peer can be both a coordinator and a worker.
 */
import type { ValueMap } from '../../../kernel/codec.ts';
import { deviceFailed } from '../../../kernel/node/tasks.ts';
import { openBundle, sealBundle, stopBundles } from '../../../protocols/peers/bundles/acts.ts';
import { refusalWords } from '../../../protocols/peers/bundles/limits.ts';
import { replyMessages, requestError, requestMessages } from '../../../protocols/peers/requests/messages.ts';
import { peerWorkProtocol } from '../../../protocols/peers/training/protocol.ts';
import { pieceName } from '../../../protocols/peers/training/rules.ts';
import { peerTasks } from '../../../protocols/peers/training/tasks.ts';
import { signPacket, verifyPacket } from '../../../protocols/peers/ueps/acts.ts';
import { definePart, type Part } from '../part.ts';
import { complete, fireTimers, resume } from './continuations.ts';
import { controlOperations } from './control-operations.ts';
import { installationOperations } from './installation-operations.ts';
import { uninstall } from './installations.ts';
import { saveRecord, valuesOf } from './records.ts';
import { expireRequests, failRequests, receiveReply, sendWaiting } from './requests.ts';
import { restoreTraining } from './rounds.ts';
import {
  change,
  entriesOf,
  initialState,
  take,
  type Continuation,
  type Installation,
  type WorkNode,
  type WorkState,
} from './state.ts';
import { trainingOperations } from './training-operations.ts';
import { callBackLater, expectOrders, observeAuthorized, serve } from './worker.ts';
import { beginWorkload, noteOutcome, workloadInstalledKey } from './workload.ts';

/** A contact that the owner removes loses its authorisation, rating and bundles. Their installations end too. */
function forgetRemoved(node: WorkNode): void {
  const isRemoved = (path: string): boolean => {
    const contact = node.contactByKey(path.split('/')[0]!);
    return contact === undefined || contact.introduced === true;
  };
  for (const key of node.state.authorized.filter(isRemoved)) {
    change(node, { authorized: node.state.authorized.filter((other) => other !== key) });
    saveRecord(node, `authorized/${key}`, null);
  }
  for (const [model, { source }] of entriesOf(node.state.installed ?? {})) {
    if (source !== null && isRemoved(source)) uninstall(node, model);
  }
  for (const [table, prefix] of [
    ['ratings', 'rating'],
    ['bundles', 'bundle'],
  ] as const) {
    for (const path of Object.keys(node.state[table]).filter(isRemoved).sort()) {
      take(node, table, path);
      saveRecord(node, `${prefix}/${path}`, null);
    }
  }
}

function start(node: WorkNode, stored: ValueMap, damaged: readonly string[]): void {
  const records = valuesOf(stored);
  if (records === undefined) {
    change(node, { hasLaterRecords: true });
    return node.reject('laterFormat');
  }
  const installed = entriesOf(records, 'installed/') as [string, Installation][];
  change(node, {
    ...(installed.length > 0 && { installed: Object.fromEntries(installed) }),
    ...(records[workloadInstalledKey] === true && { hasWorkloadInstalled: true }),
    authorized: entriesOf(records, 'authorized/').map(([key]) => key),
    ratings: Object.fromEntries(entriesOf(records, 'rating/')) as WorkState['ratings'],
    bundles: Object.fromEntries(entriesOf(records, 'bundle/')) as WorkState['bundles'],
    isStopped: records['stopped'] === true || damaged.includes('stopped'),
    problem: damaged.includes('training') ? 'the saved model is damaged; run training.start again' : null,
  });
  forgetRemoved(node);
  if (node.state.authorized.length > 0) observeAuthorized(node);
  for (const { key } of node.contacts().filter((contact) => `${contact.key}/${pieceName(0)}` in node.state.bundles)) {
    expectOrders(node, key);
    callBackLater(node, key);
  }
  restoreTraining(node, records);
  beginWorkload(node, damaged);
}

export const workPart: Part = definePart<WorkState>({
  name: 'work',
  protocol: peerWorkProtocol,
  acts: [sealBundle, openBundle, stopBundles, signPacket, verifyPacket],
  tasks: peerTasks,
  operations: [...trainingOperations, ...controlOperations, ...installationOperations],
  on: Object.fromEntries([
    ...requestMessages.map(({ kind }) => [kind, serve]),
    ...replyMessages.map(({ kind }) => [kind, receiveReply]),
  ]),
  initial: initialState,
  start,
  sessionUp: sendWaiting,
  sessionDown(node, peer, reason) {
    failRequests(node, peer, reason);
    forgetRemoved(node);
    const key = node.contact(peer)?.key;
    if (key !== undefined && reason !== 'disconnected') callBackLater(node, key);
  },
  wake(node) {
    expireRequests(node);
    fireTimers(node);
  },
  operated: noteOutcome,
  vaultDone: (node, next: Continuation, [result]) => resume(node, next, result!),
  vaultRefused: (node, next: Continuation, reason) => resume(node, next, requestError('invalid', refusalWords(reason))),
  saved: (node, { ticket }) => complete(node, ticket, null),
  saveFailed: (node, { ticket, reason }) =>
    complete(
      node,
      ticket,
      requestError('failed', `the change could not be saved (${reason}), and a restart would undo it`),
    ),
  computed: (node, { key, result }) => complete(node, key, result),
  // The owner gets the whole reason; it is shortened only for a peer.
  computeFailed: (node, { key, reason }) =>
    complete(node, key, { ...requestError(reason === deviceFailed ? 'timeout' : 'failed', ''), reason }),
});
