/**
 * Builds the parts of a simulated world from its options, and connects them.
 *
 * Every world has the core parts. The others are extensions (extension.ts), which exist only if the options ask for
 * them. To add an extension, build it in `assembleWorld` and name it in `Extensions`. The world then calls its hooks,
 * saves it in checkpoints, and keeps the blobs that it holds.
 */
import { standInPrimitives } from '../crypto/stand-in-primitives.ts';
import { drawnClock } from '../faults/clocks.ts';
import { FaultEngine } from '../faults/fault-engine.ts';
import type { NodeSpecification } from '../host/node.ts';
import { blobsForActs } from '../host/vault-ports.ts';
import { assert } from '../kernel/assert.ts';
import type { ValueMap } from '../kernel/codec.ts';
import type { SaveCommand } from '../kernel/contract.ts';
import { seedKey } from '../kernel/draws.ts';
import { compareNodeIds, type NodeId } from '../kernel/ids.ts';
import { limits } from '../kernel/limits.ts';
import { MachineRoutes } from '../kernel/network/machines.ts';
import { Chance } from './chance.ts';
import { Devices } from './devices/devices.ts';
import { SimRadio } from './devices/radio.ts';
import type { WorldExtension } from './extension.ts';
import { Attackers, hasAttacker } from './faults/attackers.ts';
import type { SimCalls } from './faults/calls.ts';
import { faultWorldOf, makeRestarts } from './faults/fault-world.ts';
import { Floods } from './faults/floods.ts';
import { Taps } from './faults/taps.ts';
import type { SimCarriage } from './network/carriage.ts';
import { NetworkWorld } from './network/network-parts.ts';
import { SimNetwork } from './network/network.ts';
import { Proxying } from './network/proxying.ts';
import { SimCompute } from './node/compute.ts';
import { InputIntake } from './node/intake.ts';
import { Lifecycle, type LifecycleParts } from './node/lifecycle.ts';
import { hasVault, SimNode, type NodeDependencies } from './node/sim-node.ts';
import { makeDisk } from './node/storage.ts';
import { SimTimers } from './node/timers.ts';
import { Playback } from './playback/playback.ts';
import { RecordedEvents } from './playback/recorded-events.ts';
import type { SimSupervisor } from './supervisor/supervisor.ts';
import { Timeline } from './timeline.ts';
import { findStallLimit, statesOfRoles } from './watching/chart-states.ts';
import { Recorder } from './watching/recorder.ts';
import { StallDetector } from './watching/stall-detector.ts';
import type { Restarts, SimWorldOptions } from './world-options.ts';

/** The extensions by name. Each is undefined in a world that does not need it. */
type Extensions = {
  readonly carriage: SimCarriage | undefined;
  readonly supervisor: SimSupervisor | undefined;
  readonly restarts: Restarts | undefined;
  readonly attackers: Attackers | undefined;
  readonly radio: SimRadio | undefined;
  readonly devices: Devices | undefined;
  readonly floods: Floods | undefined;
  readonly calls: SimCalls | undefined;
  readonly proxying: Proxying | undefined;
  readonly playback: Playback | undefined;
  readonly stallDetector: StallDetector | undefined;
};

/** All parts of one world. */
export interface WorldParts {
  readonly timeline: Timeline;
  readonly chance: Chance;
  readonly recorder: Recorder;
  /** The nodes in id order. `byIndex` has the same nodes in the same order. */
  readonly nodes: ReadonlyMap<NodeId, SimNode>;
  readonly byIndex: readonly SimNode[];
  readonly intake: InputIntake;
  readonly timers: SimTimers;
  readonly compute: SimCompute;
  readonly lifecycle: Lifecycle;
  readonly faults: FaultEngine;
  readonly network: SimNetwork;
  /** Delivers the host events of `playback`. It has no state of its own. */
  readonly recordedEvents: RecordedEvents | undefined;
  /** For the event loop, which hands each kind of event to one particular extension. */
  readonly optional: Extensions;
  /** Those of `optional` that exist, in the order in which their hooks are called. */
  readonly extensions: readonly WorldExtension[];
}

