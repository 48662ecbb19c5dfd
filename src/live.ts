/**
 * Runs a node of a live network inside your own program.
 *
 * @module orrery/live
 */

// This import comes first, so that an unsupported runtime gets the remedy before any other module fails.
import './platform/newer-node.ts';

// Starting a node and calling it
export { startNode, type DeployedNodeOptions } from './live/service/embedded/start-node.ts';
export type { StartNodeOptions } from './live/service/embedded/start-options.ts';
export type {
  CallOptions,
  NodeObservation,
  ObservationOptions,
  RunningNode,
  RunningNodeEnd,
} from './live/service/embedded/running-node.ts';
export { CallDeclined, ObservationsMissed, OutcomeUnknown } from './live/service/embedded/errors.ts';
export { freeAddresses } from './run/live/free-addresses.ts';

// Running a node
export { runNode, type RunNodeOptions } from './live/service/run-node.ts';
export type { NodeEnd } from './live/service/node-end.ts';
export { NodeRefused } from './live/service/node-refused.ts';
