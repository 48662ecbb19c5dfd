/** The import `orrery/client`: the client of Node API v1, with the requests and operations of the systems that ship. */
import * as Schema from 'effect/Schema';
import { chainOperations } from '../../protocols/chain/operations.ts';
import { inferenceOperations } from '../../protocols/inference/operations.ts';
import { clientReceiptOperations } from '../../protocols/inference/receipts/operations.ts';
import { workFields } from '../node/control/answers.ts';
import { ControlClient, type CallOptions, type ClientOptions } from './control-client.ts';

export type { Health, NodePeers, NodeStatus } from '../node/control/answers.ts';
export { ControlClient, type CallOptions, type ClientOptions, type ResultOf } from './control-client.ts';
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
} from './errors.ts';

export const shippedOperations = { ...chainOperations, ...inferenceOperations, ...clientReceiptOperations };

const trainingSchema = Schema.Struct({ ...workFields, accuracy: Schema.NullOr(Schema.Finite) });
export type Training = typeof trainingSchema.Type;

export class NodeClient extends ControlClient<typeof shippedOperations> {
  constructor(address: string, options: ClientOptions = {}) {
    super(address, { ...options, operations: shippedOperations });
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
}
