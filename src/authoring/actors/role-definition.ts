/** What a role declares about itself. */
import type * as Schema from 'effect/Schema';
import type { AnyStateMachine } from 'xstate';
import type { AnyAct, SessionCipher } from '../../crypto/acts.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { TaskDefinition } from '../../kernel/node/tasks.ts';
import type { Property } from '../../kernel/properties.ts';
import type { RecoveryRule } from '../../kernel/storage/recovery.ts';
import type { FileDamage } from '../../kernel/storage/saves.ts';
import type { RestartPolicy } from '../../kernel/user-code/program-chart.ts';
import type { Measure, ProtocolDefinition, SectionDefinition } from '../protocols/define.ts';
import type { HttpTraits } from '../protocols/http-callers.ts';
import type { AdversaryDefinition, FileAdversaryMaker } from './adversaries/define.ts';
import type { CarrierDefinition } from './carrier.ts';

/** Who decides in a committee, as one of its nodes knows it. */
export type CommitteeMembership = {
  readonly commitIndex: number;
  /** The committed members, and those of each change that is under way. */
  readonly configurations: readonly { readonly members: readonly NodeId[]; readonly quorum: number }[];
};

/**
 * A kind of node, as scenarios, the checker and live nodes run it. `role()`, `chart()` and `defineRole()` make
 * one.
 *
 * It is one flat object. The interfaces that it extends only group its fields by subject.
 */
export interface RoleDefinition
  extends
    RoleCore,
    RoleMembership,
    RoleSecrets,
    RoleOperations,
    RoleNetworking,
    RoleDeployment,
    RoleJudging,
    RoleFaults,
    RoleProgram,
    RoleOrigin {}

/** What every role has: its chart, its protocols, and its tasks. */
export interface RoleCore {
  /** The name in scenarios, and the first part of its nodes' ids. */
  readonly name: string;
  /** One sentence on its purpose, for the reference and the explorer. */
  readonly about: string;
  /** Its xstate chart. */
  readonly machine: AnyStateMachine;
  /** Protocols that it speaks; their sections become its configuration, under their keys. */
  readonly protocols: readonly ProtocolDefinition[];
  /**
   * The subset of `protocols` that the role speaks only in a network with nodes of the role `onlyBeside.role`. Other
   * scenarios lack the sections and properties of these protocols.
   */
  readonly onlyBeside?: { readonly role: string; readonly protocols: readonly ProtocolDefinition[] };
  /** What its `compute` commands may run. */
  readonly tasks: readonly TaskDefinition[];
  /** What a scenario may set for this role alone. */
  readonly section?: SectionDefinition;
  /**
   * Whether it reads clocks (`at`, `mono`). The model checker has no time: a role that declares this reads 0, and a
   * clock read by any other role is an error.
   */
  readonly ticks?: boolean;
  /** Promises that its code changes no message, stored record or observation in place, which saves copying them. */
  readonly immutable?: boolean;
}

/** Which other nodes a role knows, and how it takes part in changes of the roster. */
export interface RoleMembership {
  /** Roles whose addresses are in its configuration, as `config.known[role]`. */
  readonly knows: readonly string[];
  /** Roles whose public keys are in its configuration, as `config.publicKeys[node]`: 64 hexadecimal digits. */
  readonly knowsKeysOf?: readonly string[];
  /** Whether it gets the event `rosterChanged`. Its configuration names only the nodes that the network began with. */
  readonly followsRoster?: boolean;
  /** @internal Whether it needs `rosterChanged` only in a network with invitations. */
  readonly followsOnlySignedRoster?: boolean;
  /**
   * The committee as a node with this context knows it; null while the node may not vote. The registrar, which signs
   * the roster, asks for this view before it removes a node of this role.
   */
  readonly committeeView?: (context: unknown) => CommitteeMembership | null;
  /** @internal How many nodes of this role may be absent while the others still do submitted work. */
  readonly absentMax?: (config: ValueMap) => number;
}

/** What a role keeps secret, and which uses of its node's vault it declares. */
export interface RoleSecrets {
  /** What its `vault` commands may call. A role without `acts` and `ciphers` has no vault. */
  readonly acts?: readonly AnyAct[];
  /** The ciphers of its sessions. */
  readonly ciphers?: readonly SessionCipher[];
  /**
   * Whether a sealed message travels on its own protocol, as with `role()`. Otherwise all travel on the first protocol,
   * and keep one order.
   */
  readonly sealsByProtocol?: boolean;
  /** Whether a node of this configuration uses `acts` or `ciphers`; by default it does. */
  readonly needsVault?: (config: ValueMap) => boolean;
  /**
   * Whether its steps show who talks to whom. A deployed node then keeps no journal, and logs observations only at the
   * level `debug`.
   */
  readonly confidential?: boolean;
  /** The observation kinds of a confidential role that its operator needs, and that are logged as usual. */
  readonly logged?: readonly string[];
}

