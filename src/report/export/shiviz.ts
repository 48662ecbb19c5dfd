/**
 * Exports a run as a log for ShiViz, which draws the happens-before relation: a line for each step with its
 * vector clock.
 *
 * A step increments its node's own entry and merges the clock of its message's sender (Mattern 1989). The
 * first line of a file is the regular expression by which ShiViz parses the others; the second could separate
 * several runs and stays empty (https://bestchai.bitbucket.io/shiviz/).
 */
import { inputWords, observationWords } from '../../analysis/explain/step-words.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { microsPerSecond } from '../../kernel/time.ts';
import { ascii, literal, literalCache, Output, type Literal } from '../../platform/output.ts';
import type { RunAbout } from './run-about.ts';
import type { FormatWriter, TracedEvent, TracedStep } from './traced-steps.ts';

const lineExpression = String.raw`(?<seconds>\S+) (?<host>\S+) (?<clock>\{[^}]*\}) (?<event>.*)`;

/** Entries by the index of the node in the run; the clock of a finished step is never changed. */
type Clock = Uint32Array;

const separator = literal(' · ');

export class ShivizWriter implements FormatWriter {
  readonly output = new Output();
  readonly #keyFields: ReadonlySet<string>;
  readonly #places: ReadonlyMap<NodeId, number>;
  /** The key of each node in the JSON of a clock. */
  readonly #keys: readonly Literal[];
  readonly #hostOf = literalCache((node) => ` ${node} `);
  readonly #latest = new Map<NodeId, Clock>();

  constructor({ nodes, keyFields }: RunAbout) {
    this.#keyFields = keyFields;
    this.#places = new Map(nodes.map((node, place) => [node, place]));
    this.#keys = nodes.map((node) => literal(`${JSON.stringify(node)}:`));
    this.output.text(`${lineExpression}\n\n`);
  }

  add(step: TracedEvent): void {
    if (step.kind !== 'step') return;
    const { output } = this;
    const { at, node } = step.mark;
    const seconds = Math.floor(at / microsPerSecond);
    output
      .number(seconds)
      .byte(ascii.point)
      .digits(at - seconds * microsPerSecond, 6)
      .literal(this.#hostOf(node));
    this.#writeClock(this.#tick(step));
    output.byte(ascii.space).text(inputWords(step.event, this.#keyFields));
    for (const { name, data } of step.observations) output.literal(separator).text(observationWords(name, data));
    output.byte(ascii.newline);
  }

  end(): void {}

  /** Advances the clock of the step's node, and notes a copy for the receivers of its messages. */
  #tick({ mark, cause }: TracedStep): Clock {
    const clock = this.#latest.get(mark.node)?.slice() ?? new Uint32Array(this.#keys.length);
    const known = cause?.wait === 'message' ? (cause.step.note as Clock | undefined) : undefined;
    if (known !== undefined) {
      for (let place = 0; place < clock.length; place += 1) clock[place] = Math.max(clock[place]!, known[place]!);
    }
    clock[this.#places.get(mark.node)!]! += 1;
    this.#latest.set(mark.node, clock);
    mark.note = clock;
    return clock;
  }

  /** Writes only the nodes whose entry is not 0. */
  #writeClock(clock: Clock): void {
    this.output.byte(ascii.openMap);
    let written = 0;
    for (let place = 0; place < clock.length; place += 1) {
      if (clock[place] === 0) continue;
      this.output.commaBefore(written).literal(this.#keys[place]!).number(clock[place]!);
      written += 1;
    }
    this.output.byte(ascii.closeMap);
  }
}
