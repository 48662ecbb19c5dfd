/** A user's project in which the roles of patient.ts train on a table. */
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { filesUnder, Project } from '../../deploy/project.ts';
import { python } from '../../support/python.ts';
import { repositoryRoot } from '../../tidy/sources.ts';

export const rowCount = 60;

/** Each row has numbers that no other row has, so that a search can tell whose row it has found. */
export const tableRows = Array.from({ length: rowCount }, (_, row) => {
  const numbers = [1, 2, 3].map((column) => (row % 3) * column + Math.sin(7 * row + column));
  return `${numbers.map((number) => number.toFixed(7)).join(',')},${['ant', 'bee', 'cat'][row % 3]}`;
});

/** The keys of `training` for each kind of model. */
export const models = {
  'a built-in model': { model: 'mlp', hidden: 4 },
  'a model file': { model: './linear-svm.ts' },
  'a Python trainer': { trainer: `${python} numpy_softmax.py` },
};

/** `words.training` replaces the model, and is added to a small training. */
export function makeProject(words = {}): Project {
  const project = new Project();
  cpSync(join(import.meta.dirname, 'patient.ts'), project.path('patient.ts'));
  cpSync(join(repositoryRoot, 'examples/own-model/linear-svm.ts'), project.path('linear-svm.ts'));
  cpSync(join(repositoryRoot, 'scenarios/trainers/numpy_softmax.py'), project.path('numpy_softmax.py'));
  project.write('table.csv', `${['a,b,c,kind', ...tableRows].join('\n')}\n`);
  const scenario = {
    name: 'small',
    roles: { server: './patient.ts', device: './patient.ts' },
    nodes: { server: 1, device: 3 },
    expect: [{ sometimes: 'round-finished' }],
    ...words,
    training: { dataset: 'csv:table.csv', rounds: 3, clientTest: '20%', ...(words.training ?? { model: 'softmax' }) },
  };
  project.write('small.yaml', JSON.stringify(scenario));
  return project;
}

/** The model files and the metrics in the folder of a run or a node, by name. Each byte is one character. */
export function readResults(project: Project, folder: string): Record<string, string> {
  const names = filesUnder(project.path(folder)).filter((name) =>
    /^(?:model\.safetensors|metrics\.json|trained-models\/.*)$/u.test(name),
  );
  return Object.fromEntries(names.map((name) => [name, readFileSync(project.path(join(folder, name)), 'latin1')]));
}
