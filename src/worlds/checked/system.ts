/** The former place of checker/actors/system: models written for it keep working. */
export {
  nodesOf,
  type BudgetName,
  type Budgets,
  type CheckedNode,
  type CheckedSystem,
  type FrameInFlight,
  type NetworkKind,
  type Population,
  type ScenarioFrame,
  type StatePredicate,
  type SystemView,
  type TaskAnswer,
} from '../../checker/actors/system.ts';
