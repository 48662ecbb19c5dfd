/**
 * Counts what each node does, to distinguish routine steps, such as heartbeats, from rare ones that a story should
 * show.
 */
import type { Micros } from '../../../kernel/time.ts';
import type { Change } from './changes.ts';
import { isFieldName } from './sketches.ts';
import type { FullStep } from './step-watch.ts';

/** What one node does more often than this is routine. A time before the first fault counts threefold. */
const seldomMax = 8;
const calmWeight = 3;
/** A step is unusual if so few of the run have its kind of input and change the same fields. */
const unusualMax = 2;

function signatureOf({ input, changes }: FullStep): string {
  const fields = changes.map(({ path, after }) => `${after === undefined ? '-' : '+'}${path[0]}`);
  return [input.kind, ...new Set(fields)].join(' ');
}

export class Routine {
  /** By node and subject, the number of steps. */
  readonly #counts = new Map<string, number>();
  readonly #signatures = new Map<string, number>();
  /** The fields whose keys come and go. */
  readonly #tables = new Set<string | number>();

  constructor(steps: readonly FullStep[], firstFaultAt: Micros) {
    for (const { path, before, after } of steps.flatMap(({ changes }) => changes)) {
      if (before === undefined || after === undefined) this.#tables.add(path.at(-2) ?? '');
    }
    for (const step of steps) {
      const { at, node, input, changes, observed } = step;
      const weight = at < firstFaultAt ? calmWeight : 1;
      const subjects = [
        `got ${input.kind}`,
        ...changes.map((change) => this.#patternOf(change)),
        ...observed.map(({ kind }) => `saw ${kind}`),
      ];
      for (const subject of new Set(subjects)) {
        this.#counts.set(`${node} ${subject}`, this.#count(node, subject) + weight);
      }
      const signature = signatureOf(step);
      this.#signatures.set(signature, (this.#signatures.get(signature) ?? 0) + 1);
    }
  }

  isUnusual(step: FullStep): boolean {
    return this.#signatures.get(signatureOf(step))! <= unusualMax;
  }

  /** The path without its keys and indexes. */
  #patternOf({ path }: Change): string {
    return path
      .filter((key, place) => place === 0 || (isFieldName(String(key)) && !this.#tables.has(path[place - 1]!)))
      .join('.');
  }

  #count(node: string, subject: string): number {
    return this.#counts.get(`${node} ${subject}`) ?? 0;
  }

  timesChanged({ node }: FullStep, change: Change): number {
    return this.#count(node, this.#patternOf(change));
  }

  isRareChange(step: FullStep, change: Change): boolean {
    return this.timesChanged(step, change) <= seldomMax;
  }

  hasRareChange(step: FullStep): boolean {
    return step.changes.some((change) => this.isRareChange(step, change));
  }

  hasRareObservation({ node, observed }: FullStep): boolean {
    return observed.some(({ kind }) => this.#count(node, `saw ${kind}`) <= seldomMax);
  }

  hasRareInput({ node, input }: FullStep): boolean {
    return this.#count(node, `got ${input.kind}`) <= seldomMax;
  }
}
