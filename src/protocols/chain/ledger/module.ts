/**
 * A module adds calls, state and events to the ledger, as in the Cosmos SDK. The ledger imports none by name.
 *
 * A system supplies two files in protocols/SYSTEM, which `npm run reference` lists in protocols/ledger-modules:
 * - ledger-declaration.ts exports `declaration` and `Types`. All code that handles transactions loads it.
 * - ledger-module.ts exports `ledgerModule`, the rules. Only they may import the schemas of transactions and blocks.
 *
 * Stored chains must keep their state roots, so a module writes nothing until a call or an option asks for it.
 */
import type * as Schema from 'effect/Schema';
import type { PrepareInput } from '../../../authoring/protocols/define.ts';
import type { Value } from '../../../kernel/codec.ts';
import type { Unsigned } from '../../../kernel/numbers/integers.ts';
import type { Property } from '../../../kernel/properties.ts';
import type { SignatureCheck } from '../simplex/signatures.ts';
import type { Digest } from '../simplex/votes.ts';
import type { Draft, Refusal, Sender } from './draft.ts';
import type { GovernedField } from './parameters.ts';
import type { UsefulWork } from './turns.ts';

type Counts = PrepareInput['counts'];

/** What a module adds to the ledger's types. Its `Types` extends this interface. */
export interface ModuleTypes {
  /** The action of a transaction that calls the module. */
  readonly action: { readonly type: string };
  /** The module's optional keys in the section `ledger`. */
  readonly options: Record<never, never>;
  /** The module's optional keys in the plan of a genesis. */
  readonly plan: Record<never, never>;
  /** Rules that the builder of a block may replace, to plant a fault. */
  readonly rules: unknown;
}

export interface ModuleDeclaration<Types extends ModuleTypes = ModuleTypes> {
  readonly actionType: Types['action']['type'];
  readonly actionSchema: Schema.Top;
  /** The part of `actionSchema` that version 1 of the node API describes in blocks; by default the whole schema. */
  readonly frozenActionSchema?: Schema.Top;
  /** The first segment of the keys of the module's entries in the state. */
  readonly keyKind: string;
  /** The fields of each kind of event that the module emits. `eventWords` has the description of each kind. */
  readonly eventFields: Readonly<Record<string, Schema.Struct.Fields>>;
  readonly eventWords: Readonly<Record<string, string>>;
  /** The module's parameters that proposals may change, by the names that proposals use. */
  readonly governed?: Readonly<Record<string, GovernedField>>;
  /** The signatures that a call needs in addition to the sender's signature. */
  signatureChecks?(chain: Digest, from: string, action: Types['action']): SignatureCheck[];
}

export interface LedgerModule<Types extends ModuleTypes = ModuleTypes> extends ModuleDeclaration<Types> {
  /** The module's name as it appears in a sentence, such as "the market". */
  readonly title: string;
  readonly options?: ModuleOptions<Types>;
  /** Properties of the module's events, which any scenario with a ledger may name under `expect`. */
  readonly phrases?: readonly Property[];
  /** The roles whose nodes get `ledger.balance` in the genesis. */
  fundedRoles?(options: Types['options']): readonly string[];
  /** The roles that strangers may take on an open chain. */
  openRoles?(options: Types['options']): readonly string[];
  /** The module's entries in the genesis state. `origin` distinguishes one chain from another. */
  genesis?(plan: Types['plan'], origin: Digest): readonly (readonly [string, Value])[];
  /** Executes a call. If the call is refused, the ledger undoes its writes and events. */
  call(draft: Draft, sender: Sender, action: Types['action']): Refusal;
  /** Whether a call may enlarge a full state. The module must then bound that growth itself. */
  ignoresStateLimit?(action: Types['action']): boolean;
  /** Runs after the transactions of every block, and cannot fail. */
  endBlock?(draft: Draft): void;
  /**
   * Called at an election with `ledger.turns`. Returns the useful work since the last call. At most one module may have
   * such work.
   */
  takeWork?(draft: Draft): UsefulWork | undefined;
  /** The tokens that an entry of this module locks, for the audit of the supply. */
  lockedIn?(key: string, value: Value): readonly Unsigned[];
}

/** What the defaults of the section `ledger` depend on. */
export interface UnwrittenLedgerKeys {
  /** Whether the scenario has this key. The path begins below `ledger`. */
  readonly isWritten: (path: readonly string[]) => boolean;
  /** Which version of the rules holds where the section names none. */
  readonly unnamedRules: 'first' | 'newest';
}

/** A module's part of the section `ledger`. `check` and `genesisCounts` may throw `SectionRefused`. */
export interface ModuleOptions<Types extends ModuleTypes> {
  readonly fields: Schema.Struct.Fields;
  /** The module's keys with the version of its rules, and with the defaults that depend on that. */
  withDefaults?(options: Types['options'], unwritten: UnwrittenLedgerKeys): Types['options'];
  plan(options: Types['options']): Types['plan'];
  check?(options: Types['options']): void;
  /** The numbers of nodes that the genesis is made for, if they differ from the scenario's. */
  genesisCounts?(options: Types['options'], counts: Counts): Counts | undefined;
  advise?(options: Types['options'], counts: Counts): readonly string[];
  /** Why a network with these options must not be deployed. */
  undeployable?(options: Types['options']): string | undefined;
  /** Whether `takeWork` may find work. */
  creditsWork?(options: Types['options']): boolean;
  /** Whether the module has deadlines that faster blocks would shorten. */
  needsSteadyBlocks?(options: Types['options']): boolean;
}
