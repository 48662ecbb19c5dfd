/**
 * A live network as objects of Kubernetes: they satisfy the published schemas, every name in them leads
 * somewhere, and each pod takes the key of the node that it is.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fc } from '@fast-check/vitest';
import { StatefulSet } from 'kubernetes-models/apps/v1';
import { NetworkPolicy } from 'kubernetes-models/networking.k8s.io/v1';
import { PodDisruptionBudget } from 'kubernetes-models/policy/v1';
import { Service } from 'kubernetes-models/v1';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { kubernetesNetworkFiles, tooLargeForCluster } from '../../src/deploy/kubernetes-network-target.ts';
import { roleWithGaps } from '../../src/deploy/kubernetes-network.ts';
import type { DeploymentFiles } from '../../src/deploy/kubernetes-target.ts';
import { readNodeConfiguration } from '../../src/live/service/configuration/node-configuration.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { dnsLabel, expectDistinct, expectNoSecret, networkPlan, someCounts } from './network-plan.ts';

const models = { Service, StatefulSet, NetworkPolicy, PodDisruptionBudget } as const;

interface Container {
  readonly args: readonly string[];
  readonly volumeMounts: readonly {
    readonly name: string;
    readonly mountPath: string;
    readonly subPathExpr?: string;
  }[];
}

interface KubernetesObject {
  readonly kind: keyof typeof models;
  readonly metadata: { readonly name: string };
  readonly spec: {
    readonly serviceName: string;
    readonly replicas: number;
    readonly template: {
      readonly spec: {
        readonly initContainers: readonly Container[];
        readonly containers: readonly [Container];
        readonly volumes: readonly {
          readonly secret?: { readonly secretName: string };
          readonly configMap?: { readonly name: string };
        }[];
      };
    };
  };
}

interface Generated {
  readonly name: string;
  readonly files: readonly string[];
}

interface Kustomization {
  readonly resources: readonly string[];
  readonly configMapGenerator: readonly Generated[];
  readonly secretGenerator: readonly Generated[];
}

const filesFor = (counts: Readonly<Record<string, number>>): DeploymentFiles =>
  kubernetesNetworkFiles({ ...networkPlan(counts), storage: '1Gi' });

const kustomizationOf = (files: DeploymentFiles): Kustomization =>
  parse(files.get('kustomization.yaml')!) as Kustomization;

/** The objects of all manifests, which the published schemas have accepted. */
function objectsOf(files: DeploymentFiles): readonly KubernetesObject[] {
  return kustomizationOf(files).resources.map((file) => {
    const text = files.get(file)!;
    expectNoSecret(text);
    const object = parse(text) as KubernetesObject;
    const Model = models[object.kind] as unknown as new (data: unknown) => { validate(): void };
    new Model(object).validate();
    expect(object.metadata.name).toMatch(dnsLabel);
    return object;
  });
}

const addressesOf = (files: DeploymentFiles): string[] =>
  (JSON.parse(files.get('roster.json')!) as { nodes: { addresses: string[] }[] }).nodes.flatMap(
    ({ addresses }) => addresses,
  );

