/**
 * One client in a harness, and validators that a test plays: they answer from a chain with real blocks and signatures,
 * or lie.
 */
import type { ClientContext } from '../../../../src/actors/chain/client/step.ts';
import { lightClient } from '../../../../src/actors/chain/light-client.ts';
import type { RoleDefinition } from '../../../../src/authoring/actors/define.ts';
import { scenarioKey } from '../../../../src/crypto/scenario-keys.ts';
import { encode, type ValueMap } from '../../../../src/kernel/codec.ts';
import type { Message } from '../../../../src/kernel/contract.ts';
import { toHex } from '../../../../src/kernel/encoding/bytes.ts';
import { primitivesNode } from '../../../../src/platform/primitives.ts';
import type { Head } from '../../../../src/protocols/chain/heads.ts';
import { headerDigest, type Header, type Ledger } from '../../../../src/protocols/chain/ledger/blocks.ts';
import { admissionRefusal, buildBlock, nonceOf } from '../../../../src/protocols/chain/ledger/execution.ts';
import { genesisOf, genesisPlanOf } from '../../../../src/protocols/chain/ledger/genesis.ts';
import { prove, valueAt } from '../../../../src/protocols/chain/ledger/state-tree.ts';
import { transactionId, type Action, type Transaction } from '../../../../src/protocols/chain/ledger/transactions.ts';
import type { HeadGiven, ProofGiven } from '../../../../src/protocols/chain/messages.ts';
import {
  ballotBytes,
  bitmapOf,
  type Certificate,
  type ValidatorSet,
} from '../../../../src/protocols/chain/simplex/votes.ts';
import { actorHarness, type ActorHarness } from '../../../../src/testing/actor-harness.ts';
import { configOf } from '../../../protocols/chain/ledger/test-chain.ts';

const secretOf = (name: string, use: string) => scenarioKey(primitivesNode, `${name} for its ${use}`);
export const keyOf = (name: string, use = 'account') => toHex(primitivesNode.verifyingKey(secretOf(name, use)));
export const validators = ['validator-00', 'validator-01', 'validator-02', 'validator-03'] as const;

export class Chain {
  readonly id: string;
  ledger: Ledger;
  readonly heads: Head[] = [];
  readonly included: Transaction[] = [];

  constructor(genesis: Ledger) {
    this.id = genesis.digest;
    this.ledger = genesis;
  }

  /** Blocks of the two chains differ from here on, if they hold other transactions. */
  fork(): Chain {
    return Object.assign(new Chain(this.ledger), { id: this.id, heads: [...this.heads] });
  }

  /** Execution verifies no signature. */
  transaction(name: string, action: Action, fee = 1): Transaction {
    return { from: keyOf(name), nonce: nonceOf(this.ledger, keyOf(name)), fee, action, signature: new Uint8Array(64) };
  }

  certify(set: ValidatorSet, header: Header, signers = [...set.members.keys()]): Certificate {
    const ballot = {
      vote: 'finalize',
      epoch: header.epoch,
      view: header.view,
      parent: 0,
      digest: headerDigest(header),
    } as const;
    const signatures = signers.map((seat) =>
      primitivesNode.sign(secretOf(set.members[seat]!.node, 'vote'), ballotBytes(this.id, ballot)),
    );
    return { ballot, signers: bitmapOf(set, signers), signatures };
  }

  grow(blocks = 1, transactions: readonly Transaction[] = []): this {
    for (let count = 0; count < blocks; count += 1) {
      const { set, header } = this.ledger;
      const { executed, block } = buildBlock(this.ledger, header.height + 1, transactions, []);
      this.included.push(...block.transactions);
      const next = block.header.next === null ? null : executed.set;
      this.heads.push({ header: block.header, certificate: this.certify(set, block.header), next });
      this.ledger = executed;
    }
    return this;
  }

  proof(key: string): ProofGiven {
    const [{ header, certificate }, { state }] = [this.heads.at(-1)!, this.ledger];
    return {
      kind: 'ProofGiven',
      header,
      certificate,
      key,
      value: valueAt(state, key) ?? null,
      proof: prove(state, key),
    };
  }
}

/** Gets the honest answer, and gives the one that is sent. */
export type Lie = (asked: Message, honest: Message | undefined) => Message | undefined;

