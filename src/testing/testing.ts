/**
 * `orrery/testing`: the module that users' own tests import, with any test runner.
 *
 * This is the only file that re-exports names of several others, because it is a public entry point of the
 * package. Each name is documented where it is defined, and docs/guides/testing.md shows how to use them together.
 * fast-check is a peer dependency, so that its settings and arbitraries are the user's.
 */
export { actorHarness, ActorHarness } from './actor-harness.ts';
export type { HarnessOptions } from './actor-harness.ts';
export { modelTest } from './model-test.ts';
export type { ModelStep, ModelTestOptions } from './model-test.ts';
export { valuesOf } from './schema-arbitrary.ts';
export { nearMissesOf } from './hostile-values.ts';
export { hostileMessagesOf, messagesOf } from './message-arbitrary.ts';
export type { MessageChoice } from './message-arbitrary.ts';
export { runScenario, scenarioOf, ScenarioRefused } from './run-scenario.ts';
export type { LoadedScenario, RunOptions, ScenarioOptions, ScenarioRun, ScenarioSource } from './run-scenario.ts';
export { faultsOf } from './fault-arbitrary.ts';
export type { DrawnFaultKind, FaultChoice, FaultInWords } from './fault-arbitrary.ts';
export { assertScenario, casesOf, ScenarioFailed, scenarioProperty } from './scenario-property.ts';
export type { ScenarioCase, ScenarioPropertyOptions } from './scenario-property.ts';
export { checkLinearizable, historyOf } from './linearizable-history.ts';
export type { HistoryEvent, HistoryReader, HistoryVerdict, LinearizabilityLimits } from './linearizable-history.ts';
export type { SequentialSpecification } from '../checker/linearizability.ts';