/** What the owner of a node, and strangers, may ask of a role. */
export interface RoleOperations {
  /**
   * What the owner of a deployed node may ask of it, as `POST /v1/operations/NAME`. Each arrives as the event
   * `operation`.
   */
  readonly operations?: OperationDefinitions;
  /** Operations that a program of the role's own serves, such as `orrery peer`. Scenarios and `orrery node` can too. */
  readonly hostedOperations?: Readonly<Record<string, HostedOperation>>;
  /** The names of the `operations` that any visitor of an open network may call, without a token. */
  readonly publicOperations?: readonly string[];
  /**
   * Whether a request with the token may have a body of up to 100 MiB. Built-in roles have a smaller limit without this
   * field; a user's role always has the larger one.
   */
  readonly takesLarge?: boolean;
  /**
   * Whether `deploy` withholds the network's token from this role's nodes, which then make their own tokens for
   * `operations`.
   */
  readonly hasOwnToken?: boolean;
  /** The kinds of messages that it takes from strangers in an open network; none by default. */
  readonly kindsOfStrangers?: readonly string[];
}

/** How the nodes of a role forward the traffic of other nodes. */
export interface RoleNetworking {
  /** Lets a scenario's `carry` send the frames of other nodes on its machine over it. */
  readonly carrier?: CarrierDefinition;
  /**
   * Makes its node a proxy in the simulator: all connections of the clients lead through it
   * (simulator/network/proxying).
   */
  readonly proxies?: (config: ValueMap) => {
    readonly clients: readonly NodeId[];
    readonly fallback: 'none' | 'direct';
  };
}

/** What a role needs of a machine and its owner, and how its nodes are watched and restored. */
export interface RoleDeployment {
  /** @internal Set on a role that exists only in the simulator. Live worlds and deployments refuse it with this. */
  readonly whyNotLive?: string;
  /** Why a node of this configuration cannot work with so much memory, or null. `orrery node` then refuses to start. */
  readonly whyUnfit?: (config: ValueMap, self: NodeId, memoryBytes: number | null) => string | null;
  /**
   * Why the limits of a deployed node's owner, or the limits in the node's vault, forbid this configuration; else null.
   */
  readonly whyUnwilling?: (config: ValueMap, vault: { get(handle: string): Value | undefined }) => string | null;
  /** Further sentences about the refusal of `whyUnwilling`, for the node's owner. Other nodes do not receive them. */
  readonly notesIfUnwilling?: (
    config: ValueMap,
    vault: { get(handle: string): Value | undefined },
  ) => readonly string[];
  /** Whether a node of this configuration gets the event `deviceRead`. The model checker gives none. */
  readonly sensesDevice?: (config: ValueMap) => boolean;
  /**
   * @internal Whether a live node takes several frames of one link before the first is handled, so that their steps
   * share commits and writes. A role with `ciphers` must not set it, because a frame's check depends on the sessions
   * that earlier frames have opened.
   */
  readonly batchesFrames?: boolean;
  /** How a node is restored from a backup. A role without a rule is neither backed up nor restored. */
  readonly recovery?: RecoveryRule;
  /**
   * Says for whom a node with this context waits, as in "round 3 waits for worker-01". A stalled run shows it, and so do
   * the log and status of a live node whose steps have not changed it for five seconds.
   */
  readonly describeWait?: (context: unknown) => string | undefined;
  /**
   * For `limits.stalledAfter: certain`: returns after how many microseconds without progress a node with this context
   * is surely stalled. A result below five minutes counts as five minutes. Returns undefined if a timer may still
   * unblock the node before the run ends at `endUs`.
   */
  readonly stalledAfter?: (context: unknown, endUs: number) => number | undefined;
}

/** What the judge of a run may check of a role, and when the run is over. */
export interface RoleJudging {
  /** The kinds of observations that the role itself declares, each with a description. They are not stored records. */
  readonly records?: Readonly<Record<string, string>>;
  /** Properties that every run checks. */
  readonly invariants?: readonly Property[];
  /** Properties that a scenario may name under `expect`. */
  readonly phrases?: readonly Property[];
  /** Figures that a scenario may bound, and that a run reports. */
  readonly measures?: readonly Measure[];
  /** Invariants between its chart's states and its context; a step that violates one is a crash. */
  readonly agreements?: readonly ChartAgreement[];
  /** Whether a run is over once every living node of this role has reached a final state. */
  readonly concludes?: boolean;
  /**
   * For a role with `concludes`: whether a node of this configuration keeps serving calls instead of finishing. A run
   * with calls then does not wait for that node to finish.
   */
  readonly staysForCalls?: (config: ValueMap) => boolean;
  /** The behaviour that no simulated run of this role can show, as a noun phrase. Verdicts state it. */
  readonly unexplored?: string;
}

