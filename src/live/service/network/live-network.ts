/** The data that all nodes of one live network share, and that one process needs to host some of them. */
import type { NodeSpecification } from '../../../host/node.ts';
import type { SignerPort } from '../../../host/ports.ts';
import { present } from '../../../kernel/assert.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { compareNodeIds, isStrangerId, parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { blobsAttachedTo } from '../../../kernel/storage/attached-blobs.ts';
import type { BlobRef, BlobStore } from '../../../kernel/storage/blobs.ts';
import type { Micros } from '../../../kernel/time.ts';
import { specificationsOf } from '../../../scenario/prepare.ts';
import type { Registry } from '../../../scenario/registry.ts';
import type { ResolvedScenario } from '../../../scenario/resolved.ts';
import type { Medium } from '../../node/transport/options.ts';
import type { SettingsExchange } from '../../node/transport/settings.ts';
import type { Peer } from '../../node/transport/transport.ts';
import type { Membership } from '../membership/membership.ts';

/**
 * In a network that runs several scenarios, a fence keeps the frames and signatures of one from being accepted in
 * another.
 */
export interface Fence {
  readonly id: string;
  readonly settings: (inner: SettingsExchange | undefined) => SettingsExchange;
  readonly signer: (inner: SignerPort) => SignerPort;
}

export interface LiveNetwork {
  readonly scenario: ResolvedScenario;
  readonly registry: Registry;
  /** Sections in the form that actors get. */
  readonly sections: Readonly<Record<string, ValueMap>>;
  /** The blobs that the sections name. */
  readonly shared: BlobStore;
  /** The bytes of a blob that a node starts with (kernel/storage/attached-blobs). */
  readonly attached?: (ref: BlobRef) => Uint8Array | undefined;
  /** All nodes with their public keys, in id order. */
  readonly peers: readonly Peer[];
  /** Where the roster is signed. It then has the present nodes, and `peers` those at the time of loading. */
  readonly membership?: Membership | undefined;
  readonly fence?: Fence;
  /** For work of a queue: its decliners, once they have changed. */
  readonly decliners?: ChangingDecliners;
  /** In a deployment, the folder of the scenario file. */
  readonly sharedFolder?: string;
  readonly medium: Medium;
  /** In a run, the nodes that train through WebGPU. */
  readonly webGpu?: readonly NodeId[];
  /** µs since the run began. */
  readonly now: () => Micros;
  /** Names the version of the code in journals. */
  readonly code: string;
}

/** The parts of a network that determine its nodes. */
export type Casting = Pick<LiveNetwork, 'scenario' | 'registry' | 'sections' | 'peers'>;

/** All nodes by id, configured with the keys of the roster. */
export function castOf({ scenario, registry, sections, peers }: Casting): ReadonlyMap<NodeId, NodeSpecification> {
  const keys = new Map(peers.map(({ id, publicKey }) => [id, publicKey]));
  const publicKeyOf = (node: NodeId): Uint8Array => present(keys.get(node), `the key of ${node}`);
  const specifications = specificationsOf(scenario, registry, sections, { publicKeyOf });
  return new Map(specifications.sort((a, b) => compareNodeIds(a.id, b.id)).map((one) => [one.id, one]));
}

const byRole = (ids: readonly NodeId[]): Record<string, NodeId[]> =>
  Object.fromEntries(Map.groupBy(ids, (id) => parseNodeId(id)!.role));

/**
 * The specification of one node. Its configuration lists only the keys of the founders, so it stays the same when members
 * join or leave, and the node's journals can still be replayed. The exception is a replacement of the registrar's key:
 * the configuration then has the new key, because no role may go on trusting the old one.
 */
export function specificationOf(network: Casting & Pick<LiveNetwork, 'membership'>, id: NodeId): NodeSpecification {
  const { scenario, registry, sections, membership } = network;
  if (membership === undefined && !isStrangerId(id)) return castOf(network).get(id)!;
  const founders = new Map((membership?.founders ?? network.peers).map((peer) => [peer.id, peer.publicKey]));
  return specificationsOf(scenario, registry, sections, {
    publicKeyOf: (node) => present(membership?.keyOf(node) ?? founders.get(node), `the key of ${node}`),
    only: byRole([id]),
    withKeys: byRole([...founders.keys()]),
  })[0]!;
}

/** The attached blobs that a node has at every start. */
export function startingBlobsOf({ registry, sections }: Casting, node: NodeId): BlobRef[] {
  return Object.entries(sections).flatMap(
    ([key, section]) => registry.sections.get(key)?.startsWith?.(section, node) ?? [],
  );
}

/** `LiveNetwork.attached` from data files, for these nodes. It keeps no other blob alive. */
export function attachedFor(
  network: Casting,
  nodes: readonly NodeId[],
  files: ReadonlyMap<string, Uint8Array>,
): NonNullable<LiveNetwork['attached']> {
  const wanted = new Set(nodes.flatMap((node) => startingBlobsOf(network, node)).map(({ blob }) => blob));
  const byName = new Map(
    blobsAttachedTo(files)
      .filter(([{ blob }]) => wanted.has(blob))
      .map(([{ blob }, bytes]) => [blob, bytes]),
  );
  return ({ blob }) => byName.get(blob);
}

/** A clock that counts µs from a moment of the machine's monotonic clock, which all of its processes share. */
export function runClock(originNs: bigint): () => Micros {
  return () => Number((process.hrtime.bigint() - originNs) / 1_000n);
}

/**
 * A clock that counts µs since 1970, for nodes on different machines. It never goes back, even if the
 * machine's clock does.
 */
export function wallClock(): () => Micros {
  const sinceStart = runClock(process.hrtime.bigint());
  const startUs = Date.now() * 1_000;
  return () => startUs + sinceStart();
}

/** The members that decline the running work. Each change calls `onChange`, which the present incarnation sets. */
export interface ChangingDecliners {
  nodes?: readonly NodeId[];
  onChange?: (() => void) | undefined;
}
