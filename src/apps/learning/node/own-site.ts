/**
 * The extra safeguards of a live site that runs a user's own role, such as the owner's approval of its code and a
 * secret salt for its rows. site.ts handles what all sites need.
 */
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { RoleDefinition } from '../../../authoring/actors/define.ts';
import { findJobs } from '../../../authoring/actors/jobs.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { NodeWatcher } from '../../../live/node/host/watcher.ts';
import { identityFileName } from '../../../live/node/storage/identity.ts';
import type { LoadedScenario } from '../../../live/service/data/node-needs.ts';
import { saltBytes } from '../../../ml/data/dataset.ts';
import { readOptionalFile } from '../../../platform/optional-file.ts';
import { FolderRefused } from '../../../platform/refused.ts';
import { replaceFile } from '../../../platform/whole-file.ts';
import { revocationOperations } from '../../../protocols/personal-data/revocation.ts';
import type { ReleaseLog } from './release-log.ts';

/** Whether a role trains by the jobs of `orrery/ml`. */
export const hasJobs = (role: Pick<RoleDefinition, 'protocols'> | undefined): boolean =>
  findJobs('the role', role?.protocols ?? []) !== undefined;

/**
 * Why a site of such a role must not read its data; undefined if it may. code-approval.ts has compared the digest, but
 * it does not see a role that a program gives in place of a file.
 */
export function whyNotGuarded(
  { scenario, registry }: Pick<LoadedScenario, 'scenario' | 'registry'>,
  id: string,
): string | undefined {
  const given = [...registry.own].find((name) => scenario.roles[name] === undefined);
  if (given !== undefined) {
    return `the role ${given} has no file, so the owner of ${id} cannot approve it: name its file under roles`;
  }
  const isWrapped = scenario.wrap.some(({ nodes }) => nodes.includes(id));
  return isWrapped ? `an adversary sees all that ${id} computes, so it cannot wrap a site: set wrap={}` : undefined;
}

const saltFileName = 'site-salt';

/**
 * The node's secret salt. It is kept, because the site's account recognises the rows by their name after a restart.
 * Throws `FolderRefused`.
 */
export function openSalt(folder: string): Uint8Array {
  const path = join(folder, saltFileName);
  const stored = readOptionalFile(FolderRefused, path);
  if (stored?.length === saltBytes) return stored;
  const salt = randomBytes(saltBytes);
  // A folder without a key starts no node, and must stay empty for `orrery restore`.
  if (existsSync(join(folder, identityFileName))) replaceFile(path, salt, { mode: 0o600, flush: true });
  return salt;
}

/** The role with the owner's operation `privacy.revoke`, which the node answers in place of the actor (erasing-site.ts). */
export const addErasure = (role: RoleDefinition): RoleDefinition => ({
  ...role,
  operations: { ...role.operations, ...revocationOperations },
  ...(role.operations === undefined && { hasOwnToken: true }),
});

/** Logs each message before it leaves. The other lines of the log say what the jobs have given to the role. */
export function logMessages(log: ReleaseLog): NodeWatcher {
  return {
    wrote(entry) {
      if (entry.entry !== 'sent') return;
      const { kind, ...fields } = entry.message as ValueMap;
      log.append({ what: `message ${String(kind)}`, to: entry.to, fields });
    },
    settled: () => {},
  };
}
