/** A client's part in receipts. It follows no chain: it needs only the chain's name, which its signatures cover. */
import type { EventOf } from '../../../authoring/actors/step-actions.ts';
import type { StartInput } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import { openChain } from '../../../protocols/chain/acts.ts';
import { genesisPlanOf } from '../../../protocols/chain/ledger/genesis.ts';
import type { GenesisPlan } from '../../../protocols/chain/ledger/plan.ts';
import type { Payload } from '../../../protocols/inference/messages.ts';
import { payloadOf } from '../../../protocols/inference/payloads.ts';
import { countersignReceipt, drawSalt } from '../../../protocols/inference/receipts/acts.ts';
import {
  accept,
  clientAnswered,
  convict,
  discard,
  duesDueAt,
  endRequest,
  firstDues,
  refuseReceipt,
  restoreDues,
  see,
  takeKept,
  takeSigned,
  takeWorkUnknown,
  tickDues,
  type ClientQuestion,
  type Dues,
} from '../../../protocols/inference/receipts/dues.ts';
import type { ReceiptMessage } from '../../../protocols/inference/receipts/messages.ts';
import { clientStatus } from '../../../protocols/inference/receipts/operations.ts';
import { forgetServer } from '../../../protocols/inference/receipts/reputation.ts';
import { inputsOf, type Seat, type Stage, type Transcript } from '../../../protocols/inference/transcript.ts';
import type { InferencePart, InferenceStep } from '../chart.ts';
import { questionIn, termsOf, withReceipts, workOf } from './terms.ts';

type Request = Transcript & { readonly id: string };

export interface ClientReceipts {
  receipts: Dues;
  /** Null once the vault has it, and without a ledger. */
  genesis: GenesisPlan | null;
  /**
   * A run ends with its clients. So beside a ledger they stay for `giveUpAfter` after their last receipt, while servers
   * settle.
   */
  staysUntil: Micros | null;
}

type Node = ClientReceipts & { readonly running: readonly Request[] };

export const clientReceiptActs = [drawSalt, countersignReceipt, openChain];

export const startClientReceipts = (input: StartInput): ClientReceipts => ({
  receipts: firstDues(termsOf(input)),
  genesis: 'ledger' in input.config ? genesisPlanOf(input.config) : null,
  staysUntil: null,
});

export const areReceiptsDone = ({ receipts, staysUntil }: ClientReceipts): boolean =>
  receipts.shares.length === 0 && staysUntil === null;

/** Call it before the transcript takes the answer to the seat's pending step. */
export function noteAnswer(
  step: InferenceStep<Node>,
  request: Request,
  stage: Stage,
  seat: Seat,
  output: Payload,
): void {
  const { server, session, position } = seat;
  const { count } = seat.pending!;
  // The transcript does not compare a token that was released meanwhile. A false one earns nothing all the same.
  const released = request.tokens.slice(position + count + 1 - output.tokens.length, request.settled);
  if (output.tokens.some((token, index) => token !== (released[index] ?? token))) return;
  const input = payloadOf(inputsOf(request, stage, position, position + count));
  const work = workOf({ session, from: stage.from, to: stage.to, position }, count, input, output);
  withReceipts(step, (own) => see(own, server, request.id, work));
}

export const noteConviction = (step: InferenceStep<Node>, server: NodeId): void =>
  withReceipts(step, (own) => convict(own, server));

/** An answer is void once its rows are rolled back, and accepted once its positions are verified in every stage. */
function review(step: InferenceStep<Node>, { id, stages }: Request): void {
  const verified = Math.min(...stages.map((stage) => stage.verified));
  withReceipts(step, (own) => {
    discard(
      own,
      id,
      ({ from, to, end }) =>
        !stages.some((stage) => stage.from === from && stage.to === to && end <= stage.rows.length),
    );
    accept(own, id, ({ end }) => end <= verified);
  });
}

export function noteEnd(step: InferenceStep<Node>, request: Request): void {
  review(step, request);
  withReceipts(step, (own) => endRequest(own, request.id));
}

function restore(step: InferenceStep<Node>, { records, at }: EventOf<'restored'>): void {
  const {
    genesis: plan,
    receipts: {
      terms: { self },
    },
  } = step.state;
  if (plan !== null) step.vault('genesis', openChain.call({ self, plan, withState: false }));
  step.set({ genesis: null });
  withReceipts(step, (own) => restoreDues(own, records, at));
}

function operate(step: InferenceStep<Node>, { id, name, input }: EventOf<'operation'>): void {
  if (name === 'receipts.pardon') {
    const server = input['server'] as NodeId;
    if (!Object.hasOwn(step.state.receipts.reputations, server)) return step.decline(id, 'unknownServer');
    withReceipts(step, (own) => forgetServer(own, server));
  }
  if (name.startsWith('receipts.')) step.answer(id, clientStatus(step.state.receipts));
}

export const clientReceipts: InferencePart<Node, ReceiptMessage> = {
  on: {
    restored: restore,
    ReceiptSigned: (step, { from, message }) => withReceipts(step, (own) => takeSigned(own, from, message)),
    WorkUnknown: (step, { from, message }) => withReceipts(step, (own) => takeWorkUnknown(own, from, message)),
    ReceiptKept: (step, { from, message }) => withReceipts(step, (own) => takeKept(own, from, message)),
    vaultDone(step, { ticket, results: [result] }) {
      const question = questionIn(ticket) as ClientQuestion | null | undefined;
      if (question !== undefined) withReceipts(step, (own) => clientAnswered(own, question, result!));
    },
    vaultRefused(step, { ticket, reason }) {
      const question = questionIn(ticket) as ClientQuestion | null | undefined;
      if (question) withReceipts(step, (own) => refuseReceipt(own, question, reason));
      else step.reject(reason);
    },
    operation: operate,
  },
  settle(step) {
    const { state } = step;
    for (const request of state.running) review(step, request);
    const { shares, terms } = state.receipts;
    if (shares.length > 0 && terms.keys !== null) step.set({ staysUntil: step.mono + terms.giveUpAfter });
    else if (step.mono >= (state.staysUntil ?? Infinity)) step.set({ staysUntil: null });
  },
  dueAt: ({ receipts, staysUntil }) => Math.min(duesDueAt(receipts), staysUntil ?? Infinity),
  wake: (step) => withReceipts(step, tickDues),
};
