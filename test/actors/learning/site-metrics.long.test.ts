/** The pooled figures against NumPy on the sites' raw files, and predictions from the model's file. */
import { expect, it } from 'vitest';
import { hasModule, HospitalProject, python } from '../../support/learning/hospital-project.ts';

/** It measures no accuracy, and its AUC comes from ranks. */
const trainer = `
from orrery_trainer import serve
import numpy as np
def logs(w, x):
    s = x @ w["weight"].T + w["bias"]
    return s - np.logaddexp.reduce(s, axis=1, keepdims=True)
def evaluate(w, job):
    l, ill = logs(w, job.x), job.y.sum()
    ranks = l[:, 1].argsort().argsort()[job.y == 1].sum() - ill * (ill - 1) / 2
    return {"loss": -l[np.arange(len(l)), job.y].mean(), "auc": ranks / ill / (len(l) - ill)}
def train(w, job):
    for x, y in job.batches():
        error = (np.exp(logs(w, x)) - np.eye(2)[y]) / len(y)
        job.step(w, {"weight": error.T @ x, "bias": error.sum(0)})
    return w, {"loss": None, "ill": job.y.mean()}
serve(lambda job: {"weight": np.zeros((2, 5)), "bias": np.zeros(2)}, train, evaluate)`;

/** The file ends with 2 biases and 10 weights. */
const byHand = `
import csv, json, numpy as np
values = np.frombuffer(open("run/model.safetensors", "rb").read()[-48:], "<f4").astype(float)
def read(site, part):
    rows = list(csv.DictReader(open(f"sites/site-{site}/{part}.csv")))
    x = np.array([[(float(r["age"]) - 50) / 10, r["sex"] == "f", *(r["ward"] == w for w in "abc")] for r in rows])
    odds = np.exp(x @ values[2:].reshape(2, 5).T + values[:2])
    return x, odds[:, 1] / odds.sum(1), np.array([r["outcome"] == "ill" for r in rows])
`;

const figures = `${byHand}
tests = [read(site, "test")[1:] for site in range(4)]
p, y = np.hstack(tests)
print(json.dumps({
    "loss": -np.log(np.where(y, p, 1 - p)).mean(),
    "accuracy": ((p > 0.5) == y).mean(),
    "metrics.auc": sum(len(y) * (p[y, None] > p[~y]).mean() for p, y in tests) / len(y),
    "metrics.train.ill": np.hstack([read(site, "train")[2] for site in range(4)]).mean()}))`;

function lastMeasures(project: HospitalProject): Record<string, number> {
  const [names, ...lines] = project
    .read('run/measures.csv')
    .trim()
    .split('\n')
    .map((line) => line.split(','));
  expect(lines.filter(({ length }) => length !== names!.length)).toEqual([]);
  return Object.fromEntries(
    lines.flatMap((cells) => cells.flatMap((cell, at) => (cell === '' ? [] : [[names![at], Number(cell)]]))),
  );
}

const withTrainer = { trainer: `"${python}" train.py`, model: undefined };

it.skipIf(!hasModule('numpy'))('a built-in model has the figures of all test rows (needs NumPy)', async () => {
  const project = new HospitalProject();
  await project.run();
  const [found, wanted] = [lastMeasures(project), project.python<Record<string, number>>(figures)];
  for (const name of ['loss', 'accuracy']) expect(found[name]).toBeCloseTo(wanted[name]!, 6);
});

it.skipIf(!hasModule('numpy'))(
  "a trainer's metrics are pooled, shown, expected and watched (needs NumPy)",
  async () => {
    const earlyStopping = { metric: 'metrics.auc', better: 'higher', patience: 1, minDelta: 0.5 };
    const lines = [{ eventually: { metrics: { auc: '>= 0.8' }, within: '2 rounds' } }];
    const project = new HospitalProject({ ...withTrainer, earlyStopping }, { expect: lines });
    project.write('train.py', trainer);
    const { stdout, stderr } = await project.orrery('run', 'small.yaml', '--out', 'run');
    const [found, wanted] = [lastMeasures(project), project.python<Record<string, number>>(figures)];
    for (const name of ['loss', 'metrics.auc', 'metrics.train.ill']) expect(found[name]).toBeCloseTo(wanted[name]!, 6);
    expect(Object.keys(found).filter((name) => /accuracy|train\.loss/u.test(name))).toEqual([]);
    expect(stdout + stderr).toContain(`metrics.auc ${wanted['metrics.auc']!.toFixed(3)}`);
    expect(JSON.parse(project.read('run/verdict.json'))).toMatchObject({ verdict: 'pass', rounds: 2 });
    expect(project.read('run/report.html')).toContain('Learning curve: metrics.auc');
    expect(project.read('run/best-model.safetensors')).not.toBe(project.read('run/model.safetensors'));
    expect(await project.orrery('replay', 'run')).toMatchObject({ exitCode: 0 });
    const { verdict } = await project.run('--set', 'expect=[{ eventually: { metrics: { auc: "> 1" } } }]');
    expect(verdict).not.toBe('pass');
  },
);

const loaded = `${byHand}
from orrery_trainer import TrainedModel
model, file = TrainedModel("run/model.safetensors"), "sites/site-3/test.csv"
x, p, _ = read(3, "test")
`;

it.skipIf(!hasModule('numpy'))('the file encodes raw rows, and names what it cannot (needs NumPy)', async () => {
  const project = new HospitalProject({ rounds: 1 });
  await project.run();
  const printed = project.python(`${loaded}
def refusal(action, given):
    try: action(given)
    except ValueError as error: return str(error)
rows = [{"AGE": 1, "sex": "x"}, {"age": "NA"}, {"years": 1}]
print(json.dumps([abs(model.encode(file) - x).max(), refusal(TrainedModel, file), *(refusal(model.encode, [r]) for r in rows)]))`);
  const refusals = ['is damaged', "knows only ['m', 'f']", "'age' of row 1 holds 'NA'", "no column 'age'"];
  expect(printed).toEqual([expect.closeTo(0, 6), ...refusals.map((words) => expect.stringContaining(words))]);
});

it.skipIf(!hasModule('torch'))('a site predicts in PyTorch from the file (needs PyTorch)', async () => {
  const project = new HospitalProject(withTrainer);
  project.write('train.py', trainer);
  await project.run();
  const [found, wanted] = project.python<string[][]>(`${loaded}
import torch
print(json.dumps([model.predict(torch.nn.Linear(5, 2), file), np.where(p > 0.5, "ill", "well").tolist()]))`);
  expect(found).toEqual(wanted);
  expect(new Set(found).size).toBe(2);
});
