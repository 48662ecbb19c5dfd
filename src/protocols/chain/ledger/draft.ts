/** The state while a block is executed: writes over the parent's tree, which is hashed once, at the end. */
import { present } from '../../../kernel/assert.ts';
import type { Value } from '../../../kernel/codec.ts';
import type { Unsigned } from '../../../kernel/numbers/integers.ts';
import type { ReplacedRules } from '../../ledger-modules/declarations.ts';
import { isLess, minus, plus } from './amounts.ts';
import type { Ledger, LedgerEvent } from './blocks.ts';
import { clockOf } from './clock.ts';
import { accountKey, parametersKey, supplyKey, type Key, type SupplyEntry } from './entries.ts';
import type { Events } from './events.ts';
import type { Parameters } from './parameters.ts';
import { sizeOfValue } from './state-hashes.ts';
import { bytesOf, valueAt } from './state-tree.ts';

/** One camelCase word; undefined for success. */
export type Refusal = string | undefined;

/** The transaction that an action is part of. */
export type Sender = { readonly from: string; readonly id: string };

/** As long as an id, so that the first transaction of an account does not enlarge a state that may be full by then. */
const noTransaction = '0'.repeat(64);

const entryBytes = (key: string, value: Value | null): number =>
  value === null ? 0 : 1 + sizeOfValue(key) + sizeOfValue(value);

export class Draft {
  readonly parent: Ledger;
  /** The ledger's clock in this block. In a paused block it is that of the first block after the pause. */
  readonly height: number;
  /** Those of the parent: a change applies from the next block. */
  readonly parameters: Parameters;
  /** Rules that replace those of a module; undefined for the sound ones. The field's name is public. */
  readonly marketRules: ReplacedRules | undefined;
  readonly events: LedgerEvent[] = [];
  /** Null deletes. */
  readonly writes = new Map<string, Value | null>();
  /** The size of the state with these writes. */
  bytes: number;
  /** How many writes have added an entry. */
  added = 0;
  /** The part of the block's fees that is already burned as the price of room. */
  feesForRoom: Unsigned = 0;
  /** Null is an absent entry. */
  readonly #reads = new Map<string, Value | null>();
  #undo: (readonly [string, Value | null | undefined])[] = [];

  constructor(parent: Ledger, replacedRules?: ReplacedRules) {
    this.parent = parent;
    this.marketRules = replacedRules;
    this.height = clockOf(parent.header) + 1;
    this.bytes = bytesOf(parent.state);
    this.parameters = this.need(parametersKey);
  }

  /** The entry before this block. */
  before<Entry extends Value>(key: Key<Entry>): Entry | undefined {
    let entry = this.#reads.get(key);
    if (entry === undefined) this.#reads.set(key, (entry = valueAt(this.parent.state, key) ?? null));
    return (entry ?? undefined) as Entry | undefined;
  }

  get<Entry extends Value>(key: Key<Entry>): Entry | undefined {
    const written = this.writes.get(key);
    return written === undefined ? this.before(key) : ((written ?? undefined) as Entry | undefined);
  }

  need<Entry extends Value>(key: Key<Entry>): Entry {
    return present(this.get(key), `the entry ${key}`);
  }

  set<Entry extends Value>(key: Key<Entry>, value: NoInfer<Entry> | null): void {
    const old = this.get(key) ?? null;
    if (old === null && value === null) return;
    if (old === null) this.added += 1;
    this.bytes +=
      old === null || value === null
        ? entryBytes(key, value) - entryBytes(key, old)
        : sizeOfValue(value) - sizeOfValue(old);
    this.#undo.push([key, this.writes.get(key)]);
    this.writes.set(key, value);
  }

  /** An empty list has no entry. */
  setList<Item extends Value>(key: Key<readonly Item[]>, items: readonly Item[]): void {
    this.set(key, items.length === 0 ? null : items);
  }

  emit<Kind extends keyof Events>(kind: Kind, data: Events[Kind]): void {
    this.events.push({ kind, data: { ...data, index: this.events.length } });
  }

  /** Runs a change, and takes all of it back if it is refused. */
  attempt(change: () => Refusal): Refusal {
    const {
      bytes,
      added,
      events: { length },
    } = this;
    this.#undo = [];
    const refusal = change();
    if (refusal === undefined) return undefined;
    for (const [key, written] of this.#undo.toReversed()) {
      if (written === undefined) this.writes.delete(key);
      else this.writes.set(key, written);
    }
    [this.bytes, this.added, this.events.length] = [bytes, added, length];
    return refusal;
  }

  credit(account: string, amount: Unsigned): void {
    if (amount === 0) return;
    const entry = this.get(accountKey(account)) ?? { balance: 0, nonce: 0, last: noTransaction };
    this.set(accountKey(account), { ...entry, balance: plus(entry.balance, amount) });
  }

  debit(account: string, amount: Unsigned): Refusal {
    const entry = this.need(accountKey(account));
    if (isLess(entry.balance, amount)) return 'insufficientFunds';
    this.set(accountKey(account), { ...entry, balance: minus(entry.balance, amount) });
    return undefined;
  }

  addTo(total: keyof SupplyEntry, amount: Unsigned): void {
    if (amount === 0) return;
    const supply = this.need(supplyKey);
    this.set(supplyKey, { ...supply, [total]: plus(supply[total], amount) });
  }
}
