/**
 * Makes the result of a market's job, of a data lease, or of a training among peers. In all three, one node has both
 * the model and the held-out rows, and scores the model itself.
 */
import type { DeliveredResult, ResultSummary } from '../../../authoring/protocols/results/result.ts';
import { compareText } from '../../../kernel/ids.ts';
import { readForm } from '../../../kernel/text/stored-forms.ts';
import type { Dataset } from '../../../ml/data/dataset.ts';
import { fittedTo, LayersModel, type DataModel, type NetworkModel } from '../../../ml/models/models.ts';
import { defined } from '../round-commit/carried.ts';
import { sumWeights, type Contributions } from '../training/contributions.ts';
import { modelForms } from '../training/provenance.ts';
import { measureModel } from './dealt-data.ts';
import { describeResult, isTrainingResult, listResultLines } from './description.ts';
import { hasRareOutcome } from './rare-outcome.ts';
import { readSums, type ResultFigures, type TrainingResult } from './training-result.ts';
import { listWarnings } from './warnings.ts';

/** A model that Orrery computes without a user's code. */
export type BuiltInModel = NetworkModel | LayersModel;

/** The inverse of `describeModel`, for samples like `data`. Undefined for a model that is not built in. */
export function parseModelDescription(description: string, data: Dataset): BuiltInModel | undefined {
  const { channels, height, width, classes } = data;
  const fitted = fittedTo(data);
  if (description === 'softmax') return { name: 'softmax', inputs: fitted.inputs, classes };
  if (description === 'cnn') return { name: 'cnn', channels, height, width, classes };

  const [hidden = ''] = readForm(modelForms.mlp, description) ?? [];
  if (/^\d{1,5}$/u.test(hidden)) return { name: 'mlp', inputs: fitted.inputs, hidden: Number(hidden), classes };

  const [layers = '', written] = readForm(modelForms.layers, description) ?? [];
  const loss = LayersModel.fields.loss.literals.find((name) => name === written);
  return loss && { name: 'layers', layers: layers.split(', '), loss, ...fitted };
}

/** The figures of a model; by default of the last round, and on rows that no site holds. */
export type ModelFigures = Omit<ResultFigures, 'round' | 'sites'> & Partial<ResultFigures>;

/** Scores weights on `test`, whose classes have these `names`. Undefined without rows, or if the loss is not finite. */
export function scoreWeights(
  model: DataModel,
  weights: Float32Array,
  test: Dataset,
  names: readonly string[] = [],
  observed?: Pick<ModelFigures, 'accuracy' | 'loss'>,
): ModelFigures | undefined {
  const samples = test.labels.length;
  const wanted = { observed, wantsAllFigures: true, groupMin: 1 };
  const measured = samples === 0 ? undefined : measureModel(model, weights, test, wanted);
  if (measured === undefined || (observed === undefined && measured.figures.loss === undefined)) return undefined;

  const all = { ...measured.figures, ...readSums(measured.sums, { model, names, samples }) };
  if (hasRareOutcome(all)) return all;
  // Nodes store this result, so it has the figures of probabilities only where the accuracy alone would mislead.
  const { metrics: _metrics, auc: _auc, curves: _curves, ...basic } = all;
  return basic;
}

/** What a requester or a coordinating peer knows of its training. */
export interface FileFacts {
  readonly round: number;
  readonly contributions: Contributions;
  /** The weight of a share of 1; by default that of all contributions. */
  readonly totalWeight?: number;
  /** Whether sites take turns on the same rows, so that none is needed in every round. */
  readonly takesTurns?: boolean;
  readonly hasMoved?: boolean | undefined;
  readonly scores?: ModelFigures | undefined;
  readonly stopped?: string | undefined;
  readonly note?: string | undefined;
  readonly advice?: string | undefined;
}

/** Makes the content of metrics.json. */
export function makeFileResult(facts: FileFacts): TrainingResult {
  const { round, contributions, hasMoved, scores, stopped, note, advice, takesTurns = false } = facts;
  const { totalWeight = sumWeights(contributions) } = facts;
  const sites = contributions
    .map(({ weight, ...site }) => ({ ...site, ...(totalWeight > 0 && { share: weight / totalWeight }) }))
    .sort((a, b) => compareText(a.site, b.site));
  const evaluation = scores && { round, sites: 0, ...scores };
  const result = { format: 1, round, ...defined({ stopped, evaluation, note, hasMoved }), sites } as const;

  // Others take over from a site that fails its turn, so the model lacks no rows.
  const replaced = sites.filter(({ rounds }) => takesTurns && rounds === 0);
  const others = sites.filter((site) => !replaced.includes(site));
  const warnings = [
    ...(stopped === undefined ? [] : [`The training is incomplete: ${stopped}.`]),
    ...replaced.map(({ site, reason }) => `${site} counted in no round: ${reason}.`),
    ...listWarnings({ ...result, sites: others }, { key: '', selectsSites: takesTurns }),
    ...(advice === undefined ? [] : [advice]),
  ];
  return warnings.length === 0 ? result : { ...result, warnings };
}

/** A result as a run states it. */
export const stateResult = (result: TrainingResult): NonNullable<DeliveredResult['stated']> => ({
  document: result,
  lines: listResultLines(result),
});

/** Describes a metrics.json for the terminal; undefined if it is damaged. */
export const describeDocument = (document: unknown): ResultSummary | undefined =>
  isTrainingResult(document) ? describeResult(document) : undefined;
