/**
 * The acts by which the leader of a committee serves as the server of a round's secure sum (../secure-sum/server.ts).
 * An *act* is a function that runs inside a node's vault (kernel/vault.ts).
 */
import { defineAct, type AnyAct } from '../../../crypto/acts.ts';
import { inIdOrder, type NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { isWeightedTotal } from '../../../ml/privacy/contribution.ts';
import { poissonSample } from '../../../ml/privacy/samplers.ts';
import { selectedLists } from '../round-commit/worker-lists.ts';
import type { SecureSumOptions } from '../secure-sum/options.ts';
import type { Sum } from '../secure-sum/rules.ts';
import {
  closeStep,
  openSum,
  openUnmasking,
  type Bodies,
  type MaskedSum,
  type Serving,
  type SumStepResult,
} from '../secure-sum/server.ts';
import { integersOfWords } from '../secure-sum/words.ts';

/** `total` holds binary64 integers. */
export type UnmaskedTotal = { readonly survivors: readonly NodeId[]; readonly total: BlobRef };

export type SumProgress =
  | Exclude<SumStepResult, { kind: 'prepared' | 'unmasked' }>
  /** `list` names the workers that can mask, as that of a selection does. */
  | { readonly kind: 'prepared'; readonly transcript: BlobRef; readonly list: BlobRef; readonly count: number }
  /** `spoilt` counts the groups whose total no honest workers can have made. */
  | {
      readonly kind: 'unmasked';
      readonly totals: readonly UnmaskedTotal[];
      readonly misfits: number;
      readonly spoilt: number;
    };

type Options = { readonly options: SecureSumOptions };

type Inviting = Options & { readonly sum: Sum; readonly rate: number };

/** Invites each of the sum's clients independently, by the vault's entropy. */
export const inviteWorkers = defineAct('privacy/invite', ({ options, sum, rate }: Inviting, vault): SumProgress => {
  const clients =
    rate === 1
      ? sum.clients
      : poissonSample(sum.clients.length, rate, vault.random).map((index) => sum.clients[index]!);
  return openSum(options, { ...sum, clients }, vault) as SumProgress;
});

export const beginUnmasking = defineAct(
  'privacy/begin-unmasking',
  (
    { options, transcript, masked }: Options & { readonly transcript: BlobRef; readonly masked: MaskedSum },
    vault,
  ): SumProgress => openUnmasking(options, transcript, masked, vault) as SumProgress,
);

type Closing = Options & {
  readonly serving: Serving;
  readonly answers: Bodies;
  readonly isWeighted: boolean;
  readonly samplesUnit?: number;
};

export const finishStep = defineAct(
  'privacy/finish-step',
  ({ options, serving, answers, isWeighted, samplesUnit }: Closing, vault): SumProgress => {
    const result = closeStep(options, serving, answers, vault);
    if (result.kind === 'prepared') {
      const rows = inIdOrder(result.clients).map((worker) => ({ worker }));
      const { list } = selectedLists.write.run({ rows }, vault.blobs) as { list: BlobRef };
      return { kind: 'prepared', transcript: result.transcript, list, count: rows.length };
    }
    if (result.kind !== 'unmasked') return result;
    const totals = result.totals.flatMap(({ survivors, total }) => {
      const integers = integersOfWords(total);
      if (integers === undefined || (isWeighted && !isWeightedTotal(integers, samplesUnit))) return [];
      return [{ survivors, total: vault.blobs.write(new Uint8Array(integers.buffer)) }];
    });
    return { ...result, totals, spoilt: result.totals.length - totals.length };
  },
);

export const leaderActs: readonly AnyAct[] = [inviteWorkers, beginUnmasking, finishStep];
