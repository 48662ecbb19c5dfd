/** Finds the result of a training in the observations of a run. */
import * as Schema from 'effect/Schema';
import type {
  BlobReader,
  DeliveredResult,
  ResultDefinition,
  ResultWatch,
  Withheld,
} from '../../../authoring/protocols/results/result.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { observing, type Observation } from '../../../kernel/properties.ts';
import { hasPrivacy, privateTermsOf, whyUnaccounted } from '../private-training/artifact.ts';
import { defined } from '../round-commit/carried.ts';
import { isBeforeLastQuarter, keepLowest } from '../training/earlier-figures.ts';
import { hasOtherSplit, whyUnscored } from '../training/resumed-split.ts';
import { EarlierFigures, siteMeanNames, type LowestLoss, type ShownEvaluation } from '../training/site-figures.ts';
import { DealtWatch } from './dealt-watch.ts';
import { describeResult, isTrainingResult, listResultLines } from './description.ts';
import { FailedFunctions } from './failed-functions.ts';
import { ObservedRounds, type WeighUpdates } from './observed-rounds.ts';
import { SiteResultsWatch } from './site-results.ts';
import { makeResult, readReceived, type Received, type ResultFigures, type ResultWay } from './training-result.ts';

type Measures = DeliveredResult['measures'];

const { isKind } = observing<{ 'round-evaluated': ShownEvaluation }>();

const fruitless = 'no site contributed to the training';

/** Nodes count a masked round in the same way. */
const weighEqually: WeighUpdates = (updates) => updates.map(() => 1 / updates.length);

/** Puts the delivered model's figures in place of those in `latest`, which may be of another model. */
export function replaceFigures(
  latest: Measures,
  { accuracy, loss, metrics = {} }: Partial<ResultFigures> = {},
): Measures {
  const others = Object.entries(latest).filter(([name]) => !(name in siteMeanNames) && !name.startsWith('metrics.'));
  const named = Object.entries(metrics).map(([name, mean]) => [`metrics.${name}`, mean] as const);
  const { personalAccuracy, personalLoss } = metrics;
  return {
    ...Object.fromEntries([...others, ...named]),
    ...defined({ accuracy, loss, personalAccuracy, personalLoss }),
  };
}

class SitesWatch implements ResultWatch {
  readonly #section: ValueMap;
  readonly #way: ResultWay;
  readonly #rounds = new ObservedRounds();
  readonly #ofSites: SiteResultsWatch;
  readonly #failures: FailedFunctions;
  /** By model: the receipt whose figures cover the most rows. A late site may have heard of no others. */
  readonly #receipts = new Map<unknown, { readonly node: NodeId; readonly received: Received }>();
  /** The pooled figures from before the last quarter of the training, for a model that comes without them. */
  #earlier: EarlierFigures | undefined;
  #lowest: LowestLoss | undefined;
  #firstFailure: string | undefined;

  constructor(section: ValueMap, way: ResultWay) {
    this.#section = section;
    this.#way = way;
    this.#failures = new FailedFunctions(section);
    this.#ofSites = new SiteResultsWatch(section);
  }

  get neededBlobs(): readonly string[] {
    return this.#ofSites.personal.neededBlobs;
  }

  observe(observation: Observation): void {
    const { kind, node, data, honest } = observation;
    this.#rounds.observe(observation);
    this.#failures.observe(observation);
    // A comparison rests on the held-out rows too.
    if (kind !== 'site-compared' || !hasOtherSplit(this.#section)) this.#ofSites.observe(observation);
    if (kind === 'task-failed' || kind === 'site-left') this.#firstFailure ??= `${node}: ${String(data['reason'])}`;
    if (isKind(observation, 'round-evaluated') && honest) this.#noteEvaluation(observation.data);
    if (kind !== 'model-received' || !honest) return;

    const received = readReceived(data);
    const known = this.#receipts.get(data['weights'])?.received;
    const isBetter =
      known === undefined ||
      received.round > known.round ||
      (received.evaluation?.samples ?? 0) > (known.evaluation?.samples ?? 0);
    if (isBetter) this.#receipts.set(data['weights'], { node, received });
  }

  #noteEvaluation(evaluation: ShownEvaluation): void {
    this.#lowest = keepLowest(this.#lowest, evaluation);
    if (!isBeforeLastQuarter(evaluation.round, this.#section)) return;
    this.#earlier = Schema.is(EarlierFigures)(evaluation) ? evaluation : undefined;
  }

  end(model: string | null, latest: Measures, read: BlobReader): DeliveredResult {
    const filesOfNodes = this.#ofSites.makeFiles(model === null ? undefined : read(model), read);
    const delivered = { ...this.#describeModel(model, latest), ...(filesOfNodes.size > 0 && { filesOfNodes }) };
    const remedy = 'see the note in metrics.json';
    const reasons = Object.entries(siteMeanNames)
      .filter(([name, mean]) => !(name in delivered.measures) && `metrics.${mean}` in delivered.measures)
      .map(([name]) => [name, `${name} is known only as a mean of the sites' own scores; ${remedy}`] as const);
    return {
      ...delivered,
      ...this.#ofSites.personal.attendance,
      ...this.#failures.warnings,
      whyOmitted: Object.fromEntries(reasons),
    };
  }

  #describeModel(model: string | null, latest: Measures): DeliveredResult {
    const whyFruitless = this.#firstFailure === undefined ? fruitless : `${fruitless} (${this.#firstFailure})`;
    const receipt = this.#receipts.get(model);
    if (receipt === undefined) {
      const hasFailed = model === null && this.#firstFailure !== undefined;
      return { measures: latest, ...(hasFailed && { whyFruitless }) };
    }

    const { node, received } = receipt;
    const sitesCountedByNodes = this.#rounds.hasHiddenFailures ? undefined : received.lineage?.sites;
    const weigh = this.#section['secureAggregation'] === undefined ? undefined : weighEqually;
    const sites = sitesCountedByNodes ?? this.#rounds.count(node, received.round, weigh);
    const completed = { ...defined({ earlier: this.#earlier }), ...received, lineage: { ...received.lineage, sites } };
    const result = makeResult(completed, this.#section, this.#way, defined({ lowest: this.#lowest }));
    const isEmpty = sites.every(({ rounds }) => rounds === 0) && result.round !== result.resumedRounds;
    return {
      stated: { document: result, lines: [...listResultLines(result), ...this.#ofSites.listLines()] },
      measures: replaceFigures(latest, result.evaluation),
      ...(isEmpty && { whyFruitless }),
    };
  }
}

/** The figures that the earlier training of the first weights makes wrong. */
export function findWrongFigures(section: ValueMap): Withheld {
  if (section['statistics'] !== undefined) return {};
  const unaccounted = hasPrivacy(section) ? whyUnaccounted(privateTermsOf(section)) : undefined;
  const unscored = `the model has no held-out score, because ${whyUnscored}`;
  return {
    ...(hasOtherSplit(section) && {
      'round-evaluated': unscored,
      'site-evaluated': unscored,
      'site-compared': unscored,
    }),
    ...(unaccounted !== undefined && { 'budget-charged': `the model has no ε, because ${unaccounted}` }),
  };
}

/** The `result` of a protocol's outcome. */
export const defineResult = (way: ResultWay): ResultDefinition => ({
  watch(section) {
    if (section['statistics'] !== undefined) return undefined;
    return section['sites'] === undefined ? new DealtWatch(section, way) : new SitesWatch(section, way);
  },
  findWithheld: findWrongFigures,
  describe: (document) => (isTrainingResult(document) ? describeResult(document) : undefined),
});
