/** The Python package, with the Python that ORRERY_PYTHON names or else python3. */
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, type TestContext } from 'vitest';
import { bytesOfFloats, floatsOfBytes } from '../../src/ml/floats.ts';
import { ProgramProcess } from '../../src/platform/subprocesses/program-process.ts';
import { TrainerProject } from '../support/learning/trainer-project.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';

const python = process.env['ORRERY_PYTHON'] ?? 'python3';
const shipped = (path: string): string => readFileSync(join(repositoryRoot, path), 'utf8');
const trainer = `"${python}" train.py`;
const softmax = shipped('scenarios/trainers/numpy_softmax.py');

function needs({ skip }: TestContext, name: string): void {
  const { status } = spawnSync(python, ['-c', `import importlib.util as u; exit(u.find_spec("${name}") is None)`]);
  skip(status !== 0, `${python} has no module ${name}; ORRERY_PYTHON names another Python`);
}

test.for([
  ['bring-your-own-trainer', 'numpy', 'trainers/numpy_softmax.py'],
  ['bring-your-own-trainer-pytorch', 'torch', 'trainers/pytorch_mlp.py'],
] as const)('%s learns, with the trainer that the manual shows', async ([name, module, file], context) => {
  expect(shipped('docs/learning/trainers.md')).toContain(module === 'torch' ? shipped(`scenarios/${file}`) : file);
  expect(shipped(`scenarios/${name}.yaml`)).toContain(`trainer: python3 ${file},`);
  needs(context, module);
  const scenario = join(repositoryRoot, 'scenarios', `${name}.yaml`);
  const run = await new TrainerProject().orrery(
    'run',
    scenario,
    '--no-report',
    '--set',
    `training.trainer=${python} ${file}`,
  );
  expect(run.stdout, run.stderr).toContain('verdict=pass');
  expect(run.stderr).not.toContain('A task failed');
});

function weightsOf({ folder }: TrainerProject): Float32Array {
  const file = readFileSync(join(folder, 'run/model.safetensors'));
  return new Float32Array(new Uint8Array(file.subarray(8 + file.readUInt32LE())).buffer);
}

const twins = {
  numpy: softmax.replaceAll(/"(weight|bias)"/gu, '"layer1.$1"'),
  torch: `from orrery_trainer import serve_torch
import collections, torch
serve_torch(lambda job: torch.nn.Sequential(collections.OrderedDict(layer1=torch.nn.Linear(job.inputs, job.classes))))`,
};

test.for([
  ['numpy', { strategy: 'scaffold', momentum: 0, weightDecay: 0.1 }],
  ['numpy', { strategy: 'fedprox', optimizer: 'adamw', weightDecay: 0.1 }],
  ['torch', { strategy: 'scaffold', momentum: 0 }],
  ['torch', { strategy: 'fedprox', weightDecay: 0.1 }],
] as const)('%s comes to the weights of the built-in model with %j', async ([module, words], context) => {
  needs(context, module);
  // With whole batches the order of samples does not matter.
  const training = {
    ...words,
    batch: 100,
    localEpochs: 5,
    rate: 0.2,
    partition: 'sorted',
    quorum: '100%',
    start: 'start.safetensors',
  };
  const builtIn = new TrainerProject({ ...training, trainer: undefined, model: 'softmax' });
  const own = new TrainerProject({ ...training, trainer });
  own.write('train.py', twins[module]);
  await builtIn.run('--set', 'training.start=drawn', '--set', 'training.rounds=1');
  for (const project of [own, builtIn]) {
    cpSync(join(builtIn.folder, 'run/model.safetensors'), join(project.folder, 'start.safetensors'));
    expect(await project.run()).toMatchObject({ verdict: 'pass', findings: [] });
  }
  expect([...weightsOf(own)]).toEqual(Array.from(weightsOf(builtIn), (weight) => expect.closeTo(weight, 4)));
});

