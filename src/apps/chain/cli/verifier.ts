/**
 * Verifies that block headers are final, as a light client does.
 *
 * It trusts one checkpoint, the *anchor*. A *handover* is the head that ends an epoch, and leads from that epoch's
 * validator set to the next one.
 */
import { primitivesNode } from '../../../platform/primitives.ts';
import {
  followHead,
  handoversMax,
  isExpired,
  isFinalized,
  type Checkpoint,
  type Head,
} from '../../../protocols/chain/heads.ts';
import { headerDigest, type Header } from '../../../protocols/chain/ledger/blocks.ts';
import { verifyProof } from '../../../protocols/chain/ledger/state-tree.ts';
import type { OperationResults } from '../../../protocols/chain/operations.ts';
import { schemeOf, type SchemeName, type VoteScheme } from '../../../protocols/chain/simplex/signatures.ts';
import type { Certificate, ValidatorSet } from '../../../protocols/chain/simplex/votes.ts';
import type { Files } from './files.ts';
import { ChainFailed } from './outcomes.ts';

export type Proved = OperationResults['chain.prove'];

/** A checkpoint from the user's file, or from the node that is asked. */
export type Anchor =
  | (Files['checkpoint'] & { readonly file: string })
  | (Checkpoint & { readonly signatures: SchemeName; readonly node: string });

/** Says what a result was verified against, as JSON and as a sentence. */
export function trustOf(anchor: Anchor): {
  readonly json: { readonly [key: string]: string | number };
  readonly words: string;
} {
  if ('node' in anchor) {
    const words = `Verified only against the validator set that ${anchor.node} itself names. --checkpoint FILE verifies against your own.`;
    return { json: { against: 'node', node: anchor.node }, words };
  }
  const { file, height, written } = anchor;
  const words = `Verified against ${file} (block ${height}, written ${written}).`;
  return { json: { against: 'checkpoint', file, height, written }, words };
}

export const notVerified = (reason: string, words: string): ChainFailed =>
  new ChainFailed('notVerified', reason, `not verified: ${words}`);

export class Verifier {
  readonly anchor: Anchor;
  readonly #scheme: VoteScheme;
  /** That of the anchor's epoch, and of each later one. */
  readonly #sets: ValidatorSet[];
  readonly #final = new Set<string>();

  constructor(anchor: Anchor) {
    this.anchor = anchor;
    this.#scheme = schemeOf(primitivesNode, anchor.signatures);
    this.#sets = [anchor.set];
    this.#final.add(anchor.digest);
  }

  /**
   * Throws `ChainFailed` unless the header is final. `handoverOf` gives the head that ends an epoch, which is not
   * trusted.
   */
  async checkFinal(
    header: Header,
    certificate: Certificate | null,
    handoverOf: (epoch: number) => Promise<Head>,
  ): Promise<void> {
    const { anchor } = this;
    const digest = headerDigest(header);
    if (this.#final.has(digest)) return;
    if (header.height === anchor.height) {
      throw notVerified('otherBlock', `the checkpoint has another block at height ${header.height}`);
    }
    if ('file' in anchor && isExpired(anchor.height, header.height, anchor.unbondingBlocks)) {
      const words = `${anchor.file} has expired: block ${header.height} is an unbonding period or more after its block ${anchor.height}`;
      const ofMember = anchor.network === undefined ? '' : ', or name a validator with `orrery market join --trust`';
      throw notVerified('expired', `${words}. Get a new checkpoint from a source that you trust${ofMember}`);
    }
    const steps = header.epoch - anchor.set.epoch;
    if (steps < 0) {
      throw notVerified(
        'olderEpoch',
        `block ${header.height} is of an epoch before the checkpoint's: use an older one`,
      );
    }
    if (steps > handoversMax) {
      throw notVerified('tooManyEpochs', `${steps} epochs follow the checkpoint: get a newer one`);
    }
    while (this.#sets.length <= steps) {
      const set = this.#sets.at(-1)!;
      const next = followHead(this.#scheme, anchor.chain, set, await handoverOf(set.epoch));
      if (typeof next === 'string' || next.epoch !== set.epoch + 1) {
        throw notVerified(
          'badHandover',
          `the validators of epoch ${set.epoch} did not sign the handover that was shown`,
        );
      }
      this.#sets.push(next);
    }
    if (certificate === null || !isFinalized(this.#scheme, anchor.chain, this.#sets[steps]!, { header, certificate })) {
      throw notVerified(
        'badCertificate',
        `no quorum of epoch ${header.epoch} has finalized the block ${header.height} that was shown`,
      );
    }
    this.#final.add(digest);
  }

  async checkProof(
    { header, certificate, key, value, proof }: Proved,
    handoverOf: (epoch: number) => Promise<Head>,
  ): Promise<void> {
    await this.checkFinal(header, certificate, handoverOf);
    if (!verifyProof(header.state, key, value, proof)) {
      throw notVerified('badProof', `block ${header.height} does not have that entry`);
    }
  }
}
