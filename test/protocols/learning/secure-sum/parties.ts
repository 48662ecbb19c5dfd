/** The clients and the server of secure sums, each with a real vault. */
import * as Schema from 'effect/Schema';
import { defineAct, type ActContext } from '../../../../src/crypto/acts.ts';
import type { Primitives } from '../../../../src/crypto/primitives.ts';
import { scenarioSignatures } from '../../../../src/crypto/scenario-keys.ts';
import { standInPrimitives } from '../../../../src/crypto/stand-in-primitives.ts';
import { Vault } from '../../../../src/crypto/vault.ts';
import { blobsForActs, seededBytes } from '../../../../src/host/vault-ports.ts';
import { numberedKey, seedKey } from '../../../../src/kernel/draws.ts';
import { makeNodeId } from '../../../../src/kernel/ids.ts';
import { BlobStore, type BlobRef } from '../../../../src/kernel/storage/blobs.ts';
import type { VaultCall } from '../../../../src/kernel/vault.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import {
  answerSumRequest,
  maskVector,
  type ClientAnswer,
} from '../../../../src/protocols/learning/secure-sum/client.ts';
import type { SumStep } from '../../../../src/protocols/learning/secure-sum/messages.ts';
import {
  prepareSecureSum,
  RawSecureSumOptions,
  type SecureSumOptions,
} from '../../../../src/protocols/learning/secure-sum/options.ts';
import { formSumGroups, type SumGroup, type Sum } from '../../../../src/protocols/learning/secure-sum/rules.ts';
import {
  addMasked,
  closeStep,
  openSum,
  openUnmasking,
  type Bodies,
  type Serving,
  type SumStepResult,
} from '../../../../src/protocols/learning/secure-sum/server.ts';
import { integersOfWords, wordsOfIntegers } from '../../../../src/protocols/learning/secure-sum/words.ts';

export const protocols = ['secagg', 'secagg+', 'lightsecagg'] as const;
export const stages = ['keys', 'shares', 'deliver', 'mask', 'confirm', 'unmask'] as const;
export type Stage = (typeof stages)[number];
export type Words = typeof RawSecureSumOptions.Encoded;

export const optionsOf = (words: Words, clients: number, length?: number): SecureSumOptions =>
  prepareSecureSum(Schema.decodeUnknownSync(RawSecureSumOptions)(words), clients, clients, length);

export const workers = (count: number): string[] =>
  Array.from({ length: count }, (_, index) => makeNodeId('worker', index));

const mask = defineAct('test/mask', ({ round, vector }: { round: number; vector: readonly number[] }, vault) =>
  maskVector(vault, round, wordsOfIntegers(Float64Array.from(vector))),
);

export interface Setup {
  readonly length?: number;
  readonly primitives?: Primitives;
  readonly seed?: number;
  /** The number of clients that the options are made for. */
  readonly planned?: number;
}

export interface Conduct {
  /** The clients that answer nothing from a stage on. */
  readonly drops?: { readonly [stage in Stage]?: readonly string[] };
  /** The sum stops before this stage. */
  readonly until?: Stage;
  readonly alterAnswer?: (stage: Stage, client: string, bytes: Uint8Array) => Uint8Array;
}

export const altering = (at: Stage, liars: readonly string[], alter: (bytes: Uint8Array) => Uint8Array): Conduct => ({
  alterAnswer: (stage, client, bytes) => (stage === at && liars.includes(client) ? alter(bytes) : bytes),
});

/** A string is the reason of a refusal. */
type Answer = ClientAnswer | BlobRef | string;

export class Parties {
  readonly options: SecureSumOptions;
  readonly blobs = new BlobStore(sha256Node);
  readonly vaults = new Map<string, Vault>();
  readonly answers: { [stage in Stage]?: Bodies } = {};
  readonly asked: { [stage in Stage]?: Bodies } = {};
  readonly refusals: string[] = [];
  sum: Sum;
  training = 1;
  transcript: BlobRef | undefined;
  /** The reason with which writes to disks fail. */
  diskFault: string | undefined;

  constructor(
    words: Words,
    count: number,
    { length = 5, primitives = standInPrimitives, seed = 1, planned = count }: Setup = {},
  ) {
    this.options = optionsOf(words, planned);
    this.sum = { round: 3, attempt: 2, clients: workers(count), length, about: { model: 'a' } };
    let draws = 0;
    for (const node of [...this.sum.clients, 'aggregator-00']) {
      this.vaults.set(
        node,
        new Vault(
          { name: 'party', acts: [answerSumRequest, mask] },
          {
            primitives,
            blobs: blobsForActs(this.blobs),
            signatures: scenarioSignatures(primitives, node),
            write: () => this.diskFault,
            random: (bytes) => seededBytes(numberedKey(seedKey(seed, 0), (draws += 1)), bytes),
          },
        ),
      );
    }
  }

  get group(): SumGroup {
    return formSumGroups(this.options, this.sum)[0]!;
  }

