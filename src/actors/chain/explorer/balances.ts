/** Where the tokens of each account are. */

/** `stake` is held by a module of the ledger, and `deposits` by proposals and disputes. */
export const places = ['free', 'escrow', 'stake', 'deposits', 'bonded', 'unbonding'] as const;
export type Place = (typeof places)[number];
export type Balance = Record<Place, bigint>;

export const totalOf = (balance: Balance): bigint => places.reduce((sum, place) => sum + balance[place], 0n);

export class Balances {
  readonly byAccount = new Map<string, Balance>();

  /** The balance of an account, which begins empty, for the caller to change. */
  of(account: string): Balance {
    const balance = this.byAccount.get(account) ?? {
      free: 0n,
      escrow: 0n,
      stake: 0n,
      deposits: 0n,
      bonded: 0n,
      unbonding: 0n,
    };
    this.byAccount.set(account, balance);
    return balance;
  }
}
