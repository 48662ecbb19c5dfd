/** Small trainings that tests run both in the world `direct` and in the simulator. */
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { systems } from '../../../src/actors/systems.ts';
import { startBackends } from '../../../src/compute/backends.ts';
import { TrialRunner, trialEnd } from '../../../src/run/trial.ts';
import { readDataFiles } from '../../../src/scenario/data/data-files.ts';
import { loadScenario } from '../../../src/scenario/load.ts';
import { problemText } from '../../../src/scenario/problems.ts';
import { repositoryRoot } from '../../tidy/sources.ts';
import { temporaryFolder } from '../temporary-folder.ts';

const ownFiles = {
  'rule.ts': `export const aggregate = (updates, { weights, options }) =>
  weights.map((_, index) => (options.scale ?? 1) * Math.max(...updates.map((update) => update[index])));`,
  'attack.ts': `export const attack = ({ own, honest }) => own.map((value, index) => -3 * (honest[0]?.[index] ?? value));`,
  'unchanged.ts': `import { defineStrategy } from 'orrery/ml';
export default defineStrategy({});`,
  'halving.ts': `import { defineStrategy } from 'orrery/ml';
export default defineStrategy({ afterTraining: ({ update }) => ({ update: update.map((change) => change / 2) }) });`,
};

export const fruit = {
  dataset: 'csv:fruit.csv',
  label: 'kind',
  model: 'softmax',
  localEpochs: 2,
  rate: 0.1,
  rounds: 3,
};
export const hospitals = {
  dataset: 'sites',
  label: 'outcome',
  sites: {
    folder: 'hospitals',
    classes: ['well', 'ill'],
    columns: { age: { mean: 55, deviation: 15 }, pulse: { mean: 80, deviation: 12 } },
  },
};

/** A whole scenario. A key of `training` that is undefined is left out. */
export function describeTraining({ training = {}, nodes = {}, ...words } = {}) {
  return {
    name: 'tuned',
    nodes: { bootstrap: 1, aggregator: 1, worker: 4, client: 1, ...nodes },
    training: { ...fruit, ...training },
    expect: [{ eventually: 'training finished' }],
    ...words,
  };
}

/** A user's folder with a table, four sites, and a rule, an attack and a strategy of the user's own. */
export class TuningProject {
  readonly folder = temporaryFolder();

  constructor() {
    for (const name of ['fruit.csv', 'hospitals']) {
      cpSync(join(repositoryRoot, 'scenarios/data', name), join(this.folder, name), { recursive: true });
    }
    for (const [name, text] of Object.entries(ownFiles)) this.write(name, text);
  }

  /** Writes an object as JSON, which is also YAML. */
  write(name: string, content: string | object): void {
    writeFileSync(join(this.folder, name), typeof content === 'string' ? content : JSON.stringify(content));
  }

  load(world: string, words: object) {
    const text = JSON.stringify(describeTraining(words));
    return loadScenario({ file: join(this.folder, 'tuned.yaml'), text, overrides: [], systems, world });
  }

  /** `changeTasks` may replace the tasks of the run. */
  async run(world: string, words: object, changeTasks = (tasks) => tasks) {
    const loaded = await this.load(world, words);
    if (loaded.kind === 'refused') throw new Error(loaded.problems.map(problemText).join('\n'));
    const { scenario, place } = loaded;
    const data = await readDataFiles(scenario, loaded.registry, place, undefined);
    if (data.kind === 'refused') throw new Error(data.problems.map(problemText).join('\n'));

    await startBackends();
    const observations = [];
    const watch = { observe: (observation) => observations.push(observation) };
    const registry = { ...loaded.registry, tasks: changeTasks(loaded.registry.tasks) };
    const execution = await new TrialRunner().execute(scenario, { registry, files: data.files, watch });
    const listData = (kind: string) => observations.filter((one) => one.kind === kind).map((one) => one.data);
    return { ...execution, ...trialEnd(execution), listData };
  }
}

/** What must be equal in both worlds: the model, its file, the result, and the model of each round. */
export function summarizeResult({ verdict, outcome, listData }) {
  const { modelHash, modelFile, measures, rounds, result, statistics } = outcome;
  const models = [...new Set(listData('round-closed').map(({ weights }) => weights))];
  const documents = { result: result?.document, statistics: statistics?.document };
  return { verdict, modelHash, modelFile, measures, rounds, models, ...documents };
}
