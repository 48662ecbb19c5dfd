/**
 * Your own trainable models, strategies and aggregation rules, for the section `training` of a scenario.
 *
 * @module orrery/ml
 */

// Models
export {
  defineTrainable,
  type Batch,
  type DataShape,
  type FirstTensor,
  type Gradients,
  type Prediction,
  type Trainable,
  type Weights,
} from './ml/models/own-model.ts';
export { loadTfjsWeights, tfjsTrainable, type TfjsData, type TfjsModel } from './apps/learning/tfjs/tfjs-model.ts';

// Strategies
export {
  defineStrategy,
  type AfterTraining,
  type BeforeTraining,
  type ServerStep,
  type StrategyDefinition,
  type StrategyTensor,
} from './ml/strategies/definition.ts';

// Aggregation rules
export type { OwnRule, OwnRuleContext } from './ml/rules/own-rule.ts';

// Arithmetic that is the same on every engine
export { exp, log } from './kernel/arithmetic.ts';
