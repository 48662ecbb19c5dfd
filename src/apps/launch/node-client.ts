/**
 * The client of a live node's HTTP API, with the requests and operations of the built-in systems.
 *
 * @module orrery/client
 */
import * as Schema from 'effect/Schema';
import { ownMessageOperations } from '../../authoring/protocols/own-messages.ts';
import { rosterOperations } from '../../authoring/protocols/roster/operations.ts';
import {
  answerBytesMax,
  ControlClient,
  type CallOptions,
  type ClientOptions,
} from '../../live/client/control-client.ts';
import { workFields } from '../../live/node/control/answers.ts';
import { chainOperations } from '../../protocols/chain/operations.ts';
import { inferenceOperations } from '../../protocols/inference/operations.ts';
import { clientReceiptOperations } from '../../protocols/inference/receipts/operations.ts';
import { trainingQueueOperations, type ListedTraining } from '../../protocols/learning/training-operations.ts';
import { leaseOperations } from '../../protocols/market/data-leases/operations.ts';
import { memberOperations, walletOperations } from '../../protocols/market/exchange/party-operations.ts';
import { ownerOperations } from '../../protocols/market/home/operations.ts';
import { requesterOperations } from '../../protocols/market/posting/operations.ts';
import { revocationOperations } from '../../protocols/personal-data/revocation.ts';
import { fetchTraining, waitForTraining } from '../learning/trainings/client.ts';

export type { ListedTraining } from '../../protocols/learning/training-operations.ts';
export type { Health, NodePeers, NodeStatus } from '../../live/node/control/answers.ts';
export {
  ControlClient,
  type CallOptions,
  type ClientOptions,
  type ResultOf,
} from '../../live/client/control-client.ts';
export {
  Backpressure,
  BadAnswer,
  Declined,
  NoAnswer,
  NodeApiError,
  QuotaExceeded,
  RateLimited,
  Refused,
  TryLater,
  Unauthorized,
  Unwell,
} from '../../live/client/errors.ts';

/** The operations of built-in roles that `NodeClient` can call, by name. */
export const shippedOperations = {
  ...chainOperations,
  ...inferenceOperations,
  ...clientReceiptOperations,
  ...rosterOperations,
  ...trainingQueueOperations,
  ...revocationOperations,
  ...leaseOperations,
  ...requesterOperations,
  ...walletOperations,
  ...memberOperations,
  ...ownerOperations,
  ...ownMessageOperations,
};

const trainingSchema = Schema.Struct({ ...workFields, accuracy: Schema.NullOr(Schema.Finite) });
/**
 * The progress of a training, as one node knows it.
 *
 * @interface
 */
export type Training = typeof trainingSchema.Type;

/**
 * The client of a node with a built-in role.
 *
 * @example
 * ```ts
 * // Needs a running node.
 * import { NodeClient } from 'orrery/client';
 *
 * const node = new NodeClient('http://127.0.0.1:7070');
 * console.log((await node.status()).role, (await node.training()).accuracy);
 * ```
 */
export class NodeClient extends ControlClient<typeof shippedOperations> {
  constructor(address: string, options: ClientOptions = {}) {
    super(address, { resultBytesMax: answerBytesMax, ...options, operations: shippedOperations });
  }

  training(options?: CallOptions): Promise<Training> {
    return this.request('GET', '/v1/training', trainingSchema, options);
  }

  /** Has a client start a training, or follow the one that runs. */
  startTraining(options?: CallOptions): Promise<Training> {
    return this.request('POST', '/v1/training', trainingSchema, options);
  }

  stopTraining(options?: CallOptions): Promise<Training> {
    return this.request('DELETE', '/v1/training', trainingSchema, options);
  }

  /** Resolves when a training has finished, stopped or failed. The wait outlasts a restart of the node. */
  waitForTraining(number: number, options?: CallOptions): Promise<ListedTraining> {
    return waitForTraining(this, number, options);
  }

  /** Writes the results of an ended training into a folder, and gives their paths. It replaces no file. */
  fetchTraining(training: ListedTraining, folder: string, options?: CallOptions): Promise<string[]> {
    return fetchTraining(this, training, folder, options);
  }
}
