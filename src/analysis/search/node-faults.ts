/**
 * Adds faults of one node to a run, such as a crash, a pause or a partition. As in `chaos.strikes`, such a fault is a
 * *strike*.
 */
import { withMates, type StrikeDraws } from '../../faults/drawn-kind.ts';
import { effectOf } from '../../faults/effects.ts';
import type { DiskFault, Selection } from '../../faults/faults.ts';
import { isMemberKind } from '../../faults/registry.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import { stopsNodes } from '../../scenario/chaos/read.ts';
import type { ChaosKind } from '../../scenario/chaos/words.ts';
import type { SimNode } from '../../simulator/node/sim-node.ts';
import { victimOf, type Bounds } from './bounds.ts';
import { permits, selectNodes, type MutatorContext } from './mutator.ts';
import type { Origin } from './paths.ts';
import { Random } from './random.ts';
import { strikeAimingAtWrites } from './write-crashes.ts';

/** The node fault that a mutator wants. The bounds may change its duration, or forbid it. */
export interface Strike {
  readonly kind: ChaosKind;
  readonly victim: NodeId;
  readonly atUs: Micros;
  /** The wanted duration. It is clamped to the bounds, so 0 means as short as they allow. */
  readonly forUs: Micros;
}

/** The relative frequency of each kind of strike. All other kinds have the weight 1. */
const weights: Readonly<Record<string, number>> = { kill: 8, powerOff: 4, partition: 8, gate: 3, pause: 2 };

/**
 * Lists the kinds of strikes, each as often as its weight. Joins and upgrades are left out, because a world must know
 * them from its start.
 */
export function strikingKinds({ kinds }: Bounds): ChaosKind[] {
  return kinds
    .filter(
      ({ begins, strikesLinks, sameNodes, of }) =>
        begins !== 'with chaos' && !strikesLinks && !sameNodes && !isMemberKind(of.name),
    )
    .flatMap((kind) => Array.from({ length: weights[kind.name] ?? 1 }, () => kind));
}

/**
 * How many time-outs a save may stall before its node crashes. The longest lets a timer send data that is not yet
 * saved.
 */
const stallTimeouts = [0.5, 0.5, 2];

/** The nearest length of a strike that the bounds allow. It is below `strikeUsMin` if no time is left. */
const spanWithin = ({ strikeUsMin, lastingUs, untilUs }: Bounds, atUs: Micros, wantedUs: Micros): Micros =>
  Math.min(Math.max(wantedUs, strikeUsMin), lastingUs.max, untilUs - atUs);

/** Adds a strike to the run if the bounds leave room for it, and returns whether they did. */
export function strike(context: MutatorContext, { kind, victim: node, atUs, forUs }: Strike, origin: Origin): boolean {
  const { bounds } = context;
  const victim = victimOf(bounds, node);
  const random = new Random(origin.salt, 2);
  const spanUs = spanWithin(bounds, atUs, forUs);
  if (spanUs < bounds.strikeUsMin || !bounds.topology.struck.includes(victim)) return false;
  const fields =
    kind.name === 'partition' ? drawSides(bounds, victim, random) : drawFaultFields(bounds, victim, kind, random);
  const lasting = stopsNodes(kind) ? { restartAfterUs: spanUs } : { forUs: spanUs };
  return (
    fields !== undefined && strikeAimingAtWrites(context, victim, atUs, effectOf(kind.of, fields, lasting), origin)
  );
}

/** Cuts a node off from all others, from its peers but not its clients, or from a single node. */
function drawSides({ topology }: Bounds, victim: NodeId, random: Random): { sides: Selection[] } | undefined {
  const { all, struck } = topology;
  const machine = withMates([victim], topology);
  const others = (struck.length > 1 && random.chance(0.7) ? struck : all).filter((node) => !machine.includes(node));
  if (others.length === 0) return undefined;
  return { sides: [selectNodes([victim]), selectNodes(random.chance(0.25) ? [random.pick(others)] : others)] };
}

function drawFaultFields({ topology }: Bounds, victim: NodeId, kind: ChaosKind, random: Random): object | undefined {
  const draws: StrikeDraws = {
    uniform: () => random.uniform(),
    between: (_, min, max) => random.between(min, min + Math.max(0, Math.floor(max - min))),
    chance: (_, probability) => random.chance(probability),
    pick: (_, items) => random.pick(items),
  };
  return kind.draw({ name: kind.name, who: selectNodes([victim]), atRecord: false }, { ...topology, draws });
}

/**
 * Crashes a node before its disk has finished a save. If disk faults are permitted, the disk sometimes stalls first, so
 * that the node's messages arrive before the crash.
 */
export function interruptSave(
  context: MutatorContext,
  node: SimNode,
  kind: ChaosKind,
  forUs: Micros,
  origin: Origin,
): void {
  const { bounds, schedule, timeoutUs } = context;
  const random = new Random(origin.salt, 3);
  const victim = victimOf(bounds, node.id);
  const stalls = permits(bounds, 'disk') && bounds.topology.struck.includes(victim) && random.chance(0.6);
  const waitUs = stalls
    ? random.between(2 + timeoutUs / 10, 2 + timeoutUs * random.pick(stallTimeouts))
    : random.between(1, node.disk.busyUntil - schedule.nextUs);
  const atUs = schedule.nextUs + waitUs;
  if (stalls && atUs + bounds.strikeUsMin < bounds.untilUs) {
    const stallUs = Math.min(Math.max(waitUs + 1, bounds.strikeUsMin), bounds.lastingUs.max);
    schedule.strike(
      victim,
      schedule.nextUs + 1,
      { kind: 'disk', who: selectNodes([victim]), disk: { stall: true }, forUs: stallUs },
      origin,
    );
  }
  strike(context, { kind, victim, atUs, forUs }, origin);
}

/** Gives the disk of a node a fault from now on, if the bounds allow it. A stall also holds the saves under way. */
export function strikeDisk(
  { bounds, schedule }: MutatorContext,
  node: NodeId,
  disk: DiskFault,
  wantedUs: Micros,
  origin: Origin,
): void {
  const victim = victimOf(bounds, node);
  const atUs = schedule.nextUs + 1;
  const forUs = spanWithin(bounds, atUs, wantedUs);
  if (forUs < bounds.strikeUsMin || !bounds.topology.struck.includes(victim)) return;

  schedule.strike(victim, atUs, { kind: 'disk', who: selectNodes([victim]), disk, forUs }, origin);
}

/** Whether a node's disk still has a save under way. */
export const isSaving = ({ schedule }: MutatorContext, { disk }: SimNode): boolean => disk.busyUntil > schedule.nextUs;
