/**
 * The server of a secure sum. It has no secrets, and runs in a vault (kernel/vault.ts) only to use the vault's
 * cryptography.
 *
 * `openSum` and three `closeStep` lead to a public transcript. With it, any node can add masked vectors (`addMasked`),
 * and any server can finish the sum: `openUnmasking` and two `closeStep` lead to the totals.
 */
import type { ActContext } from '../../../crypto/acts.ts';
import { keyBytes } from '../../../crypto/primitives.ts';
import { decode, encode } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { TaskContext } from '../../../kernel/node/tasks.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import {
  contextOf,
  digestOfSum,
  isSignedAdvert,
  readAdvert,
  maskingSchemeOf,
  sealedShareBytes,
  survivorsStatement,
  writeSurvivors,
  writeTable,
} from './bodies.ts';
import type { SumPlace, SumStep } from './messages.ts';
import type { SecureSumOptions } from './options.ts';
import { formSumGroups, shareHoldersOf, isSumQuorum, seatsOf, type SumGroup, type Sum } from './rules.ts';
import type { BySeat } from './scheme.ts';
import { addWords, bytesOfWords, wordBytes, viewAsWords } from './words.ts';

export type Bodies = { readonly [client: NodeId]: BlobRef };

/** The masked vectors of the survivors, added up in parts. */
export type MaskedSum = { readonly survivors: readonly NodeId[]; readonly parts: readonly BlobRef[] };

/** A step under way: the body of the request to each client. */
export type Serving = SumPlace & { readonly transcript: BlobRef; readonly asked: Bodies; readonly masked?: MaskedSum };

export type GroupTotal = {
  readonly group: number;
  readonly survivors: readonly NodeId[];
  readonly total: BigUint64Array;
};

export type SumStepResult =
  | { readonly kind: 'serving'; readonly serving: Serving }
  /** These clients can mask a vector. */
  | { readonly kind: 'prepared'; readonly transcript: BlobRef; readonly clients: readonly NodeId[] }
  /** `misfits` counts the groups that stay masked because their shares do not fit. */
  | { readonly kind: 'unmasked'; readonly totals: readonly GroupTotal[]; readonly misfits: number }
  | { readonly kind: 'belowThreshold' };

type Rows = readonly (readonly [seat: number, bytes: Uint8Array])[];
/**
 * For each group: the context of its signatures, and the adverts of its clients; after `shares`, only of those that
 * dealt.
 */
type Transcript = {
  readonly sum: Sum;
  readonly groups: readonly { readonly context: Uint8Array; readonly adverts: Rows }[];
};

/** Decodes a transcript without validating it, because only servers write transcripts. */
const readTranscript = (blobs: TaskContext, ref: BlobRef): Transcript => decode(blobs.read(ref)) as Transcript;

const toAll = ({ members }: SumGroup, seats: Iterable<number>, body: BlobRef): [NodeId, BlobRef][] =>
  Array.from(seats, (seat) => [members[seat]!, body]);

function serve(
  { round, attempt }: Sum,
  step: SumStep,
  asked: [NodeId, BlobRef][],
  rest: Omit<Serving, keyof SumPlace | 'asked'>,
): SumStepResult {
  if (asked.length === 0) return { kind: 'belowThreshold' };
  return { kind: 'serving', serving: { round, attempt, step, asked: Object.fromEntries(asked), ...rest } };
}

/** Begins a sum: asks the clients of each group that is large enough for their keys. */
export function openSum(options: SecureSumOptions, sum: Sum, { blobs }: ActContext): SumStepResult {
  const body = blobs.write(encode(sum));
  const viable = formSumGroups(options, sum).filter((group) => isSumQuorum(group, [...group.members.keys()]));
  const asked = viable.flatMap((group) => toAll(group, group.members.keys(), body));
  return serve(sum, 'keys', asked, { transcript: blobs.write(encode({ sum, groups: [] })) });
}

/** The sums of masked vectors, one for each group. Vectors must have the length of the sum. */
export function addMasked(
  options: SecureSumOptions,
  transcript: BlobRef,
  vectors: Bodies,
  blobs: TaskContext,
): BlobRef {
  const { sum } = readTranscript(blobs, transcript);
  const sums = new BigUint64Array(options.groups * sum.length);
  for (const [index, { members }] of formSumGroups(options, sum).entries()) {
    for (const member of members) {
      if (member in vectors) addWords(sums.subarray(index * sum.length), viewAsWords(blobs.read(vectors[member]!)));
    }
  }
  return blobs.write(bytesOfWords(sums));
}

/** Begins to unmask a sum: asks the survivors of each group that still has a quorum to confirm their list. */
export function openUnmasking(
  options: SecureSumOptions,
  transcript: BlobRef,
  masked: MaskedSum,
  { blobs }: ActContext,
): SumStepResult {
  const { sum, groups } = readTranscript(blobs, transcript);
  if (masked.parts.some(({ bytes }) => bytes !== options.groups * sum.length * wordBytes)) {
    return { kind: 'belowThreshold' };
  }
  const asked = formSumGroups(options, sum).flatMap((group, index) => {
    const seats = seatsOf(group, masked.survivors);
    const dealers = new Map(groups[index]?.adverts);
    // Nothing can unmask the vector of a client that dealt no shares.
    if (!seats.every((seat) => dealers.has(seat))) return [];
    return isSumQuorum(group, seats) ? toAll(group, seats, blobs.write(writeSurvivors(seats))) : [];
  });
  return serve(sum, 'confirm', asked, { transcript, masked });
}