/** What the parts report to their world, which passes it on to the extensions and to the fault engine. */
export interface WorldListener extends Required<Pick<WorldExtension, 'observed' | 'answered' | 'nodeStopped'>> {
  triggerFaults(kind: string, data: ValueMap, node: NodeId): void;
}

/** The node with this id, which must exist. */
export function requireNode(nodes: WorldParts['nodes'], id: NodeId): SimNode {
  const node = nodes.get(id);
  assert(node !== undefined, () => `there is no node ${id}`);
  return node;
}

/** Builds all parts. They depend on each other in cycles, so a part reaches those that are built later by callbacks. */
export function assembleWorld(options: SimWorldOptions, world: WorldListener): WorldParts {
  const { environment, blobs, signer, pure, wire, primitives = standInPrimitives } = options;
  const { serviceUs } = environment.device;
  const specifications = [...options.nodes].sort((a, b) => compareNodeIds(a.id, b.id));
  assert(specifications.length <= limits.nodesMax, `more than ${limits.nodesMax} nodes`);

  // Time, draws and records. The two tables of nodes are filled when all that a node depends on exists.
  const timeline = new Timeline();
  const chance = new Chance(options.seed, options.salt, options.buggify);
  const roles = specifications.map(({ id, role }) => ({ id, role: role.name }));
  // The trace need not keep the signatures of simulated nodes, because they follow from the seed.
  const recorder = new Recorder(options.watcher, roles, 'follow from the seed', timeline);
  const nodes = new Map<NodeId, SimNode>();
  const byIndex: SimNode[] = [];
  // `ways` knows which nodes share a machine. `playback` re-creates a live run from its recording.
  const ways = options.machines && new MachineRoutes({ machines: options.machines });
  const playback = options.recording && new Playback(options.recording);
  const base = { timeline, chance, recorder, nodes, byIndex, ways, playback };

  // What happens on a single node: inputs, timers, tasks and its device.
  const onFinished = (node: SimNode): void => lifecycle.leave(node);
  const intake: InputIntake = new InputIntake({ timeline, byIndex, recorder, serviceUs, wire, onFinished, playback });
  const timers = new SimTimers({ timeline, chance, byIndex, recorder, intake, playback });
  const shared = { ...base, intake };
  const versionOf = (id: NodeId) => requireNode(nodes, id).hosted.role.versionFile;
  const compute = new SimCompute(environment.device, chance, options, versionOf, ways);
  const taps = new Taps(specifications, timeline);
  const powerOff = (id: NodeId): void => lifecycle.powerOff(id);
  const radioReading: LifecycleParts['radioReading'] = (node) => radio?.readingAt(node);
  // The devices of a re-created run were real, and its recording has their readings.
  const deviceGroups = playback === undefined ? environment.devices : undefined;
  const ids = specifications.map(({ id }) => id);
  const devices = deviceGroups && new Devices(deviceGroups, ids, { ...shared, powerOff, radioReading });

  // Starts, stops and faults. If nodes join by invitation, the supervisor replaces the plain `Lifecycle`, because a
  // node then runs only while its steward orders that (supervisor/supervisor.ts).
  const lifecycleParts: LifecycleParts = {
    ...shared,
    compute,
    taps,
    timers,
    serviceUs,
    devices,
    radioReading,
    faults: options.faults,
    recordedEvents: playback && { inform: (node, restored, key) => recordedEvents!.inform(node, restored, key) },
    onStopped: (node, how) => {
      network.nodeStopped(node, how);
      world.nodeStopped(node);
    },
  };
  const later = () => ({ network, faults, calls, proxying, attackers, floods, world });
  const supervisor: Extensions['supervisor'] = options.invited?.supervise({
    ...lifecycleParts,
    blobs,
    primitives,
    later,
  });
  const lifecycle: Lifecycle = supervisor ?? new Lifecycle(lifecycleParts);
  const faultWorld = faultWorldOf({ ...base, lifecycle }, later);
  const faultKey = seedKey(options.branch?.seed ?? options.seed, options.salt);
  const faults: FaultEngine = new FaultEngine(
    faultWorld,
    supervisor?.faults ?? options.faults,
    faultKey,
    ways,
    options.healAtUs,
  );

  // The network, and the extensions that carry, watch or forge its frames.
  const proxying: Extensions['proxying'] = Proxying.of(specifications, { ...base, faults });
  const cutBy: FaultEngine['cutBy'] = (a, b) => faults.cutBy(a, b);
  const radio: Extensions['radio'] = SimRadio.of(options, specifications, { ...shared, devices, powerOff, cutBy });
  const floods: Extensions['floods'] = Floods.of(options, { ...shared, links: () => network.links });
  const { mtuBytes } = environment.network;
  const carriage = options.carriage?.({ ...shared, faults, supervisor, blobs, signer, mtuBytes });
  const networkWorld = new NetworkWorld({ ...shared, faults, supervisor, proxying, radio, devices, floods, carriage });
  const network: SimNetwork = new SimNetwork(networkWorld, environment.network, chance, specifications.length, taps);
  const recordedEvents: WorldParts['recordedEvents'] = playback && new RecordedEvents({ ...shared, playback, network });
  const cryptography = { primitives, blobs: blobsForActs(blobs) };
  const attackers: Extensions['attackers'] = hasAttacker(options.faults)
    ? new Attackers({ ...base, ...cryptography, network })
    : undefined;

  const stallDetector = StallDetector.of(
    options,
    timeline,
    () => [...statesOfRoles(byIndex, options.ownRoles), ...(supervisor?.work?.listTimedWaits() ?? [])],
    () => findStallLimit(byIndex, options.virtualTimeMaxUs),
  );

  // The nodes. Attackers stand between them and the network.
  const transport = attackers ?? network;
  const store = (id: NodeId, command: SaveCommand): string => lifecycle.store(requireNode(nodes, id), command);
  const callsOperations = [options.calls, carriage, supervisor].some((given) => given !== undefined);
  const nodeDependencies: NodeDependencies = {
    ports: {
      blobs,
      signer,
      transport,
      store: { save: store },
      compute: {
        compute: (id, command) => lifecycle.compute(requireNode(nodes, id), command),
        clear: (id) => compute.clear(id),
      },
    },
    vaults: { ...cryptography, pure, transport, store, keepsMarkedSecrets: attackers !== undefined },
    ownerOf: callsOperations ? (id) => ({ answered: (...answer) => world.answered(id, ...answer) }) : undefined,
    listener: world,
    pure,
    chance,
    recorder,
    timers,
    attackers,
    taps,
    floods,
    stallDetector,
  };
  for (const specification of specifications) {
    const node = createNode(specification, byIndex.length, options, ways, nodeDependencies);
    nodes.set(node.id, node);
    byIndex.push(node);
  }
  assert(nodes.size === specifications.length, 'two nodes have the same id');

  // These parts look at the nodes while they are built.
  attackers?.add(options.faults);
  const calls: Extensions['calls'] = options.calls?.({ ...shared, lifecycle, supervisor, world });
  const restarts = makeRestarts(specifications, { ...base, lifecycle, faults });

  // Hooks are called in this order. They queue events and write records, so another order gives other traces.
  const optional: Extensions = {
    carriage,
    supervisor,
    restarts,
    attackers,
    radio,
    devices,
    floods,
    calls,
    proxying,
    playback,
    stallDetector,
  };
  const extensions: WorldExtension[] = Object.values(optional).filter((extension) => extension !== undefined);
  return {
    timeline,
    chance,
    recorder,
    nodes,
    byIndex,
    intake,
    timers,
    compute,
    lifecycle,
    faults,
    network,
    recordedEvents,
    optional,
    extensions,
  };
}

function createNode(
  specification: NodeSpecification,
  index: number,
  { environment }: SimWorldOptions,
  ways: MachineRoutes | undefined,
  dependencies: NodeDependencies,
): SimNode {
  // The nodes of one machine draw the same clock.
  const firstOnMachine = ways?.firstOf(specification.id) ?? specification.id;
  const clock = drawnClock(dependencies.chance.fixedKey(`${firstOnMachine} clock`), environment.clock);
  const disk = makeDisk(environment.disk, hasVault(specification), specification.role.fileDamage);
  return new SimNode(specification, index, clock, disk, dependencies);
}
