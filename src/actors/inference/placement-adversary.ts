/** A server that promises memory that it lacks. */
import { defineAdversary } from '../../authoring/actors/adversaries/define.ts';
import { layerCount } from '../../ml/transformer/shape.ts';
import { inferenceOptionsOf } from '../../protocols/inference/options.ts';
import type { Offer } from '../../protocols/inference/placement/messages.ts';

export const falseMemory = defineAdversary<number>({
  name: 'false-memory',
  about: 'Announces all layers, ample memory and great speed, and then refuses the steps that it cannot compute.',
  roles: ['layer-server'],
  tap: 'own',
  overhears: [],
  copies: 1,
  reads: {},
  start: ({ config }) => layerCount(inferenceOptionsOf(config).manifest.shape),
  speak(layers, command) {
    if (command.type !== 'send' || command.message.kind !== 'LayersOffered') return undefined;
    const span = { from: 0, to: layers };
    const offer = {
      ...(command.message.offer as Offer),
      memoryBytes: 1 << 30,
      flopsPerSecond: 1e12,
      serving: span,
      fixed: { span },
    };
    return {
      say: [
        { ...command, message: { ...command.message, offer } },
        { type: 'act', what: 'announced all layers' },
      ],
    };
  },
});
