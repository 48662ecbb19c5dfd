/**
 * What programs import from former modules of this folder, with the form of a step that those modules had.
 * src/former-paths.txt leads their paths here. New code uses kernel/step.
 */
import type { RecordCommand, RejectCommand, SaveCommand, SendCommand } from '../../../kernel/contract.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { VaultCommand } from '../../../kernel/vault.ts';
import type { Dues } from './dues.ts';
import type { Earnings } from './earnings.ts';
import { ReceiptsStep, type Terms } from './step.ts';

export { type Terms, receiptsTicket, recordsUnder, lostAfter } from './step.ts';
export {
  sharesMax,
  type Dues,
  type ClientQuestion,
  firstDues,
  restoreDues,
  unsignedPositions,
  costFactorOfServer,
  see,
  accept,
  discard,
  convict,
  endRequest,
  takeWorkUnknown,
  refuseReceipt,
  takeSigned,
  clientAnswered,
  takeKept,
  duesDueAt,
  tickDues,
} from './dues.ts';
export {
  debtorsMax,
  stepsOwedMax,
  stepAgeMax,
  receiptsHeldMax,
  unsettledMax,
  type Held,
  type Earnings,
  type ServerQuestion,
  firstEarnings,
  restoreEarnings,
  isUnsettled,
  unpaidPositions,
  hasCredit,
  admit,
  charge,
  offerReceipt,
  takeCountersigned,
  serverAnswered,
  receiptSaved,
  nextToSettle,
  writeOffSmall,
  settlementEnded,
  earningsDueAt,
  tickEarnings,
} from './earnings.ts';

export class Turn<State extends { readonly terms: Terms }> extends ReceiptsStep<State> {
  declare readonly commands: (SendCommand | SaveCommand | RecordCommand | RejectCommand | VaultCommand)[];
  readonly now: Micros;

  constructor(state: State, now: Micros) {
    super(state, { mono: now });
    this.now = now;
  }
}

export type ClientTurn = Turn<Dues>;
export type ServerTurn = Turn<Earnings>;
