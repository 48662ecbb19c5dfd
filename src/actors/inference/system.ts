/** One language model on many machines. */
import type { SystemDefinition } from '../../authoring/actors/system.ts';
import { inferenceAdversaries } from './adversaries.ts';
import { inferenceClient } from './client.ts';
import { inferenceOutline } from './outline.ts';
import { falseMemory } from './placement-adversary.ts';
import { nonPayer, overcharger } from './receipts/adversaries.ts';
import { layerServer } from './server.ts';
import { inferenceView } from './shown/view.ts';

export const inference: SystemDefinition = {
  ...inferenceOutline,
  roles: [layerServer, inferenceClient],
  adversaries: [...inferenceAdversaries, falseMemory, nonPayer, overcharger],
  view: inferenceView,
};