/** The faults and adversaries that a scenario may aim at a role. */
export interface RoleFaults {
  /** The names of the labels that `role()` gives its nodes. Faults select by them as by states. */
  readonly labels?: readonly string[];
  /**
   * The places where a simulation may make the role act unusually but correctly, as by shortening a time-out
   * (kernel/node/buggify). Each name maps to a description of that behaviour.
   */
  readonly buggifyPoints?: Readonly<Record<string, string>>;
  /** Adversaries that a scenario with this role may name under `wrap`. */
  readonly adversaries?: readonly AdversaryDefinition[];
  /**
   * @internal This role's own versions of other roles' adversaries. If `wrap` names such an adversary for a node of
   * this role, the version of that name in this list runs.
   */
  readonly adaptedAdversaries?: readonly AdversaryDefinition[];
  /** @internal Set on a role that a user's attack from a file can wrap. */
  readonly makeFileAdversary?: FileAdversaryMaker;
  /** @internal Why a scenario is refused whose faults stop such a node, or fail its tasks. */
  readonly whyNotStopped?: string;
  /** Whether a scenario with these sections may stop such a node despite `whyNotStopped`. */
  readonly mayBeStopped?: (sections: ValueMap) => boolean;
}

/** The fields of a role that runs an ordinary Node program. */
export interface RoleProgram {
  /** Set on an ordinary Node program (src/programs). It knows the nodes of all roles. */
  readonly isProgram?: true;
  /** @internal When the program is restarted after it has ended. */
  readonly restartPolicy?: RestartPolicy;
  /** Stops an attached debugger when this node next runs the program's own code. */
  readonly stopInside?: (node: NodeId) => void;
  /** How a disk fault damages the files that the program's records hold. */
  readonly fileDamage?: FileDamage;
  /** What a program may observe without declaring it. */
  readonly printedKinds?: PrintedKinds;
}

/** The fields that Orrery sets when it loads a scenario's roles. */
export interface RoleOrigin {
  /**
   * Aliases for those of a built-in role's observations and tasks whose names a scenario's own roles also use
   * (scenario/beside-own).
   */
  readonly goesBy?: OtherNames;
  /** Set on a role that the fault `upgrade` brings: the path of its file, as the scenario writes it. */
  readonly versionFile?: string;
}

/** The kinds of observations that a program may print. */
export interface PrintedKinds {
  has(kind: string): boolean;
  /** The printed kinds of which `kind` may be a misspelling. */
  near(kind: string): readonly string[];
}

/** A request that the owner of a node may make of its actor. */
export interface OperationDefinition {
  readonly about: string;
  /** Whether it needs the owner's token even where reading does not. */
  readonly changes: boolean;
  /** This schema only validates: the actor gets the input as it was sent. */
  readonly input: Schema.Struct<Schema.Struct.Fields>;
  /**
   * What the actor answers. The API's description shows it, and clients check it. Without it, a result may be any
   * value.
   */
  readonly result?: Schema.Top;
  /**
   * Whether the stricter rules for calls apply: inputs have only finite numbers and at most 16 levels, and the ids of
   * live calls are unique among all nodes. `role()` sets it on all operations of a role that has handlers under
   * `serve`, or that has an operation in the short form, such as `{ input: { key: Schema.String } }`.
   */
  readonly isTyped?: boolean;
  /** Fields of the input, texts or bytes, that go into the node's vault. The actor gets a `PrivateRef` for each. */
  readonly privateFields?: readonly string[];
  /** @internal Why a call that is answered with an empty list had no effect. A run's summary says it. */
  readonly whyEmpty?: string;
}

/** An operation that a program beside the actor serves. */
export interface HostedOperation extends OperationDefinition {
  /** @internal Present if it is a request to a program. */
  readonly http?: HttpTraits;
  /** Whether a call that was declined for this reason may have taken effect. Its outcome is then `unknown`. */
  readonly isInDoubt?: (reason: string) => boolean;
  /** Turns a live result, whose private values are bytes, into what the control API of a node answers. */
  readonly shown?: (result: Value) => Value;
}

/** Operations by name. */
export type OperationDefinitions = Readonly<Record<string, OperationDefinition>>;

/** Maps the names in the role's code to the names that the rest of the run uses. */
export interface OtherNames {
  readonly observations: ReadonlyMap<string, string>;
  readonly tasks: ReadonlyMap<string, string>;
}

/**
 * An invariant between a chart's active states and its context, checked after every step. It detects a chart that is
 * out of sync with its actions.
 */
export interface ChartAgreement {
  /** As a sentence: `the seat is the one that the committee's protocol says`. */
  readonly name: string;
  /** `states` is the value of the chart, by region; `context` is the role's own. */
  readonly holds: (states: ChartStates, context: never) => boolean;
}

/** The value of a chart: of a parallel one the value of each region, of any other the name of its state. */
export type ChartStates = string | { readonly [region: string]: ChartStates };
