/**
 * The acts of a wallet. The vault keeps each account's *purse* on disk. An act that signs also writes the purse, and
 * its result follows the write, so a restart neither forgets a transaction that has left nor signs its order under a
 * second nonce.
 */
import { ActRefused, defineAct, type ActContext } from '../../../crypto/acts.ts';
import type { Unsigned } from '../../../kernel/numbers/integers.ts';
import { publicKeyOf, secretOf, trustIn } from '../acts.ts';
import { isLess, plus, shareOf } from '../ledger/amounts.ts';
import type { GenesisPlan } from '../ledger/plan.ts';
import { bytesToSign, transactionId, type Action, type Transaction } from '../ledger/transactions.ts';
import type { Digest } from '../simplex/votes.ts';

/**
 * One action that the owner wants done once, with its number within the account. For an order with a label, the purse
 * remembers how it ended.
 */
export type Order = { readonly number: number; readonly label: string | null };

export type Signed = { readonly id: Digest; readonly order: Order };

/**
 * A nonce that no proof has shown as used. `rivals` are earlier transactions with this nonce, which a validator may
 * still hold. A withdrawn transaction is not sent again, and the next order takes its nonce.
 */
export type Slot = {
  readonly order: Order;
  readonly transaction: Transaction;
  readonly rivals: readonly Signed[];
  readonly isWithdrawn: boolean;
};

export type Purse = {
  /** The next free number: higher than the number of every order so far. */
  readonly taken: number;
  /** Higher than every nonce that a proof has shown as used. */
  readonly nonce: number;
  readonly refused: number;
  readonly slots: readonly Slot[];
  /** By label, the transaction that carried out an order; null if the order was refused. */
  readonly ended: { readonly [label: string]: Digest | null };
};

/** The most rivals of other orders that a slot remembers. */
const rivalsMax = 8;

export const pursePrefix = 'wallet/';
/** The number with which the orders of a restored node begin. */
export const firstOrderHandle = 'chain/first-order';

function purseIn(vault: ActContext, name: string): Purse {
  const storedPurse = vault.get(pursePrefix + name) as Purse | undefined;
  return storedPurse ?? { taken: Number(vault.get(firstOrderHandle) ?? 0), nonce: 0, refused: 0, slots: [], ended: {} };
}

function storePurse(vault: ActContext, name: string, purse: Purse): Purse {
  vault.put(pursePrefix + name, purse, 'disk');
  return purse;
}

function signAction(vault: ActContext, name: string, nonce: number, fee: Unsigned, action: Action): Transaction {
  const unsigned = { from: publicKeyOf(vault, 'ed25519', name, 'account'), nonce, fee, action };
  const bytes = bytesToSign(trustIn(vault, {}).chain, unsigned);
  return { ...unsigned, signature: vault.primitives.sign(secretOf(vault, name, 'account'), bytes) };
}

const signedOf = ({ transaction, order }: Slot): Signed => ({ id: transactionId(transaction), order });

/** Every transaction that may take the nonce of a slot. */
export const candidatesOf = (slot: Slot): readonly Signed[] => [signedOf(slot), ...slot.rivals];

/** The fee of a replacement. A mempool replaces a transaction only by a transaction that pays more. */
function feeAbove({ transaction: { fee: previousFee } }: Slot, fee: Unsigned): Unsigned {
  const raisedFee = plus(plus(previousFee, shareOf(previousFee, 1, 10)), 1);
  return isLess(fee, raisedFee) ? raisedFee : fee;
}

/** A deployed node finds the account in the genesis. */
function accountNamed(vault: ActContext, keys: GenesisPlan['keys'], name: string): string {
  const key =
    vault.primitives.isDeployed === true ? keys[name]?.account : publicKeyOf(vault, 'ed25519', name, 'account');
  if (key === undefined) throw new ActRefused('genesisLacksKey');
  return key;
}

export const accountsOf = defineAct(
  'wallet/accounts',
  ({ names, keys }: { readonly names: readonly string[]; readonly keys: GenesisPlan['keys'] }, vault): string[] =>
    names.map((name) => accountNamed(vault, keys, name)),
);

export const openPurse = defineAct(
  'wallet/open',
  ({ name }: { readonly name: string }, vault): { key: string; purse: Purse } => ({
    key: publicKeyOf(vault, 'ed25519', name, 'account'),
    purse: purseIn(vault, name),
  }),
);

/** `nonce` is the account's next nonce according to the newest proof. */
export type Ordered = { readonly name: string; readonly order: Order; readonly nonce: number; readonly fee: Unsigned };

