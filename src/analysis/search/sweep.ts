/**
 * A *sweep* is a storm that lasts for all the time of faults. It finds bugs that need a long history, one trick many
 * times, or a check at the end.
 *
 * Each sweep draws how many faults it has, of which kinds, how long they last, and which steps and messages they aim at.
 */
import type { Micros } from '../../kernel/time.ts';
import { stopsNodes } from '../../scenario/chaos/read.ts';
import { mix } from './choices.ts';
import type { Mover, MoverParts } from './moves.ts';
import { Storm, type Pace } from './storm.ts';
import { sweepTuning as tuning } from './tuning.ts';

/** `spanUs` is the part of the time of faults in which the system works. */
export function createSweep(parts: MoverParts, spanUs: Micros): Mover {
  const { choices, bounds, timeoutUs } = parts;
  const strikes = Math.min(bounds.strikesMax, choices.pick(tuning.strikes));
  const drawn = {
    ...parts,
    kinds: drawKinds(parts),
    timeoutUs: Math.ceil(timeoutUs * choices.pick(tuning.timeScales)),
  };
  return new Storm(drawn, {
    node: createPace(parts, strikes, spanUs),
    link: createPace(parts, choices.pick(tuning.linkFaults), spanUs),
    noise: createPace(parts, choices.pick(tuning.noiseFaults), spanUs),
  });
}

function drawKinds({ choices, kinds }: MoverParts): MoverParts['kinds'] {
  const crashes = kinds.filter(stopsNodes);
  const manner = choices.pick(tuning.kinds);
  if (manner === 'usual' || crashes.length === 0) return kinds;
  if (manner === 'crashes') return crashes;

  const distinct = [...new Set(kinds)];
  if (manner === 'disks') {
    return [choices.pick(crashes), distinct.find(({ name }) => name === 'disk') ?? choices.pick(distinct)];
  }
  return [choices.pick(crashes), choices.pick(distinct), choices.pick(distinct)];
}

/** Spreads about `count` moves over a span. It may prefer a few occasions, so that one trick is tried again and again. */
function createPace({ choices, schedule, timeoutUs }: MoverParts, count: number, spanUs: Micros): Pace {
  const fromUs = schedule.soonUs;
  const salt = choices.salt();
  const preferredShare = choices.pick(tuning.preferredShares);
  let weights = 0;
  let moves = 0;

  return (occasion, rarity) => {
    const isPreferred = (mix(salt, occasion) >>> 0) / 0x1_0000_0000 < preferredShare;
    const weight = isPreferred ? rarity : rarity * tuning.otherWeight;
    weights += weight;

    const due = (count * Math.max(timeoutUs / 2, schedule.soonUs - fromUs)) / spanUs;
    const isMove = moves < 2 * count && choices.chance(Math.min(tuning.chanceMax, (due * weight) / weights));
    moves += Number(isMove);
    return isMove;
  };
}
