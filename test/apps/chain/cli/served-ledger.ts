/**
 * A real ledger behind a real control server, whose blocks a test finalizes, and whose answers it may forge.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { trainingWork } from '../../../../src/actors/learning/training-work.ts';
import { systems } from '../../../../src/actors/systems.ts';
import { makeValidator } from '../../../../src/authoring/protocols/schemas/acceptance.ts';
import { main } from '../../../../src/cli/main.ts';
import type { Value, ValueMap } from '../../../../src/kernel/codec.ts';
import { toHex } from '../../../../src/kernel/encoding/bytes.ts';
import type { ControlledNode } from '../../../../src/live/node/control/answers.ts';
import { serveControl } from '../../../../src/live/node/control/control-server.ts';
import { primitivesNode } from '../../../../src/platform/primitives.ts';
import type { Block, Ledger } from '../../../../src/protocols/chain/ledger/blocks.ts';
import { pausesOf } from '../../../../src/protocols/chain/ledger/clock.ts';
import { admissionRefusal, buildBlock } from '../../../../src/protocols/chain/ledger/execution.ts';
import { genesisOf } from '../../../../src/protocols/chain/ledger/genesis.ts';
import { ledgerOptionsOf } from '../../../../src/protocols/chain/ledger/options.ts';
import { pauseRefusal } from '../../../../src/protocols/chain/ledger/pause.ts';
import { planOf } from '../../../../src/protocols/chain/ledger/plan.ts';
import { partAt, prove, valueAt } from '../../../../src/protocols/chain/ledger/state-tree.ts';
import {
  possessionBytes,
  signatureChecksOf,
  transactionId,
  type Transaction,
} from '../../../../src/protocols/chain/ledger/transactions.ts';
import { chainOperations, type OperationResults } from '../../../../src/protocols/chain/operations.ts';
import { passesCheck, schemeOf } from '../../../../src/protocols/chain/simplex/signatures.ts';
import {
  ballotBytes,
  bitmapOf,
  type Certificate,
  type ValidatorSet,
} from '../../../../src/protocols/chain/simplex/votes.ts';
import { loadScenario } from '../../../../src/scenario/load.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

// Tests read results by the names that the manual gives.
export type Json = Record<string, never>;

export interface Said {
  readonly exitCode: number;
  readonly out: string;
  readonly words: string;
  readonly json: Json;
}

/** Runs the command line in this process. `json` is the last line of its results, if `--json` is among the words. */
export async function command(
  words: readonly string[],
  environment: Readonly<Record<string, string>> = {},
): Promise<Said> {
  const [results, said]: [string[], string[]] = [[], []];
  const exitCode = await main(words, {
    result: (line) => void results.push(line),
    words: (line) => void said.push(line),
    bytes: async () => {},
    nowMs: () => performance.now(),
    environment,
    interrupted: new AbortController().signal,
  });
  const json = words.includes('--json') ? (JSON.parse(results.at(-1) ?? '{}') as Json) : {};
  return { exitCode, out: results.join('\n'), words: said.join('\n'), json };
}

export const readJson = (file: string): Json => JSON.parse(readFileSync(file, 'utf8')) as Json;

const scheme = schemeOf(primitivesNode, 'ed25519');
const secretOf = (node: string): Uint8Array => primitivesNode.hash('SHA256', new TextEncoder().encode(node));
const token = 'the-token-of-this-test';

type Final = { readonly block: Block; readonly certificate: Certificate; readonly ledger: Ledger };
type Name = keyof OperationResults;

export class ServedLedger {
  readonly folder = temporaryFolder();
  readonly finals: Final[] = [];
  readonly mempool: Transaction[] = [];
  /** Whether a submitted transaction is finalized at once. */
  isLive = true;
  oldestBlock = 1;
  /** The secret of the key that the node offers for registration. */
  voteSecret = secretOf('validator-00');
  /** Changes the results of an operation. */
  forgeries: { [Asked in Name]?: (result: OperationResults[Asked]) => unknown } = {};
  #genesis!: Ledger;
  #address = '';

  static async open(...set: readonly string[]): Promise<ServedLedger> {
    const served = new ServedLedger();
    await served.#open(set);
    return served;
  }

