/** A quick chain of four validators, of which the last one lies. */
import { runScenario, type ScenarioRun } from '../../../src/testing/run-scenario.ts';
import { seededRandom } from '../seeded-random.ts';

export const seed = seededRandom('liars').randomInt(1, 1_000_000);
export const liar = 'validator-03';

export const withLiar = (wrap: object, changes: object = {}, attempt: number = 0): Promise<ScenarioRun> =>
  runScenario(
    {
      name: 'one-liar',
      nodes: { validator: 4 },
      simplex: { delta: '10ms', emptyBlockAfter: '30ms' },
      network: { latency: { uniform: { min: '1ms', max: '3ms' } } },
      disk: { save: '1ms' },
      wrap: { validator: { ids: [liar], ...wrap } },
      limits: { virtualTime: '600ms' },
      expect: [
        { sometimes: 'block-finalized' },
        { eventually: 'every validator finalizes a block within f + 2 views of the last fault' },
      ],
      ...changes,
    },
    { seed: seed + attempt },
  );

/** The different values of a field in the observations of honest nodes. */
export const honestly = ({ observations }: ScenarioRun, kind: string, field: string): unknown[] => [
  ...new Set(observations.filter((one) => one.honest && one.kind === kind).map(({ data }) => data[field])),
];
