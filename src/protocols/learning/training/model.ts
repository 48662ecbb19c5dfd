/**
 * What a scenario may write as `training.model`, and how it is fitted to the data. A model's own file imports its types
 * from here.
 */
import * as Schema from 'effect/Schema';
import { SectionRefused, type PrepareInput } from '../../../authoring/protocols/define.ts';
import { sha256Pure } from '../../../crypto/digest.ts';
import { isModulePath } from '../../../kernel/user-code/modules.ts';
import { timed } from '../../../kernel/user-code/user-calls.ts';
import { featuresPerSample, type Dataset } from '../../../ml/data/dataset.ts';
import { hasText } from '../../../ml/data/texts.ts';
import { unfitForConvolution } from '../../../ml/models/convolution-shape.ts';
import { ModelRefused } from '../../../ml/models/model-refused.ts';
import {
  drawnWeightsMax,
  fittedTo,
  inputsOf,
  LayersModel,
  parameterCount,
  type DataModel,
} from '../../../ml/models/models.ts';
import { fileModelOf, withBase } from '../../../ml/models/own-model.ts';
import { withProbedKinds } from '../../../ml/privacy/probed-kinds.ts';
import { checkOwnModel } from '../../../ml/training/gradient-check.ts';
import { requireFit } from '../../../ml/training/layer-network.ts';
import { defaultLoss } from '../../../ml/training/losses.ts';

const fileForm = 'the path of a TypeScript file';

export const RawModel = Schema.Union([
  Schema.Literals(['mlp', 'softmax', 'cnn', 'bowl']),
  Schema.String.annotate({ expected: fileForm, description: fileForm }).check(
    Schema.isPattern(/\.[cm]?[jt]s$/u, { expected: fileForm }),
  ),
  Schema.Struct({
    layers: LayersModel.fields.layers.annotateKey({
      description: 'Layers in order, such as [dense 128, relu, dropout 0.2, dense 10].',
    }),
    loss: Schema.optionalKey(LayersModel.fields.loss).annotateKey({
      description: 'Left out: cross-entropy for classes, mse for numbers.',
    }),
  }),
]);

interface RawModelOptions {
  readonly model: typeof RawModel.Type;
  readonly hidden: number;
  readonly seed: number;
  readonly batch?: number;
  readonly privacy?: object;
  readonly drawnInBase?: true;
}

type ModelInput = Pick<PrepareInput, 'counts' | 'module' | 'taskTimeoutUs'>;

/** The file of a model that has one. */
export function modelModules({ model }: Pick<RawModelOptions, 'model'>): readonly string[] {
  return typeof model === 'string' && isModulePath(model) ? [model] : [];
}

/** The model of a section, with the inputs and outputs of the data. Throws `SectionRefused`. */
export function modelFor(raw: RawModelOptions, data: Dataset, input: ModelInput): DataModel {
  if (hasText(data)) {
    const remedy = 'write training.trainer, as `orrery init --template lora` does (docs/learning/text.md)';
    throw new SectionRefused(`only a trainer can learn from text: ${remedy}`, ['dataset']);
  }
  try {
    return fittedModel(raw, data, input);
  } catch (error) {
    throw error instanceof ModelRefused ? new SectionRefused(error.message, ['model', ...error.path]) : error;
  }
}

function fittedModel(
  { model, hidden, seed, batch = 1, privacy, drawnInBase }: RawModelOptions,
  data: Dataset,
  input: ModelInput,
): DataModel {
  if (typeof model !== 'string') {
    const layered: LayersModel = {
      name: 'layers',
      layers: model.layers,
      loss: model.loss ?? defaultLoss(data),
      ...fittedTo(data),
    };
    // A batch larger than a shard is the whole shard.
    requireFit(layered, data, Math.min(batch, Math.ceil(data.labels.length / (input.counts['worker'] ?? 1))));
    return layered;
  }
  if (isModulePath(model)) {
    const source = { name: 'file', module: input.module(model).id, ...fittedTo(data) } as const;
    const limit = { timeoutUs: input.taskTimeoutUs, inputBytes: 0 };
    const whole = timed.call(`\`firstWeights\` of ${model}`, limit, () => fileModelOf(source, seed));
    const own = withBase(whole, seed, sha256Pure, drawnInBase !== true);
    checkOwnModel(own, data, seed, input.taskTimeoutUs);
    return privacy === undefined ? own : withProbedKinds(own, data, seed);
  }
  const { channels, height, width, classes } = data;
  const inputs = featuresPerSample(data);
  if (model === 'softmax') return requireDrawable({ name: 'softmax', inputs, classes });
  if (model !== 'cnn') return requireDrawable({ name: 'mlp', inputs, hidden, classes });
  const unfit = unfitForConvolution(data);
  if (unfit !== undefined) throw new ModelRefused(unfit);
  return { name: 'cnn', channels, height, width, classes };
}

/** Throws `ModelRefused` for a dense model that is too large for its samples. */
function requireDrawable(model: DataModel): DataModel {
  const weights = parameterCount(model);
  if (weights <= drawnWeightsMax) return model;
  const size = `samples of ${inputsOf(model)} values give the ${model.name} ${weights} weights`;
  const remedy = 'lower training.imageSize or training.hidden, or take another model';
  throw new ModelRefused(`${size}, and ${drawnWeightsMax} are possible: ${remedy}`);
}