  async #open(set: readonly string[]): Promise<void> {
    await this.offline(
      'init',
      '--account',
      'alice',
      '--account',
      'bob=500',
      ...set.flatMap((one) => ['--set', `ledger.${one}`]),
    );
    const loaded = await loadScenario({ file: this.file('chain.yaml'), overrides: [], systems });
    if (loaded.kind === 'refused') throw new Error(loaded.problems[0]!.message);
    const plan = planOf(ledgerOptionsOf(loaded.scenario.sections), {});
    const vote = (name: string): string => toHex(scheme.publicKey(secretOf(name)));
    this.#genesis = genesisOf(plan, { account: (name) => plan.keys[name]!.account, vote });
    this.finalize();
    writeFileSync(this.file('token'), token, { mode: 0o600 });
    const operations = { definitions: chainOperations, operate: this.operate };
    const server = await serveControl({} as ControlledNode, {
      host: '127.0.0.1',
      port: 0,
      token,
      work: trainingWork,
      operations,
    });
    onTestFinished(() => server.close());
    this.#address = server.address;
  }

  readonly operate = async (name: string, input: ValueMap) => {
    const result = this.#answer(name as Name, input as never);
    if (typeof result === 'string') return { declined: result };
    return { result: ((await this.forgeries[name as Name]?.(result as never)) ?? result) as Value };
  };

  readonly file = (name: string): string => join(this.folder, name);
  readonly offline = (...words: readonly string[]): Promise<Said> =>
    command(['chain', ...words], { ORRERY_CHAIN: this.folder });
  readonly inWords = (...words: readonly string[]): Promise<Said> =>
    this.offline(...words, '--node', this.#address, '--token-file', this.file('token'));
  readonly chain = (...words: readonly string[]): Promise<Said> => this.inWords(...words, '--json');

  get address(): string {
    return this.#address;
  }

  get tip(): Ledger {
    return this.finals.at(-1)?.ledger ?? this.#genesis;
  }

  get id(): string {
    return this.#genesis.digest;
  }

  certificateOf(set: ValidatorSet, digest: string, view: number, signers: readonly number[] = [0, 1, 2]): Certificate {
    const ballot = { vote: 'finalize', epoch: set.epoch, view, parent: 0, digest } as const;
    const signatures = signers.map((signer) =>
      scheme.sign(secretOf(set.members[signer]!.node), ballotBytes(this.id, ballot)),
    );
    return { ballot, signers: bitmapOf(set, signers), signatures };
  }

  finalize(count: number = 1): void {
    for (let made = 0; made < count; made += 1) {
      const { tip } = this;
      const view = tip.header.epoch === tip.set.epoch ? tip.header.view + 1 : 1;
      const { block, executed } = buildBlock(tip, view, this.mempool.splice(0), []);
      this.finals.push({
        block,
        ledger: executed,
        certificate: this.certificateOf(tip.set, executed.digest, view, [0, 1, 2, 3]),
      });
    }
  }

  #submit(transaction: Transaction): Value {
    const isSigned = signatureChecksOf(this.id, transaction).every((check) =>
      passesCheck(primitivesNode, 'ed25519', check),
    );
    const refusal = isSigned
      ? (pauseRefusal(this.tip, transaction) ?? admissionRefusal(this.tip, transaction))
      : 'badSignature';
    if (refusal !== undefined) return refusal;
    if (this.mempool.some((one) => transactionId(one) === transactionId(transaction))) return 'duplicate';
    this.mempool.push(transaction);
    if (this.isLive) this.finalize();
    return { id: transactionId(transaction) };
  }

  #answer(
    name: Name,
    input: { account: string; height: number; key: string; start: string; epoch: number; transaction: Transaction },
  ): Value {
    const [{ header, digest, state, set }, chain, node] = [this.tip, this.id, 'validator-00'];
    const { height, epoch, view } = header;
    switch (name) {
      case 'chain.status':
        return {
          node,
          chain,
          signatures: 'ed25519',
          standing: 'voting',
          height,
          digest,
          epoch,
          view,
          leader: node,
          validators: set.members.length,
          oldestBlock: this.oldestBlock,
          mempool: this.mempool.length,
          ...pausesOf(header),
        };
      case 'chain.block':
      case 'chain.anyBlock': {
        const final = this.finals[input.height - 1];
        if (input.height < this.oldestBlock) return 'pruned';
        if (final === undefined) return 'notFinal';
        const result = { block: final.block, certificate: final.certificate };
        return makeValidator(chainOperations[name].result, 'refused')(result) ? result : 'laterActions';
      }
      case 'chain.prove': {
        const { key } = input;
        return {
          header,
          certificate: this.finals.at(-1)!.certificate,
          key,
          value: valueAt(state, key) ?? null,
          proof: prove(state, key),
        };
      }
      case 'chain.entries': {
        const { start } = input;
        return { header, certificate: this.finals.at(-1)!.certificate, start, ...partAt(state, start) };
      }
      case 'chain.handover': {
        const final = this.finals.find(({ block }) => block.header.epoch === input.epoch && block.header.next !== null);
        return final === undefined
          ? 'notFinal'
          : { header: final.block.header, certificate: final.certificate, next: final.ledger.set };
      }
      case 'chain.checkpoint':
        return { chain, height, digest, set };
      case 'chain.possession': {
        const key = toHex(scheme.publicKey(this.voteSecret));
        return { node, key, proof: scheme.sign(this.voteSecret, possessionBytes(chain, input.account, key)) };
      }
      case 'chain.submit':
        return this.#submit(input.transaction);
      default:
        return 'unknownOperation';
    }
  }
}