const usesOfRequest = `from orrery_trainer.serving import answer_requests
import os
kept = []
class Server:
    def answer(self, head, arrays):
        values, use = arrays["values"], head["use"]
        if use == "forks":
            if os.fork() == 0:
                values += 100
                os._exit(0)
            os.wait()
        values += 1
        if use == "keeps":
            kept.append(values[-1:])
        parts = {"swaps": [values[1:], values[:1]], "copies": [values.copy()]}.get(use, [values[:1], values[1:]])
        return {"kept": [float(part[0]) for part in kept]}, [part.data for part in parts]
answer_requests(Server())`;

test.for(['keeps', 'forks'])('a large request behaves as a copy, also for a trainer that %s', async (last, context) => {
  needs(context, 'numpy');
  const project = new TrainerProject();
  project.write('train.py', usesOfRequest);
  const child = new ProgramProcess(trainer, project.folder);
  context.onTestFinished(() => child.stop());
  const kept: number[] = [];
  for (const [call, use] of ['changes', 'swaps', 'copies', 'changes', last, 'changes', last].entries()) {
    const values = new Float32Array(300_000 + 5_000 * (call % 2)).fill(call).fill(-9, 0, 1);
    const head = { use, arrays: [{ name: 'values', dtype: 'float32', shape: [values.length] }] };
    const answer = await child.call({ head, body: [bytesOfFloats(values)] }, { timeoutMs: 60_000 });
    if ('fault' in answer) throw new Error(answer.fault);

    if (use === 'keeps') kept.push(call + 1);
    const expected = values.map((value) => value + 1);
    if (use === 'swaps') expected.reverse();
    expect(answer.head).toEqual({ kept });
    const returned = floatsOfBytes(answer.body);
    expect(expected.findIndex((value, index) => value !== returned[index])).toBe(-1);
  }
});

const addingThread = `from orrery_trainer.serving import answer_requests
import os, threading, numpy
begun, ended = threading.Event(), threading.Event()
class Server:
    def add(self):
        while not ended.is_set():
            self.values += 1
            self.additions += 1
            begun.set()
    def answer(self, head, arrays):
        if head["use"] == "counts":
            ended.set()
            self.thread.join()
            return {"wrong": int(numpy.sum(self.values != self.additions))}, []
        self.values, self.additions = arrays["values"], 0
        self.thread = threading.Thread(target=self.add)
        self.thread.start()
        begun.wait()
        if head["use"] == "forks" and os.fork() == 0:
            os._exit(0)
        return {}, [self.values.data]
answer_requests(Server())`;

test.for(['keeps', 'forks'])('no write of another thread is lost when a trainer %s', async (use, context) => {
  needs(context, 'numpy');
  const project = new TrainerProject();
  project.write('train.py', addingThread);
  const child = new ProgramProcess(trainer, project.folder);
  context.onTestFinished(() => child.stop());
  const values = new Float32Array(4_000_000);
  const arrays = [{ name: 'values', dtype: 'float32', shape: [values.length] }];
  const [body, options] = [[bytesOfFloats(values)], { timeoutMs: 60_000 }];

  await child.call({ head: { use, arrays }, body }, options);
  expect(await child.call({ head: { use: 'counts', arrays }, body }, options)).toMatchObject({ head: { wrong: 0 } });
});

test('prints do no harm, mistakes are named, and imported files count as the trainer', async (context) => {
  needs(context, 'numpy');
  const project = new TrainerProject({ trainer: `"${python}" -m orrery_trainer train.py`, rounds: 3 });
  project.write('size.py', 'SIZE = 300_000');
  project.write(
    'train.py',
    `import os, numpy, size
print('{"orrery": 7}', flush=True)
from orrery_trainer import serve
def train(w, job, kept=[]):
    os.write(1, b"from a library")
    if job.worker == "worker-01" and job.round < 3:
        return {"other": 1 / (job.round - 1)}, {"loss": 1}
    kept.append((w["w"][-1:], float(w["w"][-1])))
    assert all(view[0] == value for view, value in kept), "an array that was kept has changed"
    return {"w": w["w"] + 0.25}, {"loss": 1}
serve(lambda job: {"w": numpy.zeros(size.SIZE)}, train, lambda w, job: {"loss": 1, "accuracy": w["w"].min()})`,
  );
  const run = await project.run();
  expect(run).toMatchObject({ verdict: 'pass', accuracy: 0.75 });
  expect(run.stderr).toContain('in round 1 failed: ZeroDivisionError: division by zero (train.py:7)');
  expect(run.stderr).toContain("train returned the weights ['other'], and the model has ['w']");
  expect(project.read('run/answers/output.log')).toContain('from a library');
  expect(Object.keys(JSON.parse(project.read('run/answers/opening').split('\n')[0]!).reply.files)).toEqual([
    'size.py',
    'train.py',
  ]);
});