export function placeOrder(vault: ActContext, { name, order, nonce, fee }: Ordered, action: Action): Purse {
  const purse = purseIn(vault, name);
  const lastSlot = purse.slots.at(-1);
  const taken = Math.max(purse.taken, order.number + 1);
  if (lastSlot?.isWithdrawn === true) {
    const transaction = signAction(vault, name, lastSlot.transaction.nonce, feeAbove(lastSlot, fee), action);
    const slot = { order, transaction, rivals: candidatesOf(lastSlot).slice(0, rivalsMax), isWithdrawn: false };
    return storePurse(vault, name, { ...purse, taken, slots: [...purse.slots.slice(0, -1), slot] });
  }
  const transaction = signAction(
    vault,
    name,
    lastSlot === undefined ? Math.max(nonce, purse.nonce) : lastSlot.transaction.nonce + 1,
    fee,
    action,
  );
  return storePurse(vault, name, {
    ...purse,
    taken,
    slots: [...purse.slots, { order, transaction, rivals: [], isWithdrawn: false }],
  });
}

export const signOrder = defineAct('wallet/sign', (input: Ordered & { readonly action: Action }, vault): Purse =>
  placeOrder(vault, input, input.action),
);

export const isAccount = (text: string): boolean => /^[\da-f]{64}$/u.test(text);

/** `to` is an account or a name. */
type Transfer = { readonly to: string; readonly amount: Unsigned; readonly keys: GenesisPlan['keys'] };

export const signTransfer = defineAct('wallet/sign-transfer', (input: Ordered & Transfer, vault): Purse => {
  const to = isAccount(input.to) ? input.to : accountNamed(vault, input.keys, input.to);
  return placeOrder(vault, input, { type: 'transfer', to, amount: input.amount });
});

/**
 * Signs again each transaction that pays less than `fee`. The nonces stay, so only one transaction of each order can be
 * executed.
 */
export const raiseFees = defineAct(
  'wallet/raise-fees',
  ({ name, fee }: Pick<Ordered, 'name' | 'fee'>, vault): Purse => {
    const purse = purseIn(vault, name);
    const slots = purse.slots.map((slot) => {
      const { nonce, action, fee: paidFee } = slot.transaction;
      if (slot.isWithdrawn || !isLess(paidFee, fee)) return slot;
      return {
        ...slot,
        transaction: signAction(vault, name, nonce, feeAbove(slot, fee), action),
        rivals: candidatesOf(slot),
      };
    });
    return storePurse(vault, name, { ...purse, slots });
  },
);

const withEndedOrder = ({ ended }: Pick<Purse, 'ended'>, { label }: Order, id: Digest | null): Purse['ended'] =>
  label === null ? ended : { ...ended, [label]: id };

/** Gives up the only pending order. */
export const withdrawOrder = defineAct('wallet/withdraw', ({ name }: { readonly name: string }, vault): Purse => {
  const purse = purseIn(vault, name);
  const slot = purse.slots[0]!;
  const ended = withEndedOrder(purse, slot.order, null);
  return storePurse(vault, name, {
    ...purse,
    refused: purse.refused + 1,
    ended,
    slots: [{ ...slot, isWithdrawn: true }],
  });
});

/** What a proof shows of an account: its next nonce, and its latest transaction. */
export type Shown = { readonly nonce: number; readonly last: Digest | null };

/**
 * The transaction that took a used nonce; undefined if this wallet did not sign it. A proof names only the latest
 * transaction. For earlier nonces, the wallet relies on being the account's only signer.
 */
export function winnerOf(slot: Slot, { nonce, last }: Shown): Signed | undefined {
  if (slot.transaction.nonce === nonce - 1) return candidatesOf(slot).find(({ id }) => id === last);
  return slot.isWithdrawn ? undefined : signedOf(slot);
}

/** Removes the slots whose nonces are used. An order that lost its nonce to another transaction gets a new nonce. */
export const settleOrders = defineAct(
  'wallet/settle',
  (input: Shown & { readonly name: string; readonly fee: Unsigned }, vault): Purse => {
    const { name, nonce, fee } = input;
    const purseBefore = purseIn(vault, name);
    const usedSlots = purseBefore.slots.filter(({ transaction }) => transaction.nonce < nonce);
    let { ended } = purseBefore;
    for (const winner of usedSlots.map((slot) => winnerOf(slot, input))) {
      if (winner) ended = withEndedOrder({ ended }, winner.order, winner.id);
    }
    let purse = storePurse(vault, name, {
      ...purseBefore,
      nonce,
      ended,
      slots: purseBefore.slots.slice(usedSlots.length),
    });
    for (const slot of usedSlots) {
      if (slot.isWithdrawn || winnerOf(slot, input)?.order.number === slot.order.number) continue;
      purse = placeOrder(vault, { name, order: slot.order, nonce, fee }, slot.transaction.action);
    }
    return purse;
  },
);

export const walletActs = [accountsOf, openPurse, signOrder, raiseFees, withdrawOrder, settleOrders];
