/** What a system adds to its services (scenario/services.ts) for live nodes. Each function loads its code on demand. */
import type { RoleDefinition } from '../../authoring/actors/define.ts';
import type { CarrierRoute } from '../../authoring/protocols/roster/route.ts';
import type { NodeSpecification } from '../../host/node.ts';
import type { OperationOutcome } from '../../host/operations.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { BlobStore } from '../../kernel/storage/blobs.ts';
import type { CodeVerdict } from '../../scenario/load.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import type { SystemServices } from '../../scenario/services.ts';
import { systemServices } from '../../scenario/system-services.ts';
import type { SourceNode } from '../../scenario/text/source.ts';
import type { NodeWatcher } from '../node/host/watcher.ts';
import type { RecordStore } from '../node/storage/node-folder.ts';
import type { TransportOptions } from '../node/transport/options.ts';
import type { Transport, TransportHost } from '../node/transport/transport.ts';
import type { NodeConfiguration, NodeConfigurationRequest } from './configuration/node-configuration.ts';
import type { LoadedScenario } from './data/node-needs.ts';
import type { AnswerOfPeer } from './membership/live-steward.ts';
import type { Membership } from './membership/membership.ts';
import type { LiveNetwork } from './network/live-network.ts';
import type { LoadedNode, LoadNodeOptions, NodeLoaded } from './start/load-node.ts';
import type { MemberLoaded } from './supervisor/member.ts';
import type { Play } from './supervisor/play.ts';

export interface LiveServices extends SystemServices {
  /**
   * Starts a transport that replaces libp2p for a node's frames, except for local and carried frames. Returns undefined
   * for a node that uses libp2p. Rejects with `NodeRefused`.
   */
  readonly transport?: (request: TransportRequest) => Promise<Transport> | undefined;
  /** What `orrery deploy` adds for this scenario, if anything. Rejects with `SectionRefused`. */
  readonly deployed?: (request: DeploymentRequest) => Promise<SystemDeployment> | undefined;
  /**
   * Sends a joining site's first question over a carrier. Returns undefined if the carrier belongs to another system.
   * Rejects with `NodeRefused`.
   */
  readonly askOverCarrier?: (contact: FirstContact) => Promise<AnswerOfPeer> | undefined;
  /**
   * Loads a node whose steward decides which scenarios it runs. Undefined if the network or the node is not this
   * system's.
   */
  readonly loadStewarded?: (
    configuration: NodeConfiguration,
    request: NodeConfigurationRequest,
    options: LoadNodeOptions & { readonly membership: Membership; readonly deployed: LoadedScenario | undefined },
  ) => Promise<MemberLoaded | undefined>;
  /**
   * Decides from a scenario's syntax tree whether its code is approved, before a node that may be a site runs any of
   * that code.
   */
  readonly approveCode?: (
    node: NodeConfiguration & { readonly startsTrainer: boolean },
    root: SourceNode,
  ) => Promise<CodeVerdict>;
  /** Applies the keys of a deployed node's configuration that concern this system. */
  readonly completeNode?: (
    node: LoadedNode,
    configuration: NodeConfiguration,
    scenario: LoadedScenario,
  ) => Promise<NodeLoaded>;
  /** May watch and change a deployed node before it begins a scenario. Rejects with `NodeRefused`. */
  readonly extendPlay?: (play: Play) => Promise<PlayExtension | undefined>;
  /**
   * Returns a watcher that stores further records beside the records of an incarnation's actor (host-records.ts). It
   * applies in live runs too.
   */
  readonly watchRecords?: (
    role: RoleDefinition,
    store: RecordStore,
    blobs: BlobStore,
  ) => Promise<NodeWatcher | undefined>;
  readonly nodeFiles?: NodeFiles;
}

/** The names of the files and folders that a system writes into a node's folder. */
export interface NodeFiles {
  /** Files that are archived when the node joins another network, which may use the same names again. */
  readonly ofNetwork: readonly string[];
  /** Files that are archived when the node's id changes. */
  readonly ofMember: readonly string[];
  /** Files that stay in place when the node's id changes. */
  readonly kept: readonly string[];
  /**
   * Files that a backup copies as they are. Each is either replaced as a whole when it changes, or only appended to.
   */
  readonly backedUp: readonly string[];
  /** Documents that the registrar signs, of which members keep a copy under the same name. */
  readonly signed?: readonly string[];
  /**
   * For a folder that also holds the user's files: the paths under `name` that certainly belong to the node. Undefined
   * means that all of them do.
   */
  readonly ownPathsUnder: (name: string, list: (path: string) => readonly string[]) => string[] | undefined;
}

/** What a system changes in a *play*, which is a node's run in one scenario (supervisor/play.ts). */
export interface PlayExtension {
  /** The node as it must run. */
  readonly loaded: LoadedNode;
  /** Called when an incarnation has ended, while the node's folder is still locked. */
  readonly incarnationEnded: () => void;
  /** Whether the next incarnation must not begin with the data in `loaded`. Throws `NodeRefused`. */
  readonly isStale?: () => boolean;
  /** Renews a stale `loaded`. No incarnation runs then, and all tasks and programs of the node have ended. */
  readonly reload?: () => Promise<void>;
  /** Intercepts each operation that the node's owner calls. `toActor` passes the operation on to the actor. */
  readonly operate?: (
    name: string,
    input: ValueMap,
    toActor: () => Promise<OperationOutcome>,
  ) => Promise<OperationOutcome>;
  readonly close?: () => Promise<void>;
}

/** A site's first request to the registrar, which `orrery node join` must send over a carrier. */
export interface FirstContact {
  readonly route: CarrierRoute;
  /** The site's carrier. */
  readonly mate: NodeId;
  /** The options that libp2p would get. The only peer is the registrar. */
  readonly options: TransportOptions;
  readonly question: Value;
  readonly signal: AbortSignal;
  readonly warn: (line: string) => void;
}

export interface TransportRequest {
  readonly network: LiveNetwork;
  readonly specification: NodeSpecification;
  /** The node's own folder. */
  readonly folder: string;
  readonly isDeployed: boolean;
  readonly host: TransportHost;
  /** The options that libp2p would get. */
  readonly options: TransportOptions;
  /** For a transport that leaves some peers to libp2p. */
  readonly startLibp2p: (options: TransportOptions) => Promise<Transport>;
}

export interface DeploymentRequest {
  readonly scenario: ResolvedScenario;
  /** Reads the data and prepares the sections, which may take long. Undefined if this machine cannot do that. */
  readonly prepare: () => Promise<Readonly<Record<string, ValueMap>> | undefined>;
  /** The seed of a node's key; undefined if a site keeps it. */
  readonly secretOf: (node: NodeId) => Uint8Array | undefined;
  /** Reads the current text of one of the system's `files` from the deployment's folder. */
  readonly present: (name: string) => string | undefined;
}

export interface SystemDeployment {
  /** Texts by their names, which every node finds beside its scenario. They hold no secret. */
  readonly files: ReadonlyMap<string, string>;
  /**
   * The ports on which the system's transports listen. Containers publish a port that has `outside`, which names its
   * node and the host that other nodes dial.
   */
  readonly ports: readonly {
    readonly protocol: 'TCP' | 'UDP';
    readonly port: number;
    readonly outside?: { readonly node: NodeId; readonly host: string; readonly diallingRole: string };
  }[];
  /** Lines for the user. */
  readonly words: readonly string[];
}

export const liveServices: readonly LiveServices[] = systemServices;
