/** A client's part in receipts. It follows no chain: it needs only the chain's name, which its signatures cover. */
import type { StartInput } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import { openChain } from '../../../protocols/chain/acts.ts';
import { genesisPlanOf, type GenesisPlan } from '../../../protocols/chain/ledger/genesis.ts';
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
import { answer, decline, reject, vault, type RoleEvent } from '../../define.ts';
import type { Part, Turn } from '../turn.ts';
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
type Happened<Type> = Extract<RoleEvent<ReceiptMessage>, { readonly type: Type }>;

export const clientReceiptActs = [drawSalt, countersignReceipt, openChain];

export const startClientReceipts = (input: StartInput): ClientReceipts => ({
  receipts: firstDues(termsOf(input)),
  genesis: 'ledger' in input.config ? genesisPlanOf(input.config) : null,
  staysUntil: null,
});

export const areReceiptsDone = ({ receipts, staysUntil }: ClientReceipts): boolean =>
  receipts.shares.length === 0 && staysUntil === null;

/** Call it before the transcript takes the answer to the seat's pending step. */
export function noteAnswer(turn: Turn<Node>, request: Request, stage: Stage, seat: Seat, output: Payload): void {
  const [{ server, session, position }, { count }] = [seat, seat.pending!];
  // The transcript does not compare a token that was released meanwhile. A false one earns nothing all the same.
  const released = request.tokens.slice(position + count + 1 - output.tokens.length, request.settled);
  if (output.tokens.some((token, index) => token !== (released[index] ?? token))) return;
  const input = payloadOf(inputsOf(request, stage, position, position + count));
  const work = workOf({ session, from: stage.from, to: stage.to, position }, count, input, output);
  withReceipts(turn, (own) => see(own, server, request.id, work));
}

export const noteConviction = (turn: Turn<Node>, server: NodeId): void =>
  withReceipts(turn, (own) => convict(own, server));

/** An answer is void once its rows are rolled back, and accepted once its positions are verified in every stage. */
function review(turn: Turn<Node>, { id, stages }: Request): void {
  const verified = Math.min(...stages.map((stage) => stage.verified));
  withReceipts(turn, (own) => {
    discard(
      own,
      id,
      ({ from, to, end }) =>
        !stages.some((stage) => stage.from === from && stage.to === to && end <= stage.rows.length),
    );
    accept(own, id, ({ end }) => end <= verified);
  });
}

export function noteEnd(turn: Turn<Node>, request: Request): void {
  review(turn, request);
  withReceipts(turn, (own) => endRequest(own, request.id));
}

function restore(turn: Turn<Node>, { records, at }: Happened<'restored'>): void {
  const {
    genesis: plan,
    receipts: {
      terms: { self },
    },
  } = turn.node;
  if (plan !== null) turn.commands.push(vault('genesis', openChain.call({ self, plan, withState: false })));
  turn.node.genesis = null;
  withReceipts(turn, (own) => restoreDues(own, records, at));
}

function operate(turn: Turn<Node>, { id, name, input }: Happened<'operation'>): void {
  if (name === 'receipts.pardon') {
    const server = input['server'] as NodeId;
    if (!Object.hasOwn(turn.node.receipts.reputations, server))
      return void turn.commands.push(decline(id, 'unknownServer'));
    withReceipts(turn, (own) => forgetServer(own, server));
  }
  if (name.startsWith('receipts.')) turn.commands.push(answer(id, clientStatus(turn.node.receipts)));
}

export const clientReceipts: Part<Node> = {
  on: {
    restored: restore,
    ReceiptSigned: (turn, { from, message }: Happened<'ReceiptSigned'>) =>
      withReceipts(turn, (own) => takeSigned(own, from, message)),
    WorkUnknown: (turn, { from, message }: Happened<'WorkUnknown'>) =>
      withReceipts(turn, (own) => takeWorkUnknown(own, from, message)),
    ReceiptKept: (turn, { from, message }: Happened<'ReceiptKept'>) =>
      withReceipts(turn, (own) => takeKept(own, from, message)),
    vaultDone(turn, { ticket, results: [result] }: Happened<'vaultDone'>) {
      const question = questionIn(ticket) as ClientQuestion | null | undefined;
      if (question !== undefined) withReceipts(turn, (own) => clientAnswered(own, question, result!));
    },
    vaultRefused(turn, { ticket, reason }: Happened<'vaultRefused'>) {
      const question = questionIn(ticket) as ClientQuestion | null | undefined;
      if (question) withReceipts(turn, (own) => refuseReceipt(own, question, reason));
      else turn.commands.push(reject(reason));
    },
    operation: operate,
  },
  settle(turn) {
    const { node, now } = turn;
    for (const request of node.running) review(turn, request);
    const { shares, terms } = node.receipts;
    if (shares.length > 0 && terms.keys !== null) node.staysUntil = now + terms.giveUpAfter;
    else if (now >= (node.staysUntil ?? Infinity)) node.staysUntil = null;
  },
  dueAt: ({ receipts, staysUntil }) => Math.min(duesDueAt(receipts), staysUntil ?? Infinity),
  wake: (turn) => withReceipts(turn, tickDues),
};
