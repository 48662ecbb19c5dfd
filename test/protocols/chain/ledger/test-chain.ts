/**
 * A chain without consensus: it builds blocks, executes a copy of each, and shows every event to the ledger's
 * invariants.
 */
import assert from 'node:assert/strict';
import * as Schema from 'effect/Schema';
import type { PrepareInput } from '../../../../src/authoring/protocols/define.ts';
import { decode, encode, type Value, type ValueMap } from '../../../../src/kernel/codec.ts';
import { makeNodeId } from '../../../../src/kernel/ids.ts';
import type { Unsigned } from '../../../../src/kernel/numbers/integers.ts';
import type { Observation, Property } from '../../../../src/kernel/properties.ts';
import { auditOf } from '../../../../src/protocols/chain/ledger/audit.ts';
import { digestOf, type Ledger, type LedgerEvent } from '../../../../src/protocols/chain/ledger/blocks.ts';
import { accountKey, councilKey, entryAt, stakeKey, type Key } from '../../../../src/protocols/chain/ledger/entries.ts';
import type { Events } from '../../../../src/protocols/chain/ledger/events.ts';
import {
  admissionRefusal,
  buildBlock,
  executeBlock,
  nonceOf,
  type Built,
} from '../../../../src/protocols/chain/ledger/execution.ts';
import { genesisOf, genesisPlanOf } from '../../../../src/protocols/chain/ledger/genesis.ts';
import { ledgerSection } from '../../../../src/protocols/chain/ledger/options.ts';
import { ledgerProtocol } from '../../../../src/protocols/chain/ledger/protocol.ts';
import {
  transactionId,
  type Action,
  type CouncilOrder,
  type Transaction,
} from '../../../../src/protocols/chain/ledger/transactions.ts';
import { leaderOf, type Evidence } from '../../../../src/protocols/chain/simplex/votes.ts';
import { emptyReceipt } from '../../../../src/protocols/inference/receipts/receipt.ts';
import { observed } from '../../../support/simulations/observations.ts';

const digests = new Map<string, string>();
export const digest = (name: string): string =>
  digests.get(name) ?? digests.set(name, digestOf('test', name)).get(name)!;
export const keysOf = { account: digest, vote: (name: string): string => digest(`vote/${name}`) };
export const [v0, v1, v2, v3, v4] = [
  'validator-00',
  'validator-01',
  'validator-02',
  'validator-03',
  'validator-04',
] as const;
/** Execution verifies no signature. */
export const signature = new Uint8Array(64);
export const copyOf = <Plain extends Value>(value: Plain): Plain => decode(encode(value)) as Plain;

export const sectionOf = (words: object): ValueMap =>
  Schema.decodeUnknownSync(ledgerSection.schema)(words, { onExcessProperty: 'error' }) as ValueMap;

export function configOf(words: object, counts: Record<string, number> = { validator: 4 }): ValueMap {
  const ledger = ledgerSection.prepare!(sectionOf(words), { counts } as unknown as PrepareInput);
  const idsOf = (role: string, length: number): string[] =>
    Array.from({ length }, (_, index) => makeNodeId(role, index));
  return {
    ledger,
    known: Object.fromEntries(Object.entries(counts).map(([role, length]) => [role, idsOf(role, length)])),
  };
}

export const transfer = (to: string, amount: Unsigned): Action => ({ type: 'transfer', to: digest(to), amount });
export const stake = (amount: Unsigned): Action => ({ type: 'stake', amount });
export const unstake = (amount: Unsigned): Action => ({ type: 'unstake', amount });
export const register = (node: string, key = keysOf.vote(node)): Action => ({
  type: 'register',
  node,
  key,
  possession: signature,
});

export function cheque(payer: string, serial: number, amount: number): Action {
  const share = { session: 'session', from: 0, to: 1, salt: digest('salt') };
  const receipt = emptyReceipt(
    { client: 'inference-client-00', server: 'layer-server-00' },
    share,
    digest('model'),
    serial,
  );
  return { type: 'settle-receipt', payer: digest(payer), receipt: { ...receipt, amount }, countersignature: signature };
}

