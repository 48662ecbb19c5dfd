/**
 * How a client keeps the validator set that it trusts. A record is too small for a set, so it names a blob.
 *
 * The file defines *acts*: functions that run inside a node's vault (kernel/vault.ts).
 */
import { defineAct } from '../../../crypto/acts.ts';
import { encode } from '../../../kernel/codec.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { blobReader, trustSet } from '../acts.ts';
import { ValidatorSetSchema, type ValidatorSet } from '../simplex/votes.ts';

export const adoptSet = defineAct(
  'light-client/adopt-set',
  ({ set }: { readonly set: ValidatorSet }, vault): BlobRef => {
    trustSet.run({ set }, vault);
    return vault.blobs.write(encode(set));
  },
);

const readSet = blobReader<ValidatorSet>(ValidatorSetSchema);

export const restoreSet = defineAct(
  'light-client/restore-set',
  ({ stored }: { readonly stored: BlobRef }, vault): ValidatorSet => {
    const set = readSet(vault, stored);
    trustSet.run({ set }, vault);
    return set;
  },
);
