/** Says which faults a failure needs, and no more than runs without them have shown. */
import type { FailureStory, StoryFault } from '../../analysis/results/story.ts';
import { abridged, counted } from '../../kernel/text/plain-words.ts';

const listedFaultsMax = 12;

const headings = {
  passes: 'Needed (without it, nothing breaks)',
  'fails otherwise': 'Needed (without it, the run fails in another way)',
  replaceable: 'Needed, or another fault in its place',
  'fails by other steps': 'Not needed, but it shapes the steps',
  untested: 'Faults, not yet tested whether needed',
} as const;

/** One line for each kind of need, the needed faults first. */
export function describeNeeds({ faults, areEnough }: FailureStory): (readonly [heading: string, faults: string])[] {
  const groups = Map.groupBy(faults, ({ need, without }): string | null => (need === 'needed' ? without : need));
  const lines = Object.entries(headings).flatMap(([key, heading]) =>
    groups.has(key) ? [[heading, listFaults(groups.get(key)!)] as const] : [],
  );
  const spare = counted(groups.get('spare')?.length ?? 0, lines.length > 0 ? 'other fault' : 'fault');
  if (lines.length === 0 && areEnough) {
    return [['No fault is needed', faults.length === 0 ? 'the run injects none' : `it fails without its ${spare} too`]];
  }
  if (faults.length === 0) return [['Faults', 'none has hit before the failure']];
  return groups.has('spare') ? [...lines, [areEnough ? 'Not needed' : 'Not needed if the rest stay', spare]] : lines;
}

function listFaults(faults: readonly StoryFault[]): string {
  const named = faults.slice(0, listedFaultsMax).map(({ id, words }) => `${abridged(words, 100)} (${id})`);
  return [...named, ...(named.length < faults.length ? [`and ${faults.length - named.length} more`] : [])].join('; ');
}
