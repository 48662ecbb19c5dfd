/**
 * `orrery/testing`: the module that users' own tests import, with any test runner.
 *
 * This is the only file that re-exports names of several others, because it is a public entry point of the
 * package. Each name is documented where it is defined, and docs/guides/testing.md shows how to use them together.
 * fast-check is a peer dependency, so that its settings and arbitraries are the user's.
 */
export { actorHarness, ActorHarness, type HarnessOptions } from './actor-harness.ts';
export { modelTest, type ModelStep, type ModelTestOptions } from './model-test.ts';
export { valuesOf } from './schema-arbitrary.ts';
export { nearMissesOf } from './hostile-values.ts';
export { hostileMessagesOf, messagesOf, type MessageChoice } from './message-arbitrary.ts';
export {
  runScenario,
  scenarioOf,
  ScenarioRefused,
  type LoadedScenario,
  type RunOptions,
  type ScenarioOptions,
  type ScenarioRun,
  type ScenarioSource,
} from './run-scenario.ts';
export { faultsOf, type DrawnFaultKind, type FaultChoice, type FaultInWords } from './fault-arbitrary.ts';
export {
  assertScenario,
  casesOf,
  ScenarioFailed,
  scenarioProperty,
  type ScenarioCase,
  type ScenarioPropertyOptions,
} from './scenario-property.ts';
export {
  checkLinearizable,
  historyOf,
  type HistoryEvent,
  type HistoryReader,
  type HistoryVerdict,
  type LinearizabilityLimits,
} from './linearizable-history.ts';
export type { SequentialSpecification } from '../checker/linearizability.ts';
