/**
 * The built-in protocols, for roles of your own that talk with built-in nodes: `protocol: [mine, gossip]`.
 *
 * A role that speaks one brings its section and its invariants into a scenario. Handlers find the section under its
 * key, as in `node.options.gossip`.
 *
 * @module orrery/protocols
 */
import { sectionType, typedProtocol } from './authoring/actors/handlers/typed-protocol.ts';
import { asynchronousMessages } from './protocols/asynchronous/messages.ts';
import { asynchronousRecordFields } from './protocols/asynchronous/observations.ts';
import type { AsynchronousOptions } from './protocols/asynchronous/options.ts';
import { asynchronousProtocol } from './protocols/asynchronous/protocol.ts';
import { chainMessages } from './protocols/chain/messages.ts';
import type { ChainOptions } from './protocols/chain/options.ts';
import { chainProtocol } from './protocols/chain/protocol.ts';
import { simplexMessages } from './protocols/chain/simplex/messages.ts';
import type { SimplexOptions } from './protocols/chain/simplex/options.ts';
import { simplexProtocol } from './protocols/chain/simplex/protocol.ts';
import { chainTrainingMessages } from './protocols/chain/training/messages.ts';
import { chainTrainingProtocol } from './protocols/chain/training/protocol.ts';
import { gossipMessages } from './protocols/gossip/messages.ts';
import { gossipRecordFields } from './protocols/gossip/observations.ts';
import type { GossipOptions } from './protocols/gossip/options.ts';
import { gossipProtocol } from './protocols/gossip/protocol.ts';
import { inferenceMessages } from './protocols/inference/messages.ts';
import type { InferenceOptions } from './protocols/inference/options.ts';
import { placementMessages } from './protocols/inference/placement/messages.ts';
import { placementRecordFields } from './protocols/inference/placement/observations.ts';
import type { PlacementOptions } from './protocols/inference/placement/options.ts';
import { placementProtocol } from './protocols/inference/placement/protocol.ts';
import { inferenceProtocol } from './protocols/inference/protocol.ts';
import { receiptMessages } from './protocols/inference/receipts/messages.ts';
import type { ReceiptsOptions } from './protocols/inference/receipts/options.ts';
import { receiptsProtocol } from './protocols/inference/receipts/protocol.ts';
import { membershipMessages } from './protocols/learning/membership/messages.ts';
import { membershipRecordFields } from './protocols/learning/membership/observations.ts';
import type { MembershipOptions } from './protocols/learning/membership/options.ts';
import { membershipProtocol } from './protocols/learning/membership/protocol.ts';
import { privateTrainingProtocol } from './protocols/learning/private-training/protocol.ts';
import { roundCommitMessages } from './protocols/learning/round-commit/messages.ts';
import type { CommitteeOptions } from './protocols/learning/round-commit/options.ts';
import { roundCommitProtocol } from './protocols/learning/round-commit/protocol.ts';
import { secureSumMessages } from './protocols/learning/secure-sum/messages.ts';
import { largestOfSecureSum } from './protocols/learning/training/blob-sizes.ts';
import { trainingMessages } from './protocols/learning/training/messages.ts';
import type { TrainingConfig } from './protocols/learning/training/options.ts';
import { trainingProtocol } from './protocols/learning/training/protocol.ts';
import { workSharingMessages } from './protocols/learning/work-sharing/messages.ts';
import { workSharingRecordFields } from './protocols/learning/work-sharing/observations.ts';
import { workSharingProtocol } from './protocols/learning/work-sharing/protocol.ts';
import { exchangeMessages } from './protocols/market/exchange/messages.ts';
import { exchangeProtocol } from './protocols/market/exchange/protocol.ts';
import { meshRecordFields } from './protocols/mesh/observations.ts';
import type { MeshOptions } from './protocols/mesh/options.ts';
import { meshFrame, meshProtocol } from './protocols/mesh/protocol.ts';
import { mixnetMessages } from './protocols/mixnet/messages.ts';
import { mixnetRecordFields } from './protocols/mixnet/observations.ts';
import type { MixnetOptions } from './protocols/mixnet/options.ts';
import { mixnetProtocol } from './protocols/mixnet/protocol.ts';
import { chatMessages } from './protocols/peers/chat/messages.ts';
import { chatRecordFields } from './protocols/peers/chat/observations.ts';
import type { ChatOptions } from './protocols/peers/chat/options.ts';
import { chatProtocol } from './protocols/peers/chat/protocol.ts';
import type { RequestOrReply } from './protocols/peers/requests/messages.ts';
import { typedSessionMessages } from './protocols/peers/sessions/messages.ts';
import { sessionRecordFields } from './protocols/peers/sessions/observations.ts';
import type { SessionOptions } from './protocols/peers/sessions/options.ts';
import { sessionsProtocol } from './protocols/peers/sessions/protocol.ts';
import { peerWorkProtocol } from './protocols/peers/training/protocol.ts';
import { allReduceMessages } from './protocols/swarm/all-reduce/messages.ts';
import { allReduceProtocol } from './protocols/swarm/all-reduce/protocol.ts';
import { gossipAveragingMessages, gossipAveragingProtocol } from './protocols/swarm/gossip-averaging/protocol.ts';
import { matchmakingMessages } from './protocols/swarm/matchmaking/messages.ts';
import { matchmakingProtocol } from './protocols/swarm/matchmaking/protocol.ts';
import { swarmMessages } from './protocols/swarm/messages.ts';
import type { SwarmOptions } from './protocols/swarm/options.ts';
import { swarmProtocol } from './protocols/swarm/protocol.ts';

