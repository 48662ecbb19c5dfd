/**
 * The acts by which a worker encrypts (*seals*) and decrypts (*opens*) personal rows, charges privacy budgets, and
 * masks its update. An *act* is a function that runs inside a node's vault (kernel/vault.ts).
 */
import { ActRefused, defineAct, type ActContext, type AnyAct } from '../../../crypto/acts.ts';
import { decode, encode } from '../../../kernel/codec.ts';
import { equalBytes } from '../../../kernel/encoding/bytes.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { Micros } from '../../../kernel/time.ts';
import {
  DatasetRefused,
  decodeDataset,
  encodeDataset,
  selectSamples,
  withSalt,
  type Dataset,
} from '../../../ml/data/dataset.ts';
import { groupRowsByPerson } from '../../../ml/data/splits.ts';
import { floatsOfBytes } from '../../../ml/floats.ts';
import { UpdateRefused } from '../../../ml/merging/merge.ts';
import type { SumLayout } from '../../../ml/merging/wide-sums.ts';
import { quadraticSamplesPerWorker } from '../../../ml/models/quadratic.ts';
import { clearRanges, type Range } from '../../../ml/models/tensor-kinds.ts';
import { clipRange } from '../../../ml/privacy/adaptive-clipping.ts';
import {
  contributionLengthOf,
  encodeClipped,
  encodeWeighted,
  noiseDeviation,
} from '../../../ml/privacy/contribution.ts';
import { addDiscreteGaussian } from '../../../ml/privacy/samplers.ts';
import { epsilonOf } from '../../personal-data/budget.ts';
import { grantConsent } from '../../personal-data/consent.ts';
import { timestampOf } from '../../personal-data/documents.ts';
import {
  deleteExpired,
  deletePerson,
  enrolPerson,
  exclusions,
  hasPersonalData,
  personsMax,
  readSealedRows,
  revokePerson,
  sealRows,
  writeSealedRows,
  type SealedRows,
} from '../../personal-data/store.ts';
import { joinPersons, mostSpent, openPersons, storeCharges, type OpenedPerson } from '../learner/persons.ts';
import { answerSumRequest, requireMaskableSum, maskVector, sumRefusals } from '../secure-sum/client.ts';
import type { Sum } from '../secure-sum/rules.ts';
import { wordsOfIntegers } from '../secure-sum/words.ts';
import { countQuorum } from '../training/rules.ts';
import { drawNoiseSeed, expandSeed } from './entropy.ts';
import { chargeOf, withEarlierRounds, type ConsentOptions, type PrivacyOptions } from './options.ts';
import { chargedSiteAccount, siteAccountHandle, siteAccountIn, siteRefusals, type SiteUse } from './site-budget.ts';

const refusals: Readonly<Record<string, string>> = {
  ...sumRefusals,
  ...exclusions,
  ...siteRefusals,
  noRows: 'no rows are enrolled at this worker (a simulated run needs `rows: dealt`), or they have too many persons',
  unfitRows: "the persons' rows are damaged or differ in their layout",
  unfitUpdate:
    'the update has numbers that are not finite, or too large to be summed, as under too high a learning rate',
  otherModel: 'the sum was opened for another model',
  laterFormat: 'a later version of Orrery wrote the vault',
};

/** The reason of a refusal of these acts, as the aggregators are told it. */
export const describeActRefusal = (reason: string): string =>
  `${refusals[reason] ?? `the vault refused (${reason})`}, so nothing is released`;

/** Whether a worker has given this reason because it restarted within a round. It can take part in the next one. */
export const isRestartRefusal = (description: string): boolean =>
  ['unknownSum', 'alreadyMasked'].some((reason) => describeActRefusal(reason) === description);

function refusing<Result>(reason: string, work: () => Result): Result {
  try {
    return work();
  } catch (error) {
    throw error instanceof DatasetRefused || error instanceof UpdateRefused ? new ActRefused(reason) : error;
  }
}

// Personal rows. Observations name a person by their place among the sealed rows, so that journals hold no subjects.

export type ConsentContext = {
  readonly node: NodeId;
  readonly consent: ConsentOptions;
  readonly privacy: PrivacyOptions | null;
  readonly atUs: Micros;
};
export type Holding = ConsentContext & { readonly rows: BlobRef | null };

