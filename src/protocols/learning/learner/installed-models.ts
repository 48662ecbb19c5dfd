/**
 * The models that a learner offers when strangers ask it to train, as they do with a data owner in the market or with a
 * peer. Such a request (an *order*) names a model, and never holds code.
 */
import * as Schema from 'effect/Schema';
import { SectionRefused, type SectionDefinition } from '../../../authoring/protocols/define.ts';
import { described } from '../../../authoring/protocols/schemas/quantities.ts';
import { isModulePath, moduleOf, pathOfModule } from '../../../kernel/user-code/modules.ts';
import { askProgram } from '../../../kernel/user-code/programs.ts';
import type { Dataset } from '../../../ml/data/dataset.ts';
import { ModelRefused } from '../../../ml/models/model-refused.ts';
import { LayersModel, type DataModel } from '../../../ml/models/models.ts';
import { initializedModel, initializeRequest } from '../../../ml/training/trainer-calls.ts';
import { unconfirmedSetting } from '../../../ml/training/trainer-statements.ts';
import { Name } from '../../personal-data/documents.ts';
import { modelFor } from '../training/model.ts';
import { withNoiseRequest } from '../training/trainer.ts';

const builtInModels: readonly string[] = ['softmax', 'mlp', 'cnn'];
/** The name by which an order asks for the model of the installed trainer. */
export const trainerModel = 'trainer';

const trainerTimeoutMs = 7_200_000;

/** The name of a built-in or installed model, or layers. */
export type OrderedModel = typeof OrderedModel.Type;
export const OrderedModel = Schema.Union([
  Name,
  Schema.Struct({
    layers: described(LayersModel.fields.layers, 'The layers, as in `training.model`.'),
    loss: described(Schema.optionalKey(LayersModel.fields.loss), 'The loss, as in `training.model`.'),
  }),
]);

/** TypeScript files by their names. A prepared section has the ids of modules in place of the paths. */
export const ModelSourceFiles = Schema.Record(Schema.String, Schema.String).check(Schema.isMaxProperties(8));

/** The code that a node's owner has installed. */
export type Installed = { readonly models?: typeof ModelSourceFiles.Type; readonly trainer?: string };

/** Why no model can be installed under this name; undefined if one can. */
export function faultOfModelName(name: string): string | undefined {
  const taken = [...builtInModels, trainerModel];
  if (/^[A-Za-z0-9][\w.-]{0,31}$/u.test(name) && !taken.includes(name)) return undefined;
  return `expected a word of up to 32 letters other than ${taken.join(', ')}`;
}

/** The parts of a section that has the keys of `Installed`. */
export const installingHooks: Required<Pick<SectionDefinition, 'modules' | 'program' | 'prepare'>> = {
  modules: ({ models = {} }: Installed) => Object.values(models).filter(isModulePath),
  program({ trainer: command }: Installed) {
    if (command === undefined) return undefined;
    // The shape of the data is known only with an order.
    return { key: 'trainer', command, processes: 1, timeoutMs: trainerTimeoutMs, opening: () => undefined };
  },
  prepare(section: Installed, input) {
    if (section.models === undefined) return section;
    const models = Object.entries(section.models).map(([name, path]) => {
      const fault = faultOfModelName(name);
      if (fault !== undefined) throw new SectionRefused(fault, ['models', name]);
      if (!isModulePath(path)) throw new SectionRefused('expected the path of a TypeScript file', ['models', name]);
      return [name, input.module(path).id] as const;
    });
    return { ...section, models: Object.fromEntries(models) };
  },
};

/** The names of the installed models. */
export const installedModels = ({ models = {}, trainer }: Installed): string[] => [
  ...Object.keys(models).sort(),
  ...(trainer === undefined ? [] : [trainerModel]),
];

/** The trainer's command, or the id of the module. Null for a built-in or unknown model. */
export function findModelCode({ models = {}, trainer }: Installed, model: OrderedModel): string | null {
  if (model === trainerModel) return trainer ?? null;
  return typeof model === 'string' && Object.hasOwn(models, model) ? models[model]! : null;
}

/** Whether a model is built in or installed. */
export const hasModel = (installed: Installed, model: OrderedModel): boolean =>
  typeof model !== 'string' || builtInModels.includes(model) || findModelCode(installed, model) !== null;

/** A trainer cannot add the noise that an order needs. */
export class NoiseUnconfirmed extends ModelRefused {}

type Order = {
  readonly model: OrderedModel;
  readonly hidden: number;
  readonly seed: number;
  readonly batch?: number;
  readonly privacy?: { readonly mechanism: 'dp-sgd' };
};

/**
 * Builds the ordered model for samples shaped like `data`, within a task. Only a trainer gives first weights. Throws
 * `ModelRefused`, `SectionRefused` and `TaskRefused`.
 */
export function buildModel(
  installed: Installed,
  order: Order,
  data: Dataset,
): { readonly model: DataModel; readonly weights?: Float32Array } {
  if (order.model !== trainerModel) {
    const id = findModelCode(installed, order.model);
    const words = { ...order, model: id === null ? order.model : pathOfModule(id) };
    return { model: modelFor(words, data, { counts: {}, module: () => ({ id: id!, exports: moduleOf(id!) }) }) };
  }

  const answer = askProgram(() => withNoiseRequest(initializeRequest(data, order.seed), order));
  if ('fault' in answer) throw new ModelRefused(`the trainer ${answer.fault}`);
  if (order.privacy && unconfirmedSetting(answer, order.privacy)) {
    throw new NoiseUnconfirmed('the trainer adds no noise');
  }
  return initializedModel(answer, data);
}
