/** The two files in a site's node folder that erasures need: who is erased, and where the site's data are. */
import { join } from 'node:path';
import * as Schema from 'effect/Schema';
import { backupTimeName } from '../../../live/node/storage/node-folder.ts';
import { readOptionalFile } from '../../../platform/optional-file.ts';
import { FolderRefused } from '../../../platform/refused.ts';
import { readNodeFile, writeNodeFile } from './node-files.ts';

const ErasedPersons = Schema.Struct({ format: Schema.Literal(1), ids: Schema.Array(Schema.String) });

const LastSite = Schema.Struct({
  format: Schema.Literal(1),
  site: Schema.optionalKey(Schema.String),
  policy: Schema.optionalKey(Schema.String),
  isReadByTrainer: Schema.Boolean,
});

/** The absolute paths of a node's keys `site` and `policy`, and whether its trainer reads the data in its place. */
export type SiteLocation = Omit<typeof LastSite.Type, 'format'>;

/** The file that lists the erased persons of the node with this folder. */
export const erasedFileOf = (folder: string): string => join(folder, 'erased-persons.json');

const lastSiteFileOf = (folder: string): string => join(folder, 'last-site.json');

/** The ids whose rows the site must not use. Throws `FolderRefused`. */
export function readErased(folder: string): readonly string[] {
  const remedy = "restore it, or remove it once the site's files have no rows of erased persons";
  return readNodeFile(erasedFileOf(folder), ErasedPersons, remedy)?.ids ?? [];
}

/**
 * What the owner of a restored site must do first, because a backup lacks the erasures that followed it. Undefined for a
 * site that was not restored, or whose owner has confirmed them. Throws `FolderRefused`.
 */
export function adviseOnRestoredErasures(folder: string): string | undefined {
  const mark = join(folder, backupTimeName);
  const takenAt = readOptionalFile(FolderRefused, mark)?.toString().trim();
  if (takenAt === undefined) return undefined;
  return (
    `It was restored from a backup of ${takenAt}, and does not know whom you have erased since. Repeat ` +
    `orrery privacy delete for each of those persons. Then remove ${mark}, and start the node again.`
  );
}

/** Adds an id to the list. It is on the disk afterwards. Throws `FolderRefused`. */
export function addErased(folder: string, id: string): void {
  writeNodeFile(erasedFileOf(folder), { ids: [...readErased(folder), id] });
}

/** Where the node last had its data; undefined if it has never been a site. Throws `FolderRefused`. */
export function readLastSite(folder: string): SiteLocation | undefined {
  return readNodeFile(lastSiteFileOf(folder), LastSite, 'remove it, and start the node once');
}

/** Notes where the data are, since a flag may have named them, which a stopped node does not show. Throws `FolderRefused`. */
export function rememberSite(folder: string, location: SiteLocation): void {
  writeNodeFile(lastSiteFileOf(folder), location);
}