/** One group at the end of a step. */
interface Closing {
  readonly group: SumGroup;
  readonly context: Uint8Array;
  readonly adverts: BySeat<Uint8Array>;
  readonly survivors: readonly number[];
  /** The answers that pass a test; none if those are no quorum. */
  answers(isValid: (bytes: Uint8Array, seat: number) => boolean): BySeat<Uint8Array>;
}

type Published = Transcript['groups'][number] & { readonly asked: [NodeId, BlobRef][] };

function publishKeys({ group, answers }: Closing, sumDigest: Uint8Array, vault: ActContext): Published {
  const probe = new Uint8Array(keyBytes).fill(1);
  const adverts = answers((bytes, seat) => {
    if (!isSignedAdvert(vault, sumDigest, group.members[seat]!, bytes)) return false;
    const { cipherKey, maskKey } = readAdvert(bytes);
    return [cipherKey, maskKey].every((key) => vault.primitives.agree(probe, key) !== undefined);
  });
  const table = writeTable(adverts);
  return {
    context: contextOf(vault, sumDigest, table),
    adverts: [...adverts],
    asked: toAll(group, adverts.keys(), vault.blobs.write(table)),
  };
}

function routeShares(
  { group, context, adverts, answers }: Closing,
  options: SecureSumOptions,
  { blobs }: ActContext,
): Published {
  const size = sealedShareBytes(options, group);
  const holders = (dealer: number): number[] => shareHoldersOf(group, dealer).filter((seat) => adverts.has(seat));
  const dealt = answers((bytes, seat) => bytes.length === size * holders(seat).length);
  const inboxes = new Map([...dealt.keys()].map((seat) => [seat, new Map<number, Uint8Array>()]));
  for (const [dealer, bytes] of dealt) {
    for (const [index, holder] of holders(dealer).entries()) {
      inboxes.get(holder)?.set(dealer, bytes.subarray(index * size, (index + 1) * size));
    }
  }
  const asked = Array.from(inboxes, ([seat, inbox]): [NodeId, BlobRef] => [
    group.members[seat]!,
    blobs.write(writeTable(inbox)),
  ]);
  return { context, adverts: [...adverts].filter(([seat]) => dealt.has(seat)), asked };
}

function spreadSignatures(
  { group, context, survivors, answers }: Closing,
  { signatures, blobs }: ActContext,
): [NodeId, BlobRef][] {
  const statement = survivorsStatement(context, survivors);
  const signed = answers((bytes, seat) => signatures.verify(group.members[seat]!, statement, bytes));
  return toAll(group, signed.keys(), blobs.write(writeTable(signed)));
}

function unmask(
  closings: readonly Closing[],
  options: SecureSumOptions,
  { parts }: MaskedSum,
  vault: ActContext,
): SumStepResult {
  const totals: GroupTotal[] = [];
  let misfits = 0;
  for (const [index, { group, adverts, survivors, answers }] of closings.entries()) {
    const revealed = answers(() => true);
    if (revealed.size === 0) continue;
    const total = new BigUint64Array(group.length);
    const bytes = group.length * wordBytes;
    for (const part of parts) {
      addWords(total, viewAsWords(vault.blobs.read(part).subarray(index * bytes, (index + 1) * bytes)));
    }
    const dealers = new Map(Array.from(adverts, ([seat, advert]) => [seat, readAdvert(advert)]));
    if (maskingSchemeOf(options).unmask(vault.primitives, group, { dealers, survivors, revealed }, total)) {
      totals.push({ group: index, survivors: survivors.map((seat) => group.members[seat]!), total });
    } else misfits += 1;
  }
  return totals.length + misfits === 0 ? { kind: 'belowThreshold' } : { kind: 'unmasked', totals, misfits };
}

/** Goes on with the clients that have answered. A group in which those are no quorum ends here. */
export function closeStep(
  options: SecureSumOptions,
  serving: Serving,
  bodies: Bodies,
  vault: ActContext,
): SumStepResult {
  const { step, transcript, asked, masked = { survivors: [], parts: [] } } = serving;
  const { sum, groups } = readTranscript(vault.blobs, transcript);
  const closings = formSumGroups(options, sum).map((group, index): Closing => ({
    group,
    context: groups[index]?.context ?? new Uint8Array(0),
    adverts: new Map(groups[index]?.adverts),
    survivors: seatsOf(group, masked.survivors),
    answers(isValid) {
      const seats = seatsOf(
        group,
        Object.keys(bodies).filter((client) => client in asked),
      );
      const valid = seats
        .map((seat) => [seat, vault.blobs.read(bodies[group.members[seat]!]!)] as const)
        .filter(([seat, bytes]) => isValid(bytes, seat));
      return new Map(
        isSumQuorum(
          group,
          valid.map(([seat]) => seat),
        )
          ? valid
          : [],
      );
    },
  }));
  if (step === 'unmask') return unmask(closings, options, masked, vault);
  if (step === 'confirm') {
    return serve(
      sum,
      'unmask',
      closings.flatMap((one) => spreadSignatures(one, vault)),
      { transcript, masked },
    );
  }
  if (step === 'deliver') {
    const clients = closings.flatMap(({ group, answers }) =>
      Array.from(answers(() => true).keys(), (seat) => group.members[seat]!),
    );
    return clients.length === 0 ? { kind: 'belowThreshold' } : { kind: 'prepared', transcript, clients };
  }
  const sumDigest = digestOfSum(vault, options, sum);
  const published = closings.map((one) =>
    step === 'keys' ? publishKeys(one, sumDigest, vault) : routeShares(one, options, vault),
  );
  const next = vault.blobs.write(
    encode({ sum, groups: published.map(({ context, adverts }) => ({ context, adverts })) }),
  );
  return serve(
    sum,
    step === 'keys' ? 'shares' : 'deliver',
    published.flatMap((one) => one.asked),
    { transcript: next },
  );
}
