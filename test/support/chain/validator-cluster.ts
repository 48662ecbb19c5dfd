/** Validators in harnesses, with real cryptography, whose messages, disks and time a test moves. */
import { validator } from '../../../src/actors/chain/validator.ts';
import type { ValidatorContext } from '../../../src/actors/chain/validator/context.ts';
import { scenarioKey } from '../../../src/crypto/scenario-keys.ts';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import type { Message } from '../../../src/kernel/contract.ts';
import { toHex } from '../../../src/kernel/encoding/bytes.ts';
import { makeNodeId } from '../../../src/kernel/ids.ts';
import { forEachBlobRef } from '../../../src/kernel/storage/blobs.ts';
import { primitivesNode } from '../../../src/platform/primitives.ts';
import { bytesToSign, type Action, type Transaction } from '../../../src/protocols/chain/ledger/transactions.ts';
import { ballotBytes, type Ballot, type Vote } from '../../../src/protocols/chain/simplex/votes.ts';
import { openLog } from '../../../src/protocols/chain/vote-log.ts';
import { actorHarness, type ActorHarness, type HarnessOptions } from '../../../src/testing/actor-harness.ts';

export type Letter = { from: string; to: string; message: Message; sender: ActorHarness };

export const node = (index: number) => makeNodeId('validator', index);
export const accountOf = (name: string) =>
  toHex(primitivesNode.verifyingKey(scenarioKey(primitivesNode, `${name} for its account`)));

export class Cluster {
  readonly nodes: (ActorHarness | undefined)[] = [];
  readonly observed: { node: string; kind: string; data: ValueMap }[] = [];
  readonly letters: Letter[] = [];
  /** Letters for which this is false are lost. */
  passes: (letter: Letter) => boolean = () => true;
  readonly #options: HarnessOptions;

  constructor(count: number, sections: HarnessOptions['sections'] = {}, started = count) {
    this.#options = { nodes: { validator: count }, sections };
    for (let index = 0; index < started; index += 1) this.start(index);
  }

  /** With an empty vault, and with the records of another harness or none. */
  start(index: number, before?: Pick<ActorHarness, 'stored'>): ActorHarness {
    const records = before === undefined ? {} : { chain: before.stored['chain']! };
    this.nodes[index] = actorHarness(validator, { ...this.#options, self: node(index), records });
    return this.act(index, () => {});
  }

  /** With an empty folder, at a start that it cannot know to be its first, as in a deployment. */
  startInDoubt(index: number): ActorHarness {
    const inDoubt: typeof openLog = {
      ...openLog,
      run: (input, vault) => openLog.run({ ...input, isRestart: true }, vault),
    };
    const acts = validator.acts!.map((act) => (act.name === openLog.name ? inDoubt : act));
    this.nodes[index] = actorHarness({ ...validator, acts }, { ...this.#options, self: node(index) });
    return this.act(index, () => {});
  }

  context(index: number): ValidatorContext {
    return this.nodes[index]!.context as unknown as ValidatorContext;
  }

  get chain(): string {
    return this.context(this.nodes.findIndex(Boolean)).profile.chain;
  }

  /**
   * Does something to a node, posts what it sends, and lets its disk answer. Gives the reasons of its rejections to
   * `then`.
   */
  act(
    index: number,
    what: (harness: ActorHarness) => unknown,
    then?: (rejected: readonly string[]) => void,
  ): ActorHarness {
    const harness = this.nodes[index]!;
    what(harness);
    then?.(harness.rejected);
    for (;;) {
      this.letters.push(...harness.sent.map((sent) => ({ ...sent, from: harness.self, sender: harness })));
      this.observed.push(...harness.observed.map((one) => ({ ...one, node: harness.self })));
      if (harness.waiting.saves.length > 0) harness.saved();
      else if (harness.timers.some(({ id }) => id.includes('.save.'))) harness.fire('save');
      else return harness;
    }
  }

  /** Gives the reasons for which the node or its host refuses a message. */
  hear(index: number, from: string, message: object): readonly string[] {
    const before = this.nodes[index]!.refusals.length;
    let reasons: readonly string[] = [];
    const { refusals } = this.act(
      index,
      (harness) => harness.hear(from, message as Message),
      (rejected) => (reasons = rejected),
    );
    return [...reasons, ...refusals.slice(before).map((words) => words.split(': ')[1]!)];
  }

  deliver(): this {
    for (let letter = this.letters.shift(); letter !== undefined; letter = this.letters.shift()) {
      const index = this.nodes.findIndex((harness) => harness?.self === letter.to);
      if (index < 0 || !this.passes(letter)) continue;
      forEachBlobRef(letter.message, (ref) => this.nodes[index]!.blobs.put(letter.sender.blobs.get(ref)));
      this.hear(index, letter.from, letter.message);
    }
    return this;
  }

  pass(ms: number): this {
    for (let passed = 0; passed < ms; passed += 200) {
      this.deliver();
      for (const [index, harness] of this.nodes.entries()) {
        if (harness !== undefined) this.act(index, () => harness.pass(200));
      }
    }
    return this.deliver();
  }

  until(holds: () => boolean): this {
    for (let steps = 0; !holds(); steps += 1) {
      if (steps > 200) throw new Error(`after 40 s it does not hold: ${String(holds)}`);
      this.pass(200);
    }
    return this;
  }

  height(index: number): number {
    return this.context(index).archive.height;
  }

  of(kind: string, index?: number): ValueMap[] {
    return this.observed
      .filter((one) => one.kind === kind && (index === undefined || one.node === node(index)))
      .map(({ data }) => data);
  }

  operate(index: number, name: string, input: object = {}): { result?: never; declined?: string } {
    return this.act(index, (harness) => harness.operate(name, input as ValueMap)).outcomes.at(-1) as never;
  }

  vote(signer: number, ballot: Ballot, by = signer): Vote {
    const secret = scenarioKey(primitivesNode, `${node(by)} for its vote`);
    return { ballot, signer, signature: primitivesNode.sign(secret, ballotBytes(this.chain, ballot)) };
  }

  transaction(name: string, nonce: number, action: Action, fee = 10): Transaction {
    const unsigned = { from: accountOf(name), nonce, fee, action };
    const secret = scenarioKey(primitivesNode, `${name} for its account`);
    return { ...unsigned, signature: primitivesNode.sign(secret, bytesToSign(this.chain, unsigned)) };
  }
}
