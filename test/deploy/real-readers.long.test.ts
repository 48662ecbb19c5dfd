/**
 * What `orrery deploy` writes, as Kubernetes and Docker Compose read it. Both get an empty configuration, and reach
 * only loopback.
 */
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it, type TestContext } from 'vitest';
import { systems } from '../../src/actors/systems.ts';
import { kubernetesNetworkFiles } from '../../src/deploy/kubernetes-network-target.ts';
import { orrery, RecordingEngine } from '../cli/console.ts';
import { tunnelledTraining } from '../support/carriage/tunnelled-training.ts';
import { isOpen, makeCertificate, outputOf, programOrSkip, startServer } from '../support/outside-programs.ts';
import { freePort } from '../support/ports.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { networkPlan } from './network-plan.ts';
import { Project } from './project.ts';

/** Texts that some reader of YAML takes for something else. */
const names = ['on', 'no', 'y', 'null', '1e3', '0o17', '0b-1', '2026-12-24'];

const engine = Object.assign(new RecordingEngine(), { systems });

async function deployed(target: string, name: string, ...words: string[]): Promise<string> {
  const out = join(temporaryFolder(), 'my $network');
  const flags = ['--target', target, '--out', out, '--set', `name="${name}"`, ...words];
  const ended = await orrery(['deploy', 'scenarios/calm.yaml', ...flags], engine);
  expect(ended.exitCode, ended.words.join('\n')).toBe(0);
  return out;
}

const invited = ['--invite', 'worker', '--host', 'hub.example.org'];

async function deployedWithRoutes(target: string): Promise<string> {
  const project = new Project();
  const routes = [
    { name: 'web', address: 'h2://a.example:443/feed' },
    { name: 'names', address: 'dns://a.example:5353/t.a.example' },
  ];
  project.write('small.yaml', JSON.stringify({ ...tunnelledTraining(routes), name: 'routed' }));
  await project.deploy(target);
  return project.path('net');
}

/** Starts etcd and an API server without nodes, and returns the kubectl that came with them. */
async function startKubernetes(context: TestContext): Promise<(...words: string[]) => string> {
  const [etcd, apiServer] = [programOrSkip(context, 'etcd'), programOrSkip(context, 'kube-apiserver')];
  const folder = temporaryFolder();
  const [storePort, peerPort, port] = [await freePort(), await freePort(), await freePort()];
  const [store, peer] = [`http://127.0.0.1:${storePort}`, `http://127.0.0.1:${peerPort}`];
  await startServer(
    etcd,
    [
      `--data-dir=${folder}/etcd`,
      `--listen-client-urls=${store}`,
      `--advertise-client-urls=${store}`,
      `--listen-peer-urls=${peer}`,
      `--initial-advertise-peer-urls=${peer}`,
      `--initial-cluster=default=${peer}`,
      '--unsafe-no-fsync',
    ],
    () => isOpen(storePort),
  );
  makeCertificate(folder, 'api', { subject: 'api', names: 'IP:127.0.0.1' });
  const [certificate, key] = [join(folder, 'api.crt'), join(folder, 'api.key')];
  writeFileSync(join(folder, 'tokens'), 'of-this-test,tester,1,system:masters\n');
  writeFileSync(join(folder, 'config'), '');
  const kubectl = join(dirname(apiServer), 'kubectl');
  const access = [
    `--kubeconfig=${folder}/config`,
    `--server=https://127.0.0.1:${port}`,
    `--certificate-authority=${certificate}`,
  ];
  const [flags, options] = [[...access, '--token=of-this-test'], { env: { HOME: folder } }];
  await startServer(
    apiServer,
    [
      `--etcd-servers=${store}`,
      '--bind-address=127.0.0.1',
      '--advertise-address=127.0.0.1',
      `--secure-port=${port}`,
      '--endpoint-reconciler-type=none',
      '--service-cluster-ip-range=10.0.0.0/24',
      `--token-auth-file=${folder}/tokens`,
      `--tls-cert-file=${certificate}`,
      `--tls-private-key-file=${key}`,
      '--service-account-issuer=orrery-test',
      `--service-account-key-file=${certificate}`,
      `--service-account-signing-key-file=${key}`,
    ],
    async () =>
      (await isOpen(port)) && spawnSync(kubectl, [...flags, 'get', 'namespace', 'default'], options).status === 0,
  );
  return (...words) => outputOf(kubectl, [...flags, ...words], options);
}

