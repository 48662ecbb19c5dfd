/**
 * Writes the name, the description and the opening comment of a shrunk scenario. The comment says what fails, where it
 * was found, how much smaller it became, and whether it was shown to be minimal.
 */
import { messageLine } from '../../kernel/node/timer-names.ts';
import { counted, printable } from '../../kernel/text/plain-words.ts';
import { toSecondsText } from '../../kernel/time.ts';
import { shellWord } from '../../platform/user-shell.ts';
import { appendToName } from '../../scenario/name.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import { removalWords } from './removals.ts';
import type { ScenarioSize, Shrunk } from './shrink.ts';

/** Where the failure was found. */
export interface Origin {
  /** The line to paste that repeats the run in which it was found. */
  readonly line: string;
  readonly scenario: string;
  readonly seed: number;
}

/** The scenario under a name of its own, saying what it is about. */
export function withStory(shrunk: Shrunk): ResolvedScenario {
  const { scenario, finding } = shrunk;
  const ending = '-shrunk';
  const name = scenario.name.endsWith(ending) ? scenario.name : appendToName(scenario.name, ending);
  return {
    ...scenario,
    name,
    about: sentence(`Written to reproduce ${failureNoun(shrunk)}: ${messageLine(finding.message)}`),
  };
}

/** The failure without a claim that it still happens, because the file outlives the bug. */
function failureNoun({ shape }: Pick<Shrunk, 'shape'>): string {
  if (shape.property === '') return shape.class === 'crash' ? 'a crash' : `the verdict ${shape.class}`;
  return `${shape.class === 'fail' ? 'a violation' : `the verdict ${shape.class}`} of "${shape.property}"`;
}

function whatFails({ shape }: Pick<Shrunk, 'shape'>): string {
  if (shape.property === '') return shape.class === 'crash' ? 'The run crashes' : `The run ends as ${shape.class}`;
  return shape.class === 'fail' ? `"${shape.property}" is broken` : `"${shape.property}" is ${shape.class}`;
}

const sentence = (words: string): string => (/[.!?]$/u.test(words) ? words : `${words}.`);

/** The beginning of the last paragraph where less may still be enough. */
export const cutShort = 'Shrinking was cut short';

const drawnWords = 'A fault with `drawn: true` need not hit, so the file can pass once the bug is fixed.';

/** The paragraphs above the scenario. */
export function storyOf(shrunk: Shrunk, origin: Origin, file: string): string[] {
  const { finding, before, after, removals, cut } = shrunk;
  const where = finding.node === '' ? '' : `, ${finding.node}`;
  const facts = finding.facts
    .slice(0, 4)
    .map(({ at, node, words }) => `${toSecondsText(at)} s ${node}: ${printable(words)}`);
  return [
    sentence(`${whatFails(shrunk)} at ${toSecondsText(finding.at)} s${where}`),
    ...facts.map((fact) => `- ${fact}`),
    `Found in ${origin.scenario} with seed ${origin.seed} and made smaller by \`orrery shrink\`: from ${sizeWords(before)} ` +
      `to ${sizeWords(after)}.`,
    ...(shrunk.scenario.faults.some(({ drawn }) => drawn) ? [drawnWords] : []),
    `There: ${origin.line}`,
    `Here: npx orrery run ${shellWord(file)}`,
    removals === null
      ? `${cutShort} (${cut === 'time' ? 'its time was over' : 'it was interrupted'}), so the scenario may not be minimal.`
      : `${sentence(removalWords(removals))}`,
  ];
}

export function sizeWords({ faults, nodes, calls }: ScenarioSize): string {
  const called = calls === undefined ? '' : `${counted(calls, 'call')}, `;
  return `${called}${counted(faults, 'fault')} and ${counted(nodes, 'node')}`;
}
