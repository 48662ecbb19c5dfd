/** Requests to peers. Each connects if necessary, and ends exactly once: with its reply, an error or a time-out. */
import { slowestLine } from '../../../authoring/protocols/sections/carried-timeouts.ts';
import { microsPerMs, microsPerSecond } from '../../../kernel/time.ts';
import { sealBundle } from '../../../protocols/peers/bundles/acts.ts';
import {
  errorCodes,
  requestError,
  type ReplyBody,
  type RequestBody,
  type RequestError,
} from '../../../protocols/peers/requests/messages.ts';
import { signPacket } from '../../../protocols/peers/ueps/acts.ts';
import { intents } from '../../../protocols/peers/ueps/dispatcher.ts';
import type { PeerName } from '../part.ts';
import { continuation, gather, isError, resume, type Fallible } from './continuations.ts';
import { score } from './scores.ts';
import { entriesOf, nameOf, newId, put, take, type Continuation, type Question, type WorkNode } from './state.ts';

const pendingMax = 256;

/** The time-outs of the go-p2p network; they include the time to connect. */
const expectations = {
  Packet: { reply: 'WorkAck', seconds: 5 },
  GetStats: { reply: 'Stats', seconds: 10 },
  GetLogs: { reply: 'Logs', seconds: 10 },
  StartWork: { reply: 'WorkAck', seconds: 30 },
  StopWork: { reply: 'WorkAck', seconds: 30 },
  Deploy: { reply: 'DeployAck', seconds: 30 },
  // The reply waits for a round, and comes before the owner's operation times out.
  SubmitUpdate: { reply: 'UpdateApplied', seconds: 110 },
} as const;

const hasIntent = (question: Question, intent: number): boolean =>
  question.kind === 'Packet' && question.source.intent === intent;

/** Allows for encodings, and for what else uses the line. */
const transferFactor = 2;

/** The time-out of a request while `bytes` cross this node's line. */
export function secondsToWait({ state }: WorkNode, bytes: number, usual: number = expectations.Deploy.seconds): number {
  const transferSeconds = Math.ceil((transferFactor * 8 * bytes) / slowestLine.bandwidthBitsPerSecond);
  return Math.max(usual + (state.waitsBySize ? transferSeconds : 0), state.requestSeconds ?? 0);
}

export function request(
  node: WorkNode,
  key: string,
  question: Question,
  next: Continuation,
  seconds: number = Math.max(expectations[question.kind].seconds, node.state.requestSeconds ?? 0),
): void {
  const { name: peer, introduced } = node.contactByKey(key) ?? {};
  if (peer === undefined || introduced) return resume(node, next, requestError('unknown', 'it is no longer a contact'));
  if (Object.keys(node.state.requests).length >= pendingMax) {
    return resume(node, next, requestError('failed', `${pendingMax} requests are under way; try again later`));
  }
  const id = newId(node);
  const deadline = node.now + seconds * microsPerSecond;
  put(node, 'requests', id, { key, question, sentAt: null, deadline, next });
  node.observe('request-made', { id, peer, request: question.kind });
  node.wakeAt(deadline);
  transmit(node, id);
}

export function requestStatistics(node: WorkNode, keys: readonly string[], next: Continuation): void {
  gather(node, keys, (key, one) => request(node, key, { kind: 'GetStats' }, one), next);
}

function transmit(node: WorkNode, id: string): void {
  const pending = node.state.requests[id]!;
  const { question } = pending;
  const peer = nameOf(node, pending.key);
  const session = node.session(peer);
  put(node, 'requests', id, { ...pending, sentAt: session === undefined ? null : node.now });
  if (session === undefined) node.connect(peer);
  else if (question.kind === 'Deploy') {
    node.vault(sealed({ id, session: session.id }), sealBundle.call({ ...question.source, session }));
  } else if (question.kind === 'Packet') {
    node.vault(sealed({ id, session: session.id }), signPacket.call({ ...question.source, session }));
  } else node.send(peer, { ...question, id });
}

const sealed = continuation(
  'sealed',
  (node, { id, session }: { id: string; session: string }, body: Fallible<RequestBody>) => {
    const pending = node.state.requests[id];
    if (pending === undefined) return;
    const peer = nameOf(node, pending.key);
    if (node.session(peer)?.id !== session) return transmit(node, id);
    if (isError(body)) return end(node, id, peer, body);
    if (body.kind === 'Deploy') node.observe('bundle-sealed', { peer, root: body.root });
    node.send(peer, { ...body, id });
  },
);

function end(node: WorkNode, id: string, peer: PeerName, result: ReplyBody): void {
  const { next } = take(node, 'requests', id)!;
  node.observe('request-ended', { id, peer, code: isError(result) ? result.code : 0 });
  resume(node, next, result);
}

export function receiveReply(
  node: WorkNode,
  { replyTo, ...body }: ReplyBody & { replyTo: string },
  from: PeerName,
): void {
  const pending = node.state.requests[replyTo];
  if (pending === undefined || pending.key !== node.contact(from)?.key || pending.sentAt === null) {
    return node.reject('unexpectedReply');
  }
  const { key, question, sentAt } = pending;
  const expected = hasIntent(question, intents.compute) ? 'Gradient' : expectations[question.kind].reply;
  const result =
    isError(body) || body.kind === expected
      ? body
      : requestError('invalid', `it replied ${body.kind}, not ${expected}`);
  // Other replies wait for a disk or a task, so their time is not that of the network.
  const isImmediate = question.kind === 'GetStats' || hasIntent(question, intents.handshake);
  if (!isError(result)) {
    score(node, key, 'success', isImmediate ? { latencyMs: (node.now - sentAt) / microsPerMs } : {});
  } else if (result.code !== errorCodes.unauthorized) score(node, key, 'failure');
  end(node, replyTo, from, result);
}

function giveUp(node: WorkNode, id: string, key: string, reason: string): void {
  score(node, key, 'timeout');
  end(node, id, nameOf(node, key), requestError('timeout', reason));
}

export function expireRequests(node: WorkNode): void {
  for (const [id, { key, deadline }] of entriesOf(node.state.requests)) {
    if (deadline > node.now) node.wakeAt(deadline);
    else giveUp(node, id, key, 'it did not reply in time');
  }
}

export function sendWaiting(node: WorkNode, peer: PeerName): void {
  for (const [id, { key, sentAt }] of entriesOf(node.state.requests)) {
    if (sentAt === null && nameOf(node, key) === peer) transmit(node, id);
  }
}

export function failRequests(node: WorkNode, peer: PeerName, reason: string): void {
  for (const [id, { key }] of entriesOf(node.state.requests)) {
    if ((node.contactByKey(key)?.name ?? peer) === peer) giveUp(node, id, key, `it cannot be reached (${reason})`);
  }
}

export const errorWords = (peer: PeerName, { code, reason }: RequestError): string =>
  `${peer}: ${reason} (error ${code})`;

/** The sender and id of a request that this node serves. */
export type Caller = { readonly key: string; readonly id: string };

/** A caller whose session has ended has given up, and is not dialled. */
export function reply(node: WorkNode, { key, id }: Caller, body: ReplyBody): void {
  const peer = node.contactByKey(key)?.name;
  if (peer !== undefined && node.isConnected(peer)) node.send(peer, { ...body, replyTo: id });
}

export const repliedOnceSaved = continuation(
  'replied',
  (node, { caller, body }: { caller: Caller; body: ReplyBody }, failure: Fallible) =>
    reply(node, caller, failure ?? body),
);
