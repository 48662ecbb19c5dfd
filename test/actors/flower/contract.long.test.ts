/** The contract on Flower's own SuperLink. contract.test.ts has it on the simulated one. */
import { afterAll, expect, test } from 'vitest';
import { needs } from '../../support/python.ts';
import { contract, expectKept } from './contract.ts';
import { projectPath } from './project-results.ts';
import { RealFlower, stopRealFlower } from './real-flower.ts';

afterAll(stopRealFlower);

test.for(contract)('a real SuperLink keeps the contract: $name', async (clause, context) => {
  needs(context, 'flwr');
  const flower = await RealFlower.start(clause);
  const running = flower.run(projectPath('probe'), { case: clause.name });
  await Promise.all([expect(running).resolves.toBe(0), clause.disturb?.(flower)]);
  expectKept(clause, JSON.parse(flower.read('result.json')));
});
