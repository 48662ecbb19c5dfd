/** From a folder of images to a job, and from the job's model file to predictions for image files. */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { assert, expect, test } from 'vitest';
import { readMaterial, type MaterialFlags } from '../../../../src/apps/market/cli/market/posting/material.ts';
import { decodeDataset } from '../../../../src/ml/data/dataset.ts';
import { layerJob, featuresOf } from '../../../../src/protocols/market/posting/layer-job.ts';
import { materialIn } from '../../../../src/protocols/market/posting/material.ts';
import { fileOfState, torchModule } from '../../../../src/protocols/market/posting/model-file.ts';
import { stateAfter } from '../../../../src/protocols/market/work-proof/training.ts';
import { formOf, noiseImages, stacks, stepFrom } from '../../../protocols/market/posting/images.ts';
import { TrainerProject } from '../../../support/learning/trainer-project.ts';
import { needs, python } from '../../../support/python.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { encodePng } from '../../../support/values/png.ts';
import { repositoryRoot } from '../../../tidy/sources.ts';
import { fixture, folderWith } from '../../learning/data/own-data.ts';

const shapes = join(repositoryRoot, 'scenarios/data/shapes');

/** Reads a folder as `market post` does, trains the job, and writes its model file. */
async function trainOn(folder: string, flags: MaterialFlags, steps: number) {
  const said: string[] = [];
  const call = { flags, terminal: { environment: {}, words: (text: string) => said.push(text) } };
  const material = materialIn(await readMaterial(call as never, folder, 1));
  assert(material !== undefined && 'train' in material);
  const train = decodeDataset(material.train.slice(), 'train');
  const job = layerJob(train, {
    layers: ['conv 4 3', 'relu', 'maxpool all', `dense ${train.classes}`],
    batch: 4,
    steps,
  });
  const state = stateAfter({ ...job, stepGas: 1e9 }, job.state, { first: 0, steps });

  const file = join(temporaryFolder(), 'model.safetensors');
  writeFileSync(file, fileOfState(state, { ...formOf(job), outputs: train.classes, encoding: material.encoding }, {})!);
  return { file, train, said: said.join('\n') };
}

const predict = (...words: string[]) => new TrainerProject({ trainer: undefined }).orrery('data', 'predict', ...words);

function runPython(program: string, input: unknown): unknown {
  const head = 'import json, sys\nfrom orrery_trainer import TrainedModel\ngiven = json.load(sys.stdin)';
  const options = { cwd: join(repositoryRoot, 'sdk/python'), input: JSON.stringify(input) };
  return JSON.parse(String(execFileSync(python, ['-B', '-c', `${head}\n${program}`], options)));
}

const photos = (): string =>
  folderWith({
    'train/a/1.jpg': fixture('turned.jpg'),
    'train/a/2.png': fixture('alpha.png'),
    'train/b/3.png': fixture('grey.png'),
    'test/b/4.png': fixture('small.png'),
  });

test('data predict names the class of each image, and those that it cannot read', async () => {
  const { file, said } = await trainOn(shapes, {}, 96);
  expect(said).toContain('32 images train the model, and 8 stay here to measure it. It has 1 × 8 × 8 inputs');

  const damaged = folderWith({ 'cut.png': fixture('rgb.png').subarray(0, 40), 'notes.txt': '' });
  const { stdout, stderr } = await predict(file, shapes, damaged);
  expect(stdout.match(/(cross|ring).\d+\.png,\1,/gu)).toHaveLength(40);
  expect(stdout).toMatch(/cut\.png,,,\n$/u);
  expect(stderr).toMatch(/notes\.txt.*\n.*cut\.png: the image is cut short/u);

  for (const [words, reason] of [
    [[damaged, '--missing', 'refuse'], 'cut.png: the image is cut short'],
    [[join(damaged, 'none.png')], 'cannot be read (ENOENT)'],
    [[temporaryFolder()], 'has no PNG or JPEG image'],
    [[shapes, '--keep', 'id'], 'apply to tables'],
  ] as const) {
    expect(await predict(file, ...words)).toMatchObject({ stdout: '', stderr: expect.stringContaining(reason) });
  }
});

test('many numbered folders are classes, and notes name the flags of the command', async () => {
  const files = Array.from({ length: 125 }, (_, at) => [
    `${at % 25}/${at}.png`,
    encodePng(new Uint8Array(at + 1).fill(at), 1, at + 1),
  ]);
  const { said } = await trainOn(folderWith(Object.fromEntries(files)), {}, 1);
  expect(said).toMatch(/--image-size gives another size.*predicts 25 labels/su);
});

test.for([
  ['grey', 1],
  ['rgb', 3],
] as const)(
  'in %s, the Python SDK gets from image files what the job trained on',
  async ([colour, channels], context) => {
    needs(context, 'numpy');
    const folder = photos();
    const { file, train } = await trainOn(folder, { colour, imageSize: '5x7' }, 1);
    expect(train).toMatchObject({ channels, height: 5, width: 7 });

    const paths = [join(folder, 'train/a'), join(folder, 'train/b/3.png')];
    const inputs = runPython('print(TrainedModel(given[0]).encode(given[1]).ravel().tolist())', [file, paths]);
    expect(inputs).toEqual(Array.from(featuresOf(train), (value) => expect.closeTo(value, 4)));
  },
);

test('the printed module has the settings that differ from those of PyTorch', () => {
  const layers = ['conv 4 3x2 stride=2 bias=false', 'maxpool 2', 'avgpool 2 1 0x1', 'dense 3'];
  expect(torchModule(formOf(layerJob(noiseImages(1, '3x9x8'), { layers })))).toBe(
    'nn.Sequential(nn.Conv2d(3, 4, (3, 2), stride=2, bias=False), nn.MaxPool2d(2), ' +
      'nn.AvgPool2d(2, stride=1, padding=(0, 1)), nn.Flatten(), nn.Linear(12, 3))',
  );
});

const stepErrorsInPyTorch = `
import torch
from torch import nn
errors = []
for case in given:
    before, after = (TrainedModel(case["folder"] + name).load_into(eval(case["module"])) for name in ("/0", "/1"))
    scores = before(torch.tensor(case["inputs"]).reshape(-1, *case["shape"]))
    nn.functional.cross_entropy(scores, torch.tensor(case["labels"])).backward()
    nn.utils.clip_grad_norm_(before.parameters(), 1)
    pairs = zip(before.parameters(), after.parameters())
    errors.append(max(((old - new - old.grad).norm() / old.grad.norm()).item() for old, new in pairs))
print(errors)`;

test("the printed module loads the file, and PyTorch's step on it is the contract's", (context) => {
  needs(context, 'torch');
  const cases = stacks.map(([shape, stack]) => {
    const images = noiseImages(7, shape);
    const job = layerJob(images, { layers: stack.split(', '), rate: 1, steps: 1 });
    const form = formOf(job);
    const folder = folderWith({
      0: fileOfState(job.state, form, {})!,
      1: fileOfState(stepFrom(job, job.state).state, form, {})!,
    });
    return {
      folder,
      module: torchModule(form),
      shape: job.shape,
      inputs: [...featuresOf(images)],
      labels: [...images.labels],
    };
  });
  const errors = runPython(stepErrorsInPyTorch, cases) as number[];
  expect(errors).toHaveLength(stacks.length);
  expect(Math.max(...errors)).toBeLessThan(0.03);
});