export function doubleVote(node: string, epoch: number, view = 1): Evidence {
  const signed = (block: string) => ({
    ballot: { vote: 'notarize' as const, epoch, view, parent: 0, digest: digest(block) },
    signature,
  });
  return { key: keysOf.vote(node), first: signed('one block'), second: signed('another block') };
}

/** The reasons of all violations of a property. */
export function violationsOf(
  property: Property,
  observations: readonly Observation[],
  state = property.start(),
): string[] {
  return observations
    .filter(({ kind }) => property.watches.includes(kind))
    .flatMap((one) => property.observe(state, one).because ?? []);
}

export class TestChain {
  ledger: Ledger;
  readonly observations: Observation[] = [];
  /** Nodes whose views are skipped. */
  readonly down = new Set<string>();
  readonly #states = ledgerProtocol.invariants.map((property) => property.start());

  constructor(words: object = {}, counts?: Record<string, number>) {
    this.ledger = genesisOf(genesisPlanOf(configOf(words, counts)), keysOf);
  }

  get height(): number {
    return this.ledger.header.height;
  }

  get nodes(): string[] {
    return this.ledger.set.members.map(({ node }) => node);
  }

  entry<Entry extends Value>(key: Key<Entry>): Entry {
    return entryAt(this.ledger.state, key)!;
  }

  balance(name: string): Unsigned {
    return this.entry(accountKey(digest(name))).balance;
  }

  bonded(name: string): Unsigned {
    return this.entry(stakeKey(digest(name))).bonded;
  }

  events<Kind extends keyof Events>(kind: Kind): (Events[Kind] & { height: number })[] {
    return this.observations.filter((one) => one.kind === kind).map(({ data }) => data as never);
  }

  /** `ahead` is added to the account's next nonce. */
  transaction(name: string, action: Action, ahead = 0, fee: Unsigned = 1): Transaction {
    return { from: digest(name), nonce: nonceOf(this.ledger, digest(name)) + ahead, fee, action, signature };
  }

  council(order: CouncilOrder, signers = 'abc', nonce = this.entry(councilKey).nonce): Action {
    return {
      type: 'council',
      nonce,
      order,
      approvals: signers.split('').map((one) => ({ signer: digest(`council-${one}`), signature })),
    };
  }

  nextView(): number {
    const { header, set } = this.ledger;
    const first = header.epoch === set.epoch ? header.view + 1 : 1;
    return (
      set.members
        .map((_, skipped) => first + skipped)
        .find((view) => !this.down.has(this.nodes[leaderOf(set, view)]!)) ?? first
    );
  }

  block(candidates: readonly Transaction[] = [], evidence: readonly Evidence[] = [], view = this.nextView()): Built {
    const built = buildBlock(this.ledger, view, candidates, evidence);
    const again = executeBlock(this.ledger, copyOf(built.block));
    assert.equal('refusal' in again ? again.refusal : again.digest, built.executed.digest);
    this.ledger = built.executed;
    // Properties learn of paused blocks from this observation, which a validator makes before the block's events.
    const { pausedBlocks } = this.ledger.header;
    if (pausedBlocks !== undefined) this.#observe([{ kind: 'block-finalized', data: { pausedBlocks } }]);
    this.#observe([...built.executed.events, auditOf(this.ledger)]);
    return built;
  }

  /** Makes a block of one transaction, which must succeed, and returns its id. */
  send(name: string, action: Action): string {
    const transaction = this.transaction(name, action);
    const { block, refused } = this.block([transaction]);
    assert.deepEqual([refused, block.transactions.length], [[], 1]);
    return transactionId(transaction);
  }

  refusal(name: string, action: Action): string | undefined {
    return admissionRefusal(this.ledger, this.transaction(name, action));
  }

  until(height: number): void {
    while (this.height < height) this.block();
  }

  #observe(events: readonly LedgerEvent[]): void {
    const { length } = this.observations;
    const added = events.map(({ kind, data }, index) =>
      observed(length + index, v0, kind, { ...data, height: this.height }),
    );
    this.observations.push(...added);
    assert.deepEqual(
      ledgerProtocol.invariants.flatMap((property, index) => violationsOf(property, added, this.#states[index])),
      [],
    );
  }
}
