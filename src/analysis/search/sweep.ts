/**
 * A *sweep* runs the random mutator through the whole fault window. It finds bugs that need a long history, the same
 * pattern of faults many times, or a check at the end.
 *
 * Each sweep draws how many faults it has, of which kinds, how long they last, and which steps and messages they aim
 * at.
 */
import type { Micros } from '../../kernel/time.ts';
import { stopsNodes } from '../../scenario/chaos/read.ts';
import { mixHash } from './hashes.ts';
import type { Mutator, MutatorContext } from './mutator.ts';
import { RandomMutator, type Pacer } from './random-mutator.ts';
import { sweepTuning as tuning } from './tuning.ts';

/** Creates the mutator of a sweep. `spanUs` is the part of the fault window in which the system is active. */
export function createSweep(context: MutatorContext, spanUs: Micros): Mutator {
  const { random, bounds, timeoutUs } = context;
  const strikes = Math.min(bounds.strikesMax, random.pick(tuning.strikes));
  const drawn = {
    ...context,
    kinds: drawKinds(context),
    timeoutUs: Math.ceil(timeoutUs * random.pick(tuning.timeScales)),
  };
  return new RandomMutator(drawn, {
    node: createPacer(context, strikes, spanUs),
    link: createPacer(context, random.pick(tuning.linkFaults), spanUs),
    noise: createPacer(context, random.pick(tuning.noiseFaults), spanUs),
  });
}

function drawKinds({ random, kinds }: MutatorContext): MutatorContext['kinds'] {
  const crashes = kinds.filter(stopsNodes);
  const manner = random.pick(tuning.kinds);
  if (manner === 'usual' || crashes.length === 0) return kinds;
  if (manner === 'crashes') return crashes;

  const distinct = [...new Set(kinds)];
  if (manner === 'disks') {
    return [random.pick(crashes), distinct.find(({ name }) => name === 'disk') ?? random.pick(distinct)];
  }
  return [random.pick(crashes), random.pick(distinct), random.pick(distinct)];
}

/**
 * Spreads about `count` mutations over a span. It may prefer a few event classes, so that the same fault is tried at
 * the same kind of step many times.
 */
function createPacer({ random, schedule, timeoutUs }: MutatorContext, count: number, spanUs: Micros): Pacer {
  const fromUs = schedule.nextUs;
  const salt = random.salt();
  const preferredShare = random.pick(tuning.preferredShares);
  let weights = 0;
  let mutations = 0;

  return (eventClass, rarity) => {
    const isPreferred = (mixHash(salt, eventClass) >>> 0) / 0x1_0000_0000 < preferredShare;
    const weight = isPreferred ? rarity : rarity * tuning.otherWeight;
    weights += weight;

    const due = (count * Math.max(timeoutUs / 2, schedule.nextUs - fromUs)) / spanUs;
    const isChosen = mutations < 2 * count && random.chance(Math.min(tuning.chanceMax, (due * weight) / weights));
    mutations += Number(isChosen);
    return isChosen;
  };
}
