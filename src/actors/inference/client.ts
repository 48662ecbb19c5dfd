/** The client of a language model whose layers lie on many servers. It holds no weights. */
import { defineRole } from '../../authoring/actors/define.ts';
import type { StartInput } from '../../kernel/contract.ts';
import { inferenceTasks } from '../../ml/transformer/tasks.ts';
import { inferenceOperations } from '../../protocols/inference/operations.ts';
import { inferenceOptionsOf } from '../../protocols/inference/options.ts';
import { placementProtocol } from '../../protocols/inference/placement/protocol.ts';
import { inferenceProtocol } from '../../protocols/inference/protocol.ts';
import { clientReceiptOperations } from '../../protocols/inference/receipts/operations.ts';
import { draftOf } from '../../protocols/inference/transcript.ts';
import { machineOf } from './chart.ts';
import { clientOperations } from './client-operations.ts';
import { clientRequests } from './client-requests.ts';
import type { Client } from './client-state.ts';
import { clientSteps } from './client-steps.ts';
import { clientPlacement, startClientPlacement } from './placement.ts';
import { areReceiptsDone, clientReceiptActs, clientReceipts, startClientReceipts } from './receipts/client.ts';
import { receiptNeeds } from './receipts/terms.ts';

function start(input: StartInput): Client {
  const { self, incarnation, config } = input;
  const options = inferenceOptionsOf(config);
  return {
    self,
    incarnation,
    options,
    placement: startClientPlacement(input),
    ...startClientReceipts(input),
    planned: options.requests.filter(({ client }) => client === self),
    running: [],
    waiting: [],
    ended: [],
    readers: [],
    decodings: [],
    named: 0,
    experience: {},
    isCrowded: false,
    settledAt: 0,
  };
}

/** Where the scenario has no requests, a client stays for those of its owner. */
function isDone(client: Client): boolean {
  const { options, planned, decodings } = client;
  return options.requests.length > 0 && planned.length + decodings.length === 0 && areReceiptsDone(client);
}

export const inferenceClient = defineRole({
  name: 'inference-client',
  about:
    'Generates tokens by sending each step through servers of layers, has them checked, and replaces servers that fail.',
  machine: machineOf<Client>({
    id: 'inference-client',
    parts: [clientPlacement, clientSteps, clientRequests, clientOperations, clientReceipts],
    start,
    isDone,
    copy: (client) => ({ ...client, running: client.running.map(draftOf) }),
    busy: 'generating',
    isBusy: ({ running }) => running.length > 0,
  }),
  protocols: [inferenceProtocol, placementProtocol, ...receiptNeeds.protocols],
  onlyBeside: receiptNeeds.onlyBeside,
  knows: ['layer-server', ...receiptNeeds.knows],
  acts: clientReceiptActs,
  tasks: inferenceTasks,
  operations: { ...inferenceOperations, ...clientReceiptOperations },
  confidential: true,
  logged: [...Object.keys(placementProtocol.records), 'inference-replaced', 'inference-convicted', 'receipt-refused'],
  concludes: true,
  staysForCalls: (config) => inferenceOptionsOf(config).requests.length === 0,
  ticks: true,
});
