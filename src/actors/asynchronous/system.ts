/** Learning without rounds: FedBuff, and a parameter server that applies each update as it comes. */
import type { SystemDefinition } from '../../authoring/actors/system.ts';
import { privacyGauges } from '../learning/privacy-gauges.ts';
import { asynchronousAdversaries } from './adversaries.ts';
import { asynchronousOutline } from './outline.ts';
import { parameterServer } from './server.ts';
import { asyncWorker } from './worker.ts';

export const asynchronous: SystemDefinition = {
  ...asynchronousOutline,
  roles: [parameterServer, asyncWorker],
  gauges: privacyGauges,
  adversaries: asynchronousAdversaries,
};
