/** Starts a node of a scenario's network: with its folder on disk, the keys of the roster, and libp2p. */
import { isCarrying } from '../../../authoring/actors/carrier.ts';
import { rosterStateOf } from '../../../authoring/protocols/roster/signed-roster.ts';
import { usesVault } from '../../../crypto/vault.ts';
import type { NodeSpecification } from '../../../host/node.ts';
import type { TaskRunner } from '../../../host/task-runner.ts';
import { present } from '../../../kernel/assert.ts';
import { seedKey } from '../../../kernel/draws.ts';
import { MachineRoutes } from '../../../kernel/network/machines.ts';
import { forEachBlobRef, largestBlobBytesIn, type BlobRef, type BlobStore } from '../../../kernel/storage/blobs.ts';
import { readMachine } from '../../../platform/machine-device.ts';
import { taskLimitOf } from '../../../scenario/resolved.ts';
import type { JournalEntry } from '../../node/host/journal-entry.ts';
import type { LiveNode, LiveNodeOptions } from '../../node/host/live-node.ts';
import type { DeviceLimits } from '../../node/host/node-device.ts';
import type { NodeReport, Standing } from '../../node/host/orders.ts';
import { joinWatchers, type NodeWatcher } from '../../node/host/watcher.ts';
import type { NodeFolder } from '../../node/storage/node-folder.ts';
import { openNodeFolder, type NodeFolderOptions } from '../../node/storage/open-node-folder.ts';
import { defaultLimits, type TransportLimits, type TransportOptions } from '../../node/transport/options.ts';
import type { Transport } from '../../node/transport/transport.ts';
import { spokenWith } from '../../node/transport/versions.ts';
import { newLiveBlobStore, startIncarnation } from '../incarnation.ts';
import { liveServices, type TransportRequest } from '../live-services.ts';
import type { Membership } from '../membership/membership.ts';
import { startingBlobsOf, type ChangingDecliners, type LiveNetwork } from '../network/live-network.ts';
import type { MemberLinks } from '../network/member-links.ts';

export interface RosterNodeOptions extends Pick<LiveNodeOptions, 'isEmbedded' | 'thrown' | 'warn'> {
  readonly specification: NodeSpecification;
  readonly folder: string;
  readonly folderOptions?: NodeFolderOptions;
  readonly runnerFor: (blobs: BlobStore) => TaskRunner;
  /** The faults that are in force when the node starts. */
  readonly standing: Standing;
  readonly isDeployed?: boolean;
  /** Overrides the scenario's `devices` for this node. */
  readonly deviceLimits?: DeviceLimits | undefined;
  /** Needed for a member of a machine. */
  readonly links?: MemberLinks | undefined;
  readonly watcher?: NodeWatcher;
  /** Which entries the journal keeps; all by default. The watcher gets all. */
  readonly isJournaled?: (entry: JournalEntry) => boolean;
  readonly report: (report: NodeReport) => void;
  /** The addresses to listen on, and other options of the transport. */
  readonly transportOptions: Pick<TransportOptions, 'listen'> & Partial<TransportOptions>;
}

/** One incarnation of the node. The caller closes the folder after its end. */
export interface RosterNode {
  readonly node: LiveNode;
  readonly folder: NodeFolder;
  readonly blobs: BlobStore;
}

/**
 * Opens the node's folder and starts one incarnation. Rejects with the errors of folder and transport, and then leaves
 * nothing open.
 */
