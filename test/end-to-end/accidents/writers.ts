/** The commands that write files and need no other process. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { deployChain, moreFaulty, moreTickers, moreWorkers, withChain } from './inputs.ts';
import { simulatedMachine } from './machines.ts';
import { commandsOfSystems } from './of-systems.ts';
import type { Writer } from './project.ts';

async function withLostValidator(folder: string): Promise<void> {
  withChain(folder);
  for (const line of [deployChain, 'backup chain --out monday --unencrypted']) await simulatedMachine({ folder, line });
  rmSync(join(folder, 'chain/127.0.0.1/validator-00/data'), { recursive: true });
}

const trained = ['run small.yaml --no-report --set training.clientMetrics=true'];
const ticked = ['run sound.yaml --no-report'];

export const writers: readonly Writer[] = [
  { line: 'init .', updates: /^package\.json$/u, usedBy: 'run scenarios/ids.yaml --no-report' },
  { line: 'run small.yaml --no-report', usedBy: 'replay latest', edit: moreWorkers, movesAside: true },
  {
    line: 'run sound.yaml --out result',
    replaces: /^result\/[^/]+$/u,
    usedBy: 'replay result',
    edit: moreTickers,
    movesAside: true,
  },
  { line: 'report --svg charts --csv tables', replaces: /./u, after: ticked, usedBy: ticked[0]! },
  { line: 'report latest latest --compare', replaces: /./u, after: ticked },
  ...['perfetto', 'shiviz', 'otel', 'jsonl', 'csv', 'tensorboard'].map((format) => ({
    line: `export --format ${format}`,
    replaces: /./u,
    after: trained,
  })),
  { line: 'why faulty.yaml --out why --svg why.svg', replaces: /./u, edit: moreFaulty },
  { line: 'shrink faulty.yaml --out shrunk.yaml', replaces: /./u, usedBy: 'why shrunk.yaml', edit: moreFaulty },
  { line: 'check model.ts --out checked', replaces: /./u, exitCode: 20 },
  { line: 'doctor --schema schema.json', replaces: /./u },
  ...['compose', 'kubernetes', 'systemd', 'kubernetes-job'].map((target) => ({
    line: `deploy small.yaml --target ${target} --out network`,
    // A folder that has any other file alone is no deployment, and is refused.
    replaces: /\/Dockerfile$/u,
    edit: moreWorkers,
  })),
  { line: 'deploy small.yaml --target systemd --invite worker --out network' },
  {
    line: 'backup chain --out monday --unencrypted',
    prepare: withChain,
    after: [deployChain],
    usedBy: 'backup --verify monday',
    isOnce: true,
  },
  {
    line: 'restore monday chain --rewind',
    prepare: withLostValidator,
    usedBy: 'backup chain --out again --unencrypted',
    isOnce: true,
  },
  ...commandsOfSystems.flatMap((commands) => commands.writers ?? []),
];
