/**
 * Remembers a transaction until its sender has been told the outcome, so that a command which is repeated after a
 * time-out or a kill sends the same transaction, and does not pay twice.
 *
 * Equal commands share one file, and only append to it, so that none can erase what another still needs. A command
 * writes the line `COMMAND NONCE FEE` before it sends, and `COMMAND duplicate` if it fails because another has sent the
 * transaction. The command that tells the outcome removes the file.
 */
import { appendFileSync, existsSync, mkdirSync, readFileSync, unlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { orRefuse } from '../../../platform/refused.ts';
import { syncFolder } from '../../../platform/whole-file.ts';
import { digestOf } from '../../../protocols/chain/ledger/blocks.ts';
import type { Transaction } from '../../../protocols/chain/ledger/transactions.ts';
import { amountOf, countOf, decimal, walletFileOf, type Call } from './flags.ts';

type Terms = Pick<Transaction, 'nonce' | 'fee'>;

const duplicateMark = 'duplicate';

/** The file for one action of one account. It lies beside the wallet, which every repetition of the command names. */
export function locateUnconfirmed(
  call: Call,
  chain: string,
  { from, action }: Pick<Transaction, 'from' | 'action'>,
): string {
  const name = digestOf('unconfirmed', [chain, from, action]);
  return join(dirname(walletFileOf(call.flags.from!, call)), `${name}.unconfirmed`);
}

/** By command, the terms of those that have no outcome. Throws `CommandRefused` for a damaged file. */
function readClaims(file: string): Map<string, Terms> {
  const claims = new Map<string, Terms>();
  const text = existsSync(file) ? orRefuse('read', file, () => readFileSync(file, 'utf8')) : '';
  for (const line of text.split('\n').filter((one) => one !== '')) {
    const [command = '', nonce = '', fee = ''] = line.split(' ');
    if (nonce === duplicateMark) {
      claims.delete(command);
    } else {
      claims.set(command, { nonce: countOf(nonce, `the nonce in ${file}`), fee: amountOf(fee, `the fee in ${file}`) });
    }
  }
  return claims;
}

function appendLine(file: string, line: string): void {
  orRefuse('write', file, () => {
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    appendFileSync(file, `${line}\n`, { flush: true });
    syncFolder(dirname(file));
  });
}

/** Undefined unless an earlier command has no outcome. Throws `CommandRefused` for a damaged file. */
export const readUnconfirmed = (file: string): Terms | undefined => [...readClaims(file).values()].at(-1);

/** `command` is a word that no other command has. */
export function saveUnconfirmed(file: string, command: string, { nonce, fee }: Terms): void {
  appendLine(file, `${command} ${nonce} ${decimal(fee)}`);
}

/** Leaves the transaction to the other commands that have sent it. A later command continues it only for them. */
export function markDuplicate(file: string, command: string): void {
  if (readClaims(file).has(command)) appendLine(file, `${command} ${duplicateMark}`);
}

/** Returns false if another command has told the outcome already. The file is then gone, or is a later command's. */
export function forgetUnconfirmed(file: string, command: string): boolean {
  return readClaims(file).has(command) && removeFile(file);
}

/** Forgets the transaction if it has this nonce. One with another nonce still has no outcome. */
export function forgetNonce(file: string, nonce: number): void {
  if (readUnconfirmed(file)?.nonce === nonce) removeFile(file);
}

/** Returns false if the file is gone already. */
function removeFile(file: string): boolean {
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
