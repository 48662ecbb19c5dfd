/** A market of rules 4 whose owner has delivered a round, and the moves of a dispute about it. */
import { buildBlock } from '../../../../src/protocols/chain/ledger/execution.ts';
import { auditorsWith } from '../../../../src/protocols/market/audits/panels.ts';
import type { Call } from '../../../../src/protocols/market/calls.ts';
import type { DataCall } from '../../../../src/protocols/market/data-leases/calls.ts';
import { dataLeaseKey, isDisputed, type DataLease } from '../../../../src/protocols/market/data-leases/entries.ts';
import { dataLeaseInvariants } from '../../../../src/protocols/market/data-leases/invariants.ts';
import type { DataRules } from '../../../../src/protocols/market/data-leases/rules.ts';
import { soundRules } from '../../../../src/protocols/market/rules.ts';
import { observed } from '../../../support/simulations/observations.ts';
import { v0, violationsOf } from '../../chain/ledger/test-chain.ts';
import { nameOf, TestMarket } from '../test-market.ts';
import { honestMoves, lease, movesTo } from './test-leases.ts';

export const settings = { slots: 0, priceMin: 0, commitment: null };
export const joining = (stake: number): Call => ({
  type: 'join',
  role: 'owner',
  node: 'owner-00',
  stake,
  ticket: null,
  ...settings,
});
export const dispute = (round = 1): DataCall => ({ type: 'dispute-round', lease, round });
export const attest = (finding: 'sound' | 'unavailable', round = 1): DataCall => ({
  type: 'attest-round',
  lease,
  round,
  finding,
});

export class TestDisputes extends TestMarket {
  constructor({ auditors = 3, stake = 400, moves = movesTo.delivered } = {}) {
    super({ rules: 4, moveBlocks: 8, beaconPay: 0 }, auditors, ['requester']);
    this.move('owner', joining(stake));
    for (const move of honestMoves.slice(0, moves)) this.move(...move);
  }

  get lease(): DataLease {
    return this.entry(dataLeaseKey(lease));
  }

  /** The auditors that owe a finding. */
  get panel(): string[] {
    return auditorsWith(this.lease.dispute?.seats ?? [], null).map(nameOf);
  }

  move(name: string, call: Call | DataCall): void {
    this.send(name, { type: 'market', call });
  }

  refusalOf(name: string, call: Call | DataCall): string | undefined {
    return this.refusal(name, { type: 'market', call });
  }

  /** One block under other rules, which no validator would accept. */
  moveUnder(dataLeases: DataRules, name: string, call: Call | DataCall): void {
    const transactions = [this.transaction(name, { type: 'market', call })];
    const { executed } = buildBlock(this.ledger, this.nextView(), transactions, [], { ...soundRules, dataLeases });
    this.ledger = executed;
    for (const { kind, data } of executed.events) {
      this.observations.push(observed(this.observations.length, v0, kind, { ...data, height: this.height }));
    }
  }

  /** Disputes the delivered round. In `findings`, + is sound, - is unavailable, and a dot waits for the deadline. */
  disputeWith(findings: string): this {
    const round = this.lease.done + 1;
    this.move('requester', dispute(round));
    this.giveSecrets();

    for (const sign of findings) {
      if (sign === '.') this.until(this.lease.deadline);
      else this.move(this.panel[0]!, attest(sign === '+' ? 'sound' : 'unavailable', round));
    }
    return this;
  }

  /** Lets every deadline of the lease pass. */
  runOut(): void {
    while (isDisputed(this.lease)) this.block();
    this.until(this.lease.deadline);
  }

  override violations(): string[] {
    return [
      ...super.violations(),
      ...dataLeaseInvariants.flatMap((property) => violationsOf(property, this.observations)),
    ];
  }
}
