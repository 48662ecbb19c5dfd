/**
 * Tests of roles and scenarios, for any test runner.
 *
 * Helpers that draw values need fast-check. It is a peer dependency, so that its settings and arbitraries are yours.
 *
 * @module orrery/testing
 */

// This import comes first, so that an unsupported runtime gets the remedy before any other module fails.
import '../platform/newer-node.ts';

// One actor
export { actorHarness, ActorHarness, type HarnessOptions } from './actor-harness.ts';
export { modelTest, type ModelStep, type ModelTestOptions } from './model-test.ts';

// Drawn values and messages
export { valuesOf } from './schema-arbitrary.ts';
export { nearMissesOf } from './hostile-values.ts';
export { hostileMessagesOf, messagesOf, type MessageChoice } from './message-arbitrary.ts';

// Whole runs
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
export type { RunCall } from './call-history.ts';

// Runs with drawn seeds and faults
export { faultsOf, type DrawnFaultKind, type FaultChoice, type FaultInWords } from './fault-arbitrary.ts';
export {
  assertScenario,
  casesOf,
  ScenarioFailed,
  scenarioProperty,
  type ScenarioCase,
  type ScenarioPropertyOptions,
} from './scenario-property.ts';

// Attacks on an aggregation rule
export { searchWorstCase } from './worst-case.ts';
export type { RuleSetting, WorstCase } from '../scenario/rule-search.ts';
export { attackedRoundsOf, type RoundChoice } from './round-arbitrary.ts';

// Guided search
export { assertSearch, searchScenario, type ScenarioSearch, type ScenarioSearchOptions } from './search-scenario.ts';

// Linearizability
export {
  checkLinearizable,
  historyOf,
  type HistoryEvent,
  type HistoryReader,
  type HistoryVerdict,
  type LinearizabilityLimits,
} from './linearizable-history.ts';
export type { SequentialSpecification } from '../checker/linearizability.ts';
