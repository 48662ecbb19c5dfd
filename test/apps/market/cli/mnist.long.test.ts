/** From the package, with real processes on loopback: four providers train a CNN on a folder of MNIST's images. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { prepareUsers, type User } from '../../../end-to-end/journeys/user.ts';
import { hasModule } from '../../../support/learning/hospital-project.ts';
import { patiently } from '../../../support/patience.ts';
import { freeRange } from '../../../support/ports.ts';
import { python } from '../../../support/python.ts';
import { encodePng } from '../../../support/values/png.ts';

const createUser = prepareUsers();
const imagesFile = 't10k-images-idx3-ubyte.gz';
const dataFolder = process.env['ORRERY_DATA']?.split(delimiter).find((one) => existsSync(join(one, imagesFile)));

/** Every fifth image is held out. */
function writeImages(root: string): void {
  const pixels = gunzipSync(readFileSync(join(dataFolder!, imagesFile))).subarray(16);
  const labels = gunzipSync(readFileSync(join(dataFolder!, 't10k-labels-idx1-ubyte.gz'))).subarray(8);
  for (const [index, label] of labels.entries()) {
    const folder = join(root, index % 5 === 4 ? 'test' : 'train', String(label));
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, `${index}.png`), encodePng(pixels.subarray(784 * index, 784 * (index + 1)), 28, 28));
  }
}

const byNumPy = `
import pathlib, numpy as np
from orrery_trainer import TrainedModel
model = TrainedModel("model.safetensors")
w = model.weights
windows = np.lib.stride_tricks.sliding_window_view(model.encode("scans/test"), (5, 5), (2, 3))[:, :, ::2, ::2]
planes = np.einsum("ncyxij,fcij->nfyx", windows, w["0.weight"], optimize=True) + w["0.bias"][:, None, None]
pooled = np.maximum(planes, 0).reshape(2000, 12, 6, 2, 6, 2).max((3, 5))
found = model.decode(pooled.reshape(2000, -1) @ w["4.weight"].T + w["4.bias"])
files = sorted(pathlib.Path("scans/test").glob("*/*.png"))
print(np.mean([file.parent.name == digit for file, digit in zip(files, found)]))`;

/** PyTorch has to agree where it is installed. */
function accuracyInPython(user: User, module: string): number {
  const byPyTorch = `from torch import nn\nassert model.predict(${module}, files[::5]) == found[::5]`;
  const program = hasModule('torch') ? `${byNumPy}\n${byPyTorch}` : byNumPy;
  const env = { ...process.env, PYTHONPATH: join(user.folder, 'node_modules/orrery/sdk/python') };
  return Number(execFileSync(python, ['-B', '-c', program], { cwd: user.folder, env }));
}

/** The paid leases of each provider. None while the validator does not answer. */
async function countPaidLeases(user: User): Promise<number[]> {
  const { workers = [] } = JSON.parse((await user.start('chain market --json').ended).stdout);
  return workers.map(({ work }: { work: { paid: number } }) => work.paid);
}

test.skipIf(dataFolder === undefined || !hasModule('numpy'))(
  'four providers train a CNN to 0.95 on held-out images (needs MNIST in ORRERY_DATA, and NumPy)',
  async () => {
    const user = createUser();
    writeImages(join(user.folder, 'scans'));

    // No deadline passes, however slow the machine is.
    const deadlines = ['draft', 'offer', 'lease', 'beacon', 'move', 'review'].map(
      (name) => `--set ledger.market.${name}Blocks=10000`,
    );
    // Nodes that share a machine share its process, which V8 warms up only once.
    const machines = [
      ['auditor-00', 'auditor-01', 'auditor-02', 'validator-00'],
      ['provider-00', 'provider-01', 'provider-02', 'provider-03'],
    ];
    const layout = `--set nodes.provider=4 --set machines=${JSON.stringify(machines)}`;
    await user.run(`chain init --market --validators 1 ${layout} ${deadlines.join(' ')}`);
    await user.start(`chain start --port ${await freeRange(18)}`).waitFor(/validator-00 is process/u);
    const { control } = parse(user.read('chain/127.0.0.1/requester-00/node.yaml'));
    await expect
      .poll(async () => (await fetch(`http://${control}/readyz`)).status, { ...patiently, interval: 5_000 })
      .toBe(200);

    // The user's command lines are split at their spaces, so tabs stand between the words of a layer.
    const layers = 'conv 12 5 stride=2, relu, maxpool 2, dense 10'.replaceAll(' ', '\t');
    await user.run(`market post scans --layers ${layers} --providers 4 --name scans --queue --timeout 400`);
    const model = await user.runForJson<{ accuracy: number; module: string }>('market model scans');
    expect(model).toMatchObject({ status: 'settled', sharding: { shards: 4 } });

    expect(model.accuracy).toBeGreaterThanOrEqual(0.95);
    expect(accuracyInPython(user, model.module)).toBeCloseTo(model.accuracy, 3);
    await expect
      .poll(async () => (await countPaidLeases(user)).filter((paid) => paid > 0), { ...patiently, interval: 5_000 })
      .toHaveLength(4);
  },
);
