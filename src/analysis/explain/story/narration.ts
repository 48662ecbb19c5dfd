/** The story of a system that puts its observations into words itself (`SystemDefinition.narrate`). */
import type { NodeNarration, SystemDefinition } from '../../../authoring/actors/system.ts';
import type { Observation } from '../../../kernel/properties.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { Registry } from '../../../scenario/registry.ts';
import type { ResolvedScenario } from '../../../scenario/resolved.ts';
import type { Moment } from './moments.ts';
import type { Story } from './story.ts';

type Narrate = NonNullable<SystemDefinition['narrate']>;
type Line = NodeNarration & Pick<Observation, 'at' | 'node' | 'sequence'>;

const keptLinesMax = 100_000;
const toldLinesMax = 300;
/** This many lines before the failure are shown although nothing in them is unusual. */
const lastLines = 16;

/** Leaves out the rounds after the one that a failure is about. */
function omitLaterRounds(lines: readonly Line[], isFact: (line: Line) => boolean): readonly Line[] {
  const failedRound = lines.find(isFact)?.round ?? Infinity;
  const end = lines.findIndex(({ round = 0 }) => round > failedRound);
  return end < 0 ? lines : lines.filter((line, index) => index < end || isFact(line));
}

/** Collects the lines of one run. */
export class Narration {
  readonly #narrate: Narrate;
  readonly #lines: Line[] = [];
  readonly #memory = new Map<number, string>();

  private constructor(narrate: Narrate) {
    this.#narrate = narrate;
  }

  /** Undefined unless all nodes of the scenario belong to one system that narrates. */
  static of({ nodes }: ResolvedScenario, { systems, own }: Registry): Narration | undefined {
    const hasAll = ({ roles }: SystemDefinition): boolean =>
      Object.keys(nodes).every((role) => !own.has(role) && roles.some(({ name }) => name === role));
    const narrate = systems.find(hasAll)?.narrate;
    return narrate && new Narration(narrate);
  }

  observed(observation: Observation): void {
    const narrated = this.#narrate(observation, this.#memory);
    if (narrated === undefined) return;

    const { at, node, sequence } = observation;
    if (this.#lines.push({ ...narrated, at, node, sequence }) > keptLinesMax) this.#lines.splice(0, keptLinesMax / 2);
  }

  /** The faults of a story, with these lines in place of its steps. `facts` are the steps that the failure names. */
  retell(story: Story, facts: readonly number[], endAt: Micros): Story {
    const isFact = ({ isUnusual, sequence }: Line): boolean => isUnusual === true && facts.includes(sequence);
    const past = this.#lines.filter(({ at }) => at <= endAt);
    const lines = omitLaterRounds(past, isFact).slice(-toldLinesMax);
    const told = lines.map(({ at, node, sequence, words, isUnusual }, index): Moment => {
      const line = { at, node, event: sequence, words, effects: [] };
      if (isFact(lines[index]!)) return { ...line, mark: '*', reason: 'fact' };
      if (index >= lines.length - lastLines) return { ...line, mark: ' ', reason: 'value' };
      return { ...line, mark: ' ', reason: isUnusual === true ? 'cause' : 'background' };
    });

    // The effects of a fault are on the frames between the roles.
    const faults = story.moments.filter(({ fault }) => fault !== undefined).map((one) => ({ ...one, effects: [] }));
    return { disputed: [], moments: [...faults, ...told].sort((a, b) => a.at - b.at), isNarrated: true };
  }
}
