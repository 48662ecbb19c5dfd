/** What the receipts of servers and of clients share: their terms, their place in a role, and the digests of a step. */
import type { Value } from '../../../kernel/codec.ts';
import type { StartInput } from '../../../kernel/contract.ts';
import { ledgerOptionsOf } from '../../../protocols/chain/ledger/options.ts';
import type { LayerStep, Payload } from '../../../protocols/inference/messages.ts';
import type { PreparedModel } from '../../../protocols/inference/model-options.ts';
import { creditContexts, receiptsOptionsOf } from '../../../protocols/inference/receipts/options.ts';
import { receiptsProtocol, settlementProtocol } from '../../../protocols/inference/receipts/protocol.ts';
import { digestOf, type Work } from '../../../protocols/inference/receipts/receipt.ts';
import { receiptsTicket, ReceiptsStep, type Terms } from '../../../protocols/inference/receipts/step.ts';
import { clientNeeds } from '../../chain/client/chart.ts';
import type { InferenceStep } from '../chart.ts';

const onLedger = [...clientNeeds.protocols, settlementProtocol];

/** What both roles add to their definitions. */
export const receiptNeeds = {
  protocols: [receiptsProtocol, ...onLedger],
  onlyBeside: { role: 'validator', protocols: onLedger },
  knows: clientNeeds.knows,
} as const;

export function termsOf({ self, config }: StartInput): Terms {
  const options = receiptsOptionsOf(config);
  const { manifest } = config['inference'] as PreparedModel;
  const credit = options.credit ?? creditContexts * manifest.shape.contextTokens;
  return {
    ...options,
    credit,
    self,
    model: manifest.digest,
    keys: 'ledger' in config ? ledgerOptionsOf(config).keys : null,
  };
}

/** Gives an input to the receipts of a node. */
export function withReceipts<State extends { readonly terms: Terms }, Result>(
  step: InferenceStep<{ receipts: State }>,
  take: (own: ReceiptsStep<State>) => Result,
): Result {
  const own = new ReceiptsStep(step.state.receipts, step.stamp, step.commands);
  const result = take(own);
  step.set({ receipts: own.state });
  return result;
}

/** What the receipts asked the vault about; undefined for a ticket of the chain's client. */
export const questionIn = (ticket: Value): Value | undefined =>
  Array.isArray(ticket) && ticket[0] === receiptsTicket ? ticket[1] : undefined;

const digestOfPayload = ({ tokens, activations }: Payload): string => digestOf([tokens, activations]);

type Place = Pick<LayerStep, 'session' | 'from' | 'to' | 'position'>;

export function workOf(
  { session, from, to, position: first }: Place,
  count: number,
  input: Payload,
  output: Payload,
): Work {
  return {
    session,
    from,
    to,
    first,
    end: first + count,
    input: digestOfPayload(input),
    output: digestOfPayload(output),
  };
}