const dayUs = 86_400_000_000;
const none = new Uint8Array(0);

type Sealing = ConsentContext & { readonly shard: BlobRef | null };

/** The rows of each person of a dealt shard. The persons that its table names take the place of made-up ones. */
function divideShard(data: Dataset | null, { rowsPerPerson }: ConsentOptions): number[][] {
  const count = data?.labels.length ?? quadraticSamplesPerWorker;
  const madeUp = Uint32Array.from({ length: count }, (_, row) => Math.floor(row / (rowsPerPerson ?? count)));
  return groupRowsByPerson(rowsPerPerson === undefined ? madeUp : (data?.persons ?? madeUp));
}

/** Pairs of a subject and their encoded rows. Under `consent.tables` the shard is that list; others are divided. */
function personsIn({ node, shard, consent }: Sealing, vault: ActContext): (readonly [string, Uint8Array])[] {
  if (consent.tables !== undefined) return decode(vault.blobs.read(shard!)) as [string, Uint8Array][];
  const data = shard && refusing('unfitRows', () => decodeDataset(vault.blobs.read(shard), 'shard'));
  return divideShard(data, consent).map((indices, place) => [
    `${node}.person-${place}`,
    data ? encodeDataset(selectSamples(data, indices)) : none,
  ]);
}

/** Gives the blob of a dealt shard's sealed rows. Only the first call enrols its persons, with made-up consents. */
export const sealShard = defineAct('privacy/seal-shard', (input: Sealing, vault): BlobRef => {
  const { node, privacy, atUs } = input;
  const { purpose, dataProduct, retention: retentionUs = 365 * dayUs } = input.consent;
  const persons = personsIn(input, vault);
  if (persons.length > personsMax) throw new ActRefused('noRows');
  const isNew = !hasPersonalData(vault);
  const limit = privacy && { epsilon: privacy.epsilon, delta: privacy.delta };
  const paid = privacy === null ? [] : withEarlierRounds(privacy, persons.length, []);
  // A day earlier, because a simulated clock may jump back.
  const retention = { from: timestampOf(atUs - dayUs), until: timestampOf(atUs + retentionUs) };
  const sealed = persons.map(([subject, rows]): SealedRows => {
    const person = { subject, dataProduct };
    if (isNew) enrolPerson(vault, node, grantConsent({ ...person, purpose, retention }), limit, paid);
    return sealRows(vault, person, rows) ?? { ...person, nonce: none, sealed: none };
  });
  return vault.blobs.write(writeSealedRows(sealed));
});

function sealedRowsOf({ rows }: Holding, vault: ActContext): readonly SealedRows[] {
  if (rows === null) throw new ActRefused('noRows');
  const sealed = readSealedRows(vault.blobs.read(rows));
  if (sealed === undefined) throw new ActRefused('damagedRows');
  if (!hasPersonalData(vault)) throw new ActRefused('deleted');
  return sealed;
}

export type Withdrawn = { readonly revoked: readonly number[]; readonly deleted: readonly number[] };

const withdrawing = defineAct('privacy/withdraw', (input: Holding & { readonly round: number }, vault): Withdrawn => {
  const {
    node,
    round,
    consent: { withdrawals = [] },
  } = input;
  const sealed = sealedRowsOf(input, vault);
  const at = timestampOf(input.atUs);
  const due = withdrawals.filter(
    (one) => one.round <= round && one.persons > 0 && (one.workers?.includes(node) ?? true),
  );
  const expired = deleteExpired(vault, at);
  const revoked: number[] = [];
  const deleted: number[] = [];
  for (const [place, person] of sealed.entries()) {
    const own = due.filter(({ persons }) => place < countQuorum(persons, sealed.length));
    if (own.length > 0 && revokePerson(vault, person, at)) revoked.push(place);
    if (expired.has(person.subject) || (own.some((one) => one.delete) && deletePerson(vault, person.subject, at))) {
      deleted.push(place);
    }
  }
  return { revoked, deleted };
});

/**
 * Carries out the scenario's withdrawals up to a round, and deletes rows whose retention has ended. Gives the persons
 * who are newly revoked or deleted. A deletion also clears the node's tasks, which may hold the person's rows.
 */
