/** Inputs and edits that several commands are tried with. */
import { chmodSync, cpSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryRoot } from '../../tidy/sources.ts';

/** Git does not keep the permissions that secrets need. */
export function copyStored(name: string, to: string): void {
  cpSync(join(repositoryRoot, 'test/compatibility/stored', name), to, { recursive: true });
  for (const entry of readdirSync(to, { recursive: true, withFileTypes: true })) {
    chmodSync(join(entry.parentPath, entry.name), entry.isFile() ? 0o600 : 0o700);
  }
}

export const withChain = (folder: string): void => copyStored('chain', join(folder, 'chain'));
export const deployChain = 'deploy chain/chain.yaml --target systemd --out chain';

export const moreWorkers = ['small.yaml', 'worker: 2', 'worker: 3'] as const;
export const moreTickers = ['sound.yaml', 'sound: 1', 'sound: 2'] as const;
export const moreFaulty = ['faulty.yaml', 'faulty: 1', 'faulty: 2'] as const;

/** `below('vm', 'run, assemble')` gives `vm run` and `vm assemble`. */
export const below = (verb: string, names: string): string[] => names.split(', ').map((name) => `${verb} ${name}`);
