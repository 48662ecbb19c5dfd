/** Without faults, a simulated app has the result that it has on Flower's own SuperLink and SuperNodes. */
import { afterAll, expect, test } from 'vitest';
import { needs } from '../../support/python.ts';
import { projectPath, simulateProject } from './project-results.ts';
import { RealFlower, stopRealFlower } from './real-flower.ts';

afterAll(stopRealFlower);

const tolerance = 1e-5;

const apps = [
  { name: 'numpy', nodes: 4, imports: [] },
  { name: 'server-fn', nodes: 2, imports: [] },
  { name: 'secure-aggregation', nodes: 3, imports: [] },
  { name: 'vertical', nodes: 2, imports: [] },
  { name: 'pandas', nodes: 2, imports: ['pandas'] },
  { name: 'scikit-learn', nodes: 2, imports: ['sklearn.datasets', 'sklearn.linear_model'] },
  { name: 'xgboost', nodes: 2, imports: ['xgboost'] },
  { name: 'pytorch', nodes: 2, imports: ['torch._dynamo'] },
];

/** The largest difference between the numbers of two results, which must have one shape and no empty part. */
function differenceOf(ours: unknown, theirs: unknown): number {
  if (typeof ours === 'number' && typeof theirs === 'number') return Math.abs(ours - theirs);

  const keys = Object.keys(theirs as object);
  expect(keys).not.toEqual([]);
  expect(Object.keys(ours as object)).toEqual(keys);
  const parts = Object.values(theirs as object);
  return Math.max(...Object.values(ours as object).map((part, at) => differenceOf(part, parts[at])));
}

test.for(apps)('$name has the result of real Flower', async ({ name, nodes, imports }, context) => {
  for (const module of ['flwr', ...imports]) needs(context, module.split('.')[0]!);
  const ours = await simulateProject(name, { nodes });

  const flower = await RealFlower.start({ nodes, imports });
  expect(await flower.run(projectPath(name))).toBe(0);
  expect(flower.log).not.toContain('raised an exception');
  expect(differenceOf(ours, JSON.parse(flower.read('result.json')))).toBeLessThan(tolerance);
});

test('the comparison notices one missing client, even behind masks', async (context) => {
  needs(context, 'flwr');
  const three = await simulateProject('secure-aggregation', { nodes: 3 });
  const four = await simulateProject('secure-aggregation', { nodes: 4 });
  expect(differenceOf(three, four)).toBeGreaterThan(100 * tolerance);
});
