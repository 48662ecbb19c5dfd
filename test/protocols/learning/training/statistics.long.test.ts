/** Statistics of four simulated sites, compared with pandas and scikit-learn, under faults and policies. */
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import type { SiteProject } from '../../../support/learning/site-project.ts';
import { needs, python } from '../../../support/python.ts';
import { repositoryRoot } from '../../../tidy/sources.ts';
import { fourSites, nodes, ofAuc, ofColumns, statisticsOf, train } from './four-sites.ts';

const env = { ...process.env, PYTHONPATH: join(repositoryRoot, 'sdk/python'), PYTHONDONTWRITEBYTECODE: '1' };
const inPython = ({ folder }: SiteProject, code: string) =>
  JSON.parse(execFileSync(python, ['-c', code], { cwd: folder, env, encoding: 'utf8' }));

/** Each patient has three visits. It prints pandas' figures of all rows. */
const exporting = `
import json, numpy as np, pandas as pd
random, frames = np.random.default_rng(1), []
for site, n in enumerate([600, 900, 450, 750]):
    level = random.normal(size=n)
    frame = pd.DataFrame({
        "patient": [f"p{site}-{row // 3}" for row in range(n)],
        "pulse": np.where(random.random(n) < .1, np.nan, (80 + 3 * site + 12 * level).round(1)),
        "seen": 1.7e12 + random.normal(0, 1e4, n).round(3),
        "dose": random.lognormal(-60, 1, n),
        "cells": random.normal(-3e30, 1e29, n) * (18 if site == 2 else 1),
        "ward": random.choice(["a", "b", "c"], n),
        "outcome": np.array(["well", "ill", "dead"])[np.digitize(level + random.normal(size=n), [0, 1])],
    })
    frame.to_csv(f"sites/site-{site}/rows.csv", index=False)
    open(f"sites/site-{site}/policy.yaml", "w").write("person: patient")
    frames.append(frame)
rows = pd.concat(frames)
def figures(column):
    counts = {"count": int(column.count()), "gaps": int(column.isna().sum())}
    if column.dtype.kind == "f": return {**counts, "mean": column.mean(), "deviation": column.std()}
    return {**counts, "categories": {name: int(count) for name, count in column.value_counts().items()}}
print(json.dumps({name: figures(rows[name]) for name in rows.columns[1:]}))
`;

const classes = ['well', 'ill', 'dead'];

test('counts, means and deviations are those of pandas, and the printed block trains', async (context) => {
  needs(context, 'pandas');
  const columns = { pulse: 'number', seen: 'number', dose: 'number', cells: 'number', ward: ['a', 'b', 'c'] };
  const project = fourSites({ sites: { columns, classes } });
  const expected = inPython(project, exporting);

  const found = await statisticsOf(project, ofColumns);
  expect(found.columns.map(({ name }: { name: string }) => name)).toEqual(Object.keys(expected));
  for (const { name, count, gaps, categories = [] } of found.columns) {
    const pandas = expected[name];
    const counts = Object.fromEntries(categories.map((one: { name: string; count: number }) => [one.name, one.count]));
    expect([count, gaps, counts]).toEqual([pandas.count, pandas.gaps, pandas.categories ?? {}]);
  }
  for (const { name, mean, deviation } of found.columns.slice(0, 4)) {
    expect(mean / expected[name].mean).toBeCloseTo(1, 11);
    expect(deviation / expected[name].deviation).toBeCloseTo(1, 11);
  }
  expect(existsSync(join(project.folder, 'run/model.safetensors'))).toBe(false);

  const block = project.read('run/statistics.txt').split('For training.sites:\n')[1];
  const training = `training:\n  dataset: sites\n  label: outcome\n  rounds: 2\n  sites:\n    classes: [${classes.join()}]\n`;
  const expecting = 'expect: [{ eventually: { accuracy: ">= 0.5" } }]';
  project.write('small.yaml', `name: small\nnodes: ${JSON.stringify(nodes)}\n${training}${block}${expecting}`);
  expect((await project.run()).verdict).toBe('pass');
});

