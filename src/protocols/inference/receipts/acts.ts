/**
 * Signs and verifies receipts: with the keys of accounts where there is a ledger, and else with the keys of the roster.
 *
 * The file defines *acts*: functions that run inside a node's vault (kernel/vault.ts).
 */
import { ActRefused, defineAct, type ActContext } from '../../../crypto/acts.ts';
import { fromHex, toHex } from '../../../kernel/encoding/bytes.ts';
import { secretOf, trustIn } from '../../chain/acts.ts';
import type { NamedKeys } from '../../chain/ledger/plan.ts';
import { accountsOf } from '../../chain/light-client/wallet-acts.ts';
import { receiptBytes, type Accounts, type Parties, type Receipt } from './receipt.ts';

/** `keys` has those of the genesis for client and server; it is null without a ledger. */
export type Signable = { readonly receipt: Receipt; readonly keys: NamedKeys | null };

function accountsIn(vault: ActContext, { receipt: { client, server }, keys }: Signable): Accounts | null {
  if (keys === null) return null;
  const [payer, payee] = accountsOf.run({ names: [client, server], keys }, vault) as [string, string];
  return { chain: trustIn(vault, {}).chain, payer, payee };
}

function sign(vault: ActContext, signer: keyof Parties, receipt: Receipt, accounts: Accounts | null): Uint8Array {
  const bytes = receiptBytes(signer, receipt, accounts);
  return accounts === null
    ? vault.signatures.sign(bytes)
    : vault.primitives.sign(secretOf(vault, receipt[signer], 'account'), bytes);
}

function verify(
  vault: ActContext,
  signer: keyof Parties,
  receipt: Receipt,
  accounts: Accounts | null,
  signature: Uint8Array,
): void {
  const bytes = receiptBytes(signer, receipt, accounts);
  const isValid =
    accounts === null
      ? vault.signatures.verify(receipt[signer], bytes, signature)
      : vault.primitives.verify(fromHex(signer === 'client' ? accounts.payer : accounts.payee), bytes, signature);
  if (!isValid) throw new ActRefused('forgedSignature');
}

export const drawSalt = defineAct('receipts/salt', (_: Record<string, never>, vault): string =>
  toHex(vault.random(32)),
);

export const signReceipt = defineAct('receipts/sign', (input: Signable, vault): Uint8Array =>
  sign(vault, 'server', input.receipt, accountsIn(vault, input)),
);

export const countersignReceipt = defineAct(
  'receipts/countersign',
  (input: Signable & { readonly signature: Uint8Array }, vault) => {
    const accounts = accountsIn(vault, input);
    verify(vault, 'server', input.receipt, accounts, input.signature);
    return sign(vault, 'client', input.receipt, accounts);
  },
);

/** Gives the client's account; null without a ledger. */
export const checkReceipt = defineAct(
  'receipts/check',
  (
    input: Signable & { readonly signature: Uint8Array; readonly countersignature: Uint8Array },
    vault,
  ): string | null => {
    const accounts = accountsIn(vault, input);
    verify(vault, 'client', input.receipt, accounts, input.countersignature);
    verify(vault, 'server', input.receipt, accounts, input.signature);
    return accounts?.payer ?? null;
  },
);
