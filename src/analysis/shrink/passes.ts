/**
 * What is tried, and in what order, to make a failing scenario smaller.
 *
 * Cheap passes with a large effect come first, since every later trial runs what they leave: faults that never hit, the
 * list of faults, adversaries, and nodes. Then come smaller sizes, random hits frame by frame, shorter time and simpler
 * faults. Each pass leaves a scenario that fails.
 */
import type { ValueMap } from '../../kernel/codec.ts';
import type { Registry } from '../../scenario/registry.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import { nodesOf } from '../time-travel/branch.ts';
import { fewerCalls, shortenWorkloads, simplifyCalls } from './calls.ts';
import { smallestFailingPart } from './delta-debugging.ts';
import { healEarlier } from './ending.ts';
import type { FailingRun } from './fairness.ts';
import { fitLinks } from './fitted-links.ts';
import { mergeFaults } from './merged-faults.ts';
import { nameStruckFrames } from './named-frames.ts';
import { tryOtherSchedules } from './other-schedules.ts';
import { rounderNumber, smallestWhole } from './plain-numbers.ts';
import { closeGaps } from './shorter-time.ts';
import { simplifyFaults } from './simpler-faults.ts';
import type { Smallest } from './smallest.ts';
import { withoutLaterThan } from './spans.ts';
import { delayAttacks, weakenAttacks } from './weaker-attacks.ts';
import { adversariesOf, withAdversaries, withNodes, withoutEachCarrier } from './without-nodes.ts';

/** One pass, with a description for progress output. */
export interface Pass {
  readonly words: string;
  readonly run: (smallest: Smallest) => Promise<void>;
}

/** The passes that remove something. */
export function removingPasses({ scenario }: FailingRun): readonly Pass[] {
  return [
    { words: 'which faults hit something', run: dropIdleFaults },
    { words: 'which faults matter', run: fewerFaults },
    ...(scenario.calls ? [{ words: 'which calls matter', run: fewerCalls }] : []),
    ...(scenario.calls?.ending ? [{ words: 'which workloads can be shorter', run: shortenWorkloads }] : []),
    { words: 'which Byzantine nodes matter', run: fewerAdversaries },
    ...(scenario.carry ? [{ words: 'which carriers matter', run: fewerCarriers }] : []),
    { words: 'which nodes matter', run: fewerNodes },
    { words: 'which sizes can be reduced', run: smallerSizes },
    { words: 'which randomness can be removed', run: lessChance },
  ];
}

/** The passes that replace faults by others, which may be stronger. */
export const replacingPasses: readonly Pass[] = [
  { words: 'which faults can be merged', run: mergeFaults },
  { words: 'which links can be joined', run: fitLinks },
  { words: 'other schedules with fewer faults', run: tryOtherSchedules },
  { words: 'which links can be joined', run: fitLinks },
];

const attackPasses: readonly Pass[] = [
  { words: 'which attacks can be weaker', run: weakenAttacks },
  { words: 'which attacks can begin later', run: delayAttacks },
];

/** The passes that simplify what is left. They come last, because narrow faults miss when a removal shifts timing. */
export function simplifyingPasses({ scenario, execution }: FailingRun): readonly Pass[] {
  const kinds = Object.keys(execution.bytesByKind).sort();
  return [
    { words: 'which affected frames matter', run: (smallest) => nameStruckFrames(smallest, scenario.faults.length) },
    { words: 'which time is idle', run: closeGaps },
    { words: 'which faults can be simplified', run: (smallest) => simplifyFaults(smallest, kinds) },
    ...(execution.evidence.attacks ? attackPasses : []),
    { words: 'when the faults can heal', run: healEarlier },
    { words: 'which reseeds can be simplified', run: rounderReseeds },
    ...(scenario.calls ? [{ words: 'which calls can be simplified', run: simplifyCalls }] : []),
  ];
}

async function fewerFaults(smallest: Smallest): Promise<void> {
  await smallestFailingPart(smallest.scenario.faults, (kept) => smallest.offerFaults(kept));
}

async function fewerAdversaries(smallest: Smallest): Promise<void> {
  const whole = smallest.scenario;
  await smallestFailingPart(adversariesOf(whole), (kept) => smallest.offer(withAdversaries(whole, kept)));
}

async function fewerCarriers(smallest: Smallest): Promise<void> {
  for (const direct of withoutEachCarrier(smallest.scenario, smallest.registry)) {
    if (await smallest.offer(direct)) return fewerCarriers(smallest);
  }
}

async function fewerNodes(smallest: Smallest): Promise<void> {
  const whole = smallest.scenario;
  await smallestFailingPart(
    nodesOf(whole),
    async (kept) => kept.length > 0 && smallest.offer(withNodes(whole, kept, smallest.registry)),
  );
}

/** The size options of the scenario's sections, with their values. */
export function sizesOf(
  { sections }: ResolvedScenario,
  registry: Registry,
): { section: string; option: string; size: number }[] {
  return Object.entries(sections).flatMap(([section, values]) =>
    (registry.sections.get(section)?.sizes ?? []).flatMap((option) => {
      const size = values[option];
      return typeof size === 'number' && size > 1 ? [{ section, option, size }] : [];
    }),
  );
}

/** The scenario with one numeric option of a section replaced. */
export function withSize(scenario: ResolvedScenario, section: string, option: string, size: number): ResolvedScenario {
  const changed: ValueMap = { ...scenario.sections[section], [option]: size };
  return { ...scenario, sections: { ...scenario.sections, [section]: changed } };
}

/** Shrinks each size option of the scenario, first by bisection and then by one at a time. */
async function smallerSizes(smallest: Smallest): Promise<void> {
  for (const { section, option, size } of sizesOf(smallest.scenario, smallest.registry)) {
    const offer = (smaller: number): Promise<boolean> =>
      smallest.offer(withSize(smallest.scenario, section, option, smaller));
    let now = await smallestWhole(size, offer);
    while (now > 1 && (await offer(now - 1))) now -= 1;
  }
}

/** Removes `buggify`, the warm start and reseeds, if the failure does not need them. */
async function lessChance(smallest: Smallest): Promise<void> {
  const { buggify, ...plain } = smallest.scenario;
  if (buggify !== undefined) await smallest.offer(plain);
  const { warm, ...cold } = smallest.scenario;
  if (warm !== undefined) await smallest.offer(cold);
  const whole = smallest.scenario;
  const [first, ...later] = await smallestFailingPart(whole.reseed, (reseed) => smallest.offer({ ...whole, reseed }));
  if (first !== undefined) await smallest.offer({ ...whole, salt: first.salt, reseed: later });
}

async function rounderReseeds(smallest: Smallest): Promise<void> {
  for (const [place, { atUs, salt }] of smallest.scenario.reseed.entries()) {
    const { scenario } = smallest;
    const offer = (rounderUs: number): Promise<boolean> =>
      smallest.offer({ ...scenario, reseed: scenario.reseed.with(place, { atUs: rounderUs, salt }) });
    await rounderNumber(atUs, offer, 'down');
  }
}

/** Takes away at once every fault that hit nothing before the failure. */
async function dropIdleFaults(smallest: Smallest): Promise<void> {
  const { scenario, finding, notes } = await smallest.observed();
  const faults = scenario.faults.filter(({ id }) => (notes.firstHits.get(id) ?? Infinity) <= finding.at);
  if (faults.length === scenario.faults.length) return;
  await smallest.offer(withoutLaterThan({ ...scenario, faults }, finding.at));
}
