/** The command line with nodes that train through WebGPU, on SwiftShader. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { entriesOf } from '../../src/live/node/storage/merged-journals.ts';
import { floatsOfBytes } from '../../src/ml/floats.ts';
import { stepsBySpeed } from '../../src/protocols/swarm/rules.ts';
import { distance } from '../apps/learning/webgpu/agreement.ts';
import { hasSwiftShader, useSwiftShader, vulkanDriver } from '../support/learning/swiftshader.ts';
import { writeLiveNetwork } from '../support/live/live-network-folder.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { NodeProcess } from './node-process.ts';
import { verdictIn } from './orrery-process.ts';

const table = [
  'x,y,label',
  ...Array.from({ length: 120 }, (_, row) => `${Math.sin(row) + (row % 3)},${Math.cos(row)},${row % 3}`),
];
const small = 'dataset: "csv:small.csv", model: softmax';

const rounds = (training: string = small): string => `name: small
nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
training: { ${training}, rounds: 2, quorum: 100%, roundTimeout: off, joinTimeout: off }
expect: [{ sometimes: round-closed }, { eventually: training finished }]
`;

const swarm = `name: small
nodes: { swarm-peer: 3 }
swarm: { ${small}, rounds: 3, localSteps: 20, batch: 16,
  divideBySpeed: true, minGroup: 3, groupWait: 1m, linger: 1s }
expect: [{ sometimes: swarm-stepped }, { eventually: the swarm finished }, { always: peers finish with one state }]
`;

function folderWith(scenario: string, folder: string = temporaryFolder()) {
  writeFileSync(join(folder, 'small.csv'), table.join('\n'));
  writeFileSync(join(folder, 'small.yaml'), scenario);
  const run = (line: string) =>
    orreryHere(line.replace(/^run /u, 'run --no-report --threads 1 ').split(' '), { folder });
  return { folder, run };
}

function weightsIn(folder: string): Float32Array {
  const file = readFileSync(join(folder, 'model.safetensors'));
  return floatsOfBytes(new Uint8Array(file.subarray(8 + file.readUInt32LE(0))));
}

/** The environment of a Node that runs this code first. */
const importing = (code: string): Record<string, string> => ({
  NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(code)}`,
});

const withoutPackage = importing(`import Module from 'node:module';
  const load = Module._load;
  Module._load = (name, ...rest) => { if (name === 'webgpu') throw new Error('not installed'); return load(name, ...rest); };`);

/** Runs `statement` in the process of the first device that is given work. */
const failingOnce = (statement: string): Record<string, string> =>
  importing(`import { existsSync, writeFileSync } from 'node:fs';
  if (process.argv[1].includes('device-main') && !existsSync('failed')) {
    const { prototype } = (await import('${import.meta.resolve('webgpu')}')).globals.GPUDevice, { createCommandEncoder } = prototype;
    prototype.createCommandEncoder = function () {
      writeFileSync('failed', '');
      ${statement};
      return createCommandEncoder.call(this);
    };
  }`);

const live = 'run small.yaml --world memory --webgpu';
const shipped = (name: string): string => readFileSync(join(repositoryRoot, 'scenarios', `${name}.yaml`), 'utf8');
const bowl = rounds('model: bowl');
const privately = `${small}, batch: 4, privacy: { mechanism: dp-sgd, epsilon: 40, noiseMultiplier: 1.3, clip: 1 }`;

it.each([
  [
    'the simulator',
    bowl,
    'run small.yaml --webgpu all',
    {},
    '--webgpu requires --world memory or tcp: simulated runs are bit-exact',
  ],
  [
    'an unknown node',
    bowl,
    `${live} worker-07`,
    {},
    'the scenario has no node or role "worker-07"; give all, a role (',
  ],
  ['the quadratic model', bowl, `${live} all`, {}, 'through WebGPU: the quadratic model has no network to train'],
  ['DP-SGD', rounds(privately), `${live} all`, {}, 'through WebGPU: DP-SGD runs only on the WebAssembly kernels'],
  [
    'training that peers audit',
    shipped('peers-train'),
    `${live} all`,
    {},
    'its nodes must repeat each training bit for bit',
  ],
  [
    'training that a market audits',
    shipped('colluding-auditors'),
    `${live} all`,
    {},
    'its nodes must repeat each training bit for bit',
  ],
  [
    'no device',
    rounds(),
    `${live} all`,
    vulkanDriver('absent.json'),
    'cannot train through WebGPU: no WebGPU device was found',
  ],
])('refuses --webgpu with %s before the start', async (_, scenario, line, environment, words) => {
  useSwiftShader(environment);
  expect(await folderWith(scenario).run(line)).toMatchObject({ exitCode: 2, stderr: expect.stringContaining(words) });
});

describe.skipIf(!hasSwiftShader)('with a WebGPU device (needs SwiftShader)', () => {
  it('a live run outlives the loss of the device, learns the model of the simulator, and is never taken for bit-exact', async () => {
    const { folder, run } = folderWith(rounds());
    useSwiftShader(failingOnce('this.destroy()'));
    const { exitCode, stdout, stderr } = await run(`${live} worker-01 --out device`);
    expect(exitCode, stderr).toBe(0);
    expect(stdout).toMatch(/ numerics=webgpu-f32-1\n$/u);
    expect(stderr).toContain(
      'worker-01 trained 1 time on google swiftshader, and 1 time on WebAssembly because the device was lost',
    );
    const verdict = verdictIn(join(folder, 'device'));
    expect(verdict).toMatchObject({ numerics: 'webgpu-f32-1', replay: expect.stringContaining('--webgpu worker-01') });
    expect(Object.keys(verdict['devices']!)).toEqual(['worker-01']);

    expect((await run('run small.yaml --out exact')).stdout).not.toContain('numerics');
    expect(distance(weightsIn(join(folder, 'device')), weightsIn(join(folder, 'exact')))).toBeLessThan(1e-4);

    expect(await run('replay device')).toMatchObject({
      exitCode: 0,
      stdout: expect.stringContaining('numerics=webgpu-f32-1'),
    });
    for (const flag of ['--from-journal', '--resume']) {
      const refused = { exitCode: 2, stderr: expect.stringContaining('trained through WebGPU (webgpu-f32-1)') };
      expect(await run(`run small.yaml ${flag} device`)).toMatchObject(refused);
    }
    await run('report exact device --compare --out both.html');
    expect(readFileSync(join(folder, 'both.html'), 'utf8')).toContain(
      'not compared, because a run has the numerics webgpu-f32-1',
    );
  });

  it('a swarm over TCP divides its steps by the measured speed of one WebGPU peer and two others', async () => {
    const { folder, run } = folderWith(swarm);
    useSwiftShader();
    const { exitCode, stderr } = await run('run small.yaml --world tcp --pack 3 --webgpu swarm-peer-00 --out mixed');
    expect(exitCode, stderr).toBe(0);
    expect(verdictIn(join(folder, 'mixed'))['devices']).toEqual({
      'swarm-peer-00': { device: 'google swiftshader', trainings: 3, fallbacks: 0 },
    });
    const trained = ['swarm-peer-00', 'swarm-peer-01', 'swarm-peer-02'].map((node) =>
      [...entriesOf(join(folder, 'mixed', 'nodes', node), node, 0)].flatMap(({ entry }) =>
        entry.entry === 'observed' && entry.kind === 'swarm-trained'
          ? [entry.data as { steps: number; speed: number }]
          : [],
      ),
    );
    const speeds = trained.map((ofPeer) => ofPeer[1]!.speed);
    expect(trained.map((ofPeer) => ofPeer[2]!.steps)).toEqual(speeds.map((speed) => stepsBySpeed(20, speed, speeds)));
  });
});

describe.skipIf(!hasSwiftShader)('in a deployment with a WebGPU device (needs SwiftShader)', () => {
  it('a deployed node shows its numerics in its log and status, and goes on when the driver crashes', async () => {
    const { folder } = await writeLiveNetwork(temporaryFolder(), { workers: 1 });
    const { run } = folderWith(rounds().replace('worker: 2', 'worker: 1'), folder);
    useSwiftShader(withoutPackage);
    const refused = await run('node --config worker-00.yaml --accelerator webgpu --log text');
    expect(refused).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('installed): install it with "npm install webgpu"'),
    });

    const flags = ['--accelerator', 'webgpu', '--start', 'stay', '--control', '127.0.0.1:0'];
    const worker = new NodeProcess(folder, 'worker-00', flags, failingOnce('process.kill(process.pid, "SIGKILL")'));
    const ending = new AbortController();
    const others = ['client', 'bootstrap', 'aggregator'].map((role) =>
      orreryHere(['node', '--config', `${role}-00.yaml`], { folder }, ending.signal),
    );
    onTestFinished(async () => {
      ending.abort();
      await Promise.all(others);
    });
    expect(await others[0]).toMatchObject({ exitCode: 0 });
    const { message } = await worker.says((line) => line.message.startsWith('status, health and metrics at '));
    const { stdout } = await run(`status ${new URL(message.split(' ').at(-1)!).host}`);
    expect(stdout).toMatch(/ {2}numerics webgpu-f32-1 on WebGPU \(google swiftshader\)\n$/u);
    expect(await worker.signal('SIGTERM')).toBe(0);
    const changes = worker.lines
      .filter(({ data }) => data?.['numerics'] === 'webgpu-f32-1')
      .map((line) => `${line.level} ${line.message}`);
    const onDevice = 'info trains on WebGPU (google swiftshader)';
    expect(changes).toEqual([
      onDevice,
      expect.stringMatching(/^warn trains on WebAssembly .* the device ended with SIGKILL$/u),
      onDevice,
    ]);
  });
});
