/** The commands that write files and need no other process. */
import { chmodSync, cpSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished, vi } from 'vitest';
import { readSafetensors } from '../../../src/ml/models/safetensors-reader.ts';
import { writeSafetensors } from '../../../src/ml/models/safetensors.ts';
import { deployedMarks } from '../../../src/protocols/learning/training/provenance.ts';
import { repositoryRoot } from '../../tidy/sources.ts';
import { simulatedMachine } from './machines.ts';
import type { Writer } from './project.ts';

/** Git does not keep the permissions that secrets need. */
function copyStored(name: string, to: string): void {
  cpSync(join(repositoryRoot, 'test/compatibility/stored', name), to, { recursive: true });
  for (const entry of readdirSync(to, { recursive: true, withFileTypes: true })) {
    chmodSync(join(entry.parentPath, entry.name), entry.isFile() ? 0o600 : 0o700);
  }
}

const withClinic = (folder: string): void => copyStored('personal-data', folder);
export const withChain = (folder: string): void => copyStored('chain', join(folder, 'chain'));
export const deployChain = 'deploy chain/chain.yaml --target systemd --out chain';

function withPatients(folder: string): void {
  withClinic(folder);
  writeFileSync(join(folder, 'rows.csv'), 'subject,age,pulse,height,site,label\ndi,30,61,1.7,north,low\n');
}

function withPassphrase(folder: string): void {
  withClinic(folder);
  vi.stubEnv('ORRERY_VAULT_PASSPHRASE', 'seven planets in a row');
  onTestFinished(() => void vi.unstubAllEnvs());
}

function withDeployedModel(folder: string): void {
  withClinic(folder);
  const file = join(folder, 'model.safetensors');
  const { tensors, metadata } = readSafetensors(readFileSync(file));
  const marks = { [deployedMarks.scenario]: 'clinic', [deployedMarks.round]: '2' };
  writeFileSync(file, writeSafetensors(tensors, { ...metadata, ...marks }));
}

async function withLostValidator(folder: string): Promise<void> {
  withChain(folder);
  for (const line of [deployChain, 'backup chain --out monday']) await simulatedMachine({ folder, line });
  rmSync(join(folder, 'chain/127.0.0.1/validator-00/data'), { recursive: true });
}

const moreWorkers = ['small.yaml', 'worker: 2', 'worker: 3'] as const;
export const moreTickers = ['sound.yaml', 'sound: 1', 'sound: 2'] as const;
export const moreFaulty = ['faulty.yaml', 'faulty: 1', 'faulty: 2'] as const;
const trained = ['run small.yaml --no-report --set training.clientMetrics=true'];
const ticked = ['run sound.yaml --no-report'];
const consent = 'privacy consent di --purpose training --data-product training-data --until 2090-01-01 --out di.jsonl';
const ofWorker = { prepare: withClinic, updates: /^worker-00/u, usedBy: 'privacy spent worker-00' };

export const writers: readonly Writer[] = [
  { line: 'init .', updates: /^package\.json$/u, usedBy: 'run scenarios/ids.yaml --no-report' },
  { line: 'run small.yaml --no-report', usedBy: 'replay latest', edit: moreWorkers, movesAside: true },
  { line: 'run sound.yaml --out result', usedBy: 'replay result', edit: moreTickers, movesAside: true },
  { line: 'report --svg charts --csv tables', after: ticked, usedBy: ticked[0]! },
  { line: 'report latest latest --compare', after: ticked },
  ...['perfetto', 'shiviz', 'otel', 'jsonl', 'csv', 'tensorboard'].map((format) => ({
    line: `export --format ${format}`,
    after: trained,
  })),
  { line: 'why faulty.yaml --out why --svg why.svg', edit: moreFaulty },
  { line: 'shrink faulty.yaml --out shrunk.yaml', usedBy: 'why shrunk.yaml', edit: moreFaulty },
  { line: 'check model.ts --out checked', exitCode: 20 },
  { line: 'doctor --schema schema.json' },
  { line: 'manifest tiny' },
  { line: 'vm assemble factorial.asm', usedBy: 'vm run factorial.ovm --input 3' },
  { line: 'vm run factorial.asm --input 5 --out result.ovt' },
  ...['compose', 'kubernetes', 'systemd', 'kubernetes-job'].map((target) => ({
    line: `deploy small.yaml --target ${target} --out network`,
    edit: moreWorkers,
  })),
  {
    line: 'backup chain --out monday',
    prepare: withChain,
    after: [deployChain],
    usedBy: 'backup --verify monday',
    isOnce: true,
  },
  {
    line: 'restore monday chain --rewind',
    prepare: withLostValidator,
    usedBy: 'backup chain --out again',
    isOnce: true,
  },
  { line: 'chain init --validators 1', usedBy: deployChain },
  { line: 'chain key new carol', prepare: withChain, usedBy: 'chain key show carol', isOnce: true },
  { line: 'chain council sign chain/order.json --from alice', prepare: withChain, updates: /order\.json$/u },
  { line: 'tunnel init --target 8000', usedBy: 'tunnel add-client bob', isOnce: true },
  {
    line: 'tunnel add-client bob',
    after: ['tunnel init --target 8000'],
    updates: /server\/tunnel\.yaml$/u,
    isOnce: true,
  },
  { line: 'peer start --data alice --listen 127.0.0.1:0', until: /^invitation=/mu },
  { line: consent, usedBy: 'privacy verify di.jsonl', isOnce: true },
  {
    ...ofWorker,
    line: 'privacy enrol clinic.yaml worker-00 --consent di.jsonl --rows rows.csv',
    prepare: withPatients,
    after: [consent],
    usedBy: 'privacy access di clinic.yaml worker-00',
    isOnce: true,
  },
  { ...ofWorker, line: 'privacy access ada clinic.yaml worker-00 --out ada.json', isOnce: true },
  { ...ofWorker, line: 'privacy revoke ada worker-00' },
  { ...ofWorker, line: 'privacy delete ada worker-00' },
  { ...ofWorker, line: 'privacy reset worker-00' },
  { ...ofWorker, line: 'privacy encrypt worker-00', prepare: withPassphrase },
  {
    line: 'privacy artifact clinic.yaml --model model.safetensors --out new.json',
    prepare: withDeployedModel,
    isOnce: true,
  },
  { line: 'privacy notice small.yaml', edit: moreWorkers, isOnce: true },
];