export const applyWithdrawals: typeof withdrawing = {
  ...withdrawing,
  clearsCompute: (result) => (result as Withdrawn).deleted.length > 0,
};

/** The persons whose budgets were charged for a worker's local training in one round. */
export type Paid = Pick<OpenedShard, 'persons'>;

/** With `paid`, a training that gave no result is repeated at no cost, by those of its persons who still consent. */
type Opening = Holding & { readonly paid?: Paid };

/** Up to `most` persons that a consent and a budget cover. Without any, it refuses with the most common reason. */
function usablePersons(input: Opening, vault: ActContext, most: number): readonly OpenedPerson[] {
  const { node, privacy } = input;
  const { purpose, dataProduct } = input.consent;
  const sealed = sealedRowsOf(input, vault);
  const use = { purpose, dataProduct, at: timestampOf(input.atUs) };
  const persons = sealed.filter((one) => one.dataProduct === dataProduct).length;
  const payers = input.paid && new Set(input.paid.persons);
  const cost =
    privacy === null || privacy.mock || payers ? null : { charge: chargeOf(privacy, persons), limit: privacy };
  const takes = (_: SealedRows, place: number): boolean => payers?.has(place) ?? true;
  const { opened, excluded } = openPersons(vault, sealed, { ...use, node, takes, cost, personsMax: most });
  if (opened.length === 0) throw new ActRefused([...excluded].sort(([, a], [, b]) => b - a)[0]?.[0] ?? 'noRows');
  return opened;
}

/** Refuses if `openShard` would, and charges nothing. */
export const checkRows = defineAct('privacy/check-rows', (input: Holding, vault): null => {
  usablePersons(input, vault, 1);
  return null;
});

export type OpenedShard = {
  /** Plaintext, and the seed of DP-SGD's sampling and noise. No record or message may name either. */
  readonly shard: BlobRef | null;
  readonly entropy: BlobRef;
  readonly persons: readonly number[];
  readonly rowsOfPersons: readonly number[];
  /** The most that one of them has spent, with this charge; null if nothing was charged. */
  readonly epsilon: number | null;
  /** Set if they had paid already. */
  readonly isRepeated?: true;
};

const saltLabel = new TextEncoder().encode('orrery/shard-salt');

/**
 * Charges one round to every person that can pay it, and decrypts their rows. The charges are on disk before the actor
 * learns of them.
 */
export const openShard = defineAct('privacy/open-shard', (input: Opening, vault): OpenedShard => {
  const usable = usablePersons(input, vault, Infinity);
  storeCharges(vault, usable);
  const budgets = usable.flatMap(({ budget }) => budget ?? []);
  const epsilon = budgets.length === 0 ? null : mostSpent(budgets, input.privacy?.delta);
  const entropy = drawNoiseSeed(vault, input.privacy);
  const charge = { epsilon, ...(input.paid && ({ isRepeated: true } as const)) };
  const common = { persons: usable.map(({ place }) => place), entropy: vault.blobs.write(entropy), ...charge };
  // Persons of the quadratic model have no rows.
  if (usable[0]!.rows.length === 0) return { ...common, shard: null, rowsOfPersons: usable.map(() => 1) };
  return refusing('unfitRows', () => {
    const { data, rowsOfPersons } = joinPersons(usable.map(({ rows }) => rows));
    // Journals keep the shard's digest even after a deletion, so a secret salt stops anyone from testing guessed rows.
    const salt = vault.primitives.mac('SHA256', entropy, saltLabel);
    const shard = vault.blobs.write(withSalt(encodeDataset(data), salt));
    return { ...common, shard, rowsOfPersons };
  });
});

// The data of a site.

/** Refuses if `chargeSite` would, and charges nothing. */
export const checkSite = defineAct('privacy/check-site', (use: SiteUse, vault): null => {
  chargedSiteAccount(vault, use);
  return null;
});

/** `epsilon` is what this training has spent. */
export type ChargedSite = Pick<OpenedShard, 'entropy' | 'epsilon'>;

