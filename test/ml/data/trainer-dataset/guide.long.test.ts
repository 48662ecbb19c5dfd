/** Follows the example of a Dataset in docs/learning/trainers.md, and scores its model with plain PyTorch. */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readFiles, readHead } from '../../../docs/examples.ts';
import { findSection } from '../../../docs/sections.ts';
import { orreryHere } from '../../../support/orrery-here.ts';
import { needs, python } from '../../../support/python.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

/** The class of an image is the third in which it is brighter. */
const writeImages = `
import os, numpy as np
from PIL import Image
random = np.random.default_rng(0)
for index in range(500):
    pixels = random.integers(100, size=(28, 28), dtype=np.uint8)
    pixels[9 * (index % 3):9 * (index % 3) + 9] += 155
    os.makedirs(folder := f"data/{'test' if index < 90 else 'train'}/{index % 3}", exist_ok=True)
    Image.fromarray(pixels).save(f"{folder}/{index}.png")
`;

const score = `
import glob, json, numpy as np, torch
from PIL import Image
file = open("run/model.safetensors", "rb")
header = json.loads(file.read(int.from_bytes(file.read(8), "little")))
body = file.read()
read = lambda name: torch.tensor(np.frombuffer(body[slice(*header[name]["data_offsets"])], "<f4")).reshape(header[name]["shape"])
paths = glob.glob("data/test/*/*.png")
x = torch.tensor(np.array([np.array(Image.open(path)) for path in paths])).flatten(1) / 255
y = torch.tensor([int(path.split("/")[2]) for path in paths])
outputs = (x @ read("1.weight").T + read("1.bias")).relu() @ read("3.weight").T + read("3.bias")
print(json.dumps([(outputs.argmax(1) == y).sum().item() / len(y), torch.nn.functional.cross_entropy(outputs, y).item()]))
`;

test("the guide's run states the score that plain PyTorch finds (needs torchvision)", async (context) => {
  needs(context, 'torchvision');
  const folder = temporaryFolder();
  const runPython = (code: string): string => execFileSync(python, ['-c', code], { cwd: folder, encoding: 'utf8' });
  const page = readFileSync(join(import.meta.dirname, '../../../../docs/learning/trainers.md'), 'utf8');
  const guide = findSection(page, 'Your own PyTorch `Dataset`');
  for (const [name, text] of readFiles(guide)) writeFileSync(join(folder, name), text.replace('python3', python));
  runPython(writeImages);

  const words = readHead(guide).commands[0].line.replace('npx orrery ', '').split(' ');
  const ended = await orreryHere([...words, '--out', 'run', '--no-report'], { folder });
  expect(ended.exitCode, ended.stderr + ended.stdout).toBe(0);
  const { evaluation } = JSON.parse(readFileSync(join(folder, 'run/metrics.json'), 'utf8'));
  const [accuracy, loss] = JSON.parse(runPython(score));
  expect(evaluation).toMatchObject({ samples: 90, accuracy, loss: expect.closeTo(loss, 5) });
});
