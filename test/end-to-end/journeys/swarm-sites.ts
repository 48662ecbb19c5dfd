/** Up to five sites of unequal sizes that form a swarm. Each has a folder of its own, with only its key and its rows. */
import { cpSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { freeRange } from '../../support/ports.ts';
import type { User } from './user.ts';

/** The rows for training at each site. */
export const sizes = [60, 90, 150, 240, 400];

export const privacy = { mechanism: 'dp-sgd', epsilon: 8, noiseMultiplier: 1.5, samplingRate: '25%' };

/** No round goes on without a site, however slow the machine is. */
export const scenarioWith = (count: number, swarm: object): object => ({
  name: 'clinics',
  nodes: { 'swarm-peer': count },
  swarm: {
    dataset: 'sites',
    label: 'outcome',
    sites: {
      classes: ['well', 'ill'],
      columns: { age: { mean: 55, deviation: 15 }, pulse: { mean: 80, deviation: 12 } },
    },
    rounds: 3,
    localSteps: 4,
    rate: 0.05,
    weightDecay: 0.01,
    minGroup: count,
    slack: '5m',
    ...swarm,
  },
  expect: [{ sometimes: 'swarm-stepped' }, { eventually: 'the swarm finished' }],
});

/** Writes train.csv and test.csv into a new folder. Later sites have older patients. */
export function writeRows(user: User, folder: string, site: number): void {
  const rows = Array.from({ length: sizes[site]! + 30 }, (_, row) => {
    const [age, pulse] = [25 + 3 * site + ((row * 17) % 47), 60 + ((row * 29 + site) % 41)];
    return `${age},${pulse},${age + pulse > 135 ? 'ill' : 'well'}`;
  });
  mkdirSync(join(user.folder, folder), { recursive: true });
  user.write(`${folder}/test.csv`, ['age,pulse,outcome', ...rows.slice(0, 30)].join('\n'));
  user.write(`${folder}/train.csv`, ['age,pulse,outcome', ...rows.slice(30)].join('\n'));
}

/** A user without data deploys the swarm, and gives each owner the common files and the folder of its node. */
export async function deploySites(createUser: () => User, count: number, swarm: object): Promise<User[]> {
  const founder = createUser();
  founder.write('clinics.yaml', scenarioWith(count, swarm));
  await founder.run(`deploy clinics.yaml --target systemd --out net --port ${await freeRange(2 * count)}`);

  const deployed = join(founder.folder, 'net/127.0.0.1');
  return Array.from({ length: count }, (_, site) => {
    const owner = createUser();
    cpSync(deployed, owner.folder, { recursive: true, filter: (path) => !path.includes('swarm-peer-') });
    cpSync(join(deployed, `swarm-peer-0${site}`), join(owner.folder, 'peer'), { recursive: true });
    // The trainer runs in the owner's folder.
    owner.write('peer/node.yaml', owner.read('peer/node.yaml').replace(/(?<=programFolder=).*/u, owner.folder));
    writeRows(owner, 'rows', site);
    return owner;
  });
}

export const startPeer = (owner: User) => owner.start('node --config peer/node.yaml --site rows');

export const modelFileOf = ({ folder }: User): string => join(folder, 'peer/data/model.safetensors');

/** Waits for the end of all nodes, and checks that they have written the same model. */
export async function expectOneModel(owners: User[], nodes: ReturnType<typeof startPeer>[]): Promise<void> {
  await Promise.all(nodes.map((node) => node.waitFor(/the finished model is in/u)));
  for (const node of nodes) expect((await node.ended).exitCode).toBe(0);
  for (const owner of owners) expect(readFileSync(modelFileOf(owner))).toEqual(readFileSync(modelFileOf(owners[0]!)));
}

/** Checks that `privacy verify` accepts a site's artifact, which must state so many steps. Gives its ε. */
export async function verifyArtifact(owner: User, steps: number): Promise<number> {
  await owner.run('privacy verify peer/data/artifact.json --model peer/data/model.safetensors');
  const artifact = JSON.parse(owner.read('peer/data/artifact.json'));
  expect(artifact.private).toBe(true);
  expect(artifact.guarantees[0].assumes).toContainEqual(expect.stringContaining(`steps = ${steps} `));
  return artifact.epsilon;
}
