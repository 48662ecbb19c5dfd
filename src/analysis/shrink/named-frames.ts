/**
 * Makes random frame faults explicit: a rule that hits frames with some probability is replaced by one fault for each
 * frame that it hit. These faults are then minimized.
 *
 * A witness of the run records each hit with its exact delay. The rule is removed and the affected frames get explicit
 * faults with the same verdicts; since every draw is keyed by identity, nothing else changes. A frame that was hit in
 * two ways keeps the more severe verdict and the longer delay. Delta debugging then runs over the explicit faults.
 */
import type { Fault, FaultEffect, NamedFrameVerdict } from '../../faults/faults.ts';
import type { FrameEffect } from '../../faults/kinds/frame.ts';
import { freeId, plainName } from '../../faults/naming.ts';
import { faultKindOf } from '../../faults/registry.ts';
import { limits } from '../../kernel/limits.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import { smallestFailingPart } from './delta-debugging.ts';
import type { StruckFrame } from './run-notes.ts';
import type { Smallest } from './smallest.ts';

const environmentChances = ['loss', 'duplicate', 'reorder', 'corrupt'] as const;

/**
 * In a scenario that began without faults, the network's random hits may be replaced by at most this many frame faults.
 */
const framesOfNetworkMax = 3;

/**
 * Replaces each source of random hits by faults on the frames that the failure needs, provided that they are few. A
 * fault may become one frame fault. The network's hits may become several, as long as the total stays within
 * `faultsBefore`, the number of faults with which shrinking began.
 */
export async function nameStruckFrames(smallest: Smallest, faultsBefore: number): Promise<void> {
  for (const source of sourcesOfChance(smallest.scenario)) {
    const scenarioWithoutSource = withoutChance(smallest.scenario, source);
    if (
      scenarioWithoutSource === undefined ||
      (await smallest.offer(scenarioWithoutSource)) ||
      isCertain(smallest.fault(source))
    ) {
      continue;
    }
    const faultsMax = source === '' ? faultsBefore || framesOfNetworkMax : smallest.scenario.faults.length;
    if (scenarioWithoutSource.faults.length >= faultsMax) continue;
    const frames = namedFrames((await smallest.observed()).notes.struckFrames, source, scenarioWithoutSource.faults);
    if (frames.length === 0 || scenarioWithoutSource.faults.length + frames.length > limits.faultsMax) continue;
    const withFrameFaults = (frameFaults: readonly Fault[]): ResolvedScenario => ({
      ...scenarioWithoutSource,
      faults: [...scenarioWithoutSource.faults, ...frameFaults],
    });
    const fails = async (frameFaults: readonly Fault[]): Promise<boolean> =>
      (await smallest.trials.ask(withFrameFaults(frameFaults), smallest.shape, { isSayable: true })) === 'same';
    if (!(await fails(frames))) continue;
    const fewest = withFrameFaults(await smallestFailingPart(frames, fails));
    if (fewest.faults.length <= faultsMax) await smallest.offer(fewest);
  }
}

/** Whether all probabilities of a link fault are 100 %. Such a fault is more informative than a list of its frames. */
function isCertain(fault: Fault | undefined): boolean {
  return fault?.effect.kind === 'link' && Object.values(fault.effect.link).every((amount) => Number(amount) >= 1);
}

/** An effect without its random hits on frames: null if nothing remains, undefined if it has no random part. */
const effectWithoutChance = (effect: FaultEffect): FaultEffect | null | undefined =>
  faultKindOf(effect).weaker?.withoutChance?.(effect);

/** The sources of random hits on frames: the environment, as the empty string, and faults by id. */
export function sourcesOfChance({ weather: { network }, faults }: ResolvedScenario): string[] {
  const randomFaults = faults.filter(({ effect }) => effectWithoutChance(effect) !== undefined);
  return [...(environmentChances.some((key) => network[key] > 0) ? [''] : []), ...randomFaults.map(({ id }) => id)];
}

/** The scenario without the random hits of a source; undefined if the source is already gone. */
export function withoutChance(scenario: ResolvedScenario, source: string): ResolvedScenario | undefined {
  if (source === '') {
    const network = { ...scenario.weather.network, loss: 0, duplicate: 0, reorder: 0, corrupt: 0 };
    return { ...scenario, weather: { ...scenario.weather, network } };
  }
  const sourceFault = scenario.faults.find(({ id }) => id === source);
  const effect = sourceFault === undefined ? undefined : effectWithoutChance(sourceFault.effect);
  if (effect === undefined) return undefined;
  const faults = scenario.faults.flatMap((fault) => {
    if (fault !== sourceFault) return [fault];
    return effect === null ? [] : [{ ...fault, effect }];
  });
  return { ...scenario, faults };
}

/** Verdicts, most severe first. */
const verdictsBySeverity: readonly NamedFrameVerdict[] = ['drop', 'break', 'tamper', 'corrupt', 'duplicate', 'delay'];

/**
 * A fault for each frame that `source` struck. The hits of other sources on the same frame are merged into that fault.
 */
export function namedFrames(
  struckFrames: readonly StruckFrame[],
  source: string,
  otherFaults: readonly Fault[],
): Fault[] {
  const identities = new Set(
    struckFrames.filter(({ strike }) => strike.fault === source).map(({ identity }) => identity),
  );
  const effects = new Map<string, FrameEffect>();
  for (const { identity, strike } of struckFrames) {
    if (!identities.has(identity)) continue;
    const before = effects.get(identity);
    const isMoreSevere =
      before === undefined || verdictsBySeverity.indexOf(strike.verdict) < verdictsBySeverity.indexOf(before.verdict);
    const verdict = isMoreSevere ? strike.verdict : before.verdict;
    const delayUs = Math.max(strike.delayUs, before?.delayUs ?? 0);
    const arrives = verdict !== 'drop' && verdict !== 'break';
    effects.set(identity, { kind: 'frame', frame: identity, verdict, ...(arrives && delayUs > 0 ? { delayUs } : {}) });
  }
  const takenIds = new Set(otherFaults.map(({ id }) => id));
  return [...effects.values()].map((effect) => {
    const id = freeId(plainName(effect), takenIds);
    takenIds.add(id);
    return { id, trigger: { kind: 'time', atUs: 0 }, effect, drawn: false };
  });
}
