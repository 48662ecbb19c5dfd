/** Four hospitals of different sizes and patients, each with a file to train on and one to test on. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import { runScenario, type RunOptions, type ScenarioRun } from '../../../src/testing/run-scenario.ts';
import { outputOf } from '../outside-programs.ts';
import { SiteProject } from './site-project.ts';

export const python = process.env['ORRERY_PYTHON'] ?? 'python3';
export const hasModule = (name: string): boolean =>
  spawnSync(python, ['-c', `import importlib.util as u; assert u.find_spec("${name}")`]).status === 0;

export const hospitals = ['worker-00', 'worker-01', 'worker-02', 'worker-03'];

function rows(count: number, shift: number): string {
  const lines = Array.from({ length: count }, (_, row) => {
    const age = 30 + ((row * 17 + shift) % 41);
    const isIll = age + ((row * 13 + 5 * shift) % 23) + 4 * (row % 3) > 62 + shift;
    return `${'cab'[row % 3]},${isIll ? 'ill' : 'well'},${age},${'mf'[row % 2]}`;
  });
  return ['ward,outcome,age,sex', ...lines].join('\n');
}

const columns = { age: { mean: 50, deviation: 10 }, sex: ['m', 'f'], ward: ['a', 'b', 'c'] };
const usual = { trainer: undefined, model: 'softmax', label: 'outcome', rounds: 3, quorum: '50%' };

export type Story = ScenarioRun & { of(kind: string): (ValueMap & { node: string })[] };

export class HospitalProject extends SiteProject {
  /** Their test files have 10, 20, 30 and 40 rows. */
  constructor(training: object = {}, words: object = {}) {
    super({ ...usual, sites: { columns, classes: ['well', 'ill'] }, ...training }, [], {
      nodes: { bootstrap: 1, aggregator: 3, worker: 4, client: 1 },
      expect: [{ eventually: 'every site has the model' }],
      ...words,
    });
    for (const site of hospitals.keys()) {
      this.write(`sites/site-${site}/train.csv`, rows(80 - 15 * site, site));
      this.write(`sites/site-${site}/test.csv`, rows(10 * (site + 1), 2 * site + 1));
    }
  }

  async simulate(options: RunOptions = {}): Promise<Story> {
    const run = await runScenario(join(this.folder, 'small.yaml'), options);
    const of: Story['of'] = (wanted) =>
      run.observations.filter(({ kind }) => kind === wanted).map(({ node, data }) => ({ ...data, node }));
    return { ...run, of };
  }

  /** Runs a Python script that can import the SDK, and gives the JSON that it prints. */
  python<Printed>(script: string): Printed {
    const PYTHONPATH = join(import.meta.dirname, '../../../sdk/python');
    const env = { ...process.env, PYTHONPATH, PYTHONDONTWRITEBYTECODE: '1' };
    return JSON.parse(outputOf(python, ['-c', script], { cwd: this.folder, env })) as Printed;
  }
}
