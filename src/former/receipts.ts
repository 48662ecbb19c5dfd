/** The receipts of inference, with the form of a step that earlier programs pass. */
import type { RecordCommand, RejectCommand, SaveCommand, SendCommand } from '../kernel/contract.ts';
import type { Micros } from '../kernel/time.ts';
import type { VaultCommand } from '../kernel/vault.ts';
import type { Dues } from '../protocols/inference/receipts/dues.ts';
import type { Earnings } from '../protocols/inference/receipts/earnings.ts';
import { ReceiptsStep, type Terms } from '../protocols/inference/receipts/step.ts';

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
