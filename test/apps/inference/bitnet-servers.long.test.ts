/** A BitNet checkpoint gives the same text in one process, on simulated layer servers and on live ones. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { LayerCluster, serverAt } from '../../support/inference/layer-cluster.ts';
import { orreryHere } from '../../support/orrery-here.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { modelFolder } from './language-models/model-folders.ts';

const prompt = 'An orrery is';

it.each(['float32', 'int8'])('simulated servers verify and replace each other in %s', async (precision) => {
  const folder = temporaryFolder();
  const model = modelFolder('bitnet/autobitlinear');
  const spans = [
    [0, 2],
    [2, 4],
    [0, 2],
    [2, 4],
    [0, 4],
  ];
  const scenario = {
    name: 'bitnet',
    nodes: { 'layer-server': spans.length, 'inference-client': 1 },
    inference: {
      model,
      precision,
      manifest: 'model.manifest',
      requests: [{ at: '20s', prompt, tokensMax: 24, temperature: 1 }],
    },
    placement: { servers: Object.fromEntries(spans.map((layers, index) => [serverAt(index), { layers }])) },
    faults: [{ id: 'dies', at: { observe: 'inference-token', where: { index: 4 } }, kill: { id: serverAt(1) } }],
    expect: [
      { sometimes: 'weights-fetched' },
      { always: 'every released token is what one machine computes' },
      { eventually: 'every request for tokens is completed' },
    ],
  };
  writeFileSync(join(folder, 'bitnet.yaml'), JSON.stringify(scenario));
  await orreryHere(['manifest', model, '--precision', precision], { folder });
  const run = await orreryHere(['run', 'bitnet.yaml', '--no-report'], { folder });
  expect(run.stdout, run.stderr).toMatch(/^verdict=pass /mu);
});

it('live servers give the text of one process', async () => {
  const folder = temporaryFolder();
  const model = modelFolder('bitnet/autobitlinear');
  const inference = { verifyEvery: 'off', deadlineMin: '120s', patience: '300s' };
  const cluster = new LayerCluster(folder, {
    model,
    spans: [
      [0, 2],
      [2, 4],
    ],
    inference,
  });
  onTestFinished(() => cluster.close());
  const api = await cluster.start();
  const { choices } = await api.completions.create({ model, prompt, temperature: 1, seed: 7, max_tokens: 24 });
  const flags = ['--temperature', '1', '--seed', '7', '--max-tokens', '24', '--json'];
  const alone = JSON.parse((await orreryHere(['infer', model, prompt, ...flags], { folder })).stdout);
  expect(alone.tokens).toHaveLength(24);
  expect(choices[0]!.text).toBe(alone.text);
  expect(await cluster.inputsOf(serverAt(1), 'WeightsGiven')).toBeGreaterThan(0);
});
