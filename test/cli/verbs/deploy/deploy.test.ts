/**
 * `orrery deploy` as a user meets it: the files that it writes satisfy the published schemas of
 * Kubernetes, ask for what `hunt` and `hunt-worker` understand, and hold no secret.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Command } from 'commander';
import { Job } from 'kubernetes-models/batch/v1';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { systems } from '../../../../src/actors/systems.ts';
import { addHunt } from '../../../../src/cli/hunt-command.ts';
import { addHuntWorker } from '../../../../src/cli/hunt-worker-command.ts';
import { objectName } from '../../../../src/deploy/kubernetes-target.ts';
import type { Surroundings } from '../../../../src/terminal/surroundings.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { orrery, RecordingEngine } from '../../console.ts';

const engine = Object.assign(new RecordingEngine(), { systems });
const scenario = 'scenarios/fifty-nodes-chaos.yaml';

const deploy = (out: string, ...words: string[]) =>
  orrery(['deploy', scenario, '--target', 'kubernetes-job', '--out', out, ...words], engine);

type Container = { readonly args: string[]; readonly env: readonly { readonly name: string }[] };

interface JobFile {
  readonly metadata: { readonly name: string };
  readonly spec: {
    readonly completions: number;
    readonly parallelism: number;
    readonly completionMode?: string;
    readonly podFailurePolicy: unknown;
    readonly template: { readonly spec: { readonly containers: readonly [Container] } };
  };
}

/** The object of a file, which the published schema has accepted. */
function jobIn(folder: string, file: string): JobFile {
  const object = parse(readFileSync(join(folder, file), 'utf8')) as ConstructorParameters<typeof Job>[0];
  new Job(object).validate();
  return object as unknown as JobFile;
}

/** Whether the command line understands the words of a container; it ends before anything is done. */
function expectUnderstood(words: readonly string[]): void {
  const program = new Command('orrery').exitOverride();
  const surroundings = {} as Surroundings;
  for (const add of [addHunt, addHuntWorker]) add(program, surroundings, () => {});
  for (const verb of program.commands) {
    verb
      .exitOverride()
      .configureOutput({ writeErr: () => {} })
      .action(() => {});
  }
  expect(() => program.parse([...words], { from: 'user' })).not.toThrow();
}

describe('orrery deploy --target kubernetes-job', () => {
  it('writes a coordinator and workers that share a queue by a Secret', async () => {
    const out = join(temporaryFolder(), 'cluster');
    const words = [
      '--seeds',
      '1..10000',
      '--queue-secret',
      'orrery-queue/address',
      '--parallelism',
      '8',
      '--set',
      'network.loss=1%',
    ];
    const { exitCode, results } = await deploy(out, ...words);
    expect({ exitCode, results }).toEqual({ exitCode: 0, results: [`deploy=kubernetes-job out=${out} files=5`] });
    expect(readdirSync(out).sort()).toEqual([
      '.orrery-deploy',
      'Dockerfile',
      'Dockerfile.dockerignore',
      'README.txt',
      'coordinator.yaml',
      'workers.yaml',
    ]);
    const workers = jobIn(out, 'workers.yaml');
    expect(workers.spec).toMatchObject({
      completionMode: 'Indexed',
      completions: 8,
      parallelism: 8,
      backoffLimitPerIndex: 5,
    });
    const coordinator = jobIn(out, 'coordinator.yaml');
    for (const job of [workers, coordinator]) {
      const [container] = job.spec.template.spec.containers;
      expect(container.env[0]).toEqual({
        name: 'ORRERY_QUEUE',
        valueFrom: { secretKeyRef: { name: 'orrery-queue', key: 'address' } },
      });
      expectUnderstood(container.args);
      expect(container).toMatchObject({
        securityContext: { readOnlyRootFilesystem: true },
        resources: { limits: { memory: '4Gi' } },
      });
    }
    const huntWords = coordinator.spec.template.spec.containers[0].args;
    expect(huntWords.slice(0, 6)).toEqual(['hunt', scenario, '--seeds', '1..10000', '--set', 'network.loss=1%']);
    expect(readFileSync(join(out, 'Dockerfile'), 'utf8')).toContain('ENTRYPOINT ["node", "bin/orrery.mjs"]');
  });

  it('without a queue gives each index its slice of the seeds', async () => {
    const out = join(temporaryFolder(), 'cluster');
    expect((await deploy(out, '--seeds', '1..100', '--completions', '20', '--parallelism', '5')).exitCode).toBe(0);
    const job = jobIn(out, 'hunt-slices.yaml');
    expect(job.spec).toMatchObject({ completionMode: 'Indexed', completions: 20, parallelism: 5 });
    const [{ args, env }] = job.spec.template.spec.containers;
    expect(args[args.indexOf('--slice') + 1]).toBe('$(SLICE_INDEX)/20');
    expect(env[0]!.name).toBe('SLICE_INDEX');
    expectUnderstood(args);
    expect(JSON.stringify(job.spec.podFailurePolicy)).toContain('"values":[2,20,23,24]');
    // Three seeds are no work for four pods.
    expect((await deploy(out, '--seeds', '1..3')).exitCode).toBe(0);
    expect(jobIn(out, 'hunt-slices.yaml').spec).toMatchObject({ completions: 3, parallelism: 3 });
  });

  it('refuses what cannot be deployed, and writes nothing', async () => {
    const folder = temporaryFolder();
    const out = join(folder, 'cluster');
    const refused = async (words: string, ...flags: string[]): Promise<void> => {
      const { exitCode, results, words: said } = await deploy(out, ...flags);
      expect({ exitCode, results }).toEqual({ exitCode: 2, results: [] });
      expect(said.join('\n')).toContain(words);
    };
    await refused('never the address itself', '--queue-secret', 'postgres://ann:open-sesame@db/hunts');
    await refused('--seeds: the range 9..1 ends before it begins', '--seeds', '9..1');
    await refused('expected seeds such as 1..10000', '--seeds', 'all');
    await refused('is not a quantity such as 4Gi', '--memory', 'much');
    await refused('is not a valid image name', '--image', '$(id)');
    await refused('is invalid and cannot be deployed', '--set', 'nodes.nobody=3');
    writeFileSync(join(folder, 'thesis.txt'), 'a year of work');
    const { exitCode, words } = await deploy(folder);
    const said = `orrery: ${folder} holds something else (thesis.txt): name a folder of its own`;
    expect({ exitCode, words }).toEqual({ exitCode: 2, words: [said] });
    expect(readdirSync(folder)).toEqual(['thesis.txt']);
  });

  it('names objects as Kubernetes allows', () => {
    expect(objectName('Fifty nodes, chaos!')).toBe('fifty-nodes-chaos');
    expect(objectName('---')).toBe('hunt');
    expect(objectName('x'.repeat(39) + '-yz')).toBe('x'.repeat(39));
  });
});
