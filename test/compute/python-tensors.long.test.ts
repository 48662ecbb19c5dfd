/** Each kind and type of tensor in the Python package, with the Python that ORRERY_PYTHON names or else python3. */
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, type TestContext } from 'vitest';
import { readSafetensors } from '../../src/ml/models/safetensors-reader.ts';
import { TrainerProject } from '../support/learning/trainer-project.ts';
import { repositoryRoot } from '../tidy/sources.ts';

const python = process.env['ORRERY_PYTHON'] ?? 'python3';
const privacy = { mechanism: 'dp-fedavg', epsilon: 100, noiseMultiplier: 1 };

function projectOf({ skip }: TestContext, module: string, script: string, training: object): TrainerProject {
  const { status } = spawnSync(python, ['-c', `import importlib.util as u; exit(u.find_spec("${module}") is None)`]);
  skip(status !== 0, `${python} has no module ${module}; ORRERY_PYTHON names another Python`);
  const project = new TrainerProject({ trainer: `"${python}" train.py`, batch: 12, localEpochs: 1, ...training });
  project.write('train.py', script);
  return project;
}

function tensorsOf({ folder }: TrainerProject, run: string = 'run'): Record<string, number[]> {
  const { tensors } = readSafetensors(new Uint8Array(readFileSync(join(folder, run, 'model.safetensors'))));
  return Object.fromEntries(tensors.map(({ name, values }) => [name, [...values]]));
}

/** Each line of drawn.txt has a process id, and what that process drew. */
function expectDrawnAlike(project: TrainerProject, processes: number): void {
  const lines = project.read('drawn.txt').trim().split('\n');
  expect(new Set(lines.map((line) => line.split(' ')[0])).size).toBe(processes);
  expect(new Set(lines.map((line) => line.slice(line.indexOf(' ')))).size).toBe(1);
}

const numpyScript = `from orrery_trainer import serve
import os, random, numpy as np
drawn = [random.random(), np.random.rand(), list(set("abcdefg"))]
def initialize(job):
    drawn.extend([random.random(), np.random.rand(), job.random.random()])
    return {"w": np.zeros(1, complex), "base": np.full(2, 0.5), "spread": np.full(20, 0.01), "seen": np.zeros(())}
def note():
    print(os.getpid(), drawn, file=open("drawn.txt", "a"))
def train(w, job):
    note()
    if job.rate == 0.5 and job.worker == "worker-01":
        os._exit(1)
    job.step(w, {"w": w["w"] - (1 + 2j), "base": np.ones(2)})
    return {**w, "spread": w["spread"] / 2, "seen": w["seen"] + 500}, {"loss": 1}
def evaluate(w, job):
    note()
    return {"loss": 1, "accuracy": 1}
serve(initialize, train, evaluate, fixed=["base"], kinds={"spread": "variance", "seen": "counter"})`;

test('a NumPy trainer has complex weights and counters, and is built alike after each crash', async (context) => {
  const project = projectOf(context, 'numpy', numpyScript, { rate: 0.5, strategy: 'fedprox' });
  expect(await project.run()).toMatchObject({ verdict: 'pass' });
  expect(tensorsOf(project)).toMatchObject({ w: [0.75, 1.5], base: [0.5, 0.5], seen: [1_000] });
  expectDrawnAlike(project, 3);
});

test('dp-fedavg keeps the fixed tensors of a NumPy trainer, and says so', async (context) => {
  const project = projectOf(context, 'numpy', numpyScript, { privacy });
  expect((await project.run()).stderr).toMatch(
    /warning: training.privacy keeps the first values .* without a kind: "?base"?\./u,
  );
  expect(tensorsOf(project)).toMatchObject({ base: [0.5, 0.5], seen: [0] });
  expect(Math.min(...tensorsOf(project)['spread']!)).toBeGreaterThan(0);
});

const torchScript = `from orrery_trainer import serve_torch
import os, random, sys, numpy, torch
from torch import nn
early = torch.rand(1).item()
class Net(nn.Module):
    def __init__(self, job=None):
        super().__init__()
        self.drawn = [early, random.random(), numpy.random.rand(), torch.rand(1).item()]
        self.first, self.norm, self.a, self.b = nn.Linear(2, 3), nn.BatchNorm1d(3), nn.Linear(3, 3), nn.Linear(3, 3)
        self.b.weight = self.a.weight
        self.base = nn.Parameter(torch.tensor([0.5, -0.0]), requires_grad=False)
        self.filter = nn.Parameter(torch.zeros(3, dtype=torch.cfloat))
        self.small, self.wide = (nn.Parameter(torch.zeros(3, dtype=dtype)) for dtype in (torch.bfloat16, torch.double))
        buffers = dict(order=torch.tensor([1, 0]), keep=torch.tensor([True, False]), steps=torch.tensor(0), scale=torch.tensor(0.25),
                       mask=torch.tensor([0, -torch.inf]), empty=torch.zeros(0), key=torch.tensor(2 ** 40 + 1))
        for name, value in buffers.items():
            self.register_buffer(name, value)
        self.register_buffer("calls", torch.zeros(()), persistent=False)
    def forward(self, x):
        print(os.getpid(), self.drawn, file=open("drawn.txt", "a"))
        if self.training and os.path.exists("crash"):
            os.remove("crash")
            os._exit(1)
        self.steps += self.training
        self.calls = self.calls + 1
        assert self.calls <= 3 and self.key == 2 ** 40 + 1
        hidden = self.norm(self.first(x[:, self.order] + self.base))
        return self.b(self.a(hidden)) + (hidden * self.filter * (1 + 1j)).real + self.small + self.wide
if __name__ == "__main__":
    serve_torch(Net, kinds=dict.fromkeys(sys.argv[1:], "local"))`;

