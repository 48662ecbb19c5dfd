/** Connects the fault engine (faults/fault-engine.ts) and the restart policies of programs to the simulator's parts. */
import type { FaultWorld } from '../../faults/fault-engine.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { DnsFault } from '../../kernel/user-code/program-chart.ts';
import type { Chance } from '../chance.ts';
import type { SimNetwork } from '../network/network.ts';
import type { Proxying } from '../network/proxying.ts';
import type { InputIntake } from '../node/intake.ts';
import type { Lifecycle } from '../node/lifecycle.ts';
import { withFault, type SimNode } from '../node/sim-node.ts';
import type { Playback } from '../playback/playback.ts';
import type { Timeline } from '../timeline.ts';
import type { Recorder } from '../watching/recorder.ts';
import type { RestartedRole, RestartParts, Restarts } from '../world-options.ts';
import type { Attackers } from './attackers.ts';
import type { Floods } from './floods.ts';

interface EarlierParts {
  readonly timeline: Timeline;
  readonly chance: Chance;
  readonly recorder: Recorder;
  readonly lifecycle: Lifecycle;
  readonly playback: Playback | undefined;
}

/** The parts that are built after the engine. */
interface LaterParts {
  readonly network: SimNetwork;
  readonly proxying: Proxying | undefined;
  readonly attackers: Attackers | undefined;
  readonly floods: Floods | undefined;
}

/** The operations through which faults act on a simulated world. Most are those of `Lifecycle.faultPorts`. */
export function faultWorldOf(
  { timeline, chance, recorder, lifecycle, playback }: EarlierParts,
  later: () => LaterParts,
): FaultWorld {
  const ports = lifecycle.faultPorts();
  // A paused proxy holds up the connections that it carries.
  const withCutsUpdated = <Result>(node: NodeId, result: Result): Result => {
    if (node === later().proxying?.node) later().network.cutsChanged();
    return result;
  };
  return {
    get now() {
      return timeline.now;
    },
    schedule: (at, fault, kind) => timeline.push(at, chance.named(`fault ${fault} ${kind}`), { kind, fault }),
    ...ports,
    pauseNode: (node, fault) => withCutsUpdated(node, ports.pauseNode(node, fault)),
    resumeNode: (node, fault) => withCutsUpdated(node, ports.resumeNode(node, fault)),
    attack: (node, fault) => later().attackers?.of(fault)?.strike?.(node) === true,
    flood: (node, fault, flood) => later().floods!.setFlood(node, fault, flood),
    hasRecordedEnd: (node) => playback?.hasEndAt(node, timeline.now) === true,
    cutsChanged: () => later().network.cutsChanged(),
    release: (fault) => later().network.release(fault),
    hit: (fault, what, node) => recorder.hit(fault, what, node),
  };
}

/** Makes the supervisor of programs, if one of these nodes has a restart policy. */
export function makeRestarts(nodes: readonly { role: RestartedRole }[], parts: RestartParts): Restarts | undefined {
  return nodes.find(({ role }) => role.makeRestarts !== undefined)?.role.makeRestarts?.(parts);
}

/** The faults of a program's look-ups, as a field of its input. Where two differ, the later one counts. */
export function dnsStateOf({ dnsFaults }: SimNode): { dns: DnsFault } | undefined {
  return dnsFaults.size === 0 ? undefined : { dns: Object.assign({}, ...dnsFaults.values()) };
}

/** Begins or ends a fault of look-ups. The input goes through the mailbox, as the fault may strike within a step. */
export function faultDns(intake: InputIntake, node: SimNode, fault: string, dns: DnsFault | null): void {
  if (node.hosted.role.isProgram !== true) return;
  node.dnsFaults = withFault(node.dnsFaults, fault, dns);
  if (!node.up) return;

  node.enqueue({ kind: 'host', event: { type: 'dnsChanged', ...dnsStateOf(node) }, drawKey: node.wakeKey });
  intake.scheduleWake(node);
}