/** Enters one round into the site's account, which is on disk before the actor learns of it. Null without privacy. */
export const chargeSite = defineAct('privacy/charge-site', (use: SiteUse, vault): ChargedSite | null => {
  const { privacy } = use;
  const account = chargedSiteAccount(vault, use);
  if (!equalBytes(encode(account), encode(siteAccountIn(vault)))) vault.put(siteAccountHandle, account, 'disk');
  if (privacy === null) return null;
  const charges = withEarlierRounds(privacy, 2, account.chargesOfTraining);
  const epsilon = privacy.mock === true ? null : epsilonOf(charges, privacy.delta);
  return { entropy: vault.blobs.write(drawNoiseSeed(vault, privacy)), epsilon };
});

// Masking.

/** A round, and the digests of what the worker was sent to train on. */
export type TrainingBasis = { readonly round: number; readonly model: string; readonly broadcast: string };

/**
 * Refuses a sum that was opened for another model than the worker has trained on. A server that gave each worker
 * another model could make all updates but one zero (Pasquini et al., CCS 2022).
 */
function requireSumOfBasis(
  { round, model, broadcast }: TrainingBasis,
  vault: ActContext,
): ReturnType<typeof requireMaskableSum> {
  const awaiting = requireMaskableSum(vault, round);
  if (awaiting.sum.about['model'] !== model || awaiting.sum.about['broadcast'] !== broadcast) {
    throw new ActRefused('otherModel');
  }
  return awaiting;
}

/** Refuses if an update could not be masked, so that no budget is charged for it. */
export const checkSum = defineAct('privacy/check-sum', (basis: TrainingBasis, vault): null => {
  requireSumOfBasis(basis, vault);
  return null;
});

function noisyContribution(
  delta: Float32Array,
  privacy: PrivacyOptions,
  { about }: Sum,
  honest: number,
  vault: ActContext,
): Float64Array {
  const clip = privacy.countShare === undefined ? privacy.clip : about['clip'];
  if (typeof clip !== 'number' || clip < clipRange.minimum || clip > clipRange.maximum) {
    throw new ActRefused('malformedRequest');
  }
  const contribution = encodeClipped(delta, { ...privacy, clip });
  if (privacy.mock === true) return contribution;
  addDiscreteGaussian(
    contribution,
    noiseDeviation(privacy.noiseMultiplier, honest),
    expandSeed(vault.primitives, drawNoiseSeed(vault, privacy)),
  );
  return contribution;
}

type Masking = TrainingBasis & {
  readonly update: BlobRef;
  readonly samples: number;
  readonly layout: Pick<SumLayout, 'length' | 'wide'> & { readonly samplesUnit?: number };
  readonly privacy: PrivacyOptions | null;
  /** Under DP-FedAvg: coordinates that count as 0, and so take nothing of the clipping norm. */
  readonly unreleased?: readonly Range[];
  /** Under DP-FedAvg: the worker relies on the noise of no other, since a coordinator can admit workers of its own. */
  readonly addsWholeNoise?: boolean;
};

/** Under DP-FedAvg, the fewest honest workers that any unmasked sum can have add the whole noise together. */
export const maskUpdate = defineAct('privacy/mask-update', (input: Masking, vault): BlobRef => {
  const { round, update, samples, layout, privacy, unreleased = [] } = input;
  const { sum, group } = requireSumOfBasis(input, vault);
  // A sum that was open during an upgrade may have another length. The worker then takes part in the next one.
  if (sum.length !== contributionLengthOf(layout, privacy?.mechanism)) throw new ActRefused('unknownSum');
  if (update.bytes !== 4 * layout.length) throw new ActRefused('unfitUpdate');
  const delta = floatsOfBytes(vault.blobs.read(update));
  const contribution = refusing('unfitUpdate', () =>
    privacy?.mechanism === 'dp-fedavg'
      ? noisyContribution(
          clearRanges(delta.slice(), unreleased),
          privacy,
          sum,
          input.addsWholeNoise === true ? 1 : group.threshold - group.colluders,
          vault,
        )
      : encodeWeighted(delta, samples, layout),
  );
  return maskVector(vault, round, wordsOfIntegers(contribution));
});

export const workerActs: readonly AnyAct[] = [
  answerSumRequest,
  sealShard,
  applyWithdrawals,
  checkRows,
  openShard,
  checkSite,
  chargeSite,
  checkSum,
  maskUpdate,
];
