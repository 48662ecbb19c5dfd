/** Small runs of gossip with the quadratic model. */
import { expect } from 'vitest';
import { runScenario, type ScenarioRun } from '../../../../src/testing/run-scenario.ts';

export async function gossip(section: object, more: object = {}, seed = 1): Promise<ScenarioRun> {
  const run = await runScenario(
    {
      name: 'gossip',
      nodes: { 'gossip-learner': 5 },
      network: { profile: 'wan' },
      expect: [{ sometimes: 'round-evaluated' }],
      'gossip-averaging': {
        model: 'bowl',
        dimensions: 40,
        rounds: 20,
        localSteps: 2,
        evaluateEvery: 1_000,
        wait: '500ms',
        ...section,
      },
      ...more,
    },
    { seed },
  );
  expect(run.findings).toEqual([]);
  return run;
}

export const dataOf = ({ observations }: ScenarioRun, kind: string) =>
  observations.filter((one) => one.kind === kind && one.honest).map(({ data }) => data);

/** The last accuracy of each honest node. */
export function accuraciesOf({ observations }: ScenarioRun): number[] {
  const evaluated = observations.filter(({ kind, honest }) => kind === 'round-evaluated' && honest);
  return [...new Map(evaluated.map(({ node, data }) => [node, Number(data['accuracy'])])).values()];
}
