/** Data leases on a chain without consensus, and the honest calls of their parties. */
import { buildBlock } from '../../../../src/protocols/chain/ledger/execution.ts';
import type { DataCall, DataCalls } from '../../../../src/protocols/market/data-leases/calls.ts';
import {
  dataLeaseIdOf,
  dataLeaseKey,
  lesseeKey,
  productIdOf,
  type DataLease,
} from '../../../../src/protocols/market/data-leases/entries.ts';
import { dataLeasesProtocol } from '../../../../src/protocols/market/data-leases/protocol.ts';
import type { DataRules } from '../../../../src/protocols/market/data-leases/rules.ts';
import { artifactChunks } from '../../../../src/protocols/market/data-leases/stated-artifact.ts';
import { soundRules } from '../../../../src/protocols/market/rules.ts';
import { withHash } from '../../../../src/protocols/personal-data/documents.ts';
import { observed } from '../../../support/simulations/observations.ts';
import { digest, TestChain, v0, violationsOf } from '../../chain/ledger/test-chain.ts';

export const balance = 100_000;
export const names = ['owner', 'requester', 'stranger'];
export const genesis = { market: { rules: 2 }, balances: Object.fromEntries(names.map((name) => [name, balance])) };
export const product = productIdOf(digest('owner'), 'vitals');
/** The requester's first lease. */
export const lease = dataLeaseIdOf(digest('requester'), 0);

export const offer: DataCalls['offer-product'] = {
  type: 'offer-product',
  name: 'vitals',
  node: 'owner-00',
  purpose: 'triage',
  price: 101,
  epsilonMaxMilli: 4_000,
  roundsMin: 2,
  about: 'age, pulse',
  turnBlocks: 5,
  manifests: digest('manifests'),
  shape: { persons: 2, rows: 3, inputs: [2], classes: 2 },
};

export const request: DataCalls['lease-data'] = {
  type: 'lease-data',
  number: 0,
  node: 'requester-00',
  product,
  price: offer.price,
  manifests: offer.manifests,
  terms: digest('terms'),
  rounds: 2,
};

export const artifactOf = (job: string, rounds: number) =>
  withHash({ job, rounds, model: { sha256: digest(`model ${rounds}`) } });

export const deliver = (round: number, id = lease, job = id): DataCall => ({
  type: 'deliver-round',
  lease: id,
  artifact: artifactChunks(artifactOf(job, round)),
});

export const confirm = (round: number, id = lease): DataCall => ({
  type: 'confirm-round',
  lease: id,
  artifact: artifactOf(id, round).hash,
});

export type Move = readonly [name: string, call: DataCall];

export const honestMoves: readonly Move[] = [
  ['owner', offer],
  ['requester', request],
  ['owner', { type: 'accept-lease', lease }],
  ['owner', deliver(1)],
  ['requester', confirm(1)],
  ['owner', deliver(2)],
  ['requester', confirm(2)],
];

/** How many of `honestMoves` lead to each state. */
export const movesTo = { offered: 1, requested: 2, running: 3, delivered: 4, paid: 5, lastDelivered: 6, settled: 7 };

export class TestLeases extends TestChain {
  constructor(moves = 0, rules = 2) {
    super({ ...genesis, market: { rules } });
    for (const move of honestMoves.slice(0, moves)) this.call(...move);
  }

  call(name: string, call: DataCall): void {
    this.send(name, { type: 'market', call });
  }

  refusalOf(name: string, call: DataCall): string | undefined {
    return this.refusal(name, { type: 'market', call });
  }

  /** One block with these calls of one account. Returns the reasons of those that were refused. */
  callAll(name: string, calls: readonly DataCall[]): string[] {
    const transactions = calls.map((call, ahead) => this.transaction(name, { type: 'market', call }, ahead));
    return this.block(transactions).refused.map(({ reason }) => reason);
  }

  /** One block under other rules, which no validator would accept. */
  blockUnder(dataLeases: DataRules, move?: Move): void {
    const transactions = move === undefined ? [] : [this.transaction(move[0], { type: 'market', call: move[1] })];
    const { executed } = buildBlock(this.ledger, this.nextView(), transactions, [], { ...soundRules, dataLeases });
    this.ledger = executed;
    for (const { kind, data } of [{ kind: 'block-finalized', data: {} }, ...executed.events]) {
      this.observations.push(observed(this.observations.length, v0, kind, { ...data, height: this.height }));
    }
  }

  lease(id = lease): DataLease {
    return this.entry(dataLeaseKey(id));
  }

  nextNumber(name: string): number {
    return this.entry(lesseeKey(digest(name)))?.count ?? 0;
  }

  /** What an account has gained, apart from its fees. */
  gain(name: string): number {
    const fees = this.events('transaction-finalized').filter(({ from }) => from === digest(name)).length;
    return Number(this.balance(name)) + fees - balance;
  }

  violations(): string[] {
    return dataLeasesProtocol.invariants.flatMap((property) => violationsOf(property, this.observations));
  }
}
