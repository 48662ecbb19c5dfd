/** Live sites find the finished model in their folders, with its metrics and its privacy statement. */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { HospitalProject } from '../support/learning/hospital-project.ts';
import { patiently } from '../support/patience.ts';
import { freeRange } from '../support/ports.ts';
import { Project } from './project.ts';

const folderOf = (id: string): string => `net/127.0.0.1/${id}`;

async function trained(training: object) {
  const patient = { joinTimeout: 'off', roundTimeout: 'off', suspectAt: 'off' };
  const nodes = { bootstrap: 1, aggregator: 1, worker: 2, client: 1 };
  const hospitals = new HospitalProject({ ...training, ...patient }, { nodes });
  // The stored metrics are of a training in which one site's last batch had a single row.
  hospitals.write('sites/policy.yaml', 'groupMin: 1');
  const project = new Project(hospitals.folder);
  await project.deploy('systemd', `--port ${await freeRange(12)}`);
  const start = (id: string, control: string = 'off') => {
    const stop = new AbortController();
    const site = id.startsWith('worker') ? ` --site sites/site-${id.at(-1)}` : '';
    const ended = project.orrery(`node --config ${folderOf(id)}/node.yaml --control ${control}${site}`, stop.signal);
    const end = async (): Promise<string> => {
      stop.abort();
      return (await ended).stderr;
    };
    onTestFinished(async () => void (await end()));
    return { ended, end };
  };
  const control = `127.0.0.1:${await freeRange(1)}`;
  start('bootstrap-00');
  start('worker-01', control);
  const [aggregator, site] = [start('aggregator-00'), start('worker-00')];
  expect((await Promise.race([start('client-00').ended, site.ended])).stderr).toContain('client-finished');
  const path = (id: string, name: string): string => project.path(`${folderOf(id)}/data/${name}`);
  return { project, start, aggregator, site, path, control };
}

it('all have the same files, and a restarted site gets its model again without losing another file', async () => {
  const { start, site, path, control } = await trained({
    strategy: 'fedavg',
    earlyStopping: { patience: 1, minDelta: 5 },
  });
  for (const name of ['model.safetensors', 'best-model.safetensors', 'metrics.json']) {
    for (const id of ['worker-00', 'worker-01']) {
      expect(readFileSync(path(id, name))).toEqual(readFileSync(path('client-00', name)));
    }
  }
  const metrics = JSON.parse(readFileSync(path('worker-00', 'metrics.json'), 'utf8')) as {
    evaluation: { loss: number };
  };
  const stored = readFileSync(join(import.meta.dirname, '../compatibility/stored/site-metrics.json'), 'utf8');
  expect(metrics).toMatchObject({
    ...JSON.parse(stored),
    note: expect.stringContaining('Early stopping chose round 1'),
  });
  const status: unknown = await (await fetch(`http://${control}/v1/training`)).json();
  expect(status).toMatchObject({ phase: 'finished', metrics: { loss: metrics.evaluation.loss } });
  await site.end();
  const file = path('worker-00', 'model.safetensors');
  const model = readFileSync(file);
  expect(model.toString()).toContain('ward');
  writeFileSync(file, 'mine');
  start('worker-00');
  await expect.poll(() => existsSync(file) && readFileSync(file).equals(model), patiently).toBe(true);
  const aside = path('worker-00', 'earlier-models');
  expect(readdirSync(aside).map((name) => readFileSync(join(aside, name), 'utf8'))).toEqual(['mine']);
});

it('under privacy a site has an artifact that verifies, and only its own log has its figures', async () => {
  const privacy = { mechanism: 'dp-sgd', epsilon: 99, noiseMultiplier: 2, samplingRate: '50%' };
  const { project, aggregator, site, path } = await trained({ privacy, siteMetrics: 'local' });
  const [artifact, model] = [path('worker-00', 'artifact.json'), path('worker-00', 'model.safetensors')];
  expect(JSON.parse(readFileSync(artifact, 'utf8'))).toMatchObject({ private: true, rounds: 3 });
  expect(await project.orrery(`privacy verify ${artifact} --model ${model}`)).toMatchObject({ exitCode: 0 });
  expect(await site.end()).toContain('accuracy');
  expect(await aggregator.end()).not.toContain('accuracy');
});
