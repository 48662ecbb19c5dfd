/**
 * What the parties of a trial do in their vaults. The secret of a lease follows from that of the account, so no restart
 * or lost disk loses it, and it leaves the vault only in the call that publishes it.
 */
import { defineAct, type ActContext } from '../../../crypto/acts.ts';
import { toHex } from '../../../kernel/encoding/bytes.ts';
import { publicKeyOf } from '../../chain/acts.ts';
import { placeOrder, type Ordered, type Purse } from '../../chain/light-client/wallet-acts.ts';
import type { Digest } from '../../chain/simplex/votes.ts';
import { hiddenRoot, plantOf, sealOf, type SealedFinding } from '../audits/seals.ts';
import type { Call, CallOf } from '../calls.ts';
import type { Challenge } from '../entries.ts';
import { derived } from './acts.ts';

type OfLease = { readonly job: Digest; readonly lease: number };
type Named = { readonly name: string };

const leaseSecret = (vault: ActContext, name: string, { job, lease }: OfLease): Digest =>
  toHex(derived(vault, name, 'lease-secret', [job, lease]));

/** A call with the plain root, to which the vault adds the secret. */
export type SecretCall =
  | CallOf<'commit'>
  | (CallOf<'reveal'> & { readonly root: Digest })
  | Omit<CallOf<'unseal'>, 'secret'>;

function withSecret(call: SecretCall, secret: Digest): Call {
  if (call.type === 'commit') return { ...call, root: hiddenRoot(call.root, secret) };
  if (call.type === 'unseal') return { ...call, secret };
  const { root, ...reveal } = call;
  return { ...reveal, hidden: { root, secret } };
}

export const signWithSecret = defineAct(
  'market/sign-with-secret',
  (input: Ordered & { readonly call: SecretCall }, vault): Purse => {
    const call = withSecret(input.call, leaseSecret(vault, input.name, input.call));
    return placeOrder(vault, input, { type: 'market', call });
  },
);

export type Plant = { readonly segment: number | null };

export const drawPlant = defineAct(
  'market/draw-plant',
  (input: Named & OfLease & { readonly challenge: Challenge; readonly plantRateBps: number }, vault): Plant => ({
    segment: plantOf(input.challenge, leaseSecret(vault, input.name, input), input.plantRateBps),
  }),
);

export const sealFinding = defineAct('market/seal-finding', (input: Named & SealedFinding, vault): Digest =>
  sealOf(publicKeyOf(vault, 'ed25519', input.name, 'account'), input, leaseSecret(vault, input.name, input)),
);

export const trialActs = [signWithSecret, drawPlant, sealFinding];
