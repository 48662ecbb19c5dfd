/** Sketches the story of a hunt's failure from the run that has confirmed it, so that its page needs no further run. */
import { faultWords } from '../../faults/naming.ts';
import type { Finding } from '../../judge/verdict.ts';
import { maskText } from '../../platform/masking.ts';
import type { Judged } from '../../run/judged-run.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import { keyOf } from '../hunt/guided/keys.ts';
import { sketchStory, type FailureSketch } from './story.ts';

/** A key of a failure that is equal in a hunt, in a run of its file, and in that run's folder. */
export function identifyFailure({ seed, faults, wrap }: ResolvedScenario, { property, at, event }: Finding): string {
  return keyOf([seed, [...faults, ...wrap].map(({ id }) => id).sort(), property, at, event]);
}

/** The key `sketch` of a finding; nothing for one that has no story. */
export function sketchFailure(
  scenario: ResolvedScenario,
  { firstHits = [], ancestors }: Judged,
  finding: Finding | undefined,
): { sketch?: FailureSketch } {
  if (finding === undefined) return {};
  const described = new Map([
    ...scenario.faults.map((fault) => [fault.id, faultWords(fault)] as const),
    ...scenario.wrap.map(({ id, as, nodes }) => [id, `the attack ${as} by ${nodes.join(', ')}`] as const),
  ]);
  const faults = firstHits.map(({ fault: id, at: beginUs, node }) => {
    const words = maskText(described.get(id) ?? id).replace(/(?<=^\w+ )the observer/u, node);
    return { id, words, beginUs, hits: 1, nodes: [node] };
  });
  const story = sketchStory({ findings: [finding], world: 'sim' }, faults, ancestors);
  return story === undefined ? {} : { sketch: { key: identifyFailure(scenario, finding), story } };
}