const net = `
from orrery_trainer import serve_torch
from torch import nn
def make_model(job=None): return nn.Sequential(nn.Linear(4, 8), nn.ReLU(), nn.Linear(8, 3))
if __name__ == "__main__": serve_torch(make_model)
`;

/** A site holds out the fifth of its patients whose ids have the lowest SHA-256. */
const scoring = `
import glob, hashlib, json, pandas as pd, torch
from orrery_trainer import TrainedModel
from sklearn.metrics import roc_auc_score
from net import make_model
def held_out(frame):
    ids = sorted(set(frame.patient), key=lambda name: hashlib.sha256(name.encode()).digest())
    return frame[frame.patient.isin(ids[:round(len(ids) / 5)])].dropna()
rows = pd.concat(held_out(pd.read_csv(path)) for path in glob.glob("sites/*/rows.csv"))
scores = torch.as_tensor(TrainedModel("model.safetensors").outputs(make_model(), rows)).double().softmax(1)
print(json.dumps([roc_auc_score(rows.outcome == name, scores[:, at]) for at, name in enumerate(${JSON.stringify(classes)})]))
`;

test.for([
  ['layers', { model: { layers: ['dense 8', 'relu', 'dense 3'] } }],
  ['a PyTorch trainer', { model: undefined, trainer: `"${python}" net.py` }],
] as const)('the AUC of %s is within 0.005 of that of scikit-learn', async ([, learning], context) => {
  for (const name of ['pandas', 'sklearn', 'torch']) needs(context, name);
  vi.stubEnv('PYTHONPATH', env.PYTHONPATH);
  vi.stubEnv('PYTHONDONTWRITEBYTECODE', '1');
  context.onTestFinished(() => void vi.unstubAllEnvs());
  const columns = { pulse: { mean: 85, deviation: 12 }, ward: ['a', 'b', 'c'] };
  const project = fourSites({ sites: { columns, classes }, ...learning });
  project.write('net.py', net);
  inPython(project, exporting);
  await train(project);

  const found = await statisticsOf(project, ...ofAuc);
  const expected: number[] = inPython(project, scoring);
  expect(found.classes.map(({ auc }: { auc: number }) => auc)).toEqual(expected.map((auc) => expect.closeTo(auc, 2)));
  expect(expected[0]).toBeGreaterThan(0.7);
});

const inStep = (round: number, step: string): object => ({ observe: 'sum-step-begun', where: { round, step } });

test.each([
  ['a site in the first round', inStep(1, 'unmask'), { worker: 1 }],
  ['all sites while they mask', inStep(1, 'mask'), { worker: 4 }],
  ['all sites in the second round', inStep(2, 'mask'), { worker: 4 }],
  ['the aggregator while sites mask', inStep(1, 'mask'), { aggregator: 1 }],
  ['the aggregator while it unmasks', inStep(2, 'unmask'), { aggregator: 1 }],
])('a restart of %s changes no figure', async (_, at, kill) => {
  const project = fourSites({ statistics: 'columns' });
  const calm = await statisticsOf(project);
  expect(await statisticsOf(project, `faults=${JSON.stringify([{ id: 'kill', at, kill, restart: '1s' }])}`)).toEqual(
    calm,
  );
});

test.each([
  ['models: [softmax]', [ofColumns], 'does not allow the built-in model statistics'],
  ['models: [softmax]', ofAuc, 'does not allow the built-in model statistics'],
  ['models: [statistics]', ofAuc, 'does not allow the built-in model softmax'],
  ['metrics: [loss]', ofAuc, 'does not allow the metric auc'],
  ['columns: [age, outcome]', [ofColumns], 'does not allow the columns "sex"'],
  ['personsMin: 81', [ofColumns], 'too few of its rows fit'],
  ['heldOut: 0%', ofAuc, 'too few of its rows fit'],
  ['epsilonMax: 8', [ofColumns], 'adds no noise'],
])('a site with %s stays out of %j', async (policy, changes, reason) => {
  const project = fourSites();
  await train(project);
  project.write('sites/site-0/policy.yaml', policy);
  expect((await statisticsOf(project, ...changes, 'training.heldOutIsNew=true')).sites).toBe(3);
  expect((await project.events('site-refused')).join()).toContain(reason.replaceAll('"', '\\"'));
});
