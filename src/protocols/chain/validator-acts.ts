/** What a validator needs its vault for beside signing: it verifies signatures, and writes and reads blobs. */
import * as Schema from 'effect/Schema';
import { ActRefused, defineAct, type ActContext } from '../../crypto/acts.ts';
import { encode, type Value } from '../../kernel/codec.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import { blobReader, readHead, setAfter, trustIn, type OfCopy } from './acts.ts';
import { HeadSchema, isFinalized, type Head } from './heads.ts';
import { blockDigest, BlockSchema, type Block } from './ledger/blocks.ts';
import { entriesOf, rootOf, treeOf } from './ledger/state-tree.ts';
import { evidenceChecksOf, signatureChecksOf } from './ledger/transactions.ts';
import { StateKeySchema } from './messages.ts';
import { isValidCertificate, keyBytesOf, passesCheck } from './simplex/signatures.ts';
import type { HeldVote } from './simplex/tally.ts';
import {
  ballotBytes,
  bitmapOf,
  CertificateSchema,
  quorumIn,
  type Ballot,
  type Certificate,
  type ValidatorSet,
  type Vote,
} from './simplex/votes.ts';

/** An act is about the epoch in which it was asked for. An earlier command of the same step may have ended that. */
function trustFor(vault: ActContext, copy: OfCopy, { epoch }: Ballot): ReturnType<typeof trustIn> {
  const trust = trustIn(vault, copy);
  if (trust.set.epoch !== epoch) throw new ActRefused('otherEpoch');
  return trust;
}

/**
 * `certificate` is null if the valid votes are no quorum. `forgers` signed wrongly, and all other signatures are then
 * verified.
 */
export type Certifying = { readonly certificate: Certificate | null; readonly forgers: readonly number[] };

/** Verifies the votes together, which costs BLS one pairing check, and one by one only if that fails. */
export const certify = defineAct(
  'chain/certify',
  (input: OfCopy & { readonly ballot: Ballot; readonly votes: readonly HeldVote[] }, vault): Certifying => {
    const { ballot, votes } = input;
    const { scheme, chain, set } = trustFor(vault, input, ballot);
    const certificateOf = (some: readonly HeldVote[]): Certificate => ({
      ballot,
      signers: bitmapOf(
        set,
        some.map(({ signer }) => signer),
      ),
      signatures: scheme.combine(some.map(({ signature }) => signature)) ?? [],
    });
    const whole = certificateOf(votes);
    if (isValidCertificate(scheme, chain, set, whole)) return { certificate: whole, forgers: [] };
    const bytes = ballotBytes(chain, ballot);
    const valid = votes.filter(
      (one) => one.isVerified || scheme.verify(keyBytesOf(set.members[one.signer]!), bytes, one.signature),
    );
    const rest = certificateOf(valid);
    const forgers = votes.filter((one) => !valid.includes(one)).map(({ signer }) => signer);
    return { certificate: quorumIn(set, rest) === undefined ? null : rest, forgers };
  },
);

export const checkCertificate = defineAct(
  'chain/check-certificate',
  (input: OfCopy & { readonly certificate: Certificate }, vault) => {
    const { scheme, chain, set } = trustFor(vault, input, input.certificate.ballot);
    return isValidCertificate(scheme, chain, set, input.certificate);
  },
);

export const checkVote = defineAct('chain/check-vote', (input: OfCopy & Vote, vault): boolean => {
  const { scheme, chain, set } = trustFor(vault, input, input.ballot);
  return scheme.verify(keyBytesOf(set.members[input.signer]!), ballotBytes(chain, input.ballot), input.signature);
});

/** Whether all signatures in transactions and evidence are valid. */
export const checkBody = defineAct('chain/check-body', (input: OfCopy & Omit<Block, 'header'>, vault): boolean => {
  const { chain, signatures } = trustIn(vault, input);
  const passes = (check: Parameters<typeof passesCheck>[2]): boolean =>
    passesCheck(vault.primitives, signatures, check);
  return (
    input.transactions.every((one) => signatureChecksOf(chain, one).every(passes)) &&
    input.evidence.every((one) => evidenceChecksOf(chain, one).every(passes))
  );
});

