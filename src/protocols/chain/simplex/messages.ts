/** Messages of Simplex. A ballot's fields stand at the top of a message, so that faults and traces can name a view. */
import { defineMessage, DigestSchema, listOf } from '../../define.ts';
import { BlockSchema, type Block } from '../ledger/blocks.ts';
import {
  BallotSchema,
  CertificateSchema,
  EpochSchema,
  EvidenceSchema,
  ViewSchema,
  VoteSchema,
  type Ballot,
  type Certificate,
  type Digest,
  type Evidence,
  type Vote,
} from './votes.ts';

export const viewsWantedMax = 32;

/** A block with its leader's notarize vote. */
export type BlockProposed = { readonly kind: 'BlockProposed'; readonly block: Block } & Ballot & Omit<Vote, 'ballot'>;
/** From its signer. Another validator passes a vote on only to show that a leader proposed two blocks. */
export type VoteCast = { readonly kind: 'VoteCast' } & Ballot & Omit<Vote, 'ballot'>;
export type Certified = { readonly kind: 'Certified' } & Ballot & Omit<Certificate, 'ballot'>;
export type CertificatesWanted = {
  readonly kind: 'CertificatesWanted';
  readonly epoch: number;
  readonly views: readonly number[];
};
export type BlockWanted = { readonly kind: 'BlockWanted'; readonly digest: Digest };
export type BlockFound = { readonly kind: 'BlockFound'; readonly block: Block };
export type Accused = { readonly kind: 'Accused'; readonly evidence: Evidence };

export type SimplexMessage =
  | BlockProposed
  | VoteCast
  | Certified
  | CertificatesWanted
  | BlockWanted
  | BlockFound
  | Accused;

export const ballotIn = ({ vote, epoch, view, parent, digest }: Ballot): Ballot => ({
  vote,
  epoch,
  view,
  parent,
  digest,
});

export const voteCast = ({ ballot, signer, signature }: Vote): VoteCast => ({
  kind: 'VoteCast',
  ...ballot,
  signer,
  signature,
});
export const blockProposed = (vote: Vote, block: Block): BlockProposed => ({
  ...voteCast(vote),
  kind: 'BlockProposed',
  block,
});
export const certified = ({ ballot, signers, signatures }: Certificate): Certified => ({
  kind: 'Certified',
  ...ballot,
  signers,
  signatures,
});

const inline = { exact: true, blobsMax: 0 };
const slot = ['vote', 'epoch', 'view'];
const voteFields = { ...BallotSchema.fields, signer: VoteSchema.fields.signer, signature: VoteSchema.fields.signature };
const { signers, signatures } = CertificateSchema.fields;

export const simplexMessages = [
  defineMessage('BlockProposed', { ...voteFields, block: BlockSchema }, slot, inline),
  defineMessage('VoteCast', voteFields, slot, inline),
  defineMessage('Certified', { ...BallotSchema.fields, signers, signatures }, slot, inline),
  defineMessage('CertificatesWanted', { epoch: EpochSchema, views: listOf(ViewSchema, viewsWantedMax) }, [], inline),
  defineMessage('BlockWanted', { digest: DigestSchema }, [], inline),
  defineMessage('BlockFound', { block: BlockSchema }, [], inline),
  defineMessage('Accused', { evidence: EvidenceSchema }, [], inline),
];
