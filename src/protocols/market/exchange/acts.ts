/**
 * What the parties do in their vaults. An auditor's secrets follow from that of its account, so no restart or lost disk
 * loses one.
 */
import { defineAct, type ActContext } from '../../../crypto/acts.ts';
import { encode, type Value } from '../../../kernel/codec.ts';
import { toHex } from '../../../kernel/encoding/bytes.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { publicKeyOf, secretOf, trustIn } from '../../chain/acts.ts';
import { placeOrder, type Ordered, type Purse } from '../../chain/light-client/wallet-acts.ts';
import type { Digest } from '../../chain/simplex/votes.ts';
import { commitmentTo } from '../audits/beacon.ts';
import type { Call, CallOf } from '../calls.ts';
import type { MarketJob } from '../entries.ts';
import { nextPartOf } from '../jobs/duties.ts';

/** Derives a secret for one use from the account's secret, the chain's id and the value `from`. */
export function derived(vault: ActContext, name: string, use: string, from: Value): Uint8Array {
  const { primitives } = vault;
  return primitives.hash(
    'SHA256',
    encode([`orrery/market/${use}/1`, secretOf(vault, name, 'account'), trustIn(vault, {}).chain, from]),
  );
}

/** A call that commits to a secret, without the fields that the vault fills in. */
export type Committing =
  | Omit<CallOf<'join'>, 'commitment'>
  | Omit<CallOf<'update'>, 'commitment'>
  | Pick<CallOf<'beacon'>, 'type' | 'round'>;

/** `commitments` is the member's count, which numbers its current secret. The call commits to the next one. */
export const signCommitting = defineAct(
  'market/sign-committing',
  (input: Ordered & { readonly commitments: number; readonly call: Committing }, vault): Purse => {
    const { name, commitments, call: open } = input;
    const secret = (number: number): Digest => toHex(derived(vault, name, 'beacon-secret', number));
    const next = commitmentTo(publicKeyOf(vault, 'ed25519', name, 'account'), secret(commitments + 1));
    const call: Call =
      open.type === 'beacon' ? { ...open, secret: secret(commitments), next } : { ...open, commitment: next };
    return placeOrder(vault, input, { type: 'market', call });
  },
);

/** The seed of a Freivalds check. It depends on the opening, and is a blob, so that no trace or journal shows it. */
export const drawCheckSeed = defineAct(
  'market/check-seed',
  (
    { name, challenge, opening }: { readonly name: string; readonly challenge: Digest; readonly opening: Digest },
    vault,
  ): BlobRef => vault.blobs.write(derived(vault, name, 'check-seed', [challenge, opening])),
);

/** Signs the part of a witness that the job expects next. A role cannot read a blob itself. */
export const signPart = defineAct(
  'market/sign-part',
  (input: Ordered & { readonly job: MarketJob; readonly witness: BlobRef }, vault): Purse =>
    placeOrder(vault, input, { type: 'market', call: nextPartOf(input.job, vault.blobs.read(input.witness)) }),
);
