/** The contract on the simulated SuperLink. contract.long.test.ts has it on Flower's own. */
import { test } from 'vitest';
import { needs } from '../../support/python.ts';
import { contract, expectKept } from './contract.ts';
import { simulateProject } from './project-results.ts';

test.for(contract)('the simulated SuperLink keeps the contract: $name', async (clause, context) => {
  needs(context, 'flwr');
  const { name, nodes, lateNodes = 0, hasKeys, faults = [] } = clause;
  const options = { config: { case: name }, ids: hasKeys ? 'kept' : 'new', clientTime: '1s', clientsMayRaise: true };
  expectKept(clause, await simulateProject('probe', { nodes: nodes + lateNodes, options, faults }));
});
