/** Hunts and studies take no result from before a change of a Python trainer's packages or data. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { stopIdlePrograms } from '../../src/platform/subprocesses/program-pool.ts';
import { planOf, writeScenario } from '../analysis/hunt/hunts.ts';
import { needs, python } from '../support/python.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const trainer = `
import sys
sys.path.append("site-packages")
import numpy as np
from orrery_trainer import serve

def train(weights, job):
    import helper
    return weights, {"loss": float(open("wards.csv").read())}

serve(lambda job: {"w": np.zeros(2)}, train, lambda weights, job: {"loss": 0})
`;

const nodes = { bootstrap: 1, aggregator: 1, worker: 2, client: 1 };
const rows = [
  'dose,outcome',
  ...Array.from({ length: 40 }, (_, dose) => `${dose % 7},${dose % 2 ? 'ill' : 'well'}`),
].join('\n');

const manifest = (name: string, version: string, more = ''): Record<string, string> => ({
  [`site-packages/${name}-1.dist-info/METADATA`]: `Metadata-Version: 2.1\nName: ${name}\nVersion: ${version}\n${more}`,
  [`site-packages/${name}-1.dist-info/top_level.txt`]: name,
});

/** Each call has a folder of its own, as two machines of a queue have. */
async function planWith(change: Record<string, string>) {
  const folder = temporaryFolder();
  const packages = { ...manifest('helper', '1', 'Requires-Dist: inner>=1\n'), ...manifest('inner', '1') };
  for (const [name, text] of Object.entries({
    'train.py': trainer,
    'wards.csv': '1',
    'rows.csv': rows,
    ...packages,
    ...change,
  })) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  const training = { dataset: 'csv:rows.csv', label: 'outcome', trainer: `"${python}" train.py` };
  return (
    await planOf(
      writeScenario(folder, { name: 'small', nodes, training, expect: [{ sometimes: 'round-opened' }] }),
      '1',
    )
  ).scenarios[0]!;
}

test("the key follows a trainer's packages and data, and the id of a run does not (needs numpy)", async (context) => {
  needs(context, 'numpy');
  onTestFinished(stopIdlePrograms);
  const before = await planWith({});
  for (const [change, isNew] of [
    [{ 'wards.csv': '2' }, true],
    [manifest('inner', '2'), true],
    [{ 'notes.csv': '1', ...manifest('unused', '1') }, false],
  ] as const) {
    const after = await planWith(change);
    expect(after.digest !== before.digest, JSON.stringify(change)).toBe(isNew);
    expect(after.data).toEqual(before.data);
  }
});

/** Prints whether the digest of a trainer with this code changes with this file. */
const changeOneFile = `
import json, pathlib, sys
from orrery_trainer.outside_inputs import digest_outside_inputs

for index, (code, name) in enumerate(json.loads(sys.argv[2])):
    folder = pathlib.Path(sys.argv[1], str(index))
    (folder / name).parent.mkdir(parents=True)
    (folder / "train.py").write_text(code)
    digests = set()
    for text in "12":
        (folder / name).write_text(text)
        digests.add(digest_outside_inputs(str(folder), ["train.py"]))
    print(json.dumps(len(digests) == 2))
`;

test('the subfolders that a trainer names count, unless they hold output (needs numpy)', (context) => {
  needs(context, 'numpy');
  const cases = [
    ['ImageFolder("data")', 'data/cats/1.png', true],
    ['Path("data") / "train.csv"', 'data/train.csv', true],
    ['f"data/{site}.csv"', 'data/north.csv', true],
    ['f"./data/sites/ward-{site}.csv"', 'data/sites/ward-1.csv', true],
    ['glob("data/*/*.png")', 'data/cats/1.png', true],
    ['ImageFolder("data")', 'notes/1.txt', false],
    ['"", ".", "./", "/", "..", "../", "data/.."', 'data/1.txt', false],
    ['SummaryWriter("runs/first")', 'runs/first/events', false],
    ['f"checkpoints/{step}.pt"', 'checkpoints/1.pt', false],
    ['"hunts"', 'hunts/ledger.sqlite', false],
    ['"first"', 'first/scenario.resolved.yaml', false],
    ['"data"', 'data/.cache/index', false],
    ['"data"', 'data/__pycache__/load.pyc', false],
  ] as const;
  const asked = JSON.stringify(cases.map(([code, name]) => [code, name]));
  const answers = execFileSync(python, ['-B', '-c', changeOneFile, temporaryFolder(), asked], {
    cwd: join(import.meta.dirname, '../../sdk/python'),
    encoding: 'utf8',
  }).split('\n');
  expect(cases.map(([code, name], index) => [code, name, answers[index] === 'true'])).toEqual(cases);
});
