/** A signed withdrawal and a deletion at a deployed worker, while its trainer is at work. */
import { appendFileSync, rmSync } from 'node:fs';
import { expect, onTestFailed, test, vi } from 'vitest';
import { project as network } from '../../live/service/membership/network.ts';
import { clinic, PrivateProject } from '../../support/learning/private-project.ts';
import { rememberingTrainers } from '../../support/learning/remembering-trainers.ts';
import { patiently } from '../../support/patience.ts';
import { skipWithout } from '../../support/platform.ts';
import { freePort, freeRange } from '../../support/ports.ts';
import { NodeProcess } from '../node-process.ts';

const host = 'net/127.0.0.1';
const site = `${host}/worker-00/data`;

test('the trainer that has the rows ends, and no later one gets them, also after a kill', async () => {
  skipWithout('shell');
  const project = new PrivateProject();
  const trainer = `exec "${process.execPath}" ${project.path('remembering.mjs')} ${project.path('calls.txt')}`;
  const patient = { joinTimeout: 'off', roundTimeout: 'off', suspectAt: 'off' };
  project.write('package.json', '{}');
  project.write('remembering.mjs', rememberingTrainers['remembering.mjs']);
  project.write('clinic.yaml', clinic({ trainer, model: undefined, privacy: undefined, ...patient }, 1));
  await project.output(`deploy clinic.yaml --target systemd --out net --port ${await freeRange(16)}`);
  project.write(`${host}/public.csv`, project.read('public.csv'));
  appendFileSync(project.path(`${host}/worker-00/node.yaml`), `trainer: ${JSON.stringify(trainer)}\n`);

  await project.output('privacy key ada.pem');
  await project.output(`privacy consent ada --key ada.pem --site ${site} --until 2999-01-01 --out ada.json`);
  await project.consent('007');
  project.write('all.jsonl', project.read('ada.json') + project.read('consents.jsonl'));
  await project.output(`privacy enrol clinic.yaml ${site} --consent all.jsonl --rows rows.csv`);

  function start(role: string): NodeProcess {
    const node = new NodeProcess(project.path(`${host}/${role}-00`), 'node', ['--log', 'json']);
    onTestFailed(() => console.error(role, node.lines.slice(-8), node.rest));
    return node;
  }
  const calls = () =>
    project
      .read('calls.txt')
      .trim()
      .split('\n')
      .map((line) => line.split(' ').slice(1).map(Number));
  project.write('hold', '');
  const [worker, client, ...others] = ['worker', 'client', 'aggregator', 'bootstrap'].map(start);
  await vi.waitFor(() => expect(calls()[0]).toHaveLength(3), patiently);

  expect(await project.refusal(`privacy delete ada ${site} --withdrawal ada.json`)).toContain('is unchanged');
  await project.output('privacy withdraw ada.json --key ada.pem --out no.json');
  expect(await project.output(`privacy delete ada ${site} --withdrawal no.json`)).toContain('the running node');
  await vi.waitFor(() => expect(calls()).toHaveLength(2), patiently);
  await vi.waitFor(() => expect(() => process.kill(calls()[0]![2]!, 0)).toThrow('ESRCH'), patiently);

  await worker!.signal('SIGKILL');
  rmSync(project.path('hold'));
  others.push(start('worker'));
  expect(await client!.exited).toBe(0);
  await Promise.all(others.map((node) => node.signal('SIGTERM')));
  expect(calls().map(([count]) => count)).toEqual([1, 1, 1, 2]);
  expect(calls().map(([, rows]) => rows)).toEqual([3, 1, 1, 1]);
  const { dataProducts } = JSON.parse(await project.output(`privacy access ada clinic.yaml ${site}`));
  expect(dataProducts).toMatchObject([{ isDeleted: true, rows: [], consent: JSON.parse(project.read('no.json')) }]);
});

test('a worker that waits for a training deletes too', async () => {
  const { at, deploy, done, start } = await network(clinic());
  const project = new PrivateProject(at('.'));
  await done(`${deploy} --invite worker`);
  project.write('live/127.0.0.1/public.csv', project.read('public.csv'));
  await start('live/127.0.0.1/client-00').says('listening on');
  await done(`node join live/invitations/worker-00.invitation --data held --control 127.0.0.1:${await freePort()}`);
  await project.consent('ada 007');
  await done('privacy enrol net.yaml held --consent consents.jsonl --rows rows.csv');
  await start('.').says('listening on');
  await vi.waitFor(async () => expect(await done('privacy delete ada held')).toContain('the running node'), {
    ...patiently,
    interval: 1_000,
  });
  expect(await project.accounts('held')).toMatchObject({ ada: { hasKey: false }, '007': { hasKey: true } });
});