export async function startRosterNode(network: LiveNetwork, options: RosterNodeOptions): Promise<RosterNode> {
  const { folder: path, folderOptions, runnerFor, deviceLimits, transportOptions, links, ...incarnation } = options;
  const { specification, isDeployed = false } = incarnation;
  const { scenario, registry, peers, medium, now, code, sections, membership, fence } = network;
  const routes = machineRoutesOf(network);
  const folder = openNodeFolder(path, folderOptions);
  let unsubscribeRoster: (() => void) | undefined;
  try {
    const attached = startingBlobsOf(network, specification.id);
    const blobs = blobsAtStart(network, specification, attached);
    const deviceGroup = scenario.weather.devices?.find(({ nodes }) => nodes.includes(specification.id));
    const watchers = [options.watcher];
    for (const { watchRecords } of liveServices) {
      watchers.push(await watchRecords?.(specification.role, folder.records, blobs));
    }

    const node = await startIncarnation({
      ...incarnation,
      watcher: joinWatchers(watchers.filter((watcher) => watcher !== undefined)),
      report: (report) => {
        if (report.kind === 'ended') unsubscribeRoster?.();
        incarnation.report(report);
      },
      folder,
      blobs,
      now,
      code,
      isDeployed,
      roster: peers,
      keyOf: isCarrying(specification.config) ? membership?.keyAtCarrierOf : membership?.keyOf,
      fence,
      pinned: [...Object.values(sections), attached],
      tasks: registry.tasks,
      runner: runnerFor(blobs),
      // A program that embeds a node may give its role as an object, which the scenario does not list.
      taskLimit: { ...taskLimitOf(scenario), ...(specification.isOwn === true && { hasOwnCode: true }) },
      root: seedKey(scenario.seed, scenario.salt),
      environment: scenario.weather,
      device: { ...deviceGroup?.model, ...deviceLimits, read: readMachine },
      isDirect: routes && ((peer) => routes.between(specification.id, peer).kind === 'direct'),
      startTransport: async (events, mayTalk, host) => {
        const allOptions: TransportOptions = {
          id: specification.id,
          secret: folder.secret,
          peers,
          changing: membership?.forTransport,
          medium,
          events,
          blobs,
          mayTalk,
          limits: {
            keepAliveTimeoutMs: keepAliveTimeoutMsFor(sections),
            ...(!isDeployed && limitsUnder(scenario.faults)),
          },
          protocols: spokenWith(specification.config, specification.role.protocols),
          ...transportOptions,
          ...(fence && { settings: fence.settings(transportOptions.settings) }),
        };
        // Starts the node's own links to peers, as opposed to routes within a machine or over a carrier.
        const startDirect = (linkOptions: TransportOptions): Promise<Transport> =>
          startSystemTransportOrLibp2p({
            network,
            specification,
            folder: path,
            isDeployed,
            host,
            options: linkOptions,
            startLibp2p,
          });
        if (routes === undefined) return startDirect(allOptions);
        const { startMember } = await import('./start-member.ts');
        return startMember({ ...network, ...membership?.layout }, allOptions, { links, host, isDeployed, startDirect });
      },
    });
    if (membership !== undefined && !node.hasEnded) {
      unsubscribeRoster = subscribeToRoster(node, membership, network.decliners);
    }
    return { node, folder, blobs };
  } catch (error) {
    folder.close();
    throw error;
  }
}

/** The routes between nodes on machines; undefined in a network without machines. */
function machineRoutesOf({ scenario, membership }: LiveNetwork): MachineRoutes | undefined {
  if (membership !== undefined) return membership.ways;
  return (scenario.machines ?? scenario.carry) === undefined ? undefined : new MachineRoutes(scenario);
}

/** Starts the transport that a system provides for this node, or libp2p if no system provides one. */
function startSystemTransportOrLibp2p(request: TransportRequest): Promise<Transport> {
  for (const { transport } of liveServices) {
    const started = transport?.(request);
    if (started !== undefined) return started;
  }
  return startLibp2p(request.options);
}

/** Imports libp2p on demand, so that a process whose nodes need no links never loads it. */
async function startLibp2p(options: TransportOptions): Promise<Transport> {
  const { startTransport } = await import('../../node/transport/start-transport.ts');
  return startTransport(options);
}

/** Gives the roster to the actor, now and at each change. Returns the function that ends this. */
function subscribeToRoster(node: LiveNode, membership: Membership, decliners: ChangingDecliners = {}): () => void {
  const tell = (): void => {
    const roster = { ...rosterStateOf(membership.roster), ...(decliners.nodes && { decliners: decliners.nodes }) };
    node.obey({ kind: 'roster', roster });
  };
  tell();
  decliners.onChange = tell;
  const stopFollowing = membership.onChange(tell);
  return () => {
    if (decliners.onChange === tell) decliners.onChange = undefined;
    stopFollowing();
  };
}

/** A store with the blobs that the node's configuration names, and the attached ones. */
function blobsAtStart(network: LiveNetwork, specification: NodeSpecification, attached: readonly BlobRef[]): BlobStore {
  const blobs = newLiveBlobStore();
  if (usesVault(specification)) blobs.keepPrivate();
  // Skip absent blobs: a node that starts from summary.cbor (data/data-summary) lacks those that its role never reads.
  forEachBlobRef(Object.values(specification.config), (ref) => {
    if (network.shared.has(ref)) blobs.putHashed(ref, network.shared.get(ref));
  });
  for (const ref of attached) {
    blobs.putHashed(ref, present(network.attached?.(ref), `the blob ${ref.blob} of ${specification.id}`));
  }
  return blobs;
}

/**
 * Lifts the limit on a peer's refused frames if a fault corrupts or tampers with frames. The fault injector alters them
 * at their sender, which must be neither slowed down nor greylisted for them, as in the simulator.
 */
export function limitsUnder(faults: LiveNetwork['scenario']['faults']): Partial<TransportLimits> {
  const altersFrames = faults.some(
    ({ effect }) => effect.kind === 'link' && (effect.link.tamper ?? 0) + (effect.link.corrupt ?? 0) > 0,
  );
  return altersFrames ? { refusalsOfPeer: { perSecond: 1e9, burst: 1e9 } } : {};
}

/** A busy worker checks and hashes an update at this rate at least, and answers no peer meanwhile. */
const handledBytesPerMs = 20_000;

function keepAliveTimeoutMsFor(sections: LiveNetwork['sections']): number {
  return defaultLimits.keepAliveTimeoutMs + Math.floor(largestBlobBytesIn(sections) / handledBytesPerMs);
}