export class Stage {
  readonly chain: Chain;
  readonly client: ActorHarness;
  readonly lies: Record<string, Lie | undefined> = {};
  readonly observed: { kind: string; data: ValueMap }[] = [];
  readonly rejected: string[] = [];
  readonly sent: { to: string; message: Message }[] = [];
  /** What honest validators have admitted. */
  pool: Transaction[] = [];
  readonly #unanswered: { to: string; message: Message }[] = [];

  constructor(
    sections: Record<string, Record<string, unknown>> = {},
    role: RoleDefinition = lightClient,
    others = {},
    seed = 1,
  ) {
    const nodes = { validator: 4, 'light-client': 1, ...others };
    const plan = genesisPlanOf(configOf(sections['ledger'] ?? {}, nodes));
    this.chain = new Chain(genesisOf(plan, { account: (name) => keyOf(name), vote: (name) => keyOf(name, 'vote') }));
    this.client = actorHarness(role, { nodes, sections, seed });
    this.#collect();
  }

  get context(): ClientContext {
    return this.client.context as unknown as ClientContext;
  }

  get height(): number {
    return this.context.follower.trusted.height;
  }

  get source(): string {
    return this.context.follower.source!;
  }

  of(kind: string): ValueMap[] {
    return this.observed.filter((one) => one.kind === kind).map(({ data }) => data);
  }

  head(chain = this.chain, epoch = this.context.follower.set.epoch): HeadGiven {
    const head = chain.heads.at(-1)!;
    const handovers = chain.heads.filter((one) => one.next !== null && one !== head && one.header.epoch >= epoch);
    return { kind: 'HeadGiven', head, handovers: handovers.map((one) => this.client.blobs.put(encode(one))) };
  }

  answer(asked: Message, chain = this.chain): Message | undefined {
    const {
      header: { height },
      digest,
      set,
    } = chain.ledger;
    if (asked.kind === 'CheckpointWanted') {
      return { kind: 'CheckpointGiven', checkpoint: { chain: chain.id, height, digest, set } };
    }
    if (asked.kind === 'TransactionSubmitted') {
      const transaction = asked['transaction'] as Transaction;
      const reason = admissionRefusal(chain.ledger, transaction);
      return reason === undefined ? undefined : { kind: 'TransactionRefused', id: transactionId(transaction), reason };
    }
    if (height === 0) return undefined;
    if (asked.kind === 'HeadWanted') return this.head(chain, asked['epoch'] as number);
    return asked.kind === 'ProofWanted' ? chain.proof(asked['key'] as string) : undefined;
  }

  #collect(): void {
    const { client } = this;
    for (;;) {
      this.observed.push(...client.observed);
      this.rejected.push(...client.rejected);
      this.sent.push(...client.sent);
      this.#unanswered.push(...client.sent.filter(({ to }) => to.startsWith('validator')));
      if (client.waiting.saves.length === 0) return;
      client.saved();
    }
  }

  /** Gives the client an input, and then every answer of the validators. */
  act(what: (client: ActorHarness) => unknown = () => undefined): this {
    const before = this.client.commands;
    what(this.client);
    if (this.client.commands !== before) this.#collect();
    for (let next = this.#unanswered.shift(); next !== undefined; next = this.#unanswered.shift()) {
      const [{ to, message }, lie] = [next, this.lies[next.to]];
      const honest = this.answer(message);
      if (message.kind === 'TransactionSubmitted' && honest === undefined && !lie) {
        this.pool.push(message['transaction'] as Transaction);
      }
      const given = lie === undefined ? honest : lie(message, honest);
      if (given === undefined) continue;
      this.client.hear(to, given);
      this.#collect();
    }
    return this;
  }

  hear(from: string, message: Message): this {
    return this.act((client) => client.hear(from, message));
  }

  tick(times = 1): this {
    for (let count = 0; count < times; count += 1) this.act((client) => client.fire('tick'));
    return this;
  }

  /** A block with what was admitted. The source announces it. */
  block(transactions: readonly Transaction[] = []): this {
    this.chain.grow(1, [...transactions, ...this.pool.splice(0)]);
    const { source } = this.context.follower;
    if (source === null) return this;
    const [lie, honest] = [this.lies[source], this.head()];
    const given =
      lie === undefined ? honest : lie({ kind: 'HeadWanted', epoch: this.context.follower.set.epoch }, honest);
    return given === undefined ? this : this.hear(source, given);
  }

  /** A first block, and the survey that finds it. */
  begin(): this {
    this.chain.grow();
    return this.act();
  }

  run(periods: number): this {
    for (let count = 0; count < periods; count += 1) this.block().tick();
    return this;
  }
}