  at(seat: number): string {
    return this.group.members[seat]!;
  }

  /** Forty of them add up to within 2^17 of ±2^53 in the first two places. */
  vectorOf(client: string): number[] {
    const index = this.sum.clients.indexOf(client);
    const large = Math.floor(Number.MAX_SAFE_INTEGER / Math.max(40, this.sum.clients.length)) - 7 * index;
    return Array.from(
      { length: this.sum.length },
      (_, place) => [large, -large][place] ?? (index + 1) * place * (place % 2 ? -1 : 1e9),
    );
  }

  totalOf(clients: readonly string[]): number[] {
    const vectors = clients.map((client) => this.vectorOf(client));
    return vectors[0]!.map((_, place) => Number(vectors.reduce((sum, vector) => sum + BigInt(vector[place]!), 0n)));
  }

  as<Result>(node: string, work: (vault: ActContext) => Result): Result {
    return this.vaults.get(node)!.transact(work);
  }

  #run(client: string, call: VaultCall): unknown {
    const event = this.vaults.get(client)!.run({ type: 'vault', ticket: 0, calls: [call] });
    return event.type === 'vaultDone' ? event.results[0] : event.reason;
  }

  /** The answer, or the reason of the refusal. */
  ask(
    client: string,
    step: SumStep,
    body: Uint8Array | BlobRef,
    { round, attempt }: Pick<Sum, 'round' | 'attempt'> = this.sum,
  ) {
    const request = {
      kind: 'SumAsked',
      round,
      attempt,
      step,
      body: body instanceof Uint8Array ? this.blobs.put(body) : body,
    } as const;
    const input = { options: this.options, self: client, length: this.sum.length, request, training: this.training };
    return this.#run(client, answerSumRequest.call(input)) as ClientAnswer | string;
  }

  bytesOf(answer: Answer): Uint8Array {
    if (typeof answer === 'string') throw new Error(`refused: ${answer}`);
    return this.blobs.get('body' in answer ? answer.body : answer);
  }

  mask(client: string, round = this.sum.round): BlobRef | string {
    return this.#run(client, mask.call({ round, vector: this.vectorOf(client) })) as BlobRef | string;
  }

  #collect(stage: Stage, clients: readonly string[], conduct: Conduct, answer: (client: string) => Answer): Bodies {
    const gone = new Set(
      stages.slice(0, stages.indexOf(stage) + 1).flatMap((earlier) => conduct.drops?.[earlier] ?? []),
    );
    const bodies: Record<string, BlobRef> = {};
    for (const client of clients.filter((one) => !gone.has(one))) {
      const given = answer(client);
      if (typeof given === 'string') this.refusals.push(given);
      else {
        bodies[client] = this.blobs.put(
          conduct.alterAnswer?.(stage, client, this.bytesOf(given)) ?? this.bytesOf(given),
        );
      }
    }
    return (this.answers[stage] = bodies);
  }

  #serve(serving: Serving, conduct: Conduct): SumStepResult {
    const { step, asked } = serving;
    const bodies = this.#collect(step, Object.keys(asked), conduct, (client) => this.ask(client, step, asked[client]!));
    return this.as('aggregator-00', (vault) => closeStep(this.options, serving, bodies, vault));
  }

  /** The masked vectors are added up in two parts. */
  #gather({ transcript, clients }: Extract<SumStepResult, { kind: 'prepared' }>, conduct: Conduct): SumStepResult {
    const vectors = Object.entries(this.#collect('mask', clients, conduct, (client) => this.mask(client)));
    return this.as('aggregator-00', (vault) => {
      const parts = [vectors.slice(0, 2), vectors.slice(2)].map((some) =>
        addMasked(this.options, transcript, Object.fromEntries(some), vault.blobs),
      );
      return openUnmasking(this.options, transcript, { survivors: vectors.map(([client]) => client), parts }, vault);
    });
  }

  /** Runs the sum with an honest server. */
  run(conduct: Conduct = {}): SumStepResult {
    let result = this.as('aggregator-00', (vault) => openSum(this.options, this.sum, vault));
    while (result.kind === 'serving' || result.kind === 'prepared') {
      if (result.kind === 'serving') this.asked[result.serving.step] = result.serving.asked;
      else this.transcript = result.transcript;
      if (conduct.until === (result.kind === 'serving' ? result.serving.step : 'mask')) break;
      result = result.kind === 'serving' ? this.#serve(result.serving, conduct) : this.#gather(result, conduct);
    }
    return result;
  }
}

/** The totals as integers, with their survivors in order. */
export function totalsOf(result: SumStepResult): { survivors: string[]; total: number[] | undefined }[] {
  if (result.kind !== 'unmasked') return [];
  return result.totals.map(({ survivors, total }) => {
    const integers = integersOfWords(total);
    return { survivors: survivors.toSorted(), total: integers && [...integers] };
  });
}