/** A final block as it is stored. It has no certificate where a descendant made it final. */
export type StoredBlock = { readonly block: Block; readonly certificate: Certificate | null };
export type Snapshot = { readonly head: Head; readonly entries: readonly (readonly [string, Value])[] };

export const writeBlobs = defineAct(
  'chain/write-blobs',
  ({ values }: { readonly values: readonly Value[] }, vault): readonly BlobRef[] =>
    values.map((value) => vault.blobs.write(encode(value))),
);

const readBlock = blobReader<StoredBlock>(
  Schema.Struct({ block: BlockSchema, certificate: Schema.NullOr(CertificateSchema) }),
);
const readSnapshot = blobReader<Snapshot>(
  Schema.Struct({ head: HeadSchema, entries: Schema.Array(Schema.Tuple([StateKeySchema, Schema.Unknown])) }),
);

export const readStored = defineAct('chain/read-stored', ({ ref }: { readonly ref: BlobRef }, vault) =>
  readBlock(vault, ref),
);

export const readHandover = defineAct('chain/read-handover', ({ ref }: { readonly ref: BlobRef }, vault) =>
  readHead(vault, ref),
);

export type FinalBlocks = { readonly blocks: readonly Block[]; readonly certificate: Certificate };

/** Blocks of which each is the parent of the next, and of which the trusted set finalized the last. */
export const readBlocks = defineAct(
  'chain/read-blocks',
  (input: OfCopy & { readonly refs: readonly BlobRef[] }, vault): FinalBlocks => {
    const { scheme, chain, set } = trustIn(vault, input);
    const { block: last, certificate } = readBlock(vault, input.refs.at(-1)!);
    if (last.header.epoch !== set.epoch) throw new ActRefused('otherEpoch');
    const isFinal = certificate !== null && isFinalized(scheme, chain, set, { header: last.header, certificate });
    if (!isFinal) throw new ActRefused('badCertificate');
    const blocks: Block[] = [];
    for (const ref of input.refs.toReversed()) {
      const { block } = readBlock(vault, ref);
      if (blockDigest(block) !== (blocks.at(-1)?.header.parent ?? certificate.ballot.digest)) {
        throw new ActRefused('notAChain');
      }
      blocks.push(block);
    }
    return { blocks: blocks.toReversed(), certificate };
  },
);

export type OpenedSnapshot = { readonly snapshot: Snapshot; readonly handovers: readonly Head[] };

/** With `trusted`, the snapshot is a peer's, and its head has to follow from that set. */
export const openSnapshot = defineAct(
  'chain/open-snapshot',
  (
    input: OfCopy & {
      readonly ref: BlobRef;
      readonly handovers: readonly BlobRef[];
      readonly trusted: ValidatorSet | null;
    },
    vault,
  ) => {
    const { head, entries } = readSnapshot(vault, input.ref);
    const { trusted } = input;
    if (trusted !== null) setAfter(vault, input, trusted, input.handovers, head);
    const state = treeOf(entries);
    if (rootOf(state) !== head.header.state) throw new ActRefused('badSnapshot');
    // Not the given list: the root does not cover a null, or the first value of a repeated key.
    const snapshot = { head, entries: entriesOf(state) };
    const handovers = input.handovers.map((ref) => readHead(vault, ref));
    return { snapshot, handovers: handovers.filter(({ header }) => header.epoch >= trusted!.epoch) };
  },
);

/** `checkHead` from a given set. */
export const checkHeadFrom = defineAct(
  'chain/check-head-from',
  (
    input: OfCopy & { readonly trusted: ValidatorSet; readonly handovers: readonly BlobRef[]; readonly head: Head },
    vault,
  ): null => {
    setAfter(vault, input, input.trusted, input.handovers, input.head);
    return null;
  },
);

export const validatorActs = [
  certify,
  checkCertificate,
  checkVote,
  checkBody,
  writeBlobs,
  readStored,
  readHandover,
  readBlocks,
  openSnapshot,
  checkHeadFrom,
];