function expectTorchKindsKept(tensors: Record<string, number[]>, steps: number): void {
  expect(tensors).toMatchObject({ base: [0.5, -0], order: [1, 0], keep: [1, 0], scale: [0.25], steps: [steps] });
  expect(tensors).not.toHaveProperty(['b.weight']);
  expect(Math.min(...tensors['norm.running_var']!)).toBeGreaterThan(0);
  for (const name of ['filter', 'small', 'wide', 'norm.running_mean']) expect(tensors[name], name).not.toContain(0);
}

test('two processes train every type of tensor of one PyTorch module, and PyTorch loads the result', async (context) => {
  const training = { strategy: 'scaffold', weightDecay: 0.1, compression: 'sign' };
  const project = projectOf(context, 'torch', torchScript, training);
  project.write('crash', '');
  expect(await project.run()).toMatchObject({ verdict: 'pass', findings: [] });
  const tensors = tensorsOf(project);
  expectTorchKindsKept(tensors, 6);
  expectDrawnAlike(project, 2);
  const script = `import json, sys, numpy, train
from orrery_trainer import load_weights, weights_of
net, given = train.Net(), json.load(sys.stdin)
shapes = {name: array.shape for name, array in weights_of(net).items()}
load_weights(net, {name: numpy.float32(values).reshape(shapes[name]) for name, values in given.items()})
print(json.dumps([net.filter[0].imag.item(), net.steps.item()]))`;
  const env = { ...process.env, PYTHONPATH: join(repositoryRoot, 'sdk/python'), PYTHONDONTWRITEBYTECODE: '1' };
  const loaded = execFileSync(python, ['-c', script], {
    cwd: project.folder,
    env,
    input: JSON.stringify(tensors),
    encoding: 'utf8',
  });
  expect(JSON.parse(loaded)).toEqual([tensors['filter']![1], 6]);
});

test('dp-fedavg adds noise only to the trained tensors and statistics of a PyTorch module', async (context) => {
  const project = projectOf(context, 'torch', torchScript, { privacy, rate: 0.01 });
  expect(await project.run()).toMatchObject({ verdict: 'pass', findings: [] });
  expectTorchKindsKept(tensorsOf(project), 0);
});

test('a run whose model lacks the integer buffers is resumed', async (context) => {
  const project = projectOf(context, 'torch', torchScript, { strategy: 'fedavgm' });
  await project.run('--set', `training.trainer=${python} train.py order keep steps`);
  const flags = ['--resume', 'run', '--out', 'more', '--no-report', '--set', 'training.rounds=3'];
  const resumed = await project.orrery('run', 'small.yaml', ...flags);
  expect(resumed.stdout, resumed.stderr).toContain('verdict=pass');
  expect(Object.keys(tensorsOf(project, 'more'))).toEqual(Object.keys(tensorsOf(project)));
});

test.for(['double', 'bfloat16'])('a whole module in %s learns', async (type, context) => {
  const script = `import torch, orrery_trainer\norrery_trainer.serve_torch(lambda job: torch.nn.Linear(2, 3).${type}())`;
  const project = projectOf(context, 'torch', script, { localEpochs: 10 });
  expect((await project.run()).accuracy).toBeGreaterThan(0.85);
});

test('a kind holds for all names of a tied tensor, and code may move a parameter without a gradient', async (context) => {
  const script = `import torch, orrery_trainer
class Net(torch.nn.Linear):
    def __init__(self, job):
        super().__init__(2, 3)
        self.first = self.second = torch.nn.Parameter(torch.ones(3))
        self.teacher = torch.nn.Parameter(torch.zeros(1), requires_grad=False)
    def forward(self, x):
        self.teacher.fill_(0.5)
        return super().forward(x) * self.second
orrery_trainer.serve_torch(Net, kinds={"second": "frozen"})`;
  const project = projectOf(context, 'torch', script, {});
  await project.run();
  expect(tensorsOf(project)).toMatchObject({ first: [1, 1, 1], teacher: [0.5] });
});
