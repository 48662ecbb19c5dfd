/** The two files in a site's node folder that erasures need: who is erased, and where the site's data are. */
import { join } from 'node:path';
import * as Option from 'effect/Option';
import * as Schema from 'effect/Schema';
import { readOptionalFile } from '../../../platform/optional-file.ts';
import { FolderRefused } from '../../../platform/refused.ts';
import { replaceFile } from '../../../platform/whole-file.ts';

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

function readJson<Content>(path: string, schema: Schema.Codec<Content>, remedy: string): Content | undefined {
  const bytes = readOptionalFile(FolderRefused, path);
  if (bytes === undefined) return undefined;
  const decoded = Schema.decodeUnknownOption(Schema.fromJsonString(schema))(bytes.toString());
  if (Option.isSome(decoded)) return decoded.value;
  throw new FolderRefused(`${path} is damaged, or a later Orrery wrote it: ${remedy}`, path);
}

function writeJson(path: string, content: object): void {
  replaceFile(path, `${JSON.stringify({ format: 1, ...content }, null, 2)}\n`, { mode: 0o600, flush: true });
}

/** The ids whose rows the site must not use. Throws `FolderRefused`. */
export function readErased(folder: string): readonly string[] {
  const remedy = "restore it, or remove it once the site's files have no rows of erased persons";
  return readJson(erasedFileOf(folder), ErasedPersons, remedy)?.ids ?? [];
}

/** Adds an id to the list. It is on the disk afterwards. Throws `FolderRefused`. */
export function addErased(folder: string, id: string): void {
  writeJson(erasedFileOf(folder), { ids: [...readErased(folder), id] });
}

/** Where the node last had its data; undefined if it has never been a site. Throws `FolderRefused`. */
export function readLastSite(folder: string): SiteLocation | undefined {
  return readJson(lastSiteFileOf(folder), LastSite, 'remove it, and start the node once');
}

/** Notes where the data are, since a flag may have named them, which a stopped node does not show. Throws `FolderRefused`. */
export function rememberSite(folder: string, location: SiteLocation): void {
  writeJson(lastSiteFileOf(folder), location);
}
