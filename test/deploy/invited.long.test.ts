/** Sites join a coordinator whose nodes run as the files for Compose and Kubernetes say. */
import { expect, test } from 'vitest';
import { shareProcessForNodes } from '../end-to-end/warm-command-line.ts';
import { freeClusterRange, freeRange } from '../support/ports.ts';
import { composeContainers, createContainers, kubernetesContainers, startLogged } from './containers.ts';
import { Project, scenarioOf } from './project.ts';

const inSharedProcess = shareProcessForNodes();
const nodes = { bootstrap: 1, aggregator: 1, worker: 1, client: 1 };
const training = { model: 'bowl', rounds: 2, joinTimeout: 'off', roundTimeout: 'off', suspectAt: 'off' };

test.for([
  ['compose', composeContainers],
  ['kubernetes', kubernetesContainers],
] as const)('%s: a site joins, trains, outlasts a new deployment and is removed', async ([target, containersIn]) => {
  const project = new Project();
  project.write('small.yaml', scenarioOf({ nodes, training }));
  const ports =
    target === 'compose'
      ? `--port ${await freeRange(3)} --control-port ${await freeRange(3)}`
      : `--port ${await freeClusterRange(3)}`;
  const deploy = () => project.deploy(target, `--invite worker --host 127.0.0.1 ${ports}`);
  await deploy();

  const containers = await createContainers(project.path('net'), containersIn(project.path('net')), inSharedProcess);
  const forwarded = target === 'compose' ? '' : ` --control ${containers[2]!.control}`;
  const coordinate = async (words: string): Promise<string> => {
    const { exitCode, stdout, stderr } = await project.orrery(`node ${words} --config net${forwarded}`);
    expect(exitCode, stderr).toBe(0);
    return stdout;
  };

  // No public address leads anywhere yet, so the containers meet by their inner names.
  const running = containers.map(({ start }) => start());
  await running[2]!.says('connected to aggregator-00');
  await Promise.all(containers.map(({ publish }) => publish()));

  await project.run('node join net/invitations/worker-00.invitation --config site/node.yaml');
  const site = startLogged(inSharedProcess, ['node', '--config', 'site/node.yaml'], project.folder);
  expect(await coordinate('training wait')).toMatch(/^1 +small +finished/u);

  await Promise.all(running.map(({ stop }) => stop()));
  expect(await deploy()).toContain('Kept the signed roster');
  await Promise.all(containers.map(({ start }) => start().says('listening on')));
  expect(await coordinate('roster')).toMatch(/worker-00 +member/u);
  expect(await coordinate('training submit small.yaml --set name=second --wait')).toMatch(/^2 +second +finished/u);
  expect(await coordinate('training fetch')).toContain('model.safetensors');

  expect(await coordinate('invite worker')).toContain('worker-01.invitation');
  await coordinate('remove worker-00');
  await site.says('worker-00 was removed');
});
