/** Sketches the story of a hunt's failure from the run that has confirmed it, so that its page needs no further run. */
import { faultWords } from '../../faults/naming.ts';
import type { Finding } from '../../judge/verdict.ts';
import { encode, type Value } from '../../kernel/codec.ts';
import { toHex } from '../../kernel/encoding/bytes.ts';
import { maskText } from '../../platform/masking.ts';
import type { Judged } from '../../run/judged-run.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import { keyOf } from '../hunt/guided/keys.ts';
import { sketchStory, type FailureSketch } from './story.ts';

/** A key of a failure that is equal in a hunt, in a run of its file, and in that run's folder. */
export function identifyFailure(scenario: ResolvedScenario, finding: Finding): string {
  const { name, seed, nodes, sections, weather, faults, wrap } = scenario;
  const settings = encode([name, seed, nodes, sections, weather, faults, wrap] as unknown as Value);
  // Edited code or data may change only the message. A crash's message is left out, because it has paths, which differ
  // in a run's folder.
  const message = finding.class === 'fail' ? finding.message.split('\n')[0] : '';
  return keyOf([toHex(settings), finding.property, finding.at, finding.event, message]);
}

/** A finding's sketch, as an object to spread into its record. It is empty if the finding has no story. */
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
