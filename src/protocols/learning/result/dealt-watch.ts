/**
 * Finds the result of a training on one data set that is divided among the workers. It only reads the run, so the trace
 * does not change.
 */
import type { DeliveredResult, BlobReader, ResultWatch } from '../../../authoring/protocols/results/result.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { deviceFailed } from '../../../kernel/node/tasks.ts';
import { observing, type Observation } from '../../../kernel/properties.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { hasSharedPredictor, predictsPersonally } from '../../../ml/strategies/algorithm.ts';
import type { Strategy } from '../../../ml/strategies/strategy.ts';
import { addUp } from '../../../ml/training/held-out-sums.ts';
import { defined, type CarriedState } from '../round-commit/carried.ts';
import { listedSitesMax, type Contributions } from '../training/contributions.ts';
import { readRowList } from '../training/row-list.ts';
import type { StrategyOptions } from '../training/strategy.ts';
import { countRows, differsFromFirst, scoreDeliveredModel, type DealtOptions, type TestScores } from './dealt-data.ts';
import { DealtLosses } from './dealt-losses.ts';
import { makeDeliveredFile, withPredictor } from './delivered-file.ts';
import { listBriefLines } from './description.ts';
import { FailedFunctions } from './failed-functions.ts';
import { ObservedRounds, type WeighUpdates } from './observed-rounds.ts';
import { PersonalResults } from './personal-results.ts';
import { listExpectedSites, makeResult, type ResultWay, type TrainingResult } from './training-result.ts';

type Measures = DeliveredResult['measures'];

const { isKind } = observing<{ 'round-closed': { readonly carried?: CarriedState } }>();

/** Follows one such training. */
export class DealtWatch implements ResultWatch {
  readonly #section: ValueMap & DealtOptions;
  readonly #way: ResultWay;
  readonly #rounds = new ObservedRounds();
  readonly #storedRows = new Map<NodeId, number>();
  /** The models of the highest round, by their SHA-256. Gossip, and a swarm that has split, have several. */
  readonly #models = new Map<unknown, { readonly holder: NodeId; readonly scores?: TestScores }>();
  #round = 0;
  /** Gossiping nodes go on when their training fails. These are the ones whose open round has failed. */
  readonly #failing = new Set<NodeId>();
  readonly #losses: DealtLosses;
  readonly #personal: PersonalResults;
  readonly #failures: FailedFunctions;
  readonly #attackers = new Set<NodeId>();
  /** What the strategy has sent with the model of the highest round. */
  #broadcast: BlobRef | undefined;
  /** The best round so far, if the training has early stopping. */
  #bestRound: number | undefined;
  #hasLearned = false;
  /** A hidden failure is sent as a masked update of zero, which counts for the attendance of its round. */
  #hiddenFailures = 0;
  #maskedUpdates = 0;
  #firstFailure: string | undefined;
  #firstSkip: string | undefined;

  constructor(section: ValueMap, way: ResultWay) {
    this.#section = section as ValueMap & DealtOptions;
    this.#losses = new DealtLosses(this.#section, [this.#section.train]);
    this.#personal = new PersonalResults(section);
    this.#failures = new FailedFunctions(section);
    this.#way = way;
  }

  get #strategy(): Strategy | undefined {
    return (this.#section as StrategyOptions).strategy;
  }

