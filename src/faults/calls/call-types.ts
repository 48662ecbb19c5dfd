/** The types with which users write generators of calls, and read the calls of a run. */
import type { RoleDefinition } from '../../authoring/actors/define.ts';
import type { InputOf, OperationNameOf, ResultOf } from '../../authoring/actors/handlers/role-types.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';

/** A call of one of a role's operations. Without `node`, one of the workload's nodes is drawn. */
export type CallOf<Role extends RoleDefinition> = {
  [Name in OperationNameOf<Role>]: { readonly name: Name; readonly input: InputOf<Role, Name>; readonly node?: NodeId };
}[OperationNameOf<Role>];

/** A call with its outcome. Comparing `name` and `outcome` narrows `input` and `result`. */
export type EndedCallOf<Role extends RoleDefinition> = {
  [Name in OperationNameOf<Role>]: {
    readonly call: string;
    readonly node: NodeId;
    readonly name: Name;
    readonly input: InputOf<Role, Name>;
  } & (
    | { readonly outcome: 'answered'; readonly result: ResultOf<Role, Name>; readonly reason?: undefined }
    | { readonly outcome: 'declined' | 'unknown'; readonly result?: undefined; readonly reason: string }
  );
}[OperationNameOf<Role>];

/** What a generator knows when a client is ready for its next call. */
export interface ClientTurn<Role extends RoleDefinition, Memory = Record<string, unknown>> {
  /** `c1`, `c2` and so on. */
  readonly client: string;
  /** Counts this client's calls from 1. */
  readonly number: number;
  /** The id that the call will have. It is unique in the run, so it makes a good value to write. */
  readonly call: string;
  readonly now: Micros;
  /** The nodes that the workload selects now. */
  readonly nodes: readonly NodeId[];
  /** This client's previous call. */
  readonly last: EndedCallOf<Role> | undefined;
  /** What this client remembers; empty at first. Change it in place. */
  readonly memory: Partial<Memory>;
  /** A seeded number from 0 to below 1. */
  readonly random: () => number;
  readonly pick: <const Item>(items: readonly Item[]) => Item;
}

/** The export `generate` of a workload's `generator` file: a client's next call, or null when that client is done. */
export type CallGenerator<Role extends RoleDefinition, Memory = Record<string, unknown>> = (
  turn: ClientTurn<Role, Memory>,
) => CallOf<Role> | null;
