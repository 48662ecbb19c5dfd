/** The receipts of one client and one server, with real signatures, their disks, and a wire that the test controls. */
import { scenarioSignatures } from '../../../../src/crypto/scenario-keys.ts';
import { Vault } from '../../../../src/crypto/vault.ts';
import { blobsForActs } from '../../../../src/host/vault-ports.ts';
import type { Value, ValueMap } from '../../../../src/kernel/codec.ts';
import type { Observation } from '../../../../src/kernel/properties.ts';
import { BlobStore } from '../../../../src/kernel/storage/blobs.ts';
import { primitivesNode } from '../../../../src/platform/primitives.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import { openChain, type Opened } from '../../../../src/protocols/chain/acts.ts';
import { genesisPlanOf } from '../../../../src/protocols/chain/ledger/genesis.ts';
import {
  checkReceipt,
  countersignReceipt,
  drawSalt,
  signReceipt,
} from '../../../../src/protocols/inference/receipts/acts.ts';
import * as dues from '../../../../src/protocols/inference/receipts/dues.ts';
import * as earnings from '../../../../src/protocols/inference/receipts/earnings.ts';
import { receiptMessages, type ReceiptMessage } from '../../../../src/protocols/inference/receipts/messages.ts';
import { digestOf, type Work } from '../../../../src/protocols/inference/receipts/receipt.ts';
import { ReceiptsStep, type Terms } from '../../../../src/protocols/inference/receipts/step.ts';
import { observed } from '../../../support/simulations/observations.ts';
import { configOf } from '../../chain/ledger/test-chain.ts';

export const [client, server, request] = ['inference-client-00', 'layer-server-00', 'request'];
export const second = 1_000_000;
export const counts = { validator: 1, 'layer-server': 2, 'inference-client': 2 };

const usual = {
  every: 4,
  credit: 40,
  price: 10,
  retryAfter: second,
  giveUpAfter: 5 * second,
  settleAfter: second,
  forgiveAfter: 3_600 * second,
  model: digestOf('model'),
  keys: null,
};

/** One position of three layers. */
export const workAt = (first: number, session = 'session'): Work => ({
  session,
  from: 1,
  to: 4,
  first,
  end: first + 1,
  input: digestOf(['in', first]),
  output: digestOf(['out', first]),
});

type Of<Kind> = Extract<ReceiptMessage, { kind: Kind }>;

export class Pair {
  now = 0;
  /** The digest of the genesis, where there is a ledger. */
  chain = '';
  dues: dues.Dues;
  earnings: earnings.Earnings;
  wire: ReceiptMessage[] = [];
  rejected: string[] = [];
  isDiskFull = false;
  readonly observations: Observation[] = [];
  readonly disks: Record<string, Record<string, Value>> = { [client]: {}, [server]: {} };
  readonly #terms: Omit<Terms, 'self'>;
  readonly #vaults: Record<string, Vault>;
  #position = 0;

