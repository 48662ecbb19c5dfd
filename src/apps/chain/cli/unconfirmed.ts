/**
 * Remembers a transaction until its sender has been told the outcome, so that a command which is repeated after a
 * time-out or a kill sends the same transaction, and does not pay twice.
 */
import { existsSync, mkdirSync, readFileSync, unlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { orRefuse } from '../../../platform/refused.ts';
import { replaceFile } from '../../../platform/whole-file.ts';
import { digestOf } from '../../../protocols/chain/ledger/blocks.ts';
import type { Transaction } from '../../../protocols/chain/ledger/transactions.ts';
import { amountOf, countOf, decimal, walletFileOf, type Call } from './flags.ts';

type Terms = Pick<Transaction, 'nonce' | 'fee'>;

/** Stands in place of the terms once a command has told its sender that another one has sent the transaction. */
const sharedMark = 'shared\n';

/** The file for one action of one account. It lies beside the wallet, which every repetition of the command names. */
export function locateUnconfirmed(
  call: Call,
  chain: string,
  { from, action }: Pick<Transaction, 'from' | 'action'>,
): string {
  const name = digestOf('unconfirmed', [chain, from, action]);
  return join(dirname(walletFileOf(call.flags.from!, call)), `${name}.unconfirmed`);
}

/** Undefined unless an earlier command has ended without an outcome. Throws `CommandRefused` for a damaged file. */
export function readUnconfirmed(file: string): Terms | undefined {
  if (!existsSync(file)) return undefined;
  const text = orRefuse('read', file, () => readFileSync(file, 'utf8'));
  if (text === sharedMark) return undefined;
  const [nonce = '', fee = ''] = text.trim().split(' ');
  return { nonce: countOf(nonce, `the nonce in ${file}`), fee: amountOf(fee, `the fee in ${file}`) };
}

export function saveUnconfirmed(file: string, { nonce, fee }: Terms): void {
  orRefuse('write', file, () => mkdirSync(dirname(file), { recursive: true, mode: 0o700 }));
  replaceFile(file, `${nonce} ${decimal(fee)}\n`, { flush: true });
}

/**
 * Lets no later command continue the transaction. The file stays, because the command that has sent it may still run,
 * and would conclude from a missing file that another one has reported the success.
 */
export function markShared(file: string): void {
  if (existsSync(file)) replaceFile(file, sharedMark, { flush: true });
}

/** Returns false if the file is gone already, because another command has told the outcome. */
export function forgetUnconfirmed(file: string): boolean {
  return orRefuse('write', file, () => {
    try {
      unlinkSync(file);
      return true;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false;
      throw error;
    }
  });
}
