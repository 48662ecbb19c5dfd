/** Frozen tensors that stay at their nodes: in a model file, a NumPy trainer, and the template lora. */
import { execFileSync } from 'node:child_process';
import { copyFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readSafetensors } from '../../src/ml/models/safetensors-reader.ts';
import { patients, SiteProject, tableSites } from '../support/learning/site-project.ts';
import { needs, python, pythonEnvironment, withoutCollection } from '../support/python.ts';

const modelOf = ({ folder }: SiteProject) => readSafetensors(readFileSync(join(folder, 'run/model.safetensors')));

/** The sizes of the models and updates that messages carried. */
async function sentBytes(project: SiteProject): Promise<number[]> {
  const lines = [...(await project.events('RoundOpened')), ...(await project.events('UpdateSubmitted'))];
  const sizes = JSON.stringify(lines.map((line) => JSON.parse(line).sent)).matchAll(/"blob":"\w+","bytes":(\d+)/gu);
  return [...new Set(Array.from(sizes, ([, bytes]) => Number(bytes)))];
}

/** The sizes of a model with so many weights, and of a masked update: 8 bytes for each weight and for the site's share. */
const sizesOf = (weights: number): number[] => [4 * weights, 8 * (weights + 1)];

const modelFile = (base: string, tableValue: string): string => `
function fit({ table, level }, { y, size }) {
  const error = level[0] + table[999] - y.reduce((sum, label) => sum + label) / size;
  return { loss: error * error, predictions: new Float32Array(2 * size), gradients: { level: [2 * error] } };
}
const firstWeights = (_, random) => ({
  table: { shape: [1000], kind: 'frozen', values: Array.from({ length: 1000 }, () => ${tableValue}) },
  level: { shape: [1], values: [0] },
});
export default { ${base} firstWeights, gradients: fit, evaluate: fit };`;

test('a model file with a base learns the same, and sends only its trained weight', async () => {
  const runWith = async (base: string): Promise<SiteProject> => {
    const project = new SiteProject({ ...tableSites, model: './model.mjs' }, [patients(40), patients(80)]);
    project.write('model.mjs', modelFile(base, '0.25'));
    const run = await project.run();
    expect(run, run.stderr).toMatchObject({ verdict: 'pass' });
    return project;
  };
  const [whole, based] = [await runWith(''), await runWith("base: 'table',")];
  expect([await sentBytes(whole), await sentBytes(based)]).toEqual([sizesOf(1_001), sizesOf(1)]);
  expect(modelOf(based).tensors).toEqual([modelOf(whole).tensors[0]]);
  based.write('other.mjs', modelFile("base: 'table',", '0.5'));
  const sets = ['--set', 'training.start=run/model.safetensors', '--set', 'training.model=./other.mjs'];
  expect((await based.orrery('run', 'small.yaml', ...sets)).stderr).toContain('it needs the base "table"');
});

