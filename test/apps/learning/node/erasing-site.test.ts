/** A running site reads its table again when a day has passed or a file has changed. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { ErasingSite } from '../../../../src/apps/learning/node/erasing-site.ts';
import { Project } from '../../../deploy/project.ts';
import { readingSites, readingTrainer } from '../../../support/learning/site-project.ts';

const table = (persons: number): string =>
  [
    'patient_id,age,outcome,consent_until',
    ...Array.from(
      { length: persons },
      (_, at) => `p${at},${40 + (at % 30)},${at % 2 ? 'ill' : 'well'},${at < 20 ? 2031 : 2040}-01-01`,
    ),
  ].join('\n');

async function runningSite(training: object = {}, settings = '') {
  onTestFinished(() => void vi.useRealTimers());
  vi.useFakeTimers({ now: new Date('2030-12-30T12:00:00Z'), toFake: ['Date'] });
  const project = new Project();
  const sites = { classes: ['well', 'ill'], columns: { age: { mean: 55, deviation: 10 } } };
  const scenario = {
    name: 'small',
    nodes: { bootstrap: 1, aggregator: 1, worker: 3, client: 1 },
    training: { dataset: 'sites', label: 'outcome', model: 'softmax', sites, ...training },
    expect: [{ sometimes: 'round-closed' }],
  };
  project.write('small.yaml', JSON.stringify(scenario));
  project.write('site/rows.csv', table(100));
  project.write('reading.mjs', readingTrainer);
  await project.deploy('systemd');
  const config = 'net/127.0.0.1/worker-00/node.yaml';
  project.write(config, `${project.read(config)}site: ${JSON.stringify(project.path('site'))}\n${settings}`);

  const lines = [];
  const restart = vi.fn<() => void>();
  const log = { say: (_, line) => lines.push(line) };
  const play = { folder: project.path('net/127.0.0.1/worker-00/data'), log, supervisor: { restart } };
  return { project, lines, restart, site: new ErasingSite(play, await project.load('worker-00')) };
}

test('the site goes on without the persons whose consent lapses while it runs', async () => {
  const { site, restart, lines } = await runningSite();
  vi.setSystemTime(new Date('2030-12-31T00:00:00Z'));
  await site.compareWithFiles(undefined);
  expect(restart).not.toHaveBeenCalled();

  vi.setSystemTime(new Date('2031-01-01T00:00:00Z'));
  await site.compareWithFiles(undefined);
  expect([restart.mock.calls.length, site.isStale()]).toEqual([1, true]);
  await site.reload();
  expect(lines.join('\n')).toContain('64 samples for training and 16 for testing');
});

test('the site goes on after a new export of the same rows, and leaves its training after another', async () => {
  const { project, site, restart, lines } = await runningSite();
  project.write('site/rows.csv', `${table(100)}\n`);
  await site.compareWithFiles('rows.csv');
  expect(restart).not.toHaveBeenCalled();

  project.write('site/rows.csv', table(101));
  await site.compareWithFiles('rows.csv');
  await site.reload();
  expect(lines).toContain('worker-00 is refused: its files have changed during the training.');
});

test('a site whose trainer reads the data leaves its training after a change of a file', async () => {
  const training = { ...readingSites, model: undefined, label: undefined };
  const { site, restart, lines } = await runningSite(training, `trainer: [${JSON.stringify(training.trainer)}]\n`);
  await site.compareWithFiles(undefined);
  expect(restart).not.toHaveBeenCalled();

  await site.compareWithFiles('rows.csv');
  expect(restart).toHaveBeenCalledOnce();
  await site.reload();
  expect(lines).toContain('worker-00 is refused: its files have changed during the training.');
});
