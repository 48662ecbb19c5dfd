/** The honest actions of the aggregator's chart, for tests that plant altered ones. */
import { aggregatorHandlers } from '../../../src/actors/learning/aggregator/setup.ts';
import { actionsOf } from '../../../src/actors/learning/aggregator/step.ts';

export const honestActions = actionsOf(aggregatorHandlers);
