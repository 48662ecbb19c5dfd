/** `holdsData: false` under `wrap`. */
import { expect, test } from 'vitest';
import { systems } from '../../../../src/actors/systems.ts';
import { runAttackControls } from '../../../../src/analysis/explain/attack-controls.ts';
import { createRegistry } from '../../../../src/scenario/registry.ts';
import { toYaml } from '../../../../src/scenario/write.ts';
import { problemsOf, resolved } from '../../../scenario/reading.ts';
import { dataOf, runBuiltIn, runFlat } from '../own-roles/runs.ts';

const registry = createRegistry(systems);
const attackers = (as: string) => ({ worker: { who: '5..6', as, holdsData: false } });
const fileWith = (entry: string, training = '') => `name: without-data
nodes: { bootstrap: 1, aggregator: 1, worker: 9, client: 1 }
training: { ${training} }
wrap: { worker: { count: 2, holdsData: false, ${entry} } }
expect: [{ eventually: training finished }]
`;

test.each(['iid', 'sorted', 'dirichlet'])(
  'honest workers have the %s shares of a network without the attackers',
  async (partition) => {
    const training = { partition, rounds: 1 };
    const listHonestUpdates = ({ observations }) =>
      observations
        .filter(({ kind, node }) => kind === 'update-sent' && node < 'worker-05')
        .map(({ data }) => data.update)
        .sort();
    const alone = await runBuiltIn({ training, nodes: { bootstrap: 1, aggregator: 1, worker: 5, client: 1 } });
    const attacked = await runBuiltIn({ training, wrap: attackers('mimic') });
    expect(listHonestUpdates(attacked)).toHaveLength(5);
    expect(listHonestUpdates(attacked)).toEqual(listHonestUpdates(alone));
    expect([attacked.verdict, attacked.measures.attendance]).toEqual(['pass', 7]);
  },
);

test.each([{}, { strategy: 'scaffold', compression: 'int8', workerMomentum: 0.5, clientMetrics: true }])(
  'their forgeries count in every round, with %j',
  async (training) => {
    const run = await runBuiltIn({ training, wrap: attackers('gaussian') });
    expect([run.faultHits, run.measures.attendance]).toEqual([{ 'wrap.worker': 6 }, 7]);
    expect(dataOf(run, 'task-failed')).toEqual([]);
  },
);

test('all workers hold data in the baseline, and only the honest ones beside dead attackers', async () => {
  const bound = { atEnd: { loss: '<= baseline + 0.01' } };
  const run = await runBuiltIn({ training: { quorum: '70%' }, wrap: attackers('ipm'), expect: [bound] });
  const lines = await runAttackControls({ ...run, property: run.findings[0].property });
  const honest = await runBuiltIn();
  const alone = await runBuiltIn({ nodes: { bootstrap: 1, aggregator: 1, worker: 5, client: 1 } });
  expect(lines.slice(0, 3)).toEqual([
    'the attack: ipm with factor 100 on worker-05, worker-06 from round 1, without data',
    `the baseline, without attackers and faults: loss ${honest.measures.loss.toFixed(3)}, passes`,
    expect.stringContaining(`with the attackers dead: loss ${alone.measures.loss.toFixed(3)}`),
  ]);
});

test('any chooses no attack that needs data, and none that begins late', () => {
  const scenarios = Array.from({ length: 40 }, (_, index) =>
    resolved(fileWith('as: any'), [], { seed: index + 1 }, registry),
  );
  const attacks = scenarios.map(({ wrap }) => wrap[0]);
  expect(attacks.filter(({ as }) => ['sign-flip', 'scaling', 'label-flip'].includes(as))).toEqual([]);
  expect(attacks.filter(({ fromRound, holdsData }) => fromRound !== undefined || holdsData !== false)).toEqual([]);
  expect(resolved(toYaml(scenarios[0], registry), [], {}, registry).wrap).toEqual(scenarios[0].wrap);
});

test.each([
  ['as: label-flip', '', 'label-flip needs data of its own'],
  ['as: [ipm, sign-flip]', '', 'sign-flip needs data of its own'],
  ['as: ipm, from: round 2', '', 'cannot train honestly until then'],
  ['as: ipm', 'model: bowl', 'the quadratic model has no data to deal'],
  ['as: ipm', 'dataset: sites', 'sites bring their own data'],
  ['as: ipm', 'partition: files', 'the data name their workers'],
  ['as: zero', 'secureAggregation: {}', 'under training.secureAggregation'],
])('%s is refused with "%s"', (entry, training, reason) => {
  expect(problemsOf(fileWith(entry, training), [], registry)).toEqual([expect.stringContaining(reason)]);
});

test('it is refused for other roles, and for all workers', async () => {
  const ofDevices = { device: { count: 1, as: 'ipm', holdsData: false } };
  await expect(runFlat({ wrap: ofDevices })).rejects.toThrow('only the workers of federated rounds');
  const ofAll = { worker: { who: 'all', as: 'zero', holdsData: false } };
  await expect(runBuiltIn({ wrap: ofAll })).rejects.toThrow('no worker is left to hold the data');
});
