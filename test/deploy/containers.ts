/**
 * Runs the containers of a deployment as live nodes on loopback, from what its files say.
 *
 * Each container gets a folder as its root, and free ports in place of its own. A published port is a forwarder. The
 * roster that the nodes read is unchanged.
 */
import { once } from 'node:events';
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { expect, onTestFinished, vi } from 'vitest';
import { parse } from 'yaml';
import type { Start } from '../end-to-end/orrery-process.ts';
import { patiently } from '../support/patience.ts';
import { freePorts } from '../support/ports.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

export interface ContainerPlan {
  /** Its name in the inner network. */
  readonly host: string;
  readonly command: readonly string[];
  readonly environment: Readonly<Record<string, string | null>>;
  /** Files of the deployment, each with its path in the container. */
  readonly mounts: readonly (readonly [source: string, target: string])[];
  readonly published: readonly (readonly [outer: number, inner: number])[];
}

const readYaml = (folder: string, name: string) => parse(readFileSync(join(folder, name), 'utf8'), { merge: true });

export function composeContainers(folder: string): ContainerPlan[] {
  const { services, configs, secrets } = readYaml(folder, 'compose.yaml');
  const files = { ...configs, ...secrets };
  return Object.keys(services).map((host) => {
    const { command, environment, ports = [], ...service } = services[host];
    return {
      host,
      command,
      environment,
      mounts: [...service.configs, ...service.secrets].map(({ source, target }) => [files[source].file, target]),
      published: ports.map((mapping: string) => /(\d+):(\d+)(?:\/tcp)?$/u.exec(mapping)!.slice(1).map(Number)),
    };
  });
}

/** For StatefulSets of one pod. A port counts as published if a Service leads there and a policy opens it to all. */
export function kubernetesContainers(folder: string): ContainerPlan[] {
  const { resources, configMapGenerator, secretGenerator } = readYaml(folder, 'kustomization.yaml');
  const objects = (resources as string[]).map((file) => readYaml(folder, file));
  const secrets: string[] = secretGenerator.flatMap(({ files }: { files: string[] }) => files);
  const label = 'statefulset.kubernetes.io/pod-name';

  return objects
    .filter(({ kind }) => kind === 'StatefulSet')
    .map((set) => {
      const pod = `${set.metadata.name}-0`;
      const opened = objects
        .filter(({ spec }) => spec.podSelector?.matchLabels[label] === pod)
        .flatMap(({ spec }) => spec.ingress)
        .flatMap(({ from, ports }) => (from === undefined ? ports : []));
      return {
        host: `${pod}.${set.spec.serviceName}`,
        command: set.spec.template.spec.containers[0].args.map((word: string) => (word === 'hostname' ? '0' : word)),
        environment: {},
        mounts: [
          ...configMapGenerator[0].files.map((file: string) => [file, `/etc/orrery/${file}`]),
          [secrets[0], '/run/orrery/control/control.token'],
          [secrets.find((entry) => entry.startsWith(`${pod}.pem=`))!.split('=')[1], '/data/identity.pem'],
        ],
        published: objects
          .filter(({ spec }) => spec.type === 'NodePort' && spec.selector[label] === pod)
          .flatMap(({ spec }) => spec.ports)
          .filter(({ targetPort }) => opened.some(({ port }) => port === targetPort))
          .map(({ nodePort, targetPort }) => [nodePort, targetPort]),
      };
    });
}

/** Starts a node whose log can be awaited. */
export function startLogged(
  start: Start,
  words: readonly string[],
  folder: string,
  environment: Record<string, string> = {},
) {
  const child = start(words, { folder, environment });
  const closed = once(child, 'close');
  let log = '';
  for (const stream of [child.stdout!, child.stderr!]) stream.on('data', (text) => (log += text));
  return {
    async says(text: string): Promise<void> {
      await vi.waitUntil(() => child.exitCode !== null || log.includes(text), patiently);
      if (!log.includes(text)) await closed;
      expect(log).toContain(text);
    },
    async stop(): Promise<void> {
      child.kill();
      await closed;
    },
  };
}

async function forward(outer: number, inner: number): Promise<void> {
  const server = createServer((socket) => pipeline(socket, connect(inner, '127.0.0.1'), socket, () => {}));
  await once(server.listen(outer, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
}

/** A container keeps its root from one start to the next, as it would keep its volume. */
export async function createContainers(folder: string, plans: readonly ContainerPlan[], start: Start) {
  const ports = await freePorts(plans.length * 2);
  const portOf = (host: string, inner: number): number =>
    ports[plans.findIndex((plan) => plan.host === host) * 2 + [4001, 7070].indexOf(inner)]!;

  return plans.map(({ host, command, environment, mounts, published }) => {
    const root = temporaryFolder();
    const localize = (text: string): string =>
      text
        .replaceAll(/\/dns4\/([^/]+)\/tcp\/4001/gu, (_, name: string) => `/ip4/127.0.0.1/tcp/${portOf(name, 4001)}`)
        .replace('0.0.0.0/tcp/4001', `127.0.0.1/tcp/${portOf(host, 4001)}`)
        .replaceAll(/(?<=^| )\/(?:data|etc|run)\b/gu, (path) => root + path);
    const control = `127.0.0.1:${portOf(host, 7070)}`;
    const variables = Object.entries(environment).flatMap(([name, value]) =>
      value === null ? [] : [[name, localize(value)]],
    );

    return {
      control,
      publish: () => Promise.all(published.map(([outer, inner]) => forward(outer, portOf(host, inner)))),
      start() {
        mkdirSync(join(root, 'data'), { recursive: true });
        for (const [source, target] of mounts) cpSync(join(folder, source), join(root, target));
        const settings = join(root, 'etc/orrery/node.yaml');
        writeFileSync(settings, localize(readFileSync(settings, 'utf8')));
        return startLogged(
          start,
          [...command.map(localize), '--control', control],
          root,
          Object.fromEntries(variables),
        );
      },
    };
  });
}