  constructor(terms: Partial<Terms> = {}, ledger: object = {}) {
    this.#terms = { ...usual, ...terms };
    this.#vaults = { [client]: this.#vaultOf(client, ledger), [server]: this.#vaultOf(server, ledger) };
    this.dues = dues.firstDues({ ...this.#terms, self: client });
    this.earnings = earnings.firstEarnings({ ...this.#terms, self: server });
    this.restartClient();
  }

  #vaultOf(self: string, ledger: object): Vault {
    const vault = new Vault(
      { name: 'pair', acts: [checkReceipt, countersignReceipt, drawSalt, signReceipt, openChain] },
      {
        primitives: primitivesNode,
        blobs: blobsForActs(new BlobStore(sha256Node)),
        signatures: scenarioSignatures(primitivesNode, self),
        random: (bytes) => new Uint8Array(bytes).fill(7),
      },
    );
    if (this.#terms.keys === null) return vault;
    const plan = genesisPlanOf(configOf(ledger, counts));
    const event = vault.run({ type: 'vault', ticket: null, calls: [openChain.call({ self, plan, withState: false })] });
    if (event.type === 'vaultDone') this.chain = (event.results[0] as Opened).chain;
    return vault;
  }

  observe(node: string, kind: string, data: ValueMap): void {
    this.observations.push(observed(this.observations.length, node, kind, data));
  }

  of(kind: string): ValueMap[] {
    return this.observations.filter((one) => one.kind === kind).map(({ data }) => data);
  }

  onClient(take: (step: dues.ClientStep) => void): void {
    const step = new ReceiptsStep(this.dues, { mono: this.now });
    take(step);
    this.dues = step.state;
    this.#carryOut(client, step.commands);
  }

  onServer(take: (step: earnings.ServerStep) => void): void {
    const step = new ReceiptsStep(this.earnings, { mono: this.now });
    take(step);
    this.earnings = step.state;
    this.#carryOut(server, step.commands);
  }

  #carryOut(node: string, commands: dues.ClientStep['commands']): void {
    for (const command of commands) {
      if (command.type === 'send') this.wire.push(command.message as ReceiptMessage);
      if (command.type === 'record') this.observe(node, command.kind, command.data);
      if (command.type === 'reject') this.rejected.push(command.reason);
      if (command.type === 'save' && !this.isDiskFull) {
        if (command.value === null) delete this.disks[node]![command.key];
        else this.disks[node]![command.key] = command.value;
        if (node === server) this.onServer((step) => earnings.receiptSaved(step, command.key, command.ticket));
      }
      if (command.type === 'save' && this.isDiskFull && node === server) {
        this.onServer((step) => earnings.noteFailedSave(step, command.key, command.ticket));
      }
      if (command.type !== 'vault') continue;
      const [event, question] = [this.#vaults[node]!.run(command), (command.ticket as never[])[1]!];
      if (event.type === 'vaultRefused' && node === server) this.rejected.push(event.reason);
      else if (event.type === 'vaultRefused') this.onClient((step) => dues.refuseReceipt(step, question, event.reason));
      else if (node === server) this.onServer((step) => earnings.serverAnswered(step, question, event.results[0]!));
      else this.onClient((step) => dues.clientAnswered(step, question, event.results[0]!));
    }
  }

  /** `at` is the wall clock. */
  restartClient(at = this.now): void {
    this.dues = dues.firstDues(this.dues.terms);
    this.onClient((step) => dues.restoreDues(step, this.disks[client]!, at));
  }

  restartServer(): void {
    this.earnings = earnings.firstEarnings(this.earnings.terms);
    this.onServer((step) => earnings.restoreEarnings(step, this.disks[server]!));
  }

  /** The server computes further positions, and the client sees them. */
  compute(count: number, session?: string): void {
    for (let done = 0; done < count; done += 1) {
      const work = workAt(this.#position++, session);
      this.onServer((step) => earnings.charge(step, client, work));
      this.onClient((step) => dues.see(step, server, request, work));
    }
  }

  work(count: number, session?: string): void {
    this.compute(count, session);
    this.onClient((step) => dues.accept(step, request, () => true));
  }

  end(): void {
    this.onClient((step) => dues.endRequest(step, request));
  }

  deliver(message: ReceiptMessage, from = client): void {
    if (!receiptMessages.find(({ kind }) => kind === message.kind)!.accepts(message)) {
      throw new Error(`a malformed ${message.kind}`);
    }
    if (message.kind === 'ReceiptWanted') this.onServer((step) => earnings.offerReceipt(step, from, message, this.now));
    if (message.kind === 'ReceiptCountersigned') {
      this.onServer((step) => earnings.takeCountersigned(step, from, message));
    }
    if (message.kind === 'ReceiptSigned') this.onClient((step) => dues.takeSigned(step, server, message));
    if (message.kind === 'WorkUnknown') this.onClient((step) => dues.takeWorkUnknown(step, server, message));
    if (message.kind === 'ReceiptKept') this.onClient((step) => dues.takeKept(step, server, message));
  }

  flush(): void {
    while (this.wire.length > 0) this.deliver(this.wire.shift()!);
  }

  /** Delivers messages until one of this kind is next, and takes that from the wire. */
  intercept<Kind extends ReceiptMessage['kind']>(kind: Kind): Of<Kind> {
    while (this.wire[0]!.kind !== kind) this.deliver(this.wire.shift()!);
    return this.wire.shift() as Of<Kind>;
  }

  wait(us: number): void {
    this.now += us;
    if (dues.duesDueAt(this.dues) <= this.now) this.onClient(dues.tickDues);
    if (earnings.earningsDueAt(this.earnings) <= this.now) this.onServer(earnings.tickEarnings);
  }
}