test('answers in the forms of Flower are refused with the form that is needed', async (context) => {
  needs(context, 'numpy');
  const project = new TrainerProject({ trainer, rounds: 4 });
  project.write(
    'train.py',
    `from orrery_trainer import serve
def train(w, job):
    wrong = [(w, 36, {}), (w, {"train_loss": 1}), (w, 0.5), (w, {"loss": 1, "accuracy": 85})]
    return wrong[job.round - 1] if job.worker == "worker-01" else (w, {"loss": 1, "f1": "high"})
serve(lambda job: {"w": [0]}, train, lambda w, job: {"loss": 1, "accuracy": 1})`,
  );
  const { stderr } = await project.run();
  expect(stderr).toMatch(
    /a count goes among the metrics.*returned the keys \['train_loss'\].*returned float.*accuracy 85, .*percentage/su,
  );
  expect(project.read('run/answers/output.log')).toContain("train returned ['f1'], which Orrery does not record");
});

test('a batch of one sample moves running statistics wherever it does in PyTorch', async (context) => {
  needs(context, 'torch');
  const project = new TrainerProject({ trainer, rounds: 1, batch: 1, rate: 0.001 });
  project.write(
    'train.py',
    `from orrery_trainer import serve_torch
from torch import nn
def evaluate(net, job):
    return {"loss": 1, "accuracy": net[1].running_var.ne(1).all() and net[3].running_var.eq(1).all()}
layers = nn.Unflatten(1, (1, 2)), nn.BatchNorm1d(1), nn.Flatten(), nn.BatchNorm1d(2)
serve_torch(lambda job: nn.Sequential(*layers, nn.Linear(2, 3)), evaluate=evaluate)`,
  );
  expect(await project.run()).toMatchObject({ verdict: 'pass', accuracy: 1 });
});

test('the project of sdk/python/README.md learns, although its shards end with a batch of one sample', async (context) => {
  needs(context, 'torch');
  const [data, train, scenario] = [...shipped('sdk/python/README.md').matchAll(/```(?:python|yaml)\n([^`]*)```/gu)]
    .slice(-3)
    .map(([, text]) => text!);
  const project = new TrainerProject();
  execFileSync(python, ['-c', data!], { cwd: project.folder });
  project.write('train.py', train!);
  project.write('small.yaml', scenario!);
  const run = await project.run('--set', `training.trainer=${python} train.py`);
  expect(run.verdict, run.stderr).toBe('pass');
  expect(run.stderr).toContain(`round 3 of 3 · accuracy ${Number(run.accuracy!.toFixed(3))}`);
  expect((await project.orrery('export', 'run', '--format', 'csv', '--out', '-')).stdout).toContain(',49,');
});

test.for(['path', 'git URL'])('pip installs the package by its %s', (way, context) => {
  for (const name of ['numpy', 'pip', 'setuptools']) needs(context, name);
  const [repository, target] = [temporaryFolder(), temporaryFolder()];
  cpSync(join(repositoryRoot, 'sdk'), join(repository, 'sdk'), { recursive: true });
  for (const words of ['init', 'add .', '-c user.name=test -c user.email=test@localhost commit -m all']) {
    execFileSync('git', words.split(' '), { cwd: repository, stdio: 'pipe' });
  }
  const source = way === 'path' ? join(repository, 'sdk/python') : `git+file://${repository}#subdirectory=sdk/python`;
  const offline = ['--no-index', '--no-deps', '--no-build-isolation', '--disable-pip-version-check'];
  execFileSync(python, ['-m', 'pip', 'install', ...offline, '--target', target, source], { stdio: 'pipe' });
  expect(JSON.parse(execFileSync(python, ['-c', softmax], { cwd: target, input: '', encoding: 'utf8' }))).toMatchObject(
    { orrery: 1 },
  );
});
