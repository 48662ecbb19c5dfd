/** Ways to spoil each message of a validator. An honest receiver has to refuse every one of them. */
import { defineAct, type ActContext } from '../../../crypto/acts.ts';
import { decode, encode, type Value } from '../../../kernel/codec.ts';
import type { Message } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { publicKeyOf, secretOf, trustIn } from '../../../protocols/chain/acts.ts';
import type { Head } from '../../../protocols/chain/heads.ts';
import {
  blockBytesMax,
  bodyRoot,
  digestOf,
  headerDigest,
  type Block,
  type Header,
} from '../../../protocols/chain/ledger/blocks.ts';
import {
  bytesToSign,
  transactionSize,
  type Transaction,
  type UnsignedTransaction,
} from '../../../protocols/chain/ledger/transactions.ts';
import type { ChainMessage } from '../../../protocols/chain/messages.ts';
import {
  ballotIn,
  type BlockProposed,
  type SimplexMessage,
  type VoteCast,
} from '../../../protocols/chain/simplex/messages.ts';
import type { Snapshot, StoredBlock } from '../../../protocols/chain/validator-acts.ts';
import { signedBy, type Letter } from './lying.ts';

type Forge = { readonly self: NodeId; readonly secrets: ActContext };
type Sent = SimplexMessage | ChainMessage;
type Forgery<Original> = (message: Original, forge: Forge) => Sent | readonly Sent[];

const falseDigest = digestOf('forged', null);
const withFlippedBit = (bytes: Uint8Array): Uint8Array => bytes.with(7, bytes[7]! ^ 1);
const withFalseState = (header: Header): Header => ({ ...header, state: falseDigest });
const falseHead = (head: Head): Head => ({
  ...head,
  header: { ...withFalseState(head.header), height: head.header.height + 5 },
});
const times = <Item>(count: number, item: Item): Item[] => Array.from({ length: count }, () => item);

function transfer({ self, secrets }: Forge, changes: Partial<UnsignedTransaction> = {}): Transaction {
  const { chain, signatures } = trustIn(secrets, {});
  const from = publicKeyOf(secrets, signatures, self, 'account');
  const unsigned: UnsignedTransaction = {
    from,
    nonce: 0,
    fee: 10,
    action: { type: 'transfer', to: falseDigest, amount: 1 },
    ...changes,
  };
  return {
    ...unsigned,
    signature: secrets.primitives.sign(secretOf(secrets, self, 'account'), bytesToSign(chain, unsigned)),
  };
}

/** A transfer out of the account of another validator. */
function theft(forge: Forge): Transaction {
  const victim = trustIn(forge.secrets, {}).set.members.find(({ node }) => node !== forge.self);
  return transfer(forge, { from: victim?.account ?? falseDigest });
}

/** A proposal that is well formed and rightly signed, of a changed block. */
const proposing =
  (change: (block: Block, forge: Forge) => Partial<Block>): Forgery<BlockProposed> =>
  (message, forge) => {
    const changed = { ...message.block, ...change(message.block, forge) };
    const block = { ...changed, header: { ...changed.header, body: bodyRoot(changed) } };
    return signedBy(forge.secrets, forge.self, { ...message, block, digest: headerDigest(block.header) });
  };

function rewriteBlob<Stored extends Value>(
  { secrets: { blobs } }: Forge,
  ref: BlobRef,
  change: (stored: Stored) => Stored,
): BlobRef {
  return blobs.write(encode(change(decode(blobs.read(ref)) as Stored)));
}

function falseAccusation(vote: VoteCast, { secrets }: Forge): Sent {
  const { members } = trustIn(secrets, {}).set;
  const ballot = { ...ballotIn(vote), vote: 'notarize', digest: falseDigest } as const;
  const [first, second] = [ballot, { ...ballot, digest: digestOf('forged', 2) }].map((one) => ({
    ballot: one,
    signature: vote.signature,
  }));
  return {
    kind: 'Accused',
    evidence: { key: members[(vote.signer + 1) % members.length]!.key, first: first!, second: second! },
  };
}