  get neededBlobs(): readonly string[] {
    const broadcast = hasSharedPredictor(this.#strategy) ? this.#broadcast : undefined;
    return [...this.#personal.neededBlobs, ...(broadcast === undefined ? [] : [broadcast.blob])];
  }

  /** Whether the result lists the workers: not if they are too many, or for the quadratic model, which has no data. */
  get #listsWorkers(): boolean {
    return this.#section.test !== null && this.#rounds.siteCount <= listedSitesMax;
  }

  observe(observation: Observation): void {
    const { kind, node, data, honest } = observation;
    if (this.#listsWorkers) this.#rounds.observe(observation);
    this.#personal.observe(observation);
    this.#failures.observe(observation);
    if (!honest) this.#attackers.add(node);

    if (kind === 'shard-stored') this.#storedRows.set(node, Number(data['samples']));
    else if (kind === 'task-failed') this.#noteFailure(observation);
    else if (kind === 'failure-hidden') this.#hiddenFailures += 1;
    else if (kind === 'update-masked') this.#maskedUpdates += 1;
    else if (kind === 'round-skipped') this.#firstSkip ??= `every round was skipped, because ${String(data['reason'])}`;
    else if (kind === 'round-finished') this.#noteFinishedRound(observation);
    else if (honest && (kind === 'round-closed' || kind === 'round-evaluated' || kind === 'model-received')) {
      this.#noteModel(observation);
    }
  }

  #noteFailure({ node, role, data: { task, reason } }: Observation): void {
    if (!String(task).startsWith('learning/train') || reason === deviceFailed) return;
    this.#firstFailure ??= `${node}: ${String(reason)}`;
    if (role === 'gossip-learner') this.#failing.add(node);
  }

  #noteFinishedRound({ node, role, data }: Observation): void {
    if (this.#failing.delete(node)) return;
    this.#hasLearned = true;
    // With privacy or consent, `ObservedRounds` has already counted this round from `update-released`.
    const isCounted = (this.#section['privacy'] ?? this.#section['consent']) !== undefined;
    if (role === 'gossip-learner' && this.#listsWorkers && !isCounted) this.#rounds.add(node, Number(data['round']));
  }

  #noteModel(observation: Observation): void {
    const { kind, node, data } = observation;
    this.#hasLearned ||= Number(data['attendance']) > 0;
    if (kind === 'round-evaluated') this.#losses.note(data);
    const round = Number(data['round']);
    if (round < this.#round) return;
    if (round > this.#round) this.#models.clear();
    this.#round = round;
    if (isKind(observation, 'round-closed')) {
      this.#bestRound = observation.data.carried?.best?.round;
      this.#broadcast = observation.data.carried?.broadcast;
    }

    // A committee has one model in a round, which its evaluation does not name.
    const weights = data['weights'] ?? [...this.#models.keys()][0];
    if (kind === 'round-evaluated') this.#models.set(weights, { holder: node, scores: data });
    else if (!this.#models.has(weights)) this.#models.set(weights, { holder: node });
  }

  end(model: string | null, latest: Measures, read: BlobReader): DeliveredResult {
    const described =
      model === null
        ? { measures: latest }
        : this.#addResultsOfRounds(this.#describe(model, latest, read), read(model), read);
    const cause = this.#firstFailure ?? this.#firstSkip;
    const areAllZero = this.#hiddenFailures > 0 && this.#hiddenFailures >= this.#maskedUpdates;
    if ((this.#hasLearned && !areAllZero) || cause === undefined) return described;
    return { ...described, whyFruitless: `no worker contributed to the training (${cause})` };
  }

  #addResultsOfRounds(shared: DeliveredResult, weights: Uint8Array | undefined, read: BlobReader): DeliveredResult {
    const files = Array.from(
      this.#personal.makeModelFiles(weights, read),
      ([worker, file]) => [`${worker}.safetensors`, file] as const,
    );
    const broadcast = this.#broadcast && hasSharedPredictor(this.#strategy) ? read(this.#broadcast.blob) : undefined;
    return {
      ...shared,
      ...this.#personal.attendance,
      ...this.#failures.warnings,
      ...readRowList(this.#section.modelProvenance, read),
      ...(files.length > 0 && { filesOfNodes: new Map(files) }),
      ...(weights && broadcast && { modelFile: makeDeliveredFile(this.#section, weights, broadcast) }),
      measures: { ...shared.measures, ...this.#personal.measure((worker) => !this.#attackers.has(worker)) },
    };
  }

  #describe(model: string, latest: Measures, read: BlobReader): DeliveredResult {
    const section = this.#section;
    const round = this.#round;
    const weights = read(model);
    const { holder, scores } = this.#models.get(model) ?? {};
    if (holder === undefined || weights === undefined || section.test === null) {
      return scores === undefined ? { measures: latest } : replaceScores(latest, scores);
    }

    const scoredModel = withPredictor(section, weights);
    const scored = predictsPersonally(this.#strategy)
      ? {}
      : scoreDeliveredModel(section, { round, weights: scoredModel, scores }, read);
    const hasMoved = differsFromFirst(section, weights, read);
    const lineage = { sites: this.#countWorkers(holder, read), ...defined({ hasMoved }) };
    const received = { round, ...defined({ bestRound: this.#bestRound }), ...scored, lineage };
    const plain = makeResult(
      received,
      section,
      this.#way,
      this.#losses.findHistory(scored.evaluation, scoredModel, read),
    );
    const warning = scores?.warning;
    const result = warning === undefined ? plain : { ...plain, warnings: [...(plain.warnings ?? []), warning] };
    const stated = { document: result, lines: listBriefLines(result) };
    return { stated, ...addNamedMeasures(replaceScores(latest, scores ?? scored.evaluation), result) };
  }

  #countWorkers(holder: NodeId, read: BlobReader): Contributions | null {
    if (!this.#listsWorkers) return null;
    const section = this.#section;
    const { hasOwnModels, weighUpdates } = this.#way;
    // Consents decide in each round which rows count.
    if (section['consent'] !== undefined) return this.#rounds.count(holder, this.#round);

    const rows = new Map([...countRows(section, listExpectedSites(section), read), ...this.#storedRows]);
    const weigh = hasOwnModels === undefined ? (weighUpdates?.(section) ?? weighByRows(rows, section)) : undefined;
    return this.#rounds
      .count(holder, this.#round, weigh)
      .map((one) => (rows.get(one.site) === 0 ? { ...one, rounds: 0, reason: 'it was dealt no rows' } : one));
  }
}

/** An update weighs as much as its worker has rows. In a swarm without noise, those are the rows of its steps. */
function weighByRows(rows: ReadonlyMap<NodeId, number>, { batch, privacy }: ValueMap): WeighUpdates {
  return (updates) => {
    const counts = updates.map(({ worker, steps }) => {
      const own = rows.get(worker) ?? 0;
      return steps === undefined || privacy !== undefined ? own : steps * Math.min(Number(batch), own);
    });
    const total = Math.max(1, addUp(counts));
    return counts.map((count) => count / total);
  };
}

/** Adds the figures that only the result has, such as `metrics.auc`, to the measures of the run. */
export function addNamedMeasures(delivered: DeliveredResult, { evaluation }: TrainingResult): DeliveredResult {
  const named = Object.entries(evaluation?.metrics ?? {}).map(([name, value]) => [`metrics.${name}`, value] as const);
  return { ...delivered, measures: { ...delivered.measures, ...Object.fromEntries(named) } };
}

/** Puts the delivered model's `scores` in place of those in `latest`, which may be of another model. */
export function replaceScores(latest: Measures, scores: TestScores | undefined): DeliveredResult {
  const { accuracy: observed, loss: _, ...others } = latest;
  if (observed === undefined) return { measures: latest };
  if (scores === undefined) {
    const why = 'only an earlier model was evaluated, and not the delivered one';
    return { measures: others, whyOmitted: { accuracy: why, loss: why } };
  }
  // The summary shows the measures in the order of `latest`.
  const { accuracy, loss } = scores;
  return { measures: { ...(loss === undefined ? others : latest), ...defined({ accuracy, loss }) } };
}