it('an API server of Kubernetes accepts hunts and networks of any name, also where only restricted pods may run', async (context) => {
  const kubectl = await startKubernetes(context);
  kubectl('label', 'namespace', 'default', 'pod-security.kubernetes.io/warn=restricted');
  const apply = (...words: string[]): string =>
    kubectl('apply', '--server-side', '--validate=strict', '--warnings-as-errors', ...words);
  const instances = (kind: string): string[] =>
    kubectl('get', kind, '-o', String.raw`jsonpath={.items[*].metadata.labels.app\.kubernetes\.io/instance}`).split(
      ' ',
    );

  const folders = await Promise.all(names.map((name) => deployed('kubernetes-job', name, '--image', name)));
  const queued = await deployed(
    'kubernetes-job',
    'off',
    '--queue-secret',
    'yes/0X1F',
    '--set',
    'about=costs $$ and $(TMPDIR)',
  );
  apply(...[...folders, queued].flatMap((folder) => ['-f', folder]));
  expect(new Set(instances('jobs'))).toEqual(new Set([...names, 'off']));
  const container = kubectl('get', 'job', 'off-coordinator', '-o', 'jsonpath={.spec.template.spec.containers[0]}');
  expect(container).toContain('"secretKeyRef":{"key":"0X1F","name":"yes"}');
  expect(container).toContain('about=costs $$$$ and $$(TMPDIR)');

  for (const name of ['on', '1e3']) apply('-k', await deployed('kubernetes', name));
  expect(new Set(instances('statefulsets'))).toEqual(new Set(['on', 'orrery-1e3']));

  apply('-k', await deployed('kubernetes', 'invited', ...invited));
  const firstPort = (name: string): string =>
    kubectl('get', 'service', name, '-o', 'jsonpath={.spec.type} {.spec.ports[0].port} {.spec.ports[0].targetPort}');
  expect(firstPort('invited-aggregator-1')).toBe('NodePort 30002 4001');
  apply('-k', await deployedWithRoutes('kubernetes'));
  expect(firstPort('routed-aggregator-0-lb')).toBe('LoadBalancer 443 443');
});

it('a role may have the name of another file of the folder', () => {
  const files = kubernetesNetworkFiles({ ...networkPlan({ node: 1, kustomization: 1 }), storage: '1Gi' });
  expect(files.get('node.yaml')).toContain('roster: roster.json');
  expect([...files.values()].filter((text) => text.includes('kind: StatefulSet'))).toHaveLength(2);
});

function readByCompose(context: TestContext, out: string) {
  const compose = programOrSkip(context, 'docker-compose');
  const empty = temporaryFolder();
  const env = { HOME: empty, DOCKER_CONFIG: empty, DOCKER_HOST: `unix://${empty}/no-engine` };
  const { stdout, stderr } = spawnSync(compose, ['-f', join(out, 'compose.yaml'), 'config', '--format', 'json'], {
    env,
    encoding: 'utf8',
  });
  expect(stderr).toBe('');
  return JSON.parse(stdout);
}

it('Docker Compose opens the ports for sites and routes on all interfaces, and control ports on loopback', async (context) => {
  const portsOf = (out: string): unknown => readByCompose(context, out).services['aggregator-00'].ports;
  const open = (target: number, protocol: string) => ({ mode: 'ingress', target, published: `${target}`, protocol });
  const control = expect.objectContaining({ host_ip: '127.0.0.1', target: 7070 });
  expect(portsOf(await deployed('compose', 'invited', ...invited))).toContainEqual(open(4001, 'tcp'));
  expect(portsOf(await deployedWithRoutes('compose'))).toEqual([control, open(443, 'tcp'), open(5353, 'udp')]);
});

it.for(names)('Docker Compose reads a network named %s', async (name, context) => {
  const out = await deployed('compose', name, '--image', name);
  const worker = {
    image: name,
    read_only: true,
    healthcheck: { start_period: '2m0s' },
    environment: { MALLOC_ARENA_MAX: '1' },
  };
  expect(readByCompose(context, out)).toMatchObject({ name, services: { 'worker-00': worker } });
  expect(readFileSync(join(out, 'compose.yaml'), 'utf8')).not.toContain('start_interval');
});
