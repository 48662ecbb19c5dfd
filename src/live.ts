/**
 * Runs a node of a live network inside your own program.
 *
 * @module orrery/live
 */

// Running a node
export { runNode, type RunNodeOptions } from './live/service/run-node.ts';
export type { NodeEnd } from './live/service/node-service.ts';
export { NodeRefused } from './live/service/node-refused.ts';
