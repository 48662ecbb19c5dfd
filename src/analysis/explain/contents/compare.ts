/**
 * For a violated law of training, finds the factor of each update in the model that the finding is about. It then runs
 * the scenario without faults, to compare these factors with that run's.
 */
import { isDeepStrictEqual } from 'node:util';
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import type { ContentsWatch, CounterpartWatch } from '../../../authoring/protocols/model-contents.ts';
import type { Finding } from '../../../judge/verdict.ts';
import type { Observation } from '../../../kernel/properties.ts';
import { baselineOf } from '../../../run/baseline.ts';
import { findLaws } from '../../../scenario/properties/laws.ts';
import type { ResolvedScenario } from '../../../scenario/resolved.ts';
import type { ContentsTable } from '../../results/contents-table.ts';
import type { NeedsRequest } from '../needed-faults.ts';
import { tabulateContents } from './tabulate.ts';

/** Follows the models of a failing run. */
export class ContentsComparison {
  readonly #request: NeedsRequest;
  readonly #watch: ContentsWatch;
  readonly #isLaw: (name: string) => boolean;

  private constructor(request: NeedsRequest, watch: ContentsWatch, isLaw: (name: string) => boolean) {
    this.#request = request;
    this.#watch = watch;
    this.#isLaw = isLaw;
  }

  /** Undefined if the scenario has no laws. */
  static of(request: NeedsRequest): ContentsComparison | undefined {
    const found = findLaws(request.scenario, request.registry);
    return found && new ContentsComparison(request, found.laws.watchContents(found.setting), found.isLaw);
  }

  observe(observation: Observation): void {
    this.#watch.observe(observation);
  }

  /** Undefined unless the finding is a broken law, and the run has made a model. */
  async tabulate({ property, message }: Finding): Promise<ContentsTable | undefined> {
    const found = this.#isLaw(property) ? this.#watch.findModel(property) : undefined;
    if (found === undefined) return undefined;

    const { scenario } = this.#request;
    const baseline = baselineOf(scenario);
    const disturbancesOf = ({ faults, wrap, reseed, buggify }: ResolvedScenario): unknown[] => [
      faults,
      wrap,
      reseed,
      buggify,
    ];
    const hasFaults = !isDeepStrictEqual(disturbancesOf(scenario), disturbancesOf(baseline));
    if (hasFaults) await this.#runBaseline(baseline, found.counterpart);

    const table = tabulateContents(found.contents, found.counterpart.contents, message);
    const reason = hasFaults ? 'The run without faults makes no such model' : 'This run has no faults';
    return table.isCompared
      ? table
      : { ...table, notes: [...table.notes, `${reason}, so there is nothing to compare.`] };
  }

  /** The run ends as soon as it has passed the round of the model. */
  async #runBaseline(baseline: ResolvedScenario, counterpart: CounterpartWatch): Promise<void> {
    const { registry, files, trials } = this.#request;
    const over = new AbortController();
    const observe = (observation: Observation): void => {
      if (!over.signal.aborted && counterpart.observe(observation)) over.abort();
    };
    const signal = AbortSignal.any([this.#request.signal, over.signal]);
    try {
      await trials.execute(baseline, { registry, files, signal, quick: true, watch: { observe } });
    } catch (error) {
      // A section may need the attackers that the baseline run lacks.
      if (!(error instanceof SectionRefused)) throw error;
    }
  }
}
