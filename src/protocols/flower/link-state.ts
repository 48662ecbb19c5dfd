/** The rules of Flower's LinkState, after `flwr/server/superlink/linkstate` of flwr 1.42 and 1.47. */
import { hashOfText } from '../../kernel/hashing/short-hash.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { Instruction, Reply } from './messages.ts';

/** The mean time between the heartbeats of a SuperNode. */
export const heartbeatEveryUs: Micros = 20_000_000;
/** `HEARTBEAT_PATIENCE` × `HEARTBEAT_DEFAULT_INTERVAL`. */
export const onlineForUs: Micros = 60_000_000;
/** A silent gRPC stream lasts until Flower's keep-alive ping after 210 s has gone unanswered for 20 s. */
export const streamOpenForUs: Micros = 230_000_000;
/** `MESSAGE_TTL_TOLERANCE`. */
const ttlToleranceUs: Micros = 100_000;

/** Flower's `ErrorCode`, as far as the app does not cause it. */
export const errorCodes = { messageUnavailable: 3, replyUnavailable: 4, nodeUnavailable: 5, clientCrashed: 8 } as const;

/** What a pull of the ServerApp gives for a message: the node's reply, an error of the link, or nothing yet. */
export type PullResult = 'reply' | 'messageUnavailable' | 'replyUnavailable' | 'nodeUnavailable' | 'pending';

/**
 * What the ServerApp learns of a message that gets no reply. Flower 1.42 answers each such message with an error, which
 * is the rule where this is left out. The SuperLink of 1.47 reports `nothing`, and only the strategies of
 * `flwr.serverapp` notice that a node is `offline`.
 */
export type LossReports = 'nothing' | 'offline';

/** A SuperNode under one id. */
export type Registration = {
  readonly nodeId: number;
  readonly node: NodeId;
  readonly life: number;
  readonly status: 'online' | 'offline' | 'unregistered';
  readonly onlineUntilUs: Micros;
  /** How many replies this life has pushed. */
  readonly answered: number;
  /** The message that it has pulled and not answered. */
  readonly pulled: Instruction | null;
};

/** A message whose reply the ServerApp has yet to pull. */
export type StoredMessage = {
  readonly instruction: Instruction;
  /** A message is delivered once, even if its node then dies. */
  readonly isDelivered: boolean;
  readonly reply: Reply | null;
  /** The result that Python holds for the app's next pull. */
  readonly told: PullResult;
  readonly reports?: LossReports;
};

/** When a message expires. */
export const expiryOf = ({ createdUs, ttlUs }: Instruction): Micros => createdUs + ttlUs;

const hasExpired = ({ createdUs, ttlUs }: Reply, nowUs: Micros): boolean => ttlUs !== null && createdUs + ttlUs < nowUs;

/** Whether a pull of Flower 1.47 gives a reply. A SuperNode of that release sends none for a crashed ClientApp. */
function hasReply({ reply }: StoredMessage, nowUs: Micros): boolean {
  return reply !== null && reply.error?.code !== errorCodes.clientCrashed && !hasExpired(reply, nowUs);
}

/** Whether a message has lost its node or its reply, and the ServerApp is not told so. */
export function isLostSilently(message: StoredMessage, receiver: Registration | undefined, nowUs: Micros): boolean {
  if (message.reports !== 'nothing' || hasReply(message, nowUs)) return false;
  if (receiver?.status !== 'online') return true;
  return receiver.pulled?.id !== message.instruction.id && !isDeliverable(message, receiver.nodeId, nowUs);
}

/** `get_message_res`. Its order matters: a stored reply is lost if its node is offline at the time of the pull. */
export function pullResultOf(message: StoredMessage, receiver: Registration | undefined, nowUs: Micros): PullResult {
  const { instruction, reply, reports } = message;
  if (reports !== undefined) {
    if (hasReply(message, nowUs)) return 'reply';
    return reports === 'offline' && receiver?.status !== 'online' ? 'nodeUnavailable' : 'pending';
  }
  if (receiver === undefined || expiryOf(instruction) <= nowUs) return 'messageUnavailable';

  // `store_message_ins` refuses a message for a node that has unregistered.
  const wasRefused = receiver.status === 'unregistered' && receiver.onlineUntilUs <= instruction.createdUs;
  if (wasRefused) return 'messageUnavailable';
  if (receiver.status !== 'online') return 'nodeUnavailable';
  if (reply === null) return 'pending';
  return hasExpired(reply, nowUs) ? 'replyUnavailable' : 'reply';
}

/** `get_message_ins`: whether a node may pull this message. */
export function isDeliverable({ instruction, isDelivered }: StoredMessage, nodeId: number, nowUs: Micros): boolean {
  return instruction.nodeId === nodeId && !isDelivered && nowUs < expiryOf(instruction);
}

/** `store_message_res`: in Flower 1.42, a reply must come before its message expires, and must not outlive it. */
export function acceptsReply(message: StoredMessage, { createdUs, ttlUs }: Reply, nowUs: Micros): boolean {
  if (message.reports !== undefined) return true;

  const expiryUs = expiryOf(message.instruction);
  return nowUs < expiryUs && (ttlUs === null || createdUs + ttlUs <= expiryUs + ttlToleranceUs);
}

/** An id that, like Flower's random ones, is large and unrelated to the partition. 0 and 1 are reserved. */
export function makeFlowerId(node: NodeId, life: number, seed: number): number {
  return Math.max(2, hashOfText(`${seed} ${life} ${node}`));
}