describe('a live network as objects of Kubernetes', () => {
  it('has a pod with its own name, address, volume and key for every node', async () => {
    await fc.assert(
      fc.property(someCounts, (counts) => {
        const files = filesFor(counts);
        const objects = objectsOf(files);
        const sets = objects.filter(({ kind }) => kind === 'StatefulSet');
        const services = objects.filter(({ kind }) => kind === 'Service').map(({ metadata }) => metadata.name);
        // A pod's volume claim has the pod's name in its own, so different pods have different volumes.
        const pods = sets.flatMap(({ metadata, spec }) => {
          expect(services).toContain(spec.serviceName);
          return Array.from({ length: spec.replicas }, (_, index) => ({
            pod: `${metadata.name}-${index}`,
            service: spec.serviceName,
          }));
        });
        expect(pods).toHaveLength(Object.values(counts).reduce((sum, count) => sum + count, 0));
        for (const { pod } of pods) expect(pod).toMatch(dnsLabel);
        expectDistinct(pods.map(({ pod }) => pod));
        expect(addressesOf(files).sort()).toEqual(
          pods.map(({ pod, service }) => `/dns4/${pod}.${service}/tcp/4001`).sort(),
        );
        const keys = kustomizationOf(files)
          .secretGenerator.slice(1)
          .flatMap((secret) => secret.files);
        expect(keys.map((file) => file.split('=')[0]!).sort()).toEqual(pods.map(({ pod }) => `${pod}.pem`).sort());
        expectDistinct(keys.map((file) => file.split('=')[1]));
      }),
      { numRuns: 10 },
    );
  });

  it('shows a pod its own key alone, and names only what is made', () => {
    const files = filesFor({ aggregator: 3, worker: 2 });
    const { configMapGenerator, secretGenerator } = kustomizationOf(files);
    const made = [...configMapGenerator, ...secretGenerator].map(({ name }) => name);
    for (const { kind, spec } of objectsOf(files)) {
      if (kind !== 'StatefulSet') continue;
      const { initContainers, containers, volumes } = spec.template.spec;
      const asked = volumes
        .map(({ secret, configMap }) => secret?.secretName ?? configMap?.name)
        .filter((name) => name !== undefined);
      expect(asked).toHaveLength(3);
      expect(made).toEqual(expect.arrayContaining(asked));
      expect(initContainers[0]!.volumeMounts[0]).toMatchObject({ name: 'keys', subPathExpr: '$(POD_NAME).pem' });
      expect(containers[0].volumeMounts.map(({ name }) => name)).not.toContain('keys');
    }
    for (const file of configMapGenerator.flatMap((one) => one.files)) expect(files.has(file)).toBe(true);
  });

  it('configures each pod as the node that its host name says', async () => {
    const folder = temporaryFolder();
    const files = filesFor({ bootstrap: 1, worker: 12 });
    for (const [name, text] of files) writeFileSync(join(folder, name), text);
    const set = objectsOf(files).find(
      ({ metadata, kind }) => kind === 'StatefulSet' && metadata.name === 'calm-worker',
    )!;
    const { args } = set.spec.template.spec.containers[0];
    expect(args).toEqual(['node', '--config', '/etc/orrery/node.yaml', '--role', 'worker', '--index', 'hostname']);
    const request = { file: join(folder, 'node.yaml'), flags: { role: 'worker', index: 'hostname' }, environment: {} };
    const read = await readNodeConfiguration({ ...request, hostname: 'calm-worker-11' });
    expect(read).toMatchObject({ kind: 'read', configuration: { id: 'worker-11', control: { host: '0.0.0.0' } } });
  });

  it('upgrades a committee one by one, and many workers faster', () => {
    const files = filesFor({ aggregator: 3, worker: 2 });
    expect(files.get('aggregator.yaml')).toContain('maxUnavailable: 1\n');
    expect(files.get('worker.yaml')).toContain('maxUnavailable: "10%"\n');
  });

  it('protects a committee from being moved away, and numbers nodes only without gaps', () => {
    const kinds = (counts: Readonly<Record<string, number>>): string[] =>
      objectsOf(filesFor(counts)).map(({ kind }) => kind);
    expect(kinds({ aggregator: 3, worker: 1 })).toContain('PodDisruptionBudget');
    expect(kinds({ worker: 1 })).not.toContain('PodDisruptionBudget');
    expect(roleWithGaps({ worker: [2, 3, 4], client: [0] })).toBeUndefined();
    expect(roleWithGaps({ worker: [0, 1], client: [0, 2] })).toBe('client');
  });

  it('writes 3,000 workers, and knows how many are too many for a ConfigMap', () => {
    const files = filesFor({ bootstrap: 3, aggregator: 5, worker: 3_000, client: 2 });
    expect(tooLargeForCluster(files)).toBeUndefined();
    expect(tooLargeForCluster(filesFor({ worker: 10_000 }))).toContain('a ConfigMap takes 1048576: deploy fewer nodes');
  });

  it('leaves half of a volume to records', () => {
    expect(parse(filesFor({ bootstrap: 1 }).get('node.yaml')!)).toMatchObject({ journalMax: '512 MiB' });
  });

  it.skipIf(!hasKustomize())('is taken by kustomize (needs kustomize)', () => {
    const folder = temporaryFolder();
    const files = filesFor({ bootstrap: 1, aggregator: 3, worker: 2 });
    for (const [name, text] of files) writeFileSync(join(folder, name), text);
    mkdirSync(join(folder, 'keys'));
    for (const file of kustomizationOf(files).secretGenerator.flatMap((secret) => secret.files)) {
      writeFileSync(join(folder, file.split('=').at(-1)!), 'a secret');
    }
    const built = execFileSync('kubectl', ['kustomize', folder], { encoding: 'utf8' });
    expect(built.match(/^kind: StatefulSet$/gmu)).toHaveLength(3);
    // The ConfigMap is renamed by its content, and with it what the pods ask for: another scenario replaces them.
    expect(built).toMatch(/configMap:\n\s+name: calm-network-[a-z0-9]{10}\n/u);
  });
});

function hasKustomize(): boolean {
  try {
    execFileSync('kubectl', ['kustomize', '--help'], { stdio: 'ignore' });
    return true;
  } catch {
    return false;
  }
}
