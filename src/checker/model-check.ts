/**
 * Checks a model: explores its states, looks for cycles where a property is of kind `eventually`,
 * and reports the result of every property.
 *
 * Two passes, so that counts of states mean the same with and without such properties: the first visits
 * states, in either order; the second (liveness.ts) visits pairs of a state and open properties, and takes place
 * only where there are any. A model that throws ends the check, with the path to where it threw.
 */
import { BreadthFirst } from './breadth-first.ts';
import { DepthFirst } from './depth-first.ts';
import type { Exploration, ExplorationOptions } from './exploration.ts';
import { LivenessSearch, type BrokenPromise } from './liveness.ts';
import type { Model, ModelPath, ModelProperty } from './model.ts';
import { followPath, lastStateOf, pathTo } from './path.ts';

/** What is known of a property. */
export interface PropertyVerdict<State, Action> {
  readonly property: string;
  readonly kind: ModelProperty<State>['kind'];
  /**
   * - `holds`: proved, as far as the model goes: everything was visited, or a witness was found.
   * - `fails`: a violation was found, or everything was visited and there is no witness.
   * - `open`: the exploration ended before anything was found.
   */
  readonly verdict: 'holds' | 'fails' | 'open';
  /** To the violation or the witness. */
  readonly path: ModelPath<State, Action> | null;
  /** Steps of the path after which it repeats a cycle; null for a path that ends. */
  readonly circleFrom: number | null;
  readonly because: string | null;
}

/** An exception thrown by the model, and the path to it. */
export interface ModelCrash<State, Action> {
  readonly error: unknown;
  readonly path: ModelPath<State, Action> | null;
}

export class ModelCheck<State, Action> {
  readonly #model: Model<State, Action>;
  readonly #exploration: Exploration<State>;
  readonly #liveness: LivenessSearch<State, Action> | null;
  /** Set when the model threw. */
  crash: ModelCrash<State, Action> | null = null;

  /** `order` and the options have to agree with each other and the model (refusals.ts). */
  constructor(model: Model<State, Action>, order: 'bfs' | 'dfs', options: ExplorationOptions) {
    this.#model = model;
    this.#exploration = order === 'bfs' ? new BreadthFirst(model, options) : new DepthFirst(model, options);
    const hasLiveness = model.properties.some((property) => property.kind === 'eventually');
    this.#liveness = hasLiveness ? new LivenessSearch(model, options) : null;
  }

  get exploration(): Exploration<State> {
    return this.#exploration;
  }

  /** Pairs of a state and open properties that the second pass has visited. */
  get pairs(): number {
    return this.#liveness?.visited.count ?? 0;
  }

  /** Bytes of the tables of visited states. */
  get tableBytes(): number {
    return this.#exploration.visited.bytes + (this.#liveness === null ? 0 : this.#liveness.visited.bytes);
  }

  /** Advances by at most `stepsMax` states or steps. Returns whether the check is over. */
  advance(stepsMax: number): boolean {
    if (this.crash !== null) return true;
    try {
      if (this.#exploration.end === null) this.#exploration.advance(stepsMax);
      else if (this.#liveness !== null && this.#exploration.end !== 'violation') this.#liveness.advance(stepsMax);
    } catch (error) {
      this.crash = { error, path: this.#pathToCrash() };
      return true;
    }
    return this.#isOver;
  }

  get #isOver(): boolean {
    const { end } = this.#exploration;
    if (end === null) return false;
    return this.#liveness === null || end === 'violation' || this.#liveness.end !== null;
  }

  /** The state being expanded when the model threw; null outside the first pass. */
  #pathToCrash(): ModelPath<State, Action> | null {
    const { leaving, end, visited } = this.#exploration;
    if (end !== null || leaving === null) return null;
    try {
      return pathTo(this.#model, visited, leaving);
    } catch {
      return null; // A model that changes its states may not find the path again.
    }
  }

  /** Whether any property fails, and otherwise whether all of them hold. */
  outcome(): 'pass' | 'fail' | 'bounded' {
    const verdicts = new Set(this.#model.properties.map((property) => this.#verdictOf(property)));
    if (verdicts.has('fails')) return 'fail';
    return verdicts.has('open') || !this.isComplete ? 'bounded' : 'pass';
  }

  /** Whether nothing was left out. */
  get isComplete(): boolean {
    return this.#exploration.end === 'complete' && (this.#liveness === null || this.#liveness.end === 'complete');
  }

  /** What is known of every property, in their order, with paths rebuilt. */
  verdicts(): readonly PropertyVerdict<State, Action>[] {
    return this.#model.properties.map((property) => {
      const broken = this.#brokenPromise(property);
      const path = broken === null ? this.#pathOf(property) : this.#follow(broken.path);
      const verdict = this.#verdictOf(property);
      const because = verdict === 'fails' ? becauseOf(property, path, broken) : null;
      const circleFrom = broken?.circleFrom ?? null;
      return { property: property.name, kind: property.kind, verdict, path, circleFrom, because };
    });
  }

  #verdictOf(property: ModelProperty<State>): 'holds' | 'fails' | 'open' {
    const isComplete = this.#exploration.end === 'complete';
    const isFound = this.#exploration.found.some((discovery) => discovery.property === property.name);
    if (property.kind === 'always') return isFound ? 'fails' : isComplete ? 'holds' : 'open';
    if (property.kind === 'sometimes') return isFound ? 'holds' : isComplete ? 'fails' : 'open';
    if (this.#brokenPromise(property) !== null) return 'fails';
    return this.#liveness!.end === 'complete' ? 'holds' : 'open';
  }

  #brokenPromise({ name }: ModelProperty<State>): BrokenPromise | null {
    return this.#liveness?.broken.find((broken) => broken.property === name) ?? null;
  }

  #pathOf({ name }: ModelProperty<State>): ModelPath<State, Action> | null {
    const discovery = this.#exploration.found.find((found) => found.property === name);
    return discovery === undefined ? null : pathTo(this.#model, this.#exploration.visited, discovery.state);
  }

  #follow(numbers: readonly number[]): ModelPath<State, Action> | null {
    const followed = followPath(this.#model, numbers);
    return 'refused' in followed ? null : followed;
  }
}

function becauseOf<State>(
  property: ModelProperty<State>,
  path: ModelPath<State, unknown> | null,
  broken: BrokenPromise | null,
): string {
  if (property.kind === 'sometimes') return 'it holds in no reachable state';
  if (broken !== null) {
    return broken.circleFrom === null
      ? 'the path ends, and it never came true'
      : `after step ${broken.circleFrom} the path can repeat a cycle forever, and it never comes true`;
  }
  if (path === null || property.because === undefined) return 'it does not hold at the end of the path';
  return property.because(lastStateOf(path));
}
