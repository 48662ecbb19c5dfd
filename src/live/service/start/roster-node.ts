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

export interface RosterNodeOptions extends Pick<LiveNodeOptions, 'isEmbedded' | 'thrown'> {
  readonly specification: NodeSpecification;
  readonly folder: string;
  readonly keeping?: NodeFolderOptions;
  readonly runnerFor: (blobs: BlobStore) => TaskRunner;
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

/** Rejects with the errors of folder and transport, and then leaves nothing open. */
export async function startRosterNode(network: LiveNetwork, options: RosterNodeOptions): Promise<RosterNode> {
  const { folder: path, keeping, runnerFor, deviceLimits, transportOptions, links, ...incarnation } = options;
  const { specification, isDeployed = false } = incarnation;
  const { scenario, registry, peers, medium, now, code, sections, membership, fence } = network;
  const ways = membership ? membership.ways : (scenario.machines ?? scenario.carry) && new MachineRoutes(scenario);
  const folder = openNodeFolder(path, keeping);
  let stopTelling: (() => void) | undefined;
  try {
    const attached = startingBlobsOf(network, specification.id);
    const blobs = blobsAtStart(network, specification, attached);
    const group = scenario.weather.devices?.find(({ nodes }) => nodes.includes(specification.id));
    const watchers = [options.watcher];
    for (const { watchRecords } of liveServices) {
      watchers.push(await watchRecords?.(specification.role, folder.records, blobs));
    }

    const node = await startIncarnation({
      ...incarnation,
      watcher: joinWatchers(watchers.filter((watcher) => watcher !== undefined)),
      report: (report) => {
        if (report.kind === 'ended') stopTelling?.();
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
      root: seedKey(scenario.seed, scenario.salt),
      environment: scenario.weather,
      device: { ...group?.model, ...deviceLimits, read: readMachine },
      isDirect: ways && ((peer) => ways.between(specification.id, peer).kind === 'direct'),
      startTransport: async (events, mayTalk, host) => {
        const all: TransportOptions = {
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
        const startDirect = (direct: TransportOptions): Promise<Transport> =>
          startOwnTransport({ network, specification, folder: path, isDeployed, host, options: direct, startLibp2p });
        if (ways === undefined) return startDirect(all);
        const { startMember } = await import('./start-member.ts');
        return startMember({ ...network, ...membership?.layout }, all, { links, host, isDeployed, startDirect });
      },
    });
    if (membership !== undefined && !node.hasEnded) stopTelling = tellOfRoster(node, membership, network.decliners);
    return { node, folder, blobs };
  } catch (error) {
    folder.close();
    throw error;
  }
}

/** A system may have a transport for its roles. */
function startOwnTransport(request: TransportRequest): Promise<Transport> {
  for (const { transport } of liveServices) {
    const started = transport?.(request);
    if (started !== undefined) return started;
  }
  return startLibp2p(request.options);
}

/** A process whose nodes need no links never loads libp2p. */
async function startLibp2p(options: TransportOptions): Promise<Transport> {
  const { startTransport } = await import('../../node/transport/start-transport.ts');
  return startTransport(options);
}

/** Gives the roster to the actor, now and at each change. Returns the function that ends this. */
function tellOfRoster(node: LiveNode, membership: Membership, decliners: ChangingDecliners = {}): () => void {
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
  // A node that starts from a summary lacks the blobs that its role never reads.
  forEachBlobRef(Object.values(specification.config), (ref) => {
    if (network.shared.has(ref)) blobs.putHashed(ref, network.shared.get(ref));
  });
  for (const ref of attached) {
    blobs.putHashed(ref, present(network.attached?.(ref), `the blob ${ref.blob} of ${specification.id}`));
  }
  return blobs;
}

/**
 * The fault injector alters frames at their sender. As in the simulator, that node is neither slowed down nor
 * greylisted for them.
 */
export function limitsUnder(faults: LiveNetwork['scenario']['faults']): Partial<TransportLimits> {
  const alters = faults.some(
    ({ effect }) => effect.kind === 'link' && (effect.link.tamper ?? 0) + (effect.link.corrupt ?? 0) > 0,
  );
  return alters ? { refusalsOfPeer: { perSecond: 1e9, burst: 1e9 } } : {};
}

/** A busy worker checks and hashes an update at this rate at least, and answers no peer meanwhile. */
const handledBytesPerMs = 20_000;

function keepAliveTimeoutMsFor(sections: LiveNetwork['sections']): number {
  return defaultLimits.keepAliveTimeoutMs + Math.floor(largestBlobBytesIn(sections) / handledBytesPerMs);
}