/** By the kind of the message that they replace, and by name. */
export const forgeries: { readonly [One in Sent as One['kind']]?: Readonly<Record<string, Forgery<One>>> } = {
  VoteCast: {
    'a wrong signature': (vote) => ({ ...vote, signature: withFlippedBit(vote.signature) }),
    'a seat outside the set': (vote) => ({ ...vote, signer: 127 }),
    'a vote far ahead': (vote, { secrets, self }) => signedBy(secrets, self, { ...vote, view: vote.view + 1_000_000 }),
    'a vote twice': (vote) => [vote, vote],
    'a false accusation': falseAccusation,
    'a stolen transfer': (vote, forge) => [vote, { kind: 'TransactionPassed', transaction: theft(forge) }],
    'a flood of requests': (vote) => [
      vote,
      ...times(40, { kind: 'HistoryWanted', height: 0, epoch: vote.epoch } as const),
    ],
  },
  BlockProposed: {
    'a wrong signature': (proposal) => ({ ...proposal, signature: withFlippedBit(proposal.signature) }),
    'another body': (proposal, forge) => ({ ...proposal, block: { ...proposal.block, transactions: [theft(forge)] } }),
    'a wrong state': proposing(({ header }) => ({ header: withFalseState(header) })),
    'a wrong parent': proposing(({ header }) => ({ header: { ...header, parent: falseDigest } })),
    // The state does not depend on signatures, so such a block executes and only their check refuses it.
    'a wrongly signed transaction': proposing(({ transactions: [first, ...others] }, forge) => ({
      transactions: [
        first === undefined ? theft(forge) : { ...first, signature: withFlippedBit(first.signature) },
        ...others,
      ],
    })),
    'an oversized block': proposing((_, forge) => {
      const one = transfer(forge);
      return { transactions: times(Math.floor(blockBytesMax / transactionSize(one)) + 1, one) };
    }),
  },
  Certified: {
    'a made-up finalization': (certified) => ({
      ...certified,
      vote: 'finalize',
      view: certified.view + 9,
      digest: falseDigest,
    }),
    'no quorum': (certified) => ({ ...certified, view: certified.view + 9, signers: certified.signers.map(() => 0) }),
  },
  ChainStatus: {
    'a greater height': (status) => ({ ...status, height: status.height + 10 }),
    'a height beyond unbonding': (status) => ({ ...status, height: status.height + 1_000_000_000 }),
  },
  BlocksGiven: {
    'a false block': (given, forge) => {
      const spoil = ({ block, certificate }: StoredBlock) => ({
        block: { ...block, header: withFalseState(block.header) },
        certificate,
      });
      return { ...given, blocks: given.blocks.with(0, rewriteBlob(forge, given.blocks[0]!, spoil)) };
    },
    'no block': (given, { secrets }) => ({ ...given, blocks: [secrets.blobs.write(encode('no block'))] }),
  },
  SnapshotGiven: {
    'a false head': (given, forge) => ({
      ...given,
      snapshot: rewriteBlob<Snapshot>(forge, given.snapshot, (one) => ({ ...one, head: falseHead(one.head) })),
    }),
    'a missing entry': (given, forge) => ({
      ...given,
      snapshot: rewriteBlob<Snapshot>(forge, given.snapshot, (one) => ({ ...one, entries: one.entries.slice(1) })),
    }),
  },
  HeadGiven: { 'a false head': (given) => ({ ...given, head: falseHead(given.head) }) },
  ProofGiven: {
    'a false value': (given) => ({ ...given, value: given.value === null ? 1 : null }),
    'a false header': (given) => ({ ...given, header: withFalseState(given.header) }),
  },
};

type Order = { readonly self: NodeId; readonly to: NodeId; readonly message: Message; readonly forgery: string };

export const forge = defineAct('chain/forge', ({ self, to, message, forgery }: Order, secrets): readonly Letter[] => {
  const make = forgeries[message.kind as Sent['kind']]![forgery] as Forgery<Message>;
  return [make(message, { self, secrets })].flat().map((forged) => ({ to: [to], message: forged }));
});
