/**
 * Holds a site to the code that its owner has approved.
 *
 * An owner approves code by its digest, in the policy, or installs it by its name, under `trainer`. A name approves the
 * files as they are when the node first uses them. The node keeps their digest, so that changed files need a new approval.
 */
import { existsSync, rmSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import * as Schema from 'effect/Schema';
import { identityFileName } from '../../../live/node/storage/identity.ts';
import { globSync } from '../../../platform/newer-node.ts';
import { FolderRefused, orRefuse } from '../../../platform/refused.ts';
import { holdCommand } from '../../../platform/subprocesses/approved-commands.ts';
import { commandOfTrainer } from '../../../protocols/learning/training/flower.ts';
import { holdToListing } from '../../../scenario/roles/approved-code.ts';
import type { CodeListing } from '../../../scenario/roles/code-listing.ts';
import { readNodeFile, writeNodeFile } from './node-files.ts';
import { listScenarioCode, type ScenarioCode } from './scenario-code.ts';

const InstalledDigests = Schema.Struct({
  format: Schema.Literal(1),
  digests: Schema.Record(Schema.String, Schema.String),
});

/** A site's node folder, and the digests under `roles` in its policy. */
export interface CodeOwner {
  readonly data: string;
  readonly approvedDigests: readonly string[];
}

/**
 * Checks that one installed module or command, called `name`, is as the site first used it, or as its policy approves
 * it. Throws `FolderRefused` if it is not.
 */
export function checkInstalled(name: string, named: ScenarioCode, { data, approvedDigests }: CodeOwner): void {
  const code = { ...named, isInstalled: true };
  const listing = listScenarioCode(code);
  const path = join(data, 'installed-code.json');
  const { digests = {} } = readNodeFile(path, InstalledDigests, "check the site's code, and remove this file") ?? {};
  const first = Object.hasOwn(digests, name) ? digests[name] : undefined;
  const isApproved = (): boolean =>
    approvedDigests.includes(listing.digest) || approvedDigests.includes(listScenarioCode(named).digest);
  if (first !== undefined && first !== listing.digest && !isApproved()) {
    const files = listing.files.flatMap((file) => (file.package === undefined ? file.path : []));
    const remedy = `Read ${files.join(', ')}. If you trust these files, add to policy.yaml: roles: ["${listing.digest}"]`;
    throw new FolderRefused(`The files of "${name}" have changed since this site first used them. ${remedy}`, path);
  }

  // A folder without a key starts no node, and must stay empty for `orrery restore`.
  const isNew = first !== listing.digest && existsSync(join(data, identityFileName));
  if (isNew) writeNodeFile(path, { digests: { ...digests, [name]: listing.digest } });
  holdToApproved(code, listing);
}

/** From now on, this process runs the code only as it is listed. */
export function holdToApproved(code: ScenarioCode, listing: CodeListing): void {
  holdToListing(listing);
  const [trainer] = code.commands;
  if (trainer === undefined) return;
  holdCommand(commandOfTrainer(trainer), code.folder, () => {
    try {
      removeCompiledCopies(listing);
      return listScenarioCode(code).digest === listing.digest
        ? undefined
        : 'its files have changed since their approval';
    } catch (error) {
      if (error instanceof FolderRefused) return error.message;
      throw error;
    }
  });
}

/** Python prefers a compiled copy to the source, and nobody can read such a copy. Throws `FolderRefused`. */
function removeCompiledCopies({ files }: CodeListing): void {
  for (const { path } of files.filter((file) => file.path.endsWith('.py'))) {
    const cache = join(dirname(path), '__pycache__');
    const copies = globSync('*.pyc', { cwd: cache }).filter((name) => name.startsWith(`${basename(path, '.py')}.`));
    for (const name of copies) orRefuse('write', cache, () => rmSync(join(cache, name)));
  }
}