test('a model file with a base saves its drawn tensors, and starts from a stored file that lacks them', async () => {
  const project = new SiteProject({ ...tableSites, model: './model.mjs' }, [patients(40), patients(80)]);
  const fixed = "ones: { shape: [2], kind: 'frozen', values: [1, 1] }, level:";
  project.write('model.mjs', modelFile("base: 'table',", 'random()').replace(/level:(?= \{)/u, fixed));
  // Orrery 0.5.0 wrote this file for the same model. It has only the tensor `level`.
  copyFileSync(join(import.meta.dirname, 'without-drawn.safetensors'), join(project.folder, 'earlier.safetensors'));

  const run = await project.run('--set', 'training.start=earlier.safetensors');
  expect(run, run.stderr).toMatchObject({ verdict: 'pass', stderr: expect.not.stringContaining('file lacks') });
  expect(modelOf(project).tensors.map(({ name }) => name)).toEqual(['level', 'table']);
  const table = modelOf(project).tensors[1];
  copyFileSync(join(project.folder, 'run/model.safetensors'), join(project.folder, 'later.safetensors'));
  await project.run('--set', 'training.start=later.safetensors', '--set', 'training.seed=2');
  expect(modelOf(project).tensors[1]).toEqual(table);
});

const numpyTrainer = `from orrery_trainer import serve
import json, numpy as np
level = json.load(open("own.json"))["level"]
metrics = {"loss": 1, "samples": 5}
serve(
    lambda job: {"table": np.full(1_000_000, level), "w": np.zeros(1)},
    lambda w, job: ({**w, "w": w["w"] + w["table"][-1]}, metrics),
    lambda w, job: metrics,
    kinds={"table": "frozen"}, base="table",
)`;

test('a site with another base is refused by name, and the others go on', async (context) => {
  needs(context, 'numpy');
  const training = { trainer: `"${python}" train.py`, sites: { folder: 'sites' }, quorum: '60%' };
  const project = new SiteProject(
    training,
    [2, 7, 2].map((level) => ({ level })),
  );
  project.write('train.py', numpyTrainer);
  expect(await project.run()).toMatchObject({ verdict: 'pass', rounds: 2 });
  expect([project.lastWeight(), await sentBytes(project)]).toEqual([4, sizesOf(1)]);
  expect((await project.events('HeartbeatSent')).join()).toMatch(/worker-01 in round 1 has another base/u);
});

/** Runs the template's predict.py first, since a second Python would take seconds to import the same libraries. */
const withPeft = `${withoutCollection}
import glob, json, runpy, sys
sys.argv = ["predict.py", "run/model.safetensors", "The patient", "--adapter", "adapter"]
runpy.run_path("predict.py", run_name="__main__")

import torch
from orrery_trainer import base_digest
from peft import PeftModel
from model import *
def loss_of(model, line):
    tokens = tokenizer(json.loads(line)["text"] + tokenizer.eos_token, return_tensors="pt").input_ids
    with torch.no_grad():
        return model(tokens, labels=tokens).loss.item()
notes = [line for path in sorted(glob.glob("sites/*/notes.jsonl")) for line in open(path).readlines()[4::10]]
base = AutoModelForCausalLM.from_pretrained(BASE)
before = [loss_of(base, line) for line in notes]
after = loss_of(PeftModel.from_pretrained(base, "adapter"), notes[0])
print(json.dumps({"digest": base_digest(make_model()), "before": before, "after": after}))`;

test('the template lora tunes distilgpt2, and peft loads the result (needs Hugging Face)', async (context) => {
  needs(context, 'peft');
  const project = new SiteProject({}, []);
  await project.orrery('init', '--template', 'lora');
  project.write('small.yaml', project.read('lora.yaml'));
  const run = await project.run('--set', `training.trainer=${python} train.py`);
  expect(run, run.stderr).toMatchObject({ verdict: 'pass', rounds: 3 });
  expect(run.stderr).toMatch(
    /On 15 held-out texts of 3 sites: next-token accuracy 0\.\d+, loss \d\.\d+, perplexity \d/u,
  );
  // Six layers have matrices of 8 × 768 and 2,304 × 8.
  expect(await sentBytes(project)).toEqual(sizesOf(6 * 8 * (768 + 2_304)));
  const options = { cwd: project.folder, env: pythonEnvironment, encoding: 'utf8', stdio: 'pipe' } as const;
  const printed = execFileSync(python, ['-B', '-c', withPeft], options);
  expect(printed).toMatch(/^The patient./u);
  const { digest, before, after } = JSON.parse(printed.trim().split('\n').at(-1)!);
  expect(modelOf(project).metadata).toMatchObject({
    'orrery.base': 'distilbert/distilgpt2',
    'orrery.base.sha256': digest,
  });
  expect(after).toBeLessThan(before[0] - 0.3);

  // A training that learns nothing would miss the template's bound on the loss.
  const [, lossMax] = /atEnd: \{ loss: "<= ([\d.]+)"/u.exec(project.read('lora.yaml'))!;
  expect(Math.min(...before)).toBeGreaterThan(Number(lossMax));
});

test('a trainer whose large frozen part would travel is told of base', async (context) => {
  needs(context, 'numpy');
  const training = { trainer: `"${python}" train.py`, sites: { folder: 'sites' }, rounds: 1 };
  const project = new SiteProject(training, [{ level: 2 }]);
  project.write('train.py', numpyTrainer.replace(' base="table",', ''));
  expect((await project.run()).stderr).toMatch(/1,000,000 weights are not trained, and travel.*base="NAME"/u);
});
