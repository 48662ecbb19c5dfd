/** Faults that strike one node, within the bounds. */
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
import { Choices } from './choices.ts';
import { only, permits, type MoverParts } from './moves.ts';
import type { Origin } from './paths.ts';
import { strikeAimingAtWrites } from './write-crashes.ts';

export interface Strike {
  readonly kind: ChaosKind;
  readonly victim: NodeId;
  readonly atUs: Micros;
  /** The bounds may change it, so 0 is as short as they allow. */
  readonly forUs: Micros;
}

/** How often each kind strikes a node. All others have the weight 1. */
const weights: Readonly<Record<string, number>> = { kill: 8, powerOff: 4, partition: 8, gate: 3, pause: 2 };

/** The kinds that strike nodes, each as often as its weight. A world must know joins and upgrades from its start. */
export function strikingKinds({ kinds }: Bounds): ChaosKind[] {
  return kinds
    .filter(
      ({ begins, strikesLinks, sameNodes, of }) =>
        begins !== 'with chaos' && !strikesLinks && !sameNodes && !isMemberKind(of.name),
    )
    .flatMap((kind) => Array.from({ length: weights[kind.name] ?? 1 }, () => kind));
}

/** For how long a save may stall before its node crashes. The longest lets a timer pass on what is not yet saved. */
const stallTimeouts = [0.5, 0.5, 2];

/** The nearest length of a strike that the bounds allow. It is below `strikeUsMin` if no time is left. */
const spanWithin = ({ strikeUsMin, lastingUs, untilUs }: Bounds, atUs: Micros, wantedUs: Micros): Micros =>
  Math.min(Math.max(wantedUs, strikeUsMin), lastingUs.max, untilUs - atUs);

/** Returns whether the bounds had room for the strike. */
export function strike(parts: MoverParts, { kind, victim: node, atUs, forUs }: Strike, origin: Origin): boolean {
  const { bounds } = parts;
  const victim = victimOf(bounds, node);
  const choices = new Choices(origin.salt, 2);
  const spanUs = spanWithin(bounds, atUs, forUs);
  if (spanUs < bounds.strikeUsMin || !bounds.field.struck.includes(victim)) return false;
  const fields = kind.name === 'partition' ? sides(bounds, victim, choices) : drawn(bounds, victim, kind, choices);
  const lasting = stopsNodes(kind) ? { restartAfterUs: spanUs } : { forUs: spanUs };
  return fields !== undefined && strikeAimingAtWrites(parts, victim, atUs, effectOf(kind.of, fields, lasting), origin);
}

/** Cuts a node off from all others, from its peers but not its clients, or from a single node. */
function sides({ field }: Bounds, victim: NodeId, choices: Choices): { sides: Selection[] } | undefined {
  const { all, struck } = field;
  const machine = withMates([victim], field);
  const others = (struck.length > 1 && choices.chance(0.7) ? struck : all).filter((node) => !machine.includes(node));
  if (others.length === 0) return undefined;
  return { sides: [only([victim]), only(choices.chance(0.25) ? [choices.pick(others)] : others)] };
}

function drawn({ field }: Bounds, victim: NodeId, kind: ChaosKind, choices: Choices): object | undefined {
  const draws: StrikeDraws = {
    uniform: () => choices.uniform(),
    between: (_, min, max) => choices.between(min, min + Math.max(0, Math.floor(max - min))),
    chance: (_, probability) => choices.chance(probability),
    pick: (_, items) => choices.pick(items),
  };
  return kind.draw({ name: kind.name, who: only([victim]), atRecord: false }, { ...field, draws });
}

/**
 * Crashes a node before its disk has finished. If the disk may stall, it sometimes does, so that what the node has sent
 * arrives first.
 */
export function interruptSave(parts: MoverParts, node: SimNode, kind: ChaosKind, forUs: Micros, origin: Origin): void {
  const { bounds, schedule, timeoutUs } = parts;
  const choices = new Choices(origin.salt, 3);
  const victim = victimOf(bounds, node.id);
  const stalls = permits(bounds, 'disk') && bounds.field.struck.includes(victim) && choices.chance(0.6);
  const waitUs = stalls
    ? choices.between(2 + timeoutUs / 10, 2 + timeoutUs * choices.pick(stallTimeouts))
    : choices.between(1, node.disk.busyUntil - schedule.soonUs);
  const atUs = schedule.soonUs + waitUs;
  if (stalls && atUs + bounds.strikeUsMin < bounds.untilUs) {
    const stallUs = Math.min(Math.max(waitUs + 1, bounds.strikeUsMin), bounds.lastingUs.max);
    schedule.strike(
      victim,
      schedule.soonUs + 1,
      { kind: 'disk', who: only([victim]), disk: { stall: true }, forUs: stallUs },
      origin,
    );
  }
  strike(parts, { kind, victim, atUs, forUs }, origin);
}

/** Gives the disk of a node a fault from now on, if the bounds allow it. A stall also holds the saves under way. */
export function strikeDisk(
  { bounds, schedule }: MoverParts,
  node: NodeId,
  disk: DiskFault,
  wantedUs: Micros,
  origin: Origin,
): void {
  const victim = victimOf(bounds, node);
  const atUs = schedule.soonUs + 1;
  const forUs = spanWithin(bounds, atUs, wantedUs);
  if (forUs < bounds.strikeUsMin || !bounds.field.struck.includes(victim)) return;

  schedule.strike(victim, atUs, { kind: 'disk', who: only([victim]), disk, forUs }, origin);
}

export const isSaving = ({ schedule }: MoverParts, { disk }: SimNode): boolean => disk.busyUntil > schedule.soonUs;
