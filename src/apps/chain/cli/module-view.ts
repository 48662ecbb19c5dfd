/** What the verbs of `orrery chain` show of a module of the ledger. Its system passes this to `extendChain`. */
import type * as Schema from 'effect/Schema';
import type { Balances } from '../../../actors/chain/explorer/balances.ts';
import type { JobSummary } from '../../../actors/chain/explorer/job-summary.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { Shown } from './outcomes.ts';
import type { Reader } from './reader.ts';
import type { State } from './state.ts';

export interface ModuleView {
  /** The forms of its entries, by the first two parts of their keys. */
  readonly entrySchemas: Readonly<Record<string, Schema.Codec<unknown>>>;
  /** The kinds of key that end in an account, for which `chain prove` takes a wallet's name. */
  readonly accountKeyKinds: readonly string[];
  /** The roles whose nodes share their accounts with wallets. */
  readonly sharingRoles: readonly string[];
  /** What `chain account` adds; undefined for an account that the module does not know. */
  account(entries: State | Reader, id: string): Promise<AccountPart | undefined>;
  /** Adds the tokens that its entries hold for accounts. */
  addLocks(state: State, balances: Balances): void;
  jobs(state: State): JobSummary[];
  /** `chain model` for an id that is no job of the ledger itself. Without such a job: a sentence of help, if any. */
  model(reader: Reader, id: string, round: number | undefined): Promise<Shown | { readonly hint?: string }>;
}

export interface AccountPart {
  readonly json: ValueMap;
  readonly rows: readonly string[][];
}
