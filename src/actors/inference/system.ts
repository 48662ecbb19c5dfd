/** One language model on many machines. */
import type { SystemDefinition } from '../system.ts';
import { inferenceAdversaries } from './adversaries.ts';
import { inferenceClient } from './client.ts';
import { falseMemory } from './placement-adversary.ts';
import { nonPayer, overcharger } from './receipts/adversaries.ts';
import { layerServer } from './server.ts';
import { inferenceReport } from './shown/report.ts';
import { inferenceView } from './shown/view.ts';

export const inference: SystemDefinition = {
  name: 'inference',
  about: 'Servers each hold some layers of a language model, and clients generate text on them.',
  roles: [layerServer, inferenceClient],
  adversaries: [...inferenceAdversaries, falseMemory, nonPayer, overcharger],
  report: inferenceReport,
  view: inferenceView,
};
