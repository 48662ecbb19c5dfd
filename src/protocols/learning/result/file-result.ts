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

  const [layers = '', lossName] = readForm(modelForms.layers, description) ?? [];
  const loss = LayersModel.fields.loss.literals.find((name) => name === lossName);
  return loss && { name: 'layers', layers: layers.split(', '), loss, ...fitted };
}

/** The metrics of a model. By default they describe the last round, and rows that no site holds. */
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
  const measureOptions = { observed, wantsAllFigures: true, groupMin: 1 };
  const measured = samples === 0 ? undefined : measureModel(model, weights, test, measureOptions);
  if (measured === undefined || (observed === undefined && measured.figures.loss === undefined)) return undefined;

  const allFigures = { ...measured.figures, ...readSums(measured.sums, { model, names, samples }) };
  if (hasRareOutcome(allFigures)) return allFigures;
  // Nodes store this result, so it includes the metrics of probabilities only if the accuracy alone would mislead.
  const { metrics: _metrics, auc: _auc, curves: _curves, ...basicFigures } = allFigures;
  return basicFigures;
}

/** What a requester or a coordinating peer knows of its training. */
export interface FileFacts {
  readonly round: number;
  readonly contributions: Contributions;
  /** The weight that stands for a share of 1; by default the total weight of all contributions. */
  readonly totalWeight?: number;
  /** Whether sites take turns on the same rows, so that no site is needed in every round. */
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

  // Other sites take over from a site that fails its turn, so the model lacks no rows.
  const replacedSites = sites.filter(({ rounds }) => takesTurns && rounds === 0);
  const otherSites = sites.filter((site) => !replacedSites.includes(site));
  const warnings = [
    ...(stopped === undefined ? [] : [`The training is incomplete: ${stopped}.`]),
    ...replacedSites.map(({ site, reason }) => `${site} counted in no round: ${reason}.`),
    ...listWarnings({ ...result, sites: otherSites }, { key: '', selectsSites: takesTurns }),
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
