/** What nodes write to their disks: files, the keys of records, and the durable entries of vaults. */
import { existsSync, readdirSync } from 'node:fs';
import { join, relative } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { systems } from '../../../src/actors/systems.ts';
import type { Inventory } from '../../../src/apps/launch/inventory.ts';
import type { RoleDefinition } from '../../../src/authoring/actors/define.ts';
import { borrowThreads, cachedRunners } from '../../../src/compute/task-runners.ts';
import { parseNodeId } from '../../../src/kernel/ids.ts';
import { peekVaultFile } from '../../../src/live/node/storage/vault-file.ts';
import { ed25519Node } from '../../../src/platform/ed25519.ts';
import { gunzipData } from '../../../src/platform/gunzip.ts';
import { primitivesNode } from '../../../src/platform/primitives.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { execute } from '../../../src/run/execute.ts';
import { readDataFiles } from '../../../src/scenario/data/data-files.ts';
import { loadScenario } from '../../../src/scenario/load.ts';

export type Written = { readonly role: string; readonly kind: 'file' | 'record' | 'vault'; readonly name: string };

export const isListed = (entries: Inventory['entries'], { role, kind, name }: Written): boolean =>
  entries.some(
    (entry) =>
      entry.kind === kind &&
      (entry.roles?.includes(role) ?? true) &&
      entry.names.some((pattern) =>
        new RegExp(`^${pattern.replaceAll('.', '\\.').replaceAll('*', '.*')}$`, 'u').test(name),
      ),
  );

/** All that the folder of a live node holds. */
export function writtenInFolder(folder: string, role: string): Written[] {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => !entry.isDirectory() && entry.name !== '.gitignore')
    .map(({ parentPath, name }) => relative(folder, join(parentPath, name)));
  using database = existsSync(join(folder, 'records.sqlite'))
    ? new DatabaseSync(join(folder, 'records.sqlite'), { readOnly: true })
    : null;
  return [
    ...files.map((name): Written => ({ role, kind: 'file', name })),
    ...(database?.prepare('SELECT key FROM records').all() ?? []).map(({ key }): Written => ({
      role,
      kind: 'record',
      name: String(key),
    })),
    ...peekVaultFile(folder).map(({ handle }): Written => ({ role, kind: 'vault', name: handle })),
  ];
}

/** The role with acts that report what they put on the disk. */
function reporting(role: RoleDefinition, note: (written: Written) => void): RoleDefinition {
  const acts = (role.acts ?? []).map((act): typeof act => ({
    ...act,
    run: (input, vault) =>
      act.run(input, {
        ...vault,
        put: (name, value, keep) => {
          if (keep === 'disk') note({ role: role.name, kind: 'vault', name });
          vault.put(name, value, keep);
        },
      }),
  }));
  return role.acts === undefined ? role : { ...role, acts };
}

/** All that the nodes of a scenario write in the simulator, also what they remove again. */
export async function writtenIn(file: string, overrides: readonly string[] = []): Promise<Written[]> {
  const written = new Map<string, Written>();
  const note = (one: Written): void => void written.set(`${one.role} ${one.kind} ${one.name}`, one);
  const watched = systems.map((system) => ({ ...system, roles: system.roles.map((role) => reporting(role, note)) }));
  const loaded = await loadScenario({ file, overrides, systems: watched });
  if (loaded.kind === 'refused') throw new Error(loaded.problems.map(({ message }) => message).join('\n'));
  const { scenario, registry, place } = loaded;
  const data = await readDataFiles(scenario, registry, place, undefined);
  const { pool, giveBack } = borrowThreads(1, []);
  const nothing = (): void => {};
  try {
    await execute(scenario, registry, {
      files: data.kind === 'read' ? data.files : new Map(),
      sha256: sha256Node,
      signatures: ed25519Node,
      primitives: primitivesNode,
      gunzip: gunzipData,
      runnerFor: cachedRunners(pool),
      wallSeconds: () => performance.now() / 1_000,
      yieldTurn: () => new Promise(setImmediate),
      signal: new AbortController().signal,
      onProgress: nothing,
      pure: false,
      witness: {
        input: nothing,
        observed: nothing,
        fate: nothing,
        hit: nothing,
        command: (_, node, command) => {
          if (command.type === 'save' && command.value !== null) {
            note({ role: parseNodeId(node)!.role, kind: 'record', name: command.key });
          }
        },
      },
    });
  } finally {
    await giveBack();
  }
  return [...written.values()];
}
