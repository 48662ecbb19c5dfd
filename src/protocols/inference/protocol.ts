/**
 * The protocol of inference: clients generate tokens on servers that each hold some layers.
 * docs/systems/inference/README.md describes it.
 */
import { defineProtocol } from '../../authoring/protocols/define.ts';
import { inferenceInvariants, inferencePhrases } from './invariants.ts';
import { inferenceMessages } from './messages.ts';
import { inferenceMeasures, inferenceRecords } from './observations.ts';
import { inferenceSection } from './options.ts';

export const inferenceProtocol = defineProtocol({
  name: 'inference',
  about:
    'Clients send each token through servers of layers, have other servers compute it again, and replace those that fail.',
  version: 1,
  transport: 'stream',
  tolerates: {
    crash: 'any servers; a request goes on while each layer has two, or one without verification',
    byzantine:
      'with verification, any servers of which no two give the same false result; a request needs two honest ones for each layer',
    liars: ['layer-server', 'inference-client'],
  },
  messages: inferenceMessages,
  records: inferenceRecords,
  section: inferenceSection,
  invariants: inferenceInvariants,
  phrases: inferencePhrases,
  measures: inferenceMeasures,
});
