/** A PyTorch model at sites gets the figures of a built-in model with the same weights. */
import { expect, test } from 'vitest';
import type { TrainingResult } from '../../src/protocols/learning/result/training-result.ts';
import { runScenario } from '../../src/testing/run-scenario.ts';
import { readTensor } from '../protocols/learning/result/rescoring.ts';
import { SiteProject } from '../support/learning/site-project.ts';
import { classification, makeRows, regression, writeTable } from '../support/learning/unequal-sites.ts';
import { needs, python } from '../support/python.ts';

const twoClasses = { ...classification, sites: { ...classification.sites, classes: ['low', 'high'] } };

/** No weight moves, so both models end with those of the first training. */
async function compareWithBuiltIn(section: object, outputs: number, serving: string) {
  const project = new SiteProject({}, []);
  for (const site of [0, 1]) {
    for (const part of ['train', 'test'] as const) {
      const rows = makeRows(site, part).filter(({ label }) => section !== twoClasses || label < 2);
      project.write(`sites/s${site}/${part}.csv`, writeTable(rows));
    }
  }
  async function train(words: object) {
    const nodes = { bootstrap: 1, aggregator: 1, worker: 2, client: 1 };
    const scenario = {
      name: 'twins',
      nodes,
      training: { ...section, ...words },
      expect: [{ sometimes: 'round-opened' }],
    };
    const { result, modelFile } = (await runScenario(scenario, { folder: project.folder })).execution.outcome;
    return { figures: (result!.document as TrainingResult).evaluation!, file: Buffer.from(modelFile!) };
  }

  const builtIn = await train({ model: { layers: [`dense ${outputs}`] }, rounds: 3 });
  const read = (name: string): string => JSON.stringify(readTensor(builtIn.file, `0.${name}`));
  project.write(
    'train.py',
    `import torch
from torch import nn
from orrery_trainer import serve_torch
weight, bias = torch.tensor(${read('weight')}).view(-1, 2), torch.tensor(${read('bias')})
def linear(weight=weight, bias=bias):
    layer = nn.Linear(2, len(bias))
    layer.load_state_dict({"weight": weight, "bias": bias})
    return layer
single = lambda: linear(weight[1:] - weight[:1], bias[1:] - bias[:1])
def evaluate_probabilities(model, job):
    predicted = model(job.x)[:, -1]
    return {"loss": nn.functional.binary_cross_entropy(predicted, job.y.float()), "accuracy": ((predicted > 0.5) == job.y).float().mean()}
keep = lambda model, job: {"loss": 1}
serve_torch(${serving}, train=keep)`,
  );
  const ofTorch = await train({ trainer: `"${python}" train.py`, rounds: 3 });
  return [builtIn, ofTorch].map(({ figures }) => listNumbers(figures));
}

/** The figures of the held-out rows by their paths. */
function listNumbers(value: unknown, path = ''): [string, number][] {
  if (typeof value === 'number') return path.includes('train.') ? [] : [[path, value]];
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, inner]) => listNumbers(inner, `${path}/${key}`));
}

test.for([
  ['three classes', classification, 3, 'lambda job: linear()', '/classes/2/recall'],
  ['a regression', regression, 1, 'lambda job: linear()', '/trivial/accuracy'],
  ['two classes', twoClasses, 2, 'lambda job: linear()', '/auc'],
  ['one output', twoClasses, 2, 'lambda job: single()', '/auc'],
  [
    'a last sigmoid',
    twoClasses,
    2,
    'lambda job: nn.Sequential(single(), nn.Sigmoid()), evaluate=evaluate_probabilities',
    '/auc',
  ],
  [
    'a last softmax',
    twoClasses,
    2,
    'lambda job: nn.Sequential(linear(), nn.Softmax(1)), evaluate=evaluate_probabilities',
    '/auc',
  ],
] as const)('with %s (needs PyTorch)', async ([, section, outputs, serving, needed], context) => {
  needs(context, 'torch');
  const [builtIn, ofTorch] = await compareWithBuiltIn(section, outputs, serving);
  expect(builtIn!.map(([path]) => path)).toContain(needed);
  expect(Object.fromEntries(ofTorch!)).toEqual(
    Object.fromEntries(builtIn!.map(([path, value]) => [path, expect.closeTo(value, 4)])),
  );
});
