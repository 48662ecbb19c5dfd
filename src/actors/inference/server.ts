/** A server of some layers of a language model. */
import { defineRole } from '../../authoring/actors/define.ts';
import type { StartInput } from '../../kernel/contract.ts';
import { inferenceTasks } from '../../ml/transformer/tasks.ts';
import { inferenceOptionsOf } from '../../protocols/inference/options.ts';
import { placementProtocol } from '../../protocols/inference/placement/protocol.ts';
import { inferenceProtocol } from '../../protocols/inference/protocol.ts';
import { serverReceiptOperations } from '../../protocols/inference/receipts/operations.ts';
import { machineOf } from './chart.ts';
import { serverPlacement, startServerPlacement, whyServerUnfit } from './placement.ts';
import { serverReceiptActs, serverReceipts, startServerReceipts } from './receipts/server.ts';
import { serverSettling, startSettling } from './receipts/settling.ts';
import { receiptNeeds } from './receipts/terms.ts';
import type { Server } from './server-state.ts';
import { serverSteps } from './server-steps.ts';

function start(input: StartInput): Server {
  return {
    self: input.self,
    options: inferenceOptionsOf(input.config),
    placement: startServerPlacement(input),
    receipts: startServerReceipts(input),
    settling: startSettling(input),
    sessions: [],
    queue: [],
    batch: [],
    batches: 0,
  };
}

export const layerServer = defineRole({
  name: 'layer-server',
  about: 'Holds a span of the layers of a language model, and computes the steps of clients in batches.',
  machine: machineOf<Server>({
    id: 'layer-server',
    parts: [serverPlacement, serverSteps, serverReceipts, serverSettling],
    start,
    busy: 'serving',
    isBusy: ({ sessions }) => sessions.length > 0,
  }),
  protocols: [inferenceProtocol, placementProtocol, ...receiptNeeds.protocols],
  onlyBeside: receiptNeeds.onlyBeside,
  knows: ['layer-server', 'inference-client', ...receiptNeeds.knows],
  acts: serverReceiptActs,
  operations: serverReceiptOperations,
  tasks: inferenceTasks,
  sensesDevice: () => true,
  whyUnfit: whyServerUnfit,
  confidential: true,
  logged: [...Object.keys(placementProtocol.records), 'receipt-bounced'],
  ticks: true,
});
