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
   * Starts what takes a node's frames in place of libp2p, except the local and carried ones. Undefined for a node that
   * uses libp2p. Rejects with `NodeRefused`.
   */
  readonly transport?: (request: TransportRequest) => Promise<Transport> | undefined;
  /** What `orrery deploy` adds for this scenario, if anything. Rejects with `SectionRefused`. */
  readonly deployed?: (request: DeploymentRequest) => Promise<SystemDeployment> | undefined;
  /** Undefined for the carrier of another system. Rejects with `NodeRefused`. */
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
  /** Judges the code of a scenario by its tree, before a node that may be a site imports any of that code. */
  readonly approveCode?: (
    node: NodeConfiguration & { readonly hasBuiltInName: boolean },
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
  /** Keeps records beside those of one incarnation's actor (host-records.ts), in live runs too. */
  readonly watchRecords?: (
    role: RoleDefinition,
    store: RecordStore,
    blobs: BlobStore,
  ) => Promise<NodeWatcher | undefined>;
  readonly nodeFiles?: NodeFiles;
}

/** The names of what a system writes into a node's folder. */
export interface NodeFiles {
  /** Archived when the node joins another network, which may use the names again. */
  readonly ofNetwork: readonly string[];
  /** Archived when its id changes. */
  readonly ofMember: readonly string[];
  /** They stay under every id. */
  readonly kept: readonly string[];
  /** Files that a backup takes as they are. Each is replaced as a whole when it changes, or only grows. */
  readonly backedUp: readonly string[];
  /** Documents that the registrar signs, of which members keep a copy under the same name. */
  readonly signed?: readonly string[];
  /** In a folder that the user shares, the paths under a name that are surely the node's; undefined for all. */
  readonly ownPathsUnder: (name: string, list: (path: string) => readonly string[]) => string[] | undefined;
}

/** What a system changes in a node's run in one scenario (supervisor/play.ts). */
export interface PlayExtension {
  /** The node as it must run. */
  readonly loaded: LoadedNode;
  /** Is called while the node's folder is still locked. */
  readonly incarnationEnded: () => void;
  /** Whether the next incarnation must not begin with the data in `loaded`. Throws `NodeRefused`. */
  readonly isStale?: () => boolean;
  /** Renews a stale `loaded`. No incarnation runs then, and all tasks and programs of the node have ended. */
  readonly reload?: () => Promise<void>;
  /** Takes each operation of the node's owner in place of the actor. `toActor` passes it on. */
  readonly operate?: (
    name: string,
    input: ValueMap,
    toActor: () => Promise<OperationOutcome>,
  ) => Promise<OperationOutcome>;
  readonly close?: () => Promise<void>;
}

/** The roster's question of a site that `orrery node join` must carry to the registrar. */
export interface FirstContact {
  readonly route: CarrierRoute;
  /** The site's carrier. */
  readonly mate: NodeId;
  /** What libp2p would get. The only peer is the registrar. */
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
  /** What libp2p would get. */
  readonly options: TransportOptions;
  /** For a transport that leaves some peers to libp2p. */
  readonly startLibp2p: (options: TransportOptions) => Promise<Transport>;
}

export interface DeploymentRequest {
  readonly scenario: ResolvedScenario;
  /** The seed of a node's key; undefined if a site keeps it. */
  readonly secretOf: (node: NodeId) => Uint8Array | undefined;
  /** One of the `files` as the deployment's folder has it now. */
  readonly present: (name: string) => string | undefined;
}

export interface SystemDeployment {
  /** Texts by their names, which every node finds beside its scenario. They hold no secret. */
  readonly files: ReadonlyMap<string, string>;
  /** Where its transports listen. Containers publish a port with `outside`: its node, and the host that others dial. */
  readonly ports: readonly {
    readonly protocol: 'TCP' | 'UDP';
    readonly port: number;
    readonly outside?: { readonly node: NodeId; readonly host: string; readonly diallingRole: string };
  }[];
  /** Lines for the user. */
  readonly words: readonly string[];
}

export const liveServices: readonly LiveServices[] = systemServices;