export { typedProtocol } from './authoring/actors/handlers/typed-protocol.ts';

/** Rumours spread by push and pull. The role `gossiper` speaks it. */
export const gossip = typedProtocol(gossipProtocol, {
  messages: gossipMessages,
  observations: gossipRecordFields,
  options: { gossip: sectionType<GossipOptions>() },
});

/** How the nodes of federated learning find each other and notice failures. */
export const membership = typedProtocol(membershipProtocol, {
  messages: membershipMessages,
  observations: membershipRecordFields,
  options: { membership: sectionType<MembershipOptions>() },
});

/** The rounds of federated learning. */
export const training = typedProtocol(trainingProtocol, {
  messages: trainingMessages,
  options: { training: sectionType<TrainingConfig>() },
});

/** Raft among aggregators, which agree on each round. */
export const roundCommit = typedProtocol(roundCommitProtocol, {
  messages: roundCommitMessages,
  options: { committee: sectionType<CommitteeOptions>() },
});

/** These two kinds belong to other protocols. */
const { 'update-sent': _sent, 'worker-admitted': _admitted, ...workSharingFields } = workSharingRecordFields;

/** How aggregators share the work of a round. */
export const workSharing = typedProtocol(workSharingProtocol, {
  messages: workSharingMessages,
  observations: workSharingFields,
});

/** Training with a parameter server. */
export const asynchronous = typedProtocol(asynchronousProtocol, {
  messages: asynchronousMessages,
  observations: asynchronousRecordFields,
  options: { asynchronous: sectionType<AsynchronousOptions>() },
});

/** The progress and state of a training swarm. */
export const swarm = typedProtocol(swarmProtocol, {
  messages: swarmMessages,
  options: { swarm: sectionType<SwarmOptions>() },
});

/** How the peers of a swarm form groups. */
export const matchmaking = typedProtocol(matchmakingProtocol, { messages: matchmakingMessages });

/** How a group of a swarm averages. */
export const allReduce = typedProtocol(allReduceProtocol, { messages: allReduceMessages });

/** The consensus of the chain's validators. */
export const simplex = typedProtocol(simplexProtocol, {
  messages: simplexMessages,
  options: { simplex: sectionType<SimplexOptions>() },
});

/** Transactions, blocks and queries of the chain. */
export const chain = typedProtocol(chainProtocol, {
  messages: chainMessages,
  options: { chain: sectionType<ChainOptions>() },
});

/** The jobs, models and updates of training on the chain. */
export const chainTraining = typedProtocol(chainTrainingProtocol, { messages: chainTrainingMessages });

/** The data that the market's nodes fetch from each other. */
export const exchange = typedProtocol(exchangeProtocol, { messages: exchangeMessages });

/** The steps of a language model whose layers lie on several servers. */
export const inference = typedProtocol(inferenceProtocol, {
  messages: inferenceMessages,
  options: { inference: sectionType<InferenceOptions>() },
});

/** Which inference server holds which layers. */
export const placement = typedProtocol(placementProtocol, {
  messages: placementMessages,
  observations: placementRecordFields,
  options: { placement: sectionType<PlacementOptions>() },
});

/** Signed receipts for inference. */
export const receipts = typedProtocol(receiptsProtocol, {
  messages: receiptMessages,
  options: { receipts: sectionType<ReceiptsOptions>() },
});

/** The packets and keys of the mixnet. */
export const mixnet = typedProtocol(mixnetProtocol, {
  messages: mixnetMessages,
  observations: mixnetRecordFields,
  options: { mixnet: sectionType<MixnetOptions>() },
});

/** Frames between phones without internet. */
export const mesh = typedProtocol(meshProtocol, {
  messages: [meshFrame],
  observations: meshRecordFields,
  options: { mesh: sectionType<MeshOptions>() },
});

/** Handshakes and encrypted sessions of peers. */
export const sessions = typedProtocol(sessionsProtocol, {
  messages: typedSessionMessages,
  observations: sessionRecordFields,
  options: { sessions: sectionType<SessionOptions>() },
});

/** The chats of peers, within their sessions. */
export const chat = typedProtocol(chatProtocol, {
  messages: chatMessages,
  observations: chatRecordFields,
  options: { chat: sectionType<ChatOptions>() },
});

/** Secure sums of updates. */
export const privateTraining = typedProtocol(privateTrainingProtocol, {
  messages: secureSumMessages(largestOfSecureSum),
});

/** Training in which neighbours average their models. */
export const gossipAveraging = typedProtocol(gossipAveragingProtocol, { messages: gossipAveragingMessages });

/** Requests and replies of peers, within their sessions. */
export const peerWork = typedProtocol<RequestOrReply>(peerWorkProtocol, { messages: [] });
